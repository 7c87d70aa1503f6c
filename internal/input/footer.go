package input

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// What reports and database tools print between and below the rows.
var (
	// label begins a line of figures.
	label = regexp.MustCompile(`(?i)^((grand |sub-? ?)?totals?( for .*| général| general)?|sum|count|average|` +
		`(gesamt|zwischen)?summe|gesamt(ergebnis)?|ergebnis|totale|totaal|合計|小計|総計|合计|总计|` +
		`(generated|exported|printed|created) (on|at)|as of|stand)( ?\(.*\))? ?:?$`)
	// figure is a cell behind a label: a number with its unit, or a day.
	figure = regexp.MustCompile(`^[^@]*[0-9][^@]*$`)
	// remark is the only cell of a line: a count of rows, a page number, a day, a time or the maker.
	remark = regexp.MustCompile(`(?i)^\(?\d+ (rows?|row\(s\)|records?|zeilen?|datensätze)( \w+)?[.)]?$|` +
		`^(page|seite) \d+|^totals?:|\b\d{1,2}[./-]\d\d?[./-]\d{4}\b|\b\d{4}-\d\d-\d\d\b|\b\d\d?:\d\d\b|` +
		`\b\d\d?,? (jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]* \d{4}\b|\b[a-z]+ \d\d?, \d{4}\b|` +
		`^(generated|exported|printed|created|erstellt|exportiert|gedruckt) (by|on|at|with|am|von|mit)\b|` +
		`^(©|copyright (©|\(c\)|\d)|confidential( information\b|$))`)
	rule = regexp.MustCompile(`^[-=+_ ]{3,}$`)
)

// isRemark reports whether a record is certainly no row of data.
func (r record) isRemark() bool {
	cells := r.texts()
	if label.MatchString(cells[0]) {
		return !slices.ContainsFunc(cells[1:], func(cell string) bool { return !figure.MatchString(cell) })
	}
	return len(cells) == 1 && remark.MatchString(cells[0]) || rule.MatchString(strings.Join(cells, ""))
}

// withoutRemarks moves totals and footers to [Table.Skipped]. It refuses a footer that may be data.
func (t *Table) withoutRemarks(records []record) (rows []record, err error) {
	start := footerStart(records)
	if footer := records[start:]; len(footer) > 0 && !slices.ContainsFunc(footer, record.isRemark) {
		return nil, &TableError{footer[0].line, fmt.Errorf("%q stands alone below the table; "+
			"remove it if it is a footer, or else remove the empty line above it", footer[0].shown().Text)}
	}
	for i, r := range records {
		if i >= start || r.isRemark() {
			t.Skipped = append(t.Skipped, r.shown())
		} else {
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// footerStart finds the footer: the last records, which have one cell each and are set off by an empty line.
// It is len(records) for none.
func footerStart(records []record) int {
	start := len(records)
	for start > 0 && filled(records[start-1].cells) == 1 {
		start--
	}
	if start == 0 {
		return len(records) // nothing sets a footer off from rows of one cell
	}
	// Some programs write an empty line after every row.
	usual := slices.MinFunc(records, func(a, b record) int { return cmp.Compare(a.gap, b.gap) }).gap
	for start < len(records) && records[start].gap == usual {
		start++
	}
	return start
}
