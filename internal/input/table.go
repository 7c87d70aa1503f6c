package input

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"
	wide "golang.org/x/text/encoding/unicode"
)

// Table is a table whose first line has the names of its columns.
type Table struct {
	Columns []string // in lower case
	Rows    []Row
}

// Row is a row of a table.
type Row struct {
	Line  int // in the file, from 1 on
	table *Table
	cells []string
}

// Cell is the text in a column. given is false where the table lacks the column.
func (r *Row) Cell(column string) (text string, given bool) {
	i := slices.Index(r.table.Columns, column)
	if i < 0 {
		return "", false
	}
	return r.cells[i], true
}

// TableError is a fault in a line of a table.
type TableError struct {
	Line int
	Err  error
}

func (e *TableError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap is for package errors.
func (e *TableError) Unwrap() error { return e.Err }

// ReadTable reads CSV with commas, semicolons or tabs, of at most rowsMax rows. Empty rows and
// columns count for nothing.
func ReadTable(data []byte, rowsMax int) (*Table, error) {
	text, err := Prose(data)
	if err != nil {
		return nil, err
	}
	in := csv.NewReader(strings.NewReader(text))
	in.Comma, in.FieldsPerRecord = separator(text), -1
	t := &Table{}
	for {
		cells, err := in.Read()
		if errors.Is(err, io.EOF) {
			return t, nil
		}
		if syntax := (*csv.ParseError)(nil); errors.As(err, &syntax) {
			return nil, &TableError{syntax.Line, errors.New("a quote is missing or stands alone; write a quote inside a text twice")}
		}
		if err != nil {
			return nil, err
		}
		line, _ := in.FieldPos(0)
		if !slices.ContainsFunc(cells, func(c string) bool { return strings.TrimSpace(c) != "" }) || line == 1 && strings.HasPrefix(cells[0], "sep=") {
			continue
		}
		if len(t.Rows) == rowsMax {
			return nil, &TableError{line, fmt.Errorf("there are more than %d rows; split the table", rowsMax)}
		}
		if err := t.add(line, cells); err != nil {
			return nil, &TableError{line, err}
		}
	}
}

// add takes the names of the columns, or a row.
func (t *Table) add(line int, cells []string) error {
	if t.Columns == nil {
		for _, name := range cells {
			t.Columns = append(t.Columns, strings.ToLower(strings.TrimSpace(name)))
		}
		return nil
	}
	row := Row{Line: line, table: t, cells: make([]string, len(t.Columns))}
	for i, cell := range cells {
		cell = strings.TrimSpace(cell)
		if cell != "" && (i >= len(t.Columns) || t.Columns[i] == "") {
			return fmt.Errorf("%q stands in a column without a name; name the column in the first line", cell)
		}
		if garbled(cell) {
			return fmt.Errorf("%q was opened in another encoding than it has; open the original as UTF-8 (in Excel: Data, From Text/CSV) and save it again", cell)
		}
		if i < len(row.cells) {
			row.cells[i] = unguarded(cell)
		}
	}
	t.Rows = append(t.Rows, row)
	return nil
}

// separator is the one that is there most often in the first line: a spreadsheet writes
// semicolons where the comma is for decimals.
func separator(text string) rune {
	head, _, _ := strings.Cut(text, "\n")
	best := ','
	for _, c := range ";\t" {
		if strings.Count(head, string(c)) > strings.Count(head, string(best)) {
			best = c
		}
	}
	return best
}

// garbled reports whether a text in UTF-8 was taken for Windows-1252 and saved so: MÃ¼ller.
func garbled(text string) bool {
	before, err := charmap.Windows1252.NewEncoder().String(text)
	if err != nil || before == text {
		return false
	}
	_, known, err := decoded([]byte(before))
	return err == nil && known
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
