package manual

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
)

// terminal writes Markdown for a terminal, in lines of at most columns.
type terminal struct {
	source  []byte
	columns int
	out     bytes.Buffer
}

// columnsMax is the width of a topic, unless a terminal is narrower.
const columnsMax = 88

func (m *Manual) terminal(source []byte) *terminal {
	return &terminal{source: source, columns: min(cmp.Or(m.Columns, columnsMax), columnsMax)}
}

func (t *terminal) block(n ast.Node, indent string) {
	switch n := n.(type) {
	case *ast.Heading:
		t.paragraph(strings.ToUpper(plain(n, t.source)), indent, indent)
	case *ast.Paragraph, *ast.TextBlock:
		t.paragraph(t.text(n), indent, indent)
	case *ast.FencedCodeBlock, *ast.CodeBlock:
		for line := range strings.Lines(string(n.Lines().Value(t.source))) {
			t.out.WriteString(indent + "    " + line)
		}
		t.out.WriteByte('\n')
	case *ast.List:
		t.list(n, indent)
	case *tables.Table:
		for row := n.FirstChild().NextSibling(); row != nil; row = row.NextSibling() {
			t.row(row, indent)
		}
	case *tables.TableRow:
		t.row(n, indent)
	default:
		for child := n.FirstChild(); child != nil; child = child.NextSibling() {
			t.block(child, indent)
		}
	}
}

// text is that of a paragraph, or the description of its picture.
func (t *terminal) text(paragraph ast.Node) string {
	if _, ok := paragraph.FirstChild().(*ast.Image); ok {
		return "[Picture: " + plain(paragraph, t.source) + "]"
	}
	return plain(paragraph, t.source)
}

// list keeps the numbers of steps, and the lines of their commands.
func (t *terminal) list(list *ast.List, indent string) {
	number := list.Start
	for item := list.FirstChild(); item != nil; item = item.NextSibling() {
		mark := "- "
		if list.IsOrdered() {
			mark = fmt.Sprintf("%d. ", number)
		}
		t.item(item, indent+mark)
		number++
	}
}

func (t *terminal) item(item ast.Node, mark string) {
	indent := strings.Repeat(" ", len(mark))
	for n := item.FirstChild(); n != nil; n = n.NextSibling() {
		if n == item.FirstChild() {
			t.paragraph(t.text(n), mark, indent)
		} else {
			t.block(n, indent)
		}
	}
}

// links lists where the links of a text lead, each target once.
func (t *terminal) links(shown place) {
	heading, seen := "See also:\n", map[string]bool{}
	for _, link := range shown.linksAway() {
		text, to := plain(link, t.source), string(link.Destination)
		if topic, ok := strings.CutPrefix(to, helpAddress); ok {
			to = helpCommand + topic
		}
		if !seen[to] && !strings.HasPrefix(text, helpCommand) {
			fmt.Fprintf(&t.out, "%s  %s: %s\n", heading, text, to)
			heading, seen[to] = "", true
		}
	}
}

// row writes a row of a table as its first cell, and the others below with their headings.
func (t *terminal) row(row ast.Node, indent string) {
	heading := row.Parent().FirstChild().FirstChild()
	for cell := row.FirstChild(); cell != nil; cell = cell.NextSibling() {
		text, name := plain(cell, t.source), ""
		if heading != nil {
			name, heading = plain(heading, t.source), heading.NextSibling()
		}
		switch {
		case cell == row.FirstChild():
			t.wrap(text, indent, indent)
		case name != "":
			t.wrap(name+": "+text, indent+"  ", indent+"    ")
		default:
			t.wrap(text, indent+"  ", indent+"  ")
		}
	}
	t.out.WriteByte('\n')
}

func (t *terminal) paragraph(text, first, rest string) {
	t.wrap(text, first, rest)
	t.out.WriteByte('\n')
}

// wrap writes words into lines that begin with first, and then with rest.
func (t *terminal) wrap(text, first, rest string) {
	line := first
	for i, word := range strings.Fields(text) {
		switch {
		case i > 0 && len(line)+1+len(word) > t.columns:
			t.out.WriteString(line + "\n")
			line = rest + word
		case i > 0:
			line += " " + word
		default:
			line += word
		}
	}
	t.out.WriteString(line + "\n")
}
