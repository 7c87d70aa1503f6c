package portal

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/internal/input"
	"muster/internal/web"
	"muster/internal/web/pages"
	"muster/internal/words"
)

var tableRoutes = map[string]handler{
	"GET /tables": showTables, "POST /tables": importTable, "GET /tables/{table}": exportTable,
	"GET /tables/{table}/empty": downloadEmptyTable,
}

// tableKind is what a table can hold.
type tableKind struct {
	Name, Title string // in addresses, and for people
	Fields      []input.Field
	path        string // of its import in the API
}

var tableKinds = []tableKind{
	{"customers", "Customers", api.CustomerFields, "customer-import"},
	{"entitlements", "Licenses", api.OrderFields, "entitlement-import"},
}

func tableKindOf(name string) *tableKind {
	if name == tableKinds[1].Name {
		return &tableKinds[1]
	}
	return &tableKinds[0]
}

// tablesPage has the forms for import and export, or what an import would do.
type tablesPage struct {
	Kinds   []tableKind
	Chosen  *tableKind
	Preview *importPreview
}

// Limits says how large a table may be.
func (tablesPage) Limits() string {
	return words.Number(api.ImportRowsMax) + " rows and " + words.Number(api.ImportMax>>20) + " MB"
}

// importPreview is a table that can be imported, and what that would do.
type importPreview struct {
	api.Imported
	Text   string
	Seen   string // the header and the columns that it was made with, as a query
	Key    string // of the import: sent twice, it counts once
	More   int    // rows that are not shown
	NoMail bool
}

func showTables(x *pageRequest) error { return x.tables(nil) }

func (x *pageRequest) tables(preview *importPreview) error {
	kind := tableKindOf(cmp.Or(x.R.PostForm.Get("table"), x.R.URL.Query().Get("table")))
	return x.Show("tables", "Import and export", &tablesPage{tableKinds, kind, preview})
}

// chosenFile is the file of a form, or the text that was pasted instead.
func chosenFile(x *pageRequest) ([]byte, error) {
	data, chosen, err := web.FormFile(x.R, api.ImportMax)
	if err == nil && !chosen {
		data = []byte(x.R.PostFormValue("text"))
	}
	return data, err
}

// choiceIn is the header and the columns that a preview's form chooses. Another header finds its own columns.
func choiceIn(form url.Values) url.Values {
	choice := url.Values{}
	if form.Has("header") {
		choice.Set("header", form.Get("header"))
	}
	if seen, _ := url.ParseQuery(form.Get("seen")); form.Has("column") && seen.Get("header") == form.Get("header") {
		choice.Set("columns", strings.Join(form["column"], ","))
	}
	if form.Has("noMail") {
		choice.Set("noMail", "yes")
	}
	return choice
}

// importTable shows what a table would change, and imports it when that was seen.
func importTable(x *pageRequest) error {
	file, err := chosenFile(x)
	if err == nil {
		err = x.sendTable(file)
	}
	if x.Refuse("table", err) {
		return showTables(x)
	}
	return err
}

func (x *pageRequest) sendTable(file []byte) error {
	form := x.R.PostForm
	kind, choice := tableKindOf(form.Get("table")), choiceIn(form)
	data := &importPreview{Key: rand.Text(), NoMail: form.Has("noMail")}
	message := pages.Message{Method: http.MethodPost, Path: kind.path + "?" + choice.Encode(), ContentType: "text/csv", Body: file}
	preview := func() error { return x.previewTable(message, *data) }
	if choice.Encode() != form.Get("seen") || form.Get("key") == "" {
		return preview()
	}
	return x.Confirm(preview, func() error {
		message.Key = form.Get("key")
		if _, err := x.api.Send(message, &data.Imported); err != nil {
			return err
		}
		return x.Done(kind.Name, data.outcome(kind))
	})
}

// previewTable shows what the request of an import would do.
func (x *pageRequest) previewTable(message pages.Message, data importPreview) (err error) {
	message.Path += "&dryRun=yes"
	if _, err := x.api.Send(message, &data.Imported); err != nil {
		return err
	}
	if data.Text, err = input.Text(message.Body); err != nil {
		return err
	}
	data.Seen = data.choice().Encode()
	x.Previews(data.rowFacts())
	data.shorten()
	return x.tables(&data)
}

// rowFacts say what the import does with each row.
func (p *importPreview) rowFacts() (facts []any) {
	for _, row := range p.List {
		facts = append(facts, row.State, row.Organization, row.Mails, row.Sale)
	}
	return facts
}

// ToImport counts the rows without the unpaid ones.
func (p *importPreview) ToImport() int { return p.Rows - p.Unpaid }

// outcome says what an import did.
func (p *importPreview) outcome(kind *tableKind) string {
	text := words.Plural(p.New+p.Changed, "row is", "rows are") + " imported."
	if p.Unchanged > 0 {
		text += " " + words.Plural(p.Unchanged, "row was", "rows were") + " there already."
	}
	if p.Unpaid > 0 {
		text += " " + words.Plural(p.Unpaid, "unpaid or refunded row is", "unpaid or refunded rows are") + " not sold."
	}
	if kind.Name == "entitlements" {
		text += " " + words.Sentence(p.MailNote())
	}
	return text
}

// choice is the header and the columns of this preview, in the form of choiceIn.
func (p *importPreview) choice() url.Values {
	fields := make([]string, len(p.Columns))
	for i, c := range p.Columns {
		fields[i] = c.Field
	}
	header := "none"
	if p.Header > 0 {
		header = strconv.Itoa(p.Header)
	}
	choice := url.Values{"header": {header}, "columns": {strings.Join(fields, ",")}}
	if p.NoMail {
		choice.Set("noMail", "yes")
	}
	return choice
}

// previewRows is how many rows of each kind a preview shows.
const previewRows = 100

// downloadEmptyTable answers with the titles alone, to fill in.
func downloadEmptyTable(x *pageRequest) error {
	kind := tableKindOf(x.R.PathValue("table"))
	x.W.Header().Set("Content-Type", "text/csv; charset=utf-16")
	x.W.Header().Set("Content-Disposition", `attachment; filename="new-`+strings.ToLower(kind.Title)+`.csv"`)
	var titles []string
	for _, f := range kind.Fields {
		if f.Name != api.QuantityField {
			titles = append(titles, f.Label)
		}
	}
	sheet := input.NewSheetWriter(x.W, false)
	sheet.Row(titles...)
	_ = sheet.Flush() // an error: the reader went away
	return nil
}

// shorten leaves out rows that do not change, and puts those first that are refused.
func (p *importPreview) shorten() {
	var list []api.ImportedRow
	for _, state := range []api.RowState{api.RowRefused, api.RowUnpaid, api.RowChanged, api.RowNew} {
		shown := 0
		for _, row := range p.List {
			switch {
			case row.State != state:
			case shown == previewRows:
				p.More++
			default:
				list, shown = append(list, row), shown+1
			}
		}
	}
	p.List = list
}

func exportTable(x *pageRequest) error {
	table := x.R.PathValue("table")
	answer, err := x.api.Send(pages.Message{Method: http.MethodGet, Path: pages.At(table) + "?format=spreadsheet"}, nil)
	if err != nil {
		return err
	}
	for _, name := range []string{"Content-Type", "Content-Disposition"} {
		x.W.Header().Set(name, answer.Header().Get(name))
	}
	part := struct{ io.Reader }{bytes.NewReader(answer.Body())} // by part, as [web.Patient] wants it
	_, _ = io.Copy(web.Patient(x.W), part)                      // an error: the reader went away
	return nil
}
