package tables

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"muster/activation/sale"
	"muster/internal/calendar"
	"muster/internal/input"
)

// termHints are parts of titles that may mean a term of an order. Without its column, the article's own term is sold.
var termHints = map[string]*regexp.Regexp{
	"quota":     regexp.MustCompile(`(?i)qty|quantit|seats|users|devices|licen[cs]es|units|menge|anzahl|stück`),
	"first day": regexp.MustCompile(`(?i)start|begin|effective`),
	"last day":  regexp.MustCompile(`(?i)expir|until|\bend(s|_|\b)|\bterm\b|duration|months|years|ablauf|laufzeit`),
}

// otherTime is a title of days that are not those of the license.
var otherTime = regexp.MustCompile(`(?i)support|maintenance|wartung|due|fällig|card|end.(user|customer)`)

// shopEvent is a title of something that the shop will do. Its day is in the future without being a last day.
var shopEvent = regexp.MustCompile(
	`(?i)\bnext|bill|invoice|payment|charge|deliver|\bship|remind|follow|nächste|rechnung|zahlung|liefer|versand`)

// doubts are the columns that may have been misunderstood. There are none once a person has chosen the columns.
// Call it after all rows were planned.
func (p *Plan) doubts(kind *Kind) (doubts []string) {
	if p.table.Chosen() {
		return nil
	}
	if name := p.companyAsNumber(); name != "" {
		doubts = append(doubts, fmt.Sprintf("column %q can have customer numbers or companies, such as %q; "+
			`call it "Customer number" or "Company"`, p.table.Title("organization"), name))
	}
	for i, c := range p.table.Columns {
		if c.Field != "" || c.Example == "" {
			continue
		}
		doubt := cmp.Or(p.doubtOfName(c), p.doubtOfUnused(kind, c), p.doubtOfPayment(i), p.doubtOfAge(i))
		if doubt != "" {
			doubts = append(doubts, fmt.Sprintf("column %q is not used, but %s", c.Name(i), doubt))
		}
	}
	return doubts
}

// warnings are the doubts about payments and order dates that remain after a person has chosen the columns.
func (p *Plan) warnings() (warnings []string) {
	for i, c := range p.table.Columns {
		if c.Field != "" || !p.table.Chosen() {
			continue
		}
		if doubt := cmp.Or(p.doubtOfPayment(i), p.doubtOfAge(i)); doubt != "" {
			warnings = append(warnings, fmt.Sprintf("column %q is not used, but %s", c.Name(i), doubt))
		}
	}
	return warnings
}

func (p *Plan) doubtOfUnused(kind *Kind, c input.Column) string {
	for _, f := range kind.fields {
		used := p.table.Title(f.Name)
		if used != "" && strings.EqualFold(used, c.Title) {
			return "has the title of an earlier column; rename one of them"
		}
		counted := f.Name == "quota" && p.uses(QuantityField, articlesField)
		if used == "" && !counted && p.mayMean(c, f.Name) {
			title := f.Label
			if p.table.Exact {
				title = f.Name
			}
			if f.Name == "quota" {
				return fmt.Sprintf("may have the quantity; if so, call it %q or %q", f.Name, articlesField)
			}
			return fmt.Sprintf("may have the %s; if so, call it %q", f.Name, title)
		}
	}
	return ""
}

// mayMean reports whether a column looks like a term of an order. A day in the future may be a last day, unless its
// title says what it is.
func (p *Plan) mayMean(c input.Column, field string) bool {
	hint := termHints[field]
	if hint == nil || otherTime.MatchString(c.Title) {
		return false
	}
	if hint.MatchString(c.Title) {
		return true
	}
	if !p.uses("template") { // the column may have an article such as "perpetual"
		return false
	}
	day, err := p.table.Day(c.Example)
	return field == "last day" && err == nil && day > sale.LastDay(p.clerk.Unix()+1) && !shopEvent.MatchString(c.Title)
}

// uses reports whether a column has one of the fields.
func (p *Plan) uses(fields ...string) bool {
	return slices.ContainsFunc(fields, func(field string) bool { return p.table.Title(field) != "" })
}

var (
	statusTitle   = regexp.MustCompile(`(?i)stat(us|ut|o|e)|estado|paid|payment|zahl(t|ung)`)
	refundTitle   = regexp.MustCompile(`(?i)refund|chargeback|disputed|erstatt`)
	purchaseTitle = regexp.MustCompile(`(?i)^(date|datum)\b|created|paid|order|purchase|sale|sold|invoice|bestell|kauf`)
	billingName   = regexp.MustCompile(`(?i)billing.*name|name.*billing`)
)

// doubtOfPayment is about an unused column that speaks against a row which counts as paid.
func (p *Plan) doubtOfPayment(column int) string {
	title, least := p.table.Columns[column].Title, unpaid
	if p.uses(statusField) {
		least = refunded // a delivery can be pending too
	}
	isRefund, isStatus := refundTitle.MatchString(title), statusTitle.MatchString(title)
	if slices.Contains(ResultColumns, title) && p.table.Exact {
		return ""
	}
	for _, row := range p.paidRows {
		switch text := row.At(column); {
		case isRefund && paymentOfRefund(text) != paid:
			return fmt.Sprintf("%.60q in line %d may be a refund; if so, remove that row", text, row.Line)
		case isStatus && !isRefund && paymentOfStatus(text) >= least:
			return fmt.Sprintf("%.60q in line %d may be an unpaid order; if so, remove that row", text, row.Line)
		}
	}
	return ""
}

// recentOrder is the age up to which a license may start with its import without a question.
const recentOrder = 30 * calendar.DaySeconds

// doubtOfAge is about an unused column by which a new sale may be an old order.
func (p *Plan) doubtOfAge(column int) string {
	if p.uses("first day", "last day", orderDayField) || !purchaseTitle.MatchString(p.table.Columns[column].Title) {
		return ""
	}
	for _, order := range p.orders {
		day, err := p.table.Day(order.row.At(column))
		if err == nil && day != "" && day < sale.LastDay(p.clerk.Unix()-recentOrder) {
			return fmt.Sprintf("may have the day of an old order, %s; if so, choose or call it %q", day, orderDayField)
		}
	}
	return ""
}

// rivalOfName is the title of a billing name beside a column "Name", "" for none. Shops then have the name of the order
// or of the product in that column.
func rivalOfName(table *input.Table, c input.Column) string {
	if table.Exact || !strings.EqualFold(c.Title, "name") {
		return ""
	}
	for _, other := range table.Columns {
		if billingName.MatchString(other.Title) {
			return other.Title
		}
	}
	return ""
}

func (p *Plan) doubtOfName(c input.Column) string {
	rival := rivalOfName(p.table, c)
	if rival == "" || p.uses("name", "customer") {
		return ""
	}
	return fmt.Sprintf(`either it or %q may have the customer; call the right one "Customer name"`, rival)
}

// companyName is what hardly anybody takes as a customer number.
var companyName = regexp.MustCompile(`^\p{Lu}\p{Ll}\D*$| `)

// companyAsNumber is a name that would become a customer number, "" for none. muster's own tables have numbers under
// the title "organization", and other programs have companies there.
func (p *Plan) companyAsNumber() string {
	title := p.table.Title("organization")
	if !strings.EqualFold(title, "organization") || title == "organization" && len(unusedOf(p.table)) == 0 {
		return ""
	}
	i := slices.IndexFunc(p.table.Rows, func(row input.Row) bool {
		number := row.Text("organization")
		return companyName.MatchString(number) && p.customers.ByNumber[number] == nil
	})
	if i < 0 {
		return ""
	}
	return p.table.Rows[i].Text("organization")
}
