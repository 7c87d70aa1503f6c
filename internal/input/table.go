package input

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	wide "golang.org/x/text/encoding/unicode"

	"muster/internal/textfile"
)

// Table is a table with the meaning of its columns.
type Table struct {
	Header  int    // line of the titles, 0 for none
	Exact   bool   // the titles are the exact names of fields, and the caller chose no columns; see [Layout.Fields]
	Top     []Line // the first rows: each of them could be the header
	Columns []Column
	Rows    []Row
	Skipped []Line // totals, footers and other lines below the header that are no rows

	layout   *Layout
	notation notation
}

// Chosen reports whether the caller has chosen the meaning of the columns.
func (t *Table) Chosen() bool { return t.layout.Chosen != nil }

// Title is that of the first column with a field, "" for none.
func (t *Table) Title(field string) string {
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Field == field })
	if i < 0 || field == "" {
		return ""
	}
	return t.Columns[i].Name(i)
}

// Line is the beginning of a row, to show to people.
type Line struct {
	Line int
	Text string
}

// Column is a column of a table.
type Column struct {
	Title   string
	Example string // the beginning of its first value
	Field   string // "": it is not used
}

// Name is the title of the column with an index, or its number if it has none.
func (c Column) Name(index int) string { return cmp.Or(c.Title, fmt.Sprint("#", index+1)) }

// Row is a row of a table.
type Row struct {
	Line  int // in the file, from 1 on
	table *Table
	cells []string
}

// Text is the text of a field, "" if the table has no column for it.
func (r *Row) Text(field string) string {
	text, _ := r.Cell(field)
	return text
}

// Cell is the text of a field. given is false where the table has no column for it.
func (r *Row) Cell(field string) (text string, given bool) {
	var parts []string
	for i, c := range r.table.Columns {
		given = given || c.Field == field
		if c.Field == field && i < len(r.cells) && r.cells[i] != "" {
			parts = append(parts, r.cells[i])
		}
	}
	if slices.ContainsFunc(r.table.layout.Fields, func(f Field) bool { return f.Name == field && f.List }) {
		return strings.Join(parts, "; "), given
	}
	return strings.Join(parts, " "), given
}

// At is the text in the column with an index.
func (r *Row) At(column int) string {
	if column >= len(r.cells) {
		return ""
	}
	return r.cells[column]
}

// Unused are the row's values in the columns without a field.
func (r *Row) Unused() (values []string) {
	for i, c := range r.table.Columns {
		if c.Field == "" && i < len(r.cells) && r.cells[i] != "" {
			values = append(values, r.cells[i])
		}
	}
	return values
}

// TableError is a fault in a line of a table.
type TableError struct {
	Line int
	Err  error
}

func (e *TableError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap is for package errors.
func (e *TableError) Unwrap() error { return e.Err }

// columnsMax bounds the width of a table.
const columnsMax = 1000

var errWide = fmt.Errorf("the table has more than %d columns; remove those that are not needed", columnsMax)

// ReadTable reads CSV with commas, semicolons, tabs or bars. It skips the lines above the header, empty rows,
// repetitions of the header, and the lines that it lists in [Table.Skipped].
func ReadTable(data []byte, l Layout) (*Table, error) {
	text, err := Text(data)
	if errors.Is(err, textfile.ErrEncoding) {
		return nil, fmt.Errorf(`%w (in Excel, as "CSV UTF-8")`, err)
	} else if err != nil {
		return nil, err
	}
	t, h := &Table{layout: &l}, l.headOf(text)
	if err := t.takeHeader(&h); err != nil {
		return nil, err
	}
	records, err := t.body(text, &h)
	if err != nil {
		return nil, err
	}
	if records, err = t.withoutRemarks(records); err != nil {
		return nil, err
	}
	for _, r := range records {
		if err := t.add(r); err != nil {
			return nil, &TableError{r.line, err}
		}
	}
	t.notation = notationOf(t.Rows, h.separator)
	return t, nil
}

// body reads the records below the header.
func (t *Table) body(text string, h *head) (records []record, err error) {
	skipped := max(t.Header-1, 0)
	for range skipped {
		_, text, _ = strings.Cut(text, "\n")
	}
	in := newCSV(text, h.separator)
	end := 0 // last line of the record before
	for {
		cells, err := in.Read()
		if syntax := (*csv.ParseError)(nil); errors.As(err, &syntax) {
			return nil, &TableError{skipped + syntax.Line, errQuote}
		} else if errors.Is(err, errLongRow) {
			return nil, &TableError{skipped + end + 1, err}
		} else if err != nil { // the end of the text
			return records, nil
		}
		line, _ := in.FieldPos(0)
		breaks := strings.Count(strings.Join(cells, ""), "\n")
		r := recordOf(skipped+line, cells)
		if len(r.cells) == 0 {
			continue
		}
		if len(r.cells) > columnsMax {
			return nil, &TableError{r.line, errWide}
		}
		r.gap, end = line-end-1, line+breaks
		if len(records) == 2*t.layout.RowsMax+headRows { // room for a total below each row, and a footer
			return nil, &TableError{r.line, t.tooLong()}
		}
		if !slices.Equal(r.cells, h.header.cells) {
			records = append(records, r)
		}
	}
}

func (t *Table) tooLong() error {
	return fmt.Errorf("there are more than %d rows; split the table", t.layout.RowsMax)
}

var errQuote = errors.New("a quote is missing or stands alone; write a quote inside a text twice")

// takeHeader makes the columns, from the header that was found or from the one that a person has chosen.
func (t *Table) takeHeader(h *head) error {
	l := t.layout
	if l.Header != 0 && l.Header != h.header.line {
		i := slices.IndexFunc(h.rows, func(r record) bool { return r.line == l.Header })
		if h.header, h.sure = (record{}), false; i >= 0 {
			h.header = h.rows[i]
		} else if l.Header != NoHeader {
			return &TableError{l.Header, fmt.Errorf("the titles have to be in one of the first %d rows", headRows)}
		}
	}
	width := len(h.header.cells)
	for _, r := range h.rows {
		t.Top = append(t.Top, r.shown())
		if !h.sure && r.line > h.header.line { // no title may be missing in a header that is sure
			width = max(width, len(r.cells))
		}
	}
	if width > columnsMax {
		return errWide
	}
	t.Header, t.Exact = h.header.line, !t.Chosen() && l.isExact(h.header.cells)
	return t.makeColumns(h.header.cells, width)
}

func (t *Table) makeColumns(titles []string, width int) error {
	fields := t.layout.Chosen
	if fields == nil {
		fields = t.layout.fieldsOf(titles)
	} else if len(fields) > width {
		return fmt.Errorf("%d columns are chosen, and the table has %d", len(fields), width)
	}
	t.Columns = make([]Column, width)
	for i, title := range titles {
		t.Columns[i].Title = title
	}
	for i, field := range fields {
		t.Columns[i].Field = field
	}
	return nil
}

func (t *Table) add(r record) error {
	if len(t.Rows) == t.layout.RowsMax {
		return t.tooLong()
	}
	if len(r.cells) > len(t.Columns) {
		return fmt.Errorf("%q stands in a column without a name; give the column a title", r.cells[len(r.cells)-1])
	}
	for i, cell := range r.cells {
		c := &t.Columns[i]
		if c.Field != "" && garbled(cell) {
			return fmt.Errorf("%q was opened in another encoding than it has; "+
				"open the original as UTF-8 (in Excel: Data, From Text/CSV) and save it again", cell)
		}
		if r.cells[i] = unguarded(cell); c.Example == "" {
			c.Example = beginning(r.cells[i])
		}
	}
	t.Rows = append(t.Rows, Row{r.line, t, r.cells})
	return nil
}

// beginning cuts a text to the length of a hint.
func beginning(text string) string {
	if short := fmt.Sprintf("%.60s", text); short != text {
		return short + "…"
	}
	return text
}

// garbled reports whether a text in UTF-8 was taken for Windows-1252 and saved so: MÃ¼ller.
func garbled(text string) bool {
	before, err := charmap.Windows1252.NewEncoder().String(text)
	return err == nil && before != text && utf8.ValidString(before)
}

// Guard keeps a spreadsheet from taking a text for a formula: it gets an apostrophe in front.
// [ReadTable] takes that away.
func Guard(text string) string {
	if isGuarded(text) {
		return "'" + text
	}
	return text
}

func unguarded(text string) string {
	if inner, ok := literal(text); ok {
		return inner
	}
	if inner, ok := strings.CutPrefix(text, "'"); ok && isGuarded(inner) {
		return inner
	}
	return text
}

// isGuarded reports whether a text needs the apostrophe: formulas, and what would be read as
// a formula with one.
func isGuarded(text string) bool {
	inner := strings.TrimLeft(text, "'")
	return inner != "" && strings.ContainsRune("=+-@\t\r", rune(inner[0]))
}

// SheetWriter writes a table that Excel and LibreOffice open with its letters, zeros and texts
// as they are, in every country: UTF-16 with tabs. CSV is read with the separator of the
// country, and in its old encoding.
type SheetWriter struct {
	// Dates leaves 2027-12-31 to the spreadsheet, as a date that it can calculate with.
	Dates bool
	rows  *csv.Writer
}

// NewSheetWriter writes to out.
func NewSheetWriter(out io.Writer, dates bool) *SheetWriter {
	rows := csv.NewWriter(wide.UTF16(wide.LittleEndian, wide.UseBOM).NewEncoder().Writer(out))
	rows.Comma, rows.UseCRLF = '\t', true
	return &SheetWriter{dates, rows}
}

// Row writes a row.
func (s *SheetWriter) Row(cells ...string) {
	for i, cell := range cells {
		cells[i] = s.cell(cell)
	}
	_ = s.rows.Write(cells) // an error: the reader went away, and Flush will see it
}

// Flush writes what is left.
func (s *SheetWriter) Flush() error {
	s.rows.Flush()
	return s.rows.Error()
}

var (
	plainNumber = regexp.MustCompile(`^(0|-?[1-9][0-9]{0,14})$`) // a spreadsheet has 15 digits
	plainDate   = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}$`)
)

// literalMax is the longest text that Excel takes in a formula.
const literalMax = 255

// cell keeps a spreadsheet from making a number, a date or a formula of a text: ="00123" is a
// formula whose value is the text. Whatever has a digit may be a date somewhere: MAR-1, Dec 5.
func (s *SheetWriter) cell(text string) string {
	harmless := text == "" || !strings.ContainsRune("=+-@'\t\r", rune(text[0])) && !strings.ContainsFunc(text, unicode.IsDigit) &&
		!strings.EqualFold(text, "true") && !strings.EqualFold(text, "false")
	safe := harmless || plainNumber.MatchString(text) || s.Dates && plainDate.MatchString(text)
	switch {
	case safe:
		return text
	case len(text) > literalMax || strings.ContainsAny(text, "\n\r\t"):
		return Guard(text)
	}
	return `="` + strings.ReplaceAll(text, `"`, `""`) + `"`
}

// literal is the text of a cell that [SheetWriter] wrote, where the spreadsheet left it so.
func literal(cell string) (string, bool) {
	inner, ok := strings.CutPrefix(cell, `="`)
	inner, closed := strings.CutSuffix(inner, `"`)
	return strings.ReplaceAll(inner, `""`, `"`), ok && closed && len(cell) > 2
}
