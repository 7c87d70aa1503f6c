package input

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// notation is how a table writes days and numbers. One cell often can't show that, so all cells are asked.
type notation struct {
	order      dayOrder
	dottedDays bool // as in 31.12.2027: most countries that write so have a decimal comma
	separator  rune
	numbers    map[string]numberForms // by field, once it was asked for
}

// numberForms are the forms that the numbers of a column have shown.
type numberForms struct {
	plain   bool            // digits alone, so the column has no fixed decimals
	grouped map[string]bool // by the mark between the thousands
}

// numericDay begins a cell with a day that has its year last.
var numericDay = regexp.MustCompile(`^\d\d?[./-]\d\d?[./-]\d{4}\b`)

func notationOf(rows []Row, separator rune) notation {
	n := notation{separator: separator, numbers: map[string]numberForms{}}
	for _, row := range rows {
		for _, cell := range row.cells {
			if day := numericDay.FindString(cell); day != "" {
				n.learnDay(day)
			}
		}
	}
	return n
}

func (n *notation) learnDay(day string) {
	dayFirst, monthFirst := bothWays(day)
	n.order.dayFirst = n.order.dayFirst || dayFirst != "" && monthFirst == ""
	n.order.monthFirst = n.order.monthFirst || monthFirst != "" && dayFirst == ""
	n.dottedDays = n.dottedDays || strings.Contains(day, ".")
}

// Day reads a text of this table as [Day] does. The other cells decide whether the day or the month comes first.
// A time of day is left out.
func (t *Table) Day(text string) (string, error) {
	day, _ := cutClock(text)
	return t.notation.order.read(day)
}

var (
	// zeroDecimals is a whole number with decimals, as in 5.00. With three of them it may also be 5000.
	zeroDecimals = regexp.MustCompile(`^([0-9]+)([.,])0+$`)
	digitsAlone  = regexp.MustCompile(`^[0-9]+$`)
)

// Whole reads a field as [Whole] does, and takes 5.00 for 5. It refuses 5.000 unless the table shows that this is 5000.
func (r *Row) Whole(field string) (uint64, error) {
	text := r.Text(field)
	m := zeroDecimals.FindStringSubmatch(text)
	switch {
	case m == nil:
		return Whole(text)
	case !thousands.MatchString(text):
		return Whole(m[1])
	case r.table.groupsWith(field, m[2]):
		return Whole(text)
	}
	return 0, fmt.Errorf("%q can be %s or %[2]s000; write the number without a point or comma", text, m[1])
}

// groupsWith reports whether a point or a comma stands between the thousands of a field.
func (t *Table) groupsWith(field, mark string) bool {
	n, forms := &t.notation, t.formsOf(field)
	switch {
	case forms.grouped[mark]:
		return true
	case mark == ",": // spreadsheets write semicolons where the comma is for decimals
		return n.separator != ';' && !n.dottedDays && (n.separator == ',' || forms.plain)
	}
	return n.separator != ',' && (forms.plain || n.separator == ';' && n.dottedDays)
}

func (t *Table) formsOf(field string) numberForms {
	forms, known := t.notation.numbers[field]
	if known {
		return forms
	}
	forms.plain = slices.ContainsFunc(t.Rows, func(r Row) bool { return digitsAlone.MatchString(r.Text(field)) })
	forms.grouped = map[string]bool{}
	for _, row := range t.Rows {
		text := row.Text(field)
		if i := strings.IndexAny(text, ".,"); i > 0 && thousands.MatchString(text) && !zeroDecimals.MatchString(text) {
			forms.grouped[text[i:i+1]] = true
		}
	}
	t.notation.numbers[field] = forms
	return forms
}
