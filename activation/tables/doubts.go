package tables

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"muster/activation/sale"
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
		if doubt := p.doubtOfUnused(kind, c); doubt != "" {
			doubts = append(doubts, fmt.Sprintf("column %q is not used, but %s", c.Name(i), doubt))
		}
	}
	return doubts
}

func (p *Plan) doubtOfUnused(kind *Kind, c input.Column) string {
	for _, f := range kind.fields {
		used := p.table.Title(f.Name)
		if used != "" && strings.EqualFold(used, c.Title) {
			return "has the title of an earlier column; rename one of them"
		}
		if used == "" && p.mayMean(c, f.Name) {
			title := f.Label
			if p.table.Exact {
				title = f.Name
			}
			return fmt.Sprintf("may have the %s; if so, call it %q", strings.ToLower(f.Label), title)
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
	day, err := p.table.Day(c.Example)
	return field == "last day" && err == nil && day > sale.LastDay(p.clerk.Unix()+1) && !shopEvent.MatchString(c.Title)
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
