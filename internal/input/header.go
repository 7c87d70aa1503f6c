package input

import (
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Field is what a column of a table can mean.
type Field struct {
	Name   string   // as programs write it, in lower case
	Label  string   // as people read it
	Titles []string // other titles that people give such a column, the surest first
	List   bool     // several columns are joined with "; " instead of a blank
}

// Layout says what a reader expects of a table, and what a person has chosen for this one.
type Layout struct {
	// Fields are found by their names, labels and titles. Only names count in a header that was written for this
	// program: it has the name of the first field, either in lower case or among names alone.
	Fields  []Field
	RowsMax int
	Header  int      // line of the titles, or [NoHeader]; 0: it is looked for
	Chosen  []string // name of the field for each column, "" for none; nil: by the titles
}

// NoHeader is the header line of a table without titles.
const NoHeader = -1

// headRows is how many rows at the top of a table may be its header.
const headRows = 20

// record is a raw row of the file.
type record struct {
	line  int
	cells []string // without empty ones at the end
	gap   int      // empty lines above it
}

// texts are the cells that are not empty.
func (r record) texts() []string {
	return slices.DeleteFunc(slices.Clone(r.cells), func(cell string) bool { return cell == "" })
}

func (r record) shown() Line { return Line{r.line, beginning(strings.Join(r.texts(), ", "))} }

func recordOf(line int, cells []string) record {
	for i := range cells {
		cells[i] = Plain(cells[i])
	}
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	if line == 1 && len(cells) > 0 && strings.HasPrefix(cells[0], "sep=") { // for Excel
		cells = nil
	}
	return record{line: line, cells: slices.Clone(cells)} // without the memory of the empty ones
}

func filled(cells []string) (n int) {
	for _, cell := range cells {
		if cell != "" {
			n++
		}
	}
	return n
}

// head is the top of a table, read with one separator.
type head struct {
	separator rune
	rows      []record
	header    record
	known     int  // titles in the header that mean a field
	sure      bool // the titles show that it is the header
}

// headOf finds the separator and the header. A spreadsheet writes semicolons where the comma is for decimals.
func (l *Layout) headOf(text string) (best head) {
	for i, separator := range separators(text) {
		h := head{separator: separator, rows: firstRows(text, separator)}
		l.findHeader(&h)
		if i == 0 || h.known > best.known || h.known == best.known && !best.sure && h.regular() > best.regular() {
			best = h
		}
	}
	return best
}

// regular measures how well the separator fits: the cells after the first, in rows that the header has room for.
func (h *head) regular() (n int) {
	for _, r := range h.rows {
		if len(r.cells) <= len(h.header.cells) {
			n += len(r.cells) - 1
		}
	}
	return n
}

// separators are in the order of their frequency in the first line.
func separators(text string) []rune {
	first, _, _ := strings.Cut(text, "\n")
	list := []rune{',', ';', '\t', '|'}
	slices.SortStableFunc(list[:3], func(a, b rune) int {
		return strings.Count(first, string(b)) - strings.Count(first, string(a))
	})
	return list
}

func firstRows(text string, separator rune) (rows []record) {
	in := newCSV(text, separator)
	in.LazyQuotes = true // a title may have any text; the rows are read strictly later
	for len(rows) < headRows {
		cells, err := in.Read()
		if err != nil {
			break
		}
		line, _ := in.FieldPos(0)
		if r := recordOf(line, cells); len(r.cells) > 0 {
			rows = append(rows, r)
		}
	}
	return rows
}

// rowBytesMax bounds a row before it is split: each of its separators would take 40 bytes of memory.
const rowBytesMax = 256 << 10

var errLongRow = fmt.Errorf("the row is longer than %d KiB; look for a missing quote, or remove columns", rowBytesMax>>10)

// csvRows reads rows of a bounded length.
type csvRows struct {
	*csv.Reader
	text *io.LimitedReader
}

func newCSV(text string, separator rune) csvRows {
	limited := &io.LimitedReader{R: strings.NewReader(strings.TrimRight(text, "\r\n"))}
	in := csv.NewReader(limited)
	in.Comma, in.FieldsPerRecord, in.TrimLeadingSpace = separator, -1, separator != '\t'
	return csvRows{in, limited}
}

func (r csvRows) Read() ([]string, error) {
	r.text.N = rowBytesMax
	cells, err := r.Reader.Read()
	if r.text.N == 0 {
		return nil, errLongRow
	}
	return cells, err
}

// findHeader takes the first row with two known titles, or else the first of the fullest rows.
func (l *Layout) findHeader(h *head) {
	for _, r := range h.rows {
		known := filled(l.fieldsOf(r.cells))
		if h.sure = known >= 2 || l.isExact(r.cells); h.sure || filled(r.cells) > filled(h.header.cells) {
			h.header, h.known = r, known
		}
		if h.sure {
			return
		}
	}
}

func (l *Layout) isExact(titles []string) bool {
	first := l.Fields[0].Name
	isFirst := func(title string) bool { return strings.EqualFold(title, first) }
	isOther := func(title string) bool {
		return !slices.ContainsFunc(l.Fields, func(f Field) bool { return strings.EqualFold(title, f.Name) })
	}
	namesAlone := !slices.ContainsFunc(titles, isOther)
	return slices.Contains(titles, first) || namesAlone && slices.ContainsFunc(titles, isFirst)
}

// fieldsOf gives each field to the column with its surest title.
func (l *Layout) fieldsOf(titles []string) []string {
	fields, exact := make([]string, len(titles)), l.isExact(titles)
	keys := make([]string, len(titles))
	for i, title := range titles {
		if keys[i] = titleKey(title); exact {
			keys[i] = strings.ToLower(title)
		}
	}
	for _, f := range l.Fields {
		for _, key := range f.keys(exact) {
			if i := slices.Index(keys, key); i >= 0 && fields[i] == "" {
				fields[i] = f.Name
				break
			}
		}
	}
	return fields
}

func (f *Field) keys(exact bool) []string {
	if exact {
		return []string{f.Name}
	}
	keys := append(slices.Clone(f.Titles), f.Label, f.Name)
	for i := range keys {
		keys[i] = titleKey(keys[i])
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" })
}

// titleKey is a title without case, accents, blanks and punctuation: "Kunden-Nr." is "kundennr".
func titleKey(title string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, norm.NFKD.String(title))
}
