package manual

import (
	"path"
	"regexp"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
)

const (
	docsFolder  = "docs/" // has the pages in the repository
	helpAddress = "help/" // has them in a portal
	helpCommand = "muster help "
)

// setAnchors lets links name each heading and each row.
func (p *Page) setAnchors() {
	for _, heading := range nodesOf[*ast.Heading](p.tree) {
		p.setAnchor(heading, Anchor(plain(heading, p.source)))
	}
	for _, row := range nodesOf[*tables.TableRow](p.tree) {
		p.setAnchor(row, rowAnchors(plain(row.FirstChild(), p.source))[0])
	}
}

func (p *Page) setAnchor(n ast.Node, anchor string) {
	n.SetAttributeString("id", []byte(anchor))
	p.anchors = append(p.anchors, anchor)
}

// makeTablesFocusable lets the keyboard scroll a table that is wider than the screen.
func (p *Page) makeTablesFocusable() {
	for _, table := range nodesOf[*tables.Table](p.tree) {
		table.SetAttributeString("tabindex", []byte("0"))
	}
}

// sizedPicture is HTML, because Markdown can't give a width. The renderer leaves all HTML out.
var sizedPicture = regexp.MustCompile(`^<img src="(.+?)" width="(\d+)" alt="(.+?)">`)

// placePictures gives the pictures their addresses in a portal.
func (p *Page) placePictures() {
	for _, block := range nodesOf[*ast.HTMLBlock](p.tree) {
		if found := sizedPicture.FindSubmatch(block.Lines().Value(p.source)); found != nil {
			block.Parent().ReplaceChild(block.Parent(), block, newPicture(found[1], found[2], found[3]))
		}
	}
	for _, picture := range nodesOf[*ast.Image](p.tree) {
		picture.Destination = []byte(helpAddress + path.Join(path.Dir(p.Path), string(picture.Destination)))
	}
}

func newPicture(file, width, description []byte) *ast.Paragraph {
	picture, paragraph := ast.NewImage(ast.NewLink()), ast.NewParagraph()
	picture.Destination = file
	picture.SetAttributeString("width", width)
	picture.AppendChild(picture, ast.NewString(description))
	paragraph.AppendChild(paragraph, picture)
	return paragraph
}

// link makes the links of a page work outside the repository.
func (m *Manual) link(p *Page) {
	for _, link := range nodesOf[*ast.Link](p.tree) {
		to, ok := m.target(p, string(link.Destination))
		if ok {
			link.Destination = []byte(to)
		} else {
			p.replaceByPath(link, to)
		}
	}
	for _, code := range nodesOf[*ast.CodeSpan](p.tree) {
		m.linkHelpCommand(code, plain(code, p.source))
	}
}

// target is where a link leads in a portal. With false, it is the path of a file that the manual lacks.
func (m *Manual) target(from *Page, to string) (string, bool) {
	if strings.Contains(to, "://") || strings.HasPrefix(to, "mailto:") {
		return to, true
	}
	relative, _, _ := strings.Cut(to, "#")
	if relative == "" {
		return helpAddress + from.Path + to, true
	}
	file := path.Join(from.folder, relative)
	for _, p := range m.pages {
		if file == docsFolder+p.Path+".md" {
			return helpAddress + p.Path + strings.TrimPrefix(to, relative), true
		}
	}
	return file, false
}

// replaceByPath turns a link into its text and the path of its file, which is the same in a release's archive.
func (p *Page) replaceByPath(link *ast.Link, file string) {
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+file+")")))
	entry := blockOf(parent)
	if p.Path == indexPath && len(nodesOf[*ast.Link](entry)) == 0 {
		entry.Parent().RemoveChild(entry.Parent(), entry)
	}
}

// linkHelpCommand turns "muster help PAGE" into a link, for readers in a portal.
func (m *Manual) linkHelpCommand(code *ast.CodeSpan, text string) {
	name, ok := strings.CutPrefix(text, helpCommand)
	if !ok || code.Parent().Kind() == ast.KindLink {
		return
	}
	if p := m.PageCalled(name); p != nil {
		link := ast.NewLink()
		link.Destination = []byte(helpAddress + p.Path)
		code.Parent().ReplaceChild(code.Parent(), code, link)
		link.AppendChild(link, code)
	}
}

// blockOf is the table row, or the paragraph, that contains a node.
func blockOf(n ast.Node) ast.Node {
	for n.Type() != ast.TypeBlock || n.Kind() == tables.KindTableCell {
		n = n.Parent()
	}
	return n
}
