package tables

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"muster/activation/sale"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/words"
)

// titles splits a list with commas. Case, accents and punctuation don't matter in a title.
func titles(list string) []string { return strings.Split(list, ", ") }

// companyTitles come before "name", which is often that of a person in a table that has both.
var companyTitles = titles("company, company name, customer name, account name, Firma, Firmenname, Unternehmen, " +
	"Kundenname, organization, Organisation, société, entreprise, raison sociale, empresa, razón social, azienda, " +
	"ragione sociale, bedrijf, bedrijfsnaam, 会社名, 顧客名, 公司名称, 客户名称, name, nom, " +
	"nombre, nome, naam, customer, Kunde, client, cliente, klant, full name, billing name, buyer")

var (
	numberField = input.Field{Name: "organization", Label: "Customer number", Titles: titles("customer no, " +
		"customer id, organization id, account number, Kundennummer, Kundennr, Kdnr, Debitor, numéro client, " +
		"n° client, code client, número de cliente, código cliente, codice cliente, klantnummer, 顧客番号, " +
		"顧客コード, 客户编号")}
	mailField = input.Field{Name: "contacts", Label: "Email", List: true, Titles: titles("email, " +
		"email address, mail, mail address, customer email, buyer email, billing email, contact email, " +
		"E-Mail-Adresse, Mailadresse, courriel, adresse e-mail, correo, correo electrónico, " +
		"e-mailadres, メール, メールアドレス, 邮箱, 电子邮件, email billing, mail addresses")}
	noteField = input.Field{Name: "note", Label: "Note", Titles: titles("notes, comment, comments, remarks, Notiz, " +
		"Notizen, Bemerkung, Bemerkungen, Kommentar, remarque, commentaire, nota, notas, observaciones, opmerking, " +
		"備考, 备注")}
)

// CustomerFields are the columns of a table of customers.
var CustomerFields = []input.Field{
	numberField,
	{Name: "name", Label: "Name", Titles: companyTitles},
	mailField,
	noteField,
}

// OrderFields are the columns of a table of entitlements.
var OrderFields = []input.Field{
	numberField,
	{Name: "customer", Label: "Customer name", Titles: companyTitles},
	mailField,
	{Name: "template", Label: "Template", Titles: titles("Artikel, artículo, articolo, artigo, SKU, 商品名, 商品, " +
		"lineitem sku, article")},
	{Name: "quota", Label: "Quota", Titles: titles("seats")},
	{Name: "first day", Label: "Valid from", Titles: titles("start, start date, valid from, starts, " +
		"starts at, starts on, begin date, effective date, Beginn, gültig ab, " +
		"début, date de début, inicio, inizio, startdatum, 開始日, 开始日期")},
	{Name: "last day", Label: "Valid until", Titles: titles("end, end date, expiry, valid until, expiry date, " +
		"expiration, expiration date, expires, expires at, expires on, ends, ends at, ends on, valid to, " +
		"valid through, Ende, Enddatum, Ablaufdatum, gültig bis, date d'expiration, " +
		"Ablauf, fin, date de fin, vencimiento, scadenza, einddatum, 終了日, 有効期限, 结束日期")},
	{Name: "order", Label: "Order number", Titles: titles("order no, order id, Bestellnummer, Bestellnr, " +
		"Auftragsnummer, Auftragsnr, commande, pedido, ordine, ordernummer, 注文番号, 订单号")},
	{Name: "license", Label: "License number", Titles: titles("license id, Lizenznummer, Lizenznr")},
	noteField,
	{Name: ForColumn, Label: "For devices"},
	{Name: articlesField, Label: "Article count", Titles: titles("number of articles, lineitem quantity")},
	{Name: QuantityField, Label: "Quantity", Titles: titles("qty, Menge, Anzahl, quantité, cantidad, quantità, " +
		"quantidade, aantal, 数量")},
	{Name: orderDayField, Label: "Order date", Titles: titles("purchase date, Bestelldatum, Kaufdatum")},
	{Name: statusField, Label: "Status", List: true, Titles: titles("payment status, financial status, " +
		"order status, Zahlungsstatus, Bestellstatus")},
	{Name: refundField, Label: "Refunded", List: true, Titles: titles("fully refunded")},
}

// Fields of the tables that shops export.
const (
	// QuantityField can be a quota or a number of articles.
	QuantityField = "quantity"
	articlesField = "article count"
	orderDayField = "order date"
	statusField   = "status"
	refundField   = "refunded"
)

// columnFields are the fields of a table of orders, by the names that refusals of an order give them.
var columnFields = map[string]string{
	"name": "customer", "Quota": "quota", "LicenseId": "license", "articles": articlesField,
	"firstDay": "first day", "Start": "first day", "lastDay": "last day", "Expiry": "last day",
}

// ImportedColumn is a column of a table, and how it was read.
type ImportedColumn struct {
	Title   string `json:"title"`             // the column's heading in the file
	Example string `json:"example,omitempty"` // its first value
	Field   string `json:"field,omitempty"`   // the field that it is read as; missing if it is not used
}

// TableLine is the beginning of a line of a table.
type TableLine struct {
	Line int    `json:"line"` // its number in the file, from 1
	Text string `json:"text"` // the beginning of the line
}

// layoutOf reads the parameters with which a caller chooses the header and the columns.
func (t *Kind) layoutOf(query url.Values) (l input.Layout, err error) {
	l = input.Layout{Fields: t.fields, RowsMax: ImportRowsMax}
	if header := query.Get("header"); header == "none" {
		l.Header = input.NoHeader
	} else if l.Header, err = strconv.Atoi(header); header != "" && (err != nil || l.Header < 1) {
		return l, web.BadParameter("header", header, "the number of the line with the titles, or none")
	}
	if query.Has("columns") {
		l.Chosen = strings.Split(query.Get("columns"), ",")
	}
	for _, name := range l.Chosen {
		if name != "" && !slices.Contains(t.names(), name) {
			return l, web.BadParameter("columns", name, "for each column nothing, or "+words.Joined(t.names(), "or"))
		}
	}
	return l, nil
}

func (t *Kind) names() (names []string) {
	for _, f := range t.fields {
		names = append(names, f.Name)
	}
	return names
}

// Read reads a table. The parameters header and columns choose its layout.
func (t *Kind) Read(body []byte, query url.Values) (*input.Table, error) {
	layout, err := t.layoutOf(query)
	if err != nil {
		return nil, err
	}
	table, err := input.ReadTable(body, layout)
	if fault := (*input.TableError)(nil); errors.As(err, &fault) {
		refused := sale.ProblemOf(web.Invalid("rows", "%v; nothing was imported", fault))
		refused.Line = fault.Line
		return nil, refused
	} else if err != nil {
		return nil, web.Invalid("rows", "%v; nothing was imported", err)
	}
	names := strings.Join(t.names(), ", ")
	if len(table.Columns) == 0 {
		return nil, web.Invalid("columns", "the table is empty; its first line has the names of the columns: %s", names)
	}
	for _, name := range unusedOf(table) {
		ofOrders := slices.Contains(EntitlementColumns, name) || name == ForColumn
		if table.Exact && ofOrders && !slices.Contains(t.names(), name) {
			return nil, web.Invalid("columns", "the column %q belongs to a table of licenses; "+
				"the columns of customers are %s", name, names)
		}
	}
	if !table.Chosen() {
		correctFields(table)
	}
	return table, nil
}

// correctFields handles the titles whose meaning depends on the other columns.
func correctFields(table *input.Table) {
	ownForm := table.Title(ForColumn) == "For devices" && table.Title("quota") == "" // the empty table of 1.0.0
	for i, c := range table.Columns {
		switch {
		case c.Field == QuantityField && ownForm:
			table.Columns[i].Field = "quota"
		case c.Field == QuantityField && table.Exact && table.Title("quota") != "", rivalOfName(table, c) != "":
			table.Columns[i].Field = ""
		}
	}
}

// unusedOf are the titles of the columns that mean nothing here, in lower case.
func unusedOf(table *input.Table) (unused []string) {
	for i, c := range table.Columns {
		title := strings.ToLower(c.Name(i))
		if c.Field == "" && c.Title+c.Example != "" && !slices.Contains(ResultColumns, title) {
			unused = append(unused, title)
		}
	}
	return unused
}

// describe adds to a preview how the table was read.
func (answer *Imported) describe(table *input.Table) {
	answer.Header, answer.Top = table.Header, linesOf(table.Top)
	for _, c := range table.Columns {
		answer.Columns = append(answer.Columns, ImportedColumn(c))
	}
}

func linesOf(lines []input.Line) (list []TableLine) {
	for _, line := range lines {
		list = append(list, TableLine(line))
	}
	return list
}

// UnusedColumns are, in a preview, the titles of all columns that have values and are not used.
func (answer *Imported) UnusedColumns() (titles []string) {
	for i, c := range answer.Columns {
		if c.Field == "" && c.Example != "" {
			titles = append(titles, input.Column(c).Name(i))
		}
	}
	return titles
}

// Tables go out and come in with the same columns.
var (
	CustomerColumns    = []string{"organization", "name", "contacts", "note"}
	EntitlementColumns = []string{"organization", "template", "quota", "first day", "last day", "order", "license", "note"}
	// ResultColumns of exported entitlements set nothing when the table comes back.
	ResultColumns = []string{"state", "servers", "revision"}
)

// ForColumn says "devices" for an entitlement of single devices, or "hosted". It is the last one, so that the others
// keep their places.
const ForColumn = "for"
