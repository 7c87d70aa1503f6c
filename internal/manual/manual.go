// Package manual shows the documentation of the repository in the portal and in a
// terminal [PKG-4].
//
// [Open] reads the pages once. [Manual.HTML] renders one, [Manual.Search] finds sections
// by words, and [Manual.Topic] is the section, or the row of a table, that a topic names:
// "backup", "113", "MusterDiskLow", or a whole error message. Every heading and every row
// of a table has an anchor, see [Anchor].
package manual

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// Manual is a set of pages in Markdown.
type Manual struct {
	files    fs.FS
	markdown goldmark.Markdown
	pages    []*Page
	sections []*Section // by the rank of their pages
}

// Page is a document.
type Page struct {
	Path  string // without its ending, such as "guides/exhausted-quota"; "README" is the index
	Title string

	source []byte
	tree   ast.Node
}

// moved says that the page only keeps an old address alive. It opens by its name, and is neither listed nor searched.
func (p *Page) moved() bool { return bytes.HasPrefix(p.source, []byte("# Moved: ")) }

// Section is a heading with its text, up to the next heading.
type Section struct {
	Page   *Page
	Title  string
	Anchor string

	nodes      []ast.Node // the heading first
	titleWords words
	words      func() words // of the whole section; read at the first search, so that a server starts sooner
}

// Open reads all pages below a directory, in the order in which its README.md leads to them.
func Open(files fs.FS) (*Manual, error) {
	m := &Manual{files: files, markdown: goldmark.New(goldmark.WithExtensions(extension.Table))}
	index, err := fs.ReadFile(files, "README.md")
	if err != nil {
		return nil, fmt.Errorf("manual: %w", err)
	}
	var names []string
	err = fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("manual: %w", err)
	}
	place := func(name string) uint { return uint(bytes.Index(index, []byte("("+name+")"))) } // last if it is not there
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(place(a), place(b)) })
	for _, name := range names {
		source, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, fmt.Errorf("manual: %w", err)
		}
		m.add(strings.TrimSuffix(name, ".md"), source)
	}
	slices.SortStableFunc(m.sections, func(a, b *Section) int { return rankOf(a.Page.Path) - rankOf(b.Page.Path) })
	return m, nil
}

func (m *Manual) add(name string, source []byte) {
	p := &Page{Path: name, Title: name, source: source}
	p.tree = m.markdown.Parser().Parse(text.NewReader(source), parser.WithContext(parser.NewContext()))
	m.pages = append(m.pages, p)
	for node := p.tree.FirstChild(); node != nil; node = node.NextSibling() {
		if heading, ok := node.(*ast.Heading); ok {
			title := plain(heading, source)
			if heading.Level == 1 {
				p.Title = title
			}
			s := &Section{Page: p, Title: title, Anchor: Anchor(title), titleWords: wordsOf(title)}
			s.words = sync.OnceValue(s.readWords)
			m.sections = append(m.sections, s)
		}
		if last := len(m.sections) - 1; last >= 0 && m.sections[last].Page == p {
			s := m.sections[last]
			s.nodes = append(s.nodes, node)
		}
	}
	if p.moved() {
		m.sections = slices.DeleteFunc(m.sections, func(s *Section) bool { return s.Page == p })
	}
	p.link(m.files)
}

func (s *Section) readWords() words {
	var text strings.Builder
	for _, node := range s.nodes {
		text.WriteString(plain(node, s.Page.source) + " ")
	}
	return wordsOf(text.String())
}

// Anchor is how links name a heading, or a row of a table by its first cell: in lower case,
// with hyphens for blanks, without punctuation.
func Anchor(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case unicode.IsLetter(r), unicode.IsDigit(r), r == '-', r == '_':
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}

// plain is the text of a node without its form.
func plain(node ast.Node, source []byte) string {
	var out bytes.Buffer
	_ = ast.Walk(node, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		switch n := n.(type) {
		case *ast.Text:
			if entering {
				out.Write(n.Segment.Value(source))
				if n.SoftLineBreak() {
					out.WriteByte(' ')
				}
			}
		case *ast.FencedCodeBlock, *ast.CodeBlock:
			if entering {
				out.Write(n.Lines().Value(source))
			}
		default:
			if !entering && n.Type() == ast.TypeBlock {
				out.WriteByte(' ')
			}
		}
		return ast.WalkContinue, nil
	})
	return strings.TrimSpace(out.String())
}

// Page finds a page by its path, in any case; nil if there is none.
func (m *Manual) Page(name string) *Page {
	for _, p := range m.pages {
		if strings.EqualFold(p.Path, name) {
			return p
		}
	}
	return nil
}

// HTML renders a page.
func (m *Manual) HTML(p *Page) (template.HTML, error) {
	var out bytes.Buffer
	if err := m.markdown.Renderer().Render(&out, p.source, p.tree); err != nil {
		return "", fmt.Errorf("manual: %s: %w", p.Path, err)
	}
	return template.HTML(out.String()), nil
}

// link prepares a page for readers of the manual: headings and rows get anchors, links lead
// to other pages of it, and links to other files of the repository become text.
func (p *Page) link(files fs.FS) {
	var away []*ast.Link
	_ = ast.Walk(p.tree, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Heading:
			n.SetAttributeString("id", []byte(Anchor(plain(n, p.source))))
		case *tables.TableRow:
			n.SetAttributeString("id", []byte(rowAnchors(plain(n.FirstChild(), p.source))[0]))
		case *ast.Image:
			n.Destination = []byte("help/" + path.Join(path.Dir(p.Path), string(n.Destination)))
		case *ast.Link:
			if to, ok := p.target(files, string(n.Destination)); ok {
				n.Destination = []byte(to)
			} else {
				away = append(away, n)
			}
		}
		return ast.WalkContinue, nil
	})
	for _, n := range away {
		parent := n.Parent()
		for child := n.FirstChild(); child != nil; {
			next := child.NextSibling()
			parent.InsertBefore(parent, n, child)
			child = next
		}
		parent.RemoveChild(parent, n)
		if row := blockOf(parent); p.Path == indexPath && !hasLink(row) {
			row.Parent().RemoveChild(row.Parent(), row)
		}
	}
}

// indexPath is the page that lists the others. Its entries without a link are left out.
const indexPath = "README"

// blockOf is the table row, or the paragraph, that contains a node.
func blockOf(n ast.Node) ast.Node {
	for n.Type() != ast.TypeBlock || n.Kind() == tables.KindTableCell {
		n = n.Parent()
	}
	return n
}

func hasLink(in ast.Node) (has bool) {
	_ = ast.Walk(in, func(n ast.Node, _ bool) (ast.WalkStatus, error) {
		has = has || n.Kind() == ast.KindLink
		return ast.WalkContinue, nil
	})
	return has
}

// target is where a link of a page leads in the portal; false for what the manual does not have.
func (p *Page) target(files fs.FS, to string) (string, bool) {
	if strings.Contains(to, "://") || strings.HasPrefix(to, "mailto:") {
		return to, true
	}
	file, anchor, _ := strings.Cut(to, "#")
	name := p.Path
	if file != "" {
		name = path.Join(path.Dir(p.Path), strings.TrimSuffix(file, ".md"))
	}
	if _, err := fs.Stat(files, name+".md"); err != nil || file != "" && path.Ext(file) != ".md" {
		return "", false
	}
	if anchor != "" {
		anchor = "#" + anchor
	}
	return "help/" + name + anchor, true
}

// rowAnchors are the anchors of a table's row: its first cell may name several things.
func rowAnchors(cell string) (list []string) {
	for part := range strings.SplitSeq(cell, ",") {
		list = append(list, Anchor(strings.TrimSpace(part)))
	}
	return list
}
