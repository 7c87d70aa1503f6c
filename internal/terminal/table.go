package terminal

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// gap is the space between two columns.
const gap = 2

// Table aligns lines whose cells are separated by tabs. A table that is too wide for a terminal first loses its
// optional columns, then gets cells of several lines, and at last becomes a list with one field per line.
type Table struct {
	// Optional are the headings of the columns that a narrow terminal may leave out, the least useful first.
	Optional []string

	out     io.Writer
	columns int // of the terminal; 0 for another output
	text    bytes.Buffer
}

// NewTable begins a table. Nothing is printed before [Table.Flush].
func NewTable(out io.Writer) *Table { return &Table{out: out, columns: Width(out)} }

// Write implements [io.Writer].
func (t *Table) Write(text []byte) (int, error) { return t.text.Write(text) }

// Flush prints what was written.
func (t *Table) Flush() error {
	defer t.text.Reset()
	if t.columns > 0 {
		_, err := io.WriteString(t.out, t.fitted())
		return err
	}
	w := tabwriter.NewWriter(t.out, 0, 0, gap, ' ', 0)
	if _, err := t.text.WriteTo(w); err != nil {
		return err
	}
	return w.Flush()
}

// fitted lays out each run of lines with cells by itself.
func (t *Table) fitted() string {
	var out strings.Builder
	var rows grid
	for line := range strings.Lines(t.text.String()) {
		if strings.Contains(line, "\t") {
			rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
			continue
		}
		out.WriteString(t.fit(rows) + Wrap(line, t.columns))
		rows = nil
	}
	return out.String() + t.fit(rows)
}

func (t *Table) fit(rows grid) string {
	if len(rows) == 0 {
		return ""
	}
	all, hidden := rows, []string(nil)
	for _, heading := range t.Optional {
		if at := slices.Index(rows[0], heading); at >= 0 && total(rows.widths(readable)) > t.columns {
			rows, hidden = rows.without(at), append(hidden, heading)
		}
	}
	if total(rows.widths(longestWord)) > t.columns && rows.hasHeadings() {
		return all.asList(t.columns)
	}
	text := Wrap(rows.layout(rows.share(t.columns)), t.columns) // a long path moves below its name
	if hidden != nil {
		text += Wrap("Not shown: "+strings.Join(hidden, ", ")+". A wider terminal or a pipe has all columns.\n", t.columns)
	}
	return text
}

// readable is the width at which a cell still reads well: whole if it is short, and else in up to three lines.
func readable(cell string) int {
	const short, linesMax = 20, 3
	return max(longestWord(cell), min(length(cell), short), length(cell)/linesMax)
}

func total(widths []int) int {
	sum := gap * (len(widths) - 1)
	for _, w := range widths {
		sum += w
	}
	return sum
}

// grid is rows of cells. A row may have fewer cells than others.
type grid [][]string

// hasHeadings tells a table from a list of fields, which has two columns.
func (g grid) hasHeadings() bool { return len(g) > 1 && len(g[0]) > 2 }

// widths is the largest measure of a cell in each column.
func (g grid) widths(measure func(cell string) int) (widths []int) {
	for _, row := range g {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], measure(cell))
		}
	}
	return widths
}

func (g grid) without(column int) (rest grid) {
	for _, row := range g {
		if column < len(row) {
			row = slices.Concat(row[:column], row[column+1:])
		}
		rest = append(rest, row)
	}
	return rest
}

// share narrows the widest columns until all fit, but none below its longest word. A word that is wider than the
// terminal overflows in any case, so it does not count.
func (g grid) share(columns int) []int {
	least := g.widths(func(cell string) int {
		if longest := longestWord(cell); longest <= columns {
			return longest
		}
		return 0
	})
	full := g.widths(length)
	if !g.hasHeadings() {
		least[0] = max(least[0], min(full[0], columns/2)) // the name of a field stays on one line
	}
	widths := slices.Clone(full)
	for limit := min(slices.Max(full), columns); limit > 0 && total(widths) > columns; limit-- {
		for i := range widths {
			widths[i] = max(least[i], min(full[i], limit))
		}
	}
	return widths
}

func (g grid) layout(widths []int) string {
	var out strings.Builder
	for _, row := range g {
		cells, height := make([][]string, len(row)), 1
		for i, cell := range row {
			cells[i] = []string{cell}
			if length(cell) > widths[i] {
				cells[i] = fill(strings.Fields(cell), widths[i])
			}
			height = max(height, len(cells[i]))
		}
		for n := range height {
			out.WriteString(lineOf(cells, n, widths))
		}
	}
	return out.String()
}

// lineOf is one line of a row whose cells have several.
func lineOf(cells [][]string, n int, widths []int) string {
	line := ""
	for i, lines := range cells {
		text := ""
		if n < len(lines) {
			text = lines[n]
		}
		line += text + strings.Repeat(" ", max(widths[i]-length(text), 0)+gap)
	}
	return strings.TrimRight(line, " ") + "\n"
}

// asList writes each row as lines of heading and value.
func (g grid) asList(columns int) string {
	var fields grid
	for _, row := range g[1:] {
		for i, cell := range row[:min(len(row), len(g[0]))] {
			fields = append(fields, []string{g[0][i], cell})
		}
		fields = append(fields, nil)
	}
	fields = fields[:len(fields)-1]
	return fields.layout(fields.share(columns))
}
