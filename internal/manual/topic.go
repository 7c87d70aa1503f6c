package manual

import (
	"bytes"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
)

// place is something that has a topic's name: a page, a section of it, or a row of a table.
type place struct {
	page   *Page
	anchor string
	nodes  []ast.Node
}

// find looks for a topic among the names of pages, then among errors, then in the pages for operators, then in those for
// developers, then in the reference. Its sections, and the steps of a tutorial, are found only by their whole title.
func (m *Manual) find(topic string) (place, bool) {
	if p := m.pageCalled(topic); p != nil {
		return p.place(), true
	}
	if row, ok := m.errorRow(topic); ok {
		return row, true
	}
	for _, rank := range []int{rankGuide, rankDeveloper} {
		sections := slices.DeleteFunc(slices.Clone(m.sections), func(s *Section) bool { return rankOf(s.Page.Path) > rank })
		if found, ok := findIn(sections, topic); ok {
			return found, true
		}
	}
	if p := m.Page("reference/" + topic); p != nil {
		return p.place(), true
	}
	if i := slices.IndexFunc(m.sections, func(s *Section) bool { return s.Anchor == Anchor(topic) }); i >= 0 {
		return m.sections[i].place(), true
	}
	return place{}, false
}

// pageCalled finds a page by its path, or else, outside the reference, by the last part of it.
func (m *Manual) pageCalled(name string) *Page {
	if p := m.Page(name); p != nil {
		return p
	}
	for _, p := range m.pages {
		if rankOf(p.Path) != rankList && strings.EqualFold(path.Base(p.Path), name) {
			return p
		}
	}
	return nil
}

func (p *Page) place() place { return place{page: p, nodes: []ast.Node{p.tree}} }

// place of the first section is its whole page, because its heading is the page's title.
func (s *Section) place() place {
	if s.nodes[0] == s.Page.tree.FirstChild() {
		return s.Page.place()
	}
	return place{s.Page, s.Anchor, s.nodes}
}

// rows are those of the section's tables, without their headers.
func (s *Section) rows() (rows []ast.Node) {
	for _, node := range s.nodes {
		for row := node.FirstChild(); row != nil; row = row.NextSibling() {
			if row.Kind() == tables.KindTableRow {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func (s *Section) anchorsOf(row ast.Node) []string {
	return rowAnchors(plain(row.FirstChild(), s.Page.source))
}

func (s *Section) placeOf(row ast.Node) place {
	return place{s.Page, s.anchorsOf(row)[0], []ast.Node{row}}
}

// findIn looks among headings, then among rows such as error codes and alarms, then among headings that hold the
// topic's words. A row of a guide gives way to such a heading of the reference.
func findIn(sections []*Section, topic string) (place, bool) {
	anchor, titled := Anchor(strings.TrimSpace(topic)), shortestTitle(sections, queryOf(topic))
	if i := slices.IndexFunc(sections, func(s *Section) bool { return s.Anchor == anchor }); i >= 0 {
		return sections[i].place(), true
	}
	for _, s := range sections {
		if titled != nil && rankOf(s.Page.Path) > rankOf(titled.Page.Path) {
			break
		}
		if row, ok := s.row(anchor); ok {
			return row, true
		}
	}
	if titled == nil {
		return place{}, false
	}
	return titled.place(), true
}

// row finds a row of the section's tables by one of its anchors.
func (s *Section) row(anchor string) (place, bool) {
	for _, row := range s.rows() {
		if slices.Contains(s.anchorsOf(row), anchor) {
			return s.placeOf(row), true
		}
	}
	return place{}, false
}

// shortestTitle is the section whose title has the words and the fewest others, of the best rank that has any.
func shortestTitle(sections []*Section, asked words) (best *Section) {
	for _, s := range sections {
		if !asked.all(s.titleWords.has) {
			continue
		}
		if best == nil || rankOf(s.Page.Path) == rankOf(best.Page.Path) && len(s.titleWords) < len(best.titleWords) {
			best = s
		}
	}
	return best
}

// Link is the address of a topic in the portal, "" if there is none.
func (m *Manual) Link(topic string) string {
	found, ok := m.find(topic)
	switch {
	case !ok:
		return ""
	case found.anchor == "":
		return "help/" + found.page.Path
	}
	return "help/" + found.page.Path + "#" + found.anchor
}

// Topic writes what the manual says of a topic, for a terminal. Of one that has no place of
// its own it lists the sections that speak of it; false means that there are none.
func (m *Manual) Topic(w io.Writer, topic string) bool {
	found, ok := m.find(topic)
	if ok {
		t := terminal{source: found.page.source}
		for _, n := range found.nodes {
			t.block(n, "")
		}
		fmt.Fprintf(w, "%s\n\n(%s)\n", strings.TrimSpace(t.out.String()), found.page.Title)
		return true
	}
	hits := m.Search(topic)
	if len(hits) > 0 {
		fmt.Fprintf(w, "No topic is called %q. These sections mention it; read one with \"muster help SECTION\":\n\n", topic)
	}
	for _, h := range hits {
		fmt.Fprintf(w, "%-40s %s\n", h.Title, h.PageTitle)
	}
	return len(hits) > 0
}

// Topics lists the pages by their paths, which no command and no other page shares.
func (m *Manual) Topics(w io.Writer) {
	for _, p := range m.pages {
		if p.Path != indexPath && !p.moved() {
			fmt.Fprintf(w, "  %-36s %s\n", p.Path, p.Title)
		}
	}
}

// terminal writes Markdown for a terminal, in lines of at most columns.
type terminal struct {
	source []byte
	out    bytes.Buffer
}

const columns = 88

func (t *terminal) block(n ast.Node, indent string) {
	switch n := n.(type) {
	case *ast.Heading:
		t.paragraph(strings.ToUpper(plain(n, t.source)), indent, indent)
	case *ast.Paragraph, *ast.TextBlock:
		t.paragraph(plain(n, t.source), indent, indent)
	case *ast.FencedCodeBlock, *ast.CodeBlock:
		for line := range strings.Lines(string(n.Lines().Value(t.source))) {
			t.out.WriteString(indent + "    " + line)
		}
		t.out.WriteByte('\n')
	case *ast.ListItem:
		t.paragraph(plain(n, t.source), indent+"- ", indent+"  ")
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
		case i > 0 && len(line)+1+len(word) > columns:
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
