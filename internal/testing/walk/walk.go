// Package walk goes through a portal as a curious visitor would, for tests: it follows every link and presses every
// button.
package walk

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// alikeMax is how many links of one kind are followed: those to the same path, with other values in the same parameters.
// A chart has one for each day. Of buttons with the same text, as many are pressed: what one changes, another can undo.
const alikeMax = 12

// Answer is what a visitor gets to see.
type Answer struct {
	Status   int
	Page     string // its HTML, "" for all else
	Location string // where it leads, "" if it does not
}

// Visitor is the simulated user who walks.
type Visitor struct {
	T testing.TB
	// Send opens a path, or sends a form to it unless form is nil.
	Send func(path string, form url.Values) Answer
	// Skip says which paths are left alone.
	Skip func(path string) bool
	// Changes counts the changes that the server has recorded, for [Visitor.Buttons].
	Changes func() int
}

// Links follows every link from these paths on, and returns those that are pages.
func (v *Visitor) Links(start ...string) (pages []string) {
	v.T.Helper()
	from, alike, rest := map[string]string{}, map[string]int{}, start
	for _, path := range start {
		from[path] = "the start"
	}
	for n := 0; n < len(rest); n++ {
		at := rest[n]
		if kind := kindOf(at); alike[kind] < alikeMax {
			alike[kind]++
		} else {
			continue
		}
		answer := v.Send(at, nil)
		if answer.Status >= http.StatusBadRequest {
			v.T.Errorf("%s: the link to %s leads to %d", from[at], at, answer.Status)
		}
		if answer.Page != "" {
			pages = append(pages, at)
		}
		p := v.parse(at, answer.Page)
		for _, link := range append(p.links(), answer.Location) {
			if to := p.resolve(link); to != "" && from[to] == "" && !v.Skip(to) {
				from[to] = at
				rest = append(rest, to)
			}
		}
	}
	return pages
}

// Buttons presses every button of these pages, with the fields as they are, and returns how many there were. What is
// no longer on a page after other buttons is not pressed. Each form is sent twice, and has to act once.
func (v *Visitor) Buttons(pages []string) (pressed int) {
	v.T.Helper()
	done, alike := map[string]bool{}, map[string]int{}
	for _, at := range pages {
		for {
			opened := v.Send(at, nil)
			if opened.Location != "" {
				v.T.Fatalf("%s leads to %s now: skip the button that ended the login", at, opened.Location)
			}
			p := v.parse(at, opened.Page)
			b := p.button(func(b *button) bool { return !done[b.String()] && alike[b.text] < alikeMax && !v.Skip(b.action) })
			if b == nil {
				break
			}
			done[b.String()] = true
			alike[b.text]++
			pressed++
			answer := v.sendTwice(b)
			if to := p.resolve(answer.Location); to != "" {
				answer = v.Send(to, nil)
			}
			switch s := answer.Status; {
			case s == http.StatusForbidden, s == http.StatusNotFound, s == http.StatusMethodNotAllowed, s >= http.StatusInternalServerError:
				v.T.Errorf("%s: the button %q, to %s, leads to %d", at, b.text, b, s)
			}
		}
	}
	return pressed
}

// sendTwice presses a button, and reloads. It returns the first answer.
func (v *Visitor) sendTwice(b *button) Answer {
	v.T.Helper()
	first := v.Send(b.action, b.form)
	changes := v.Changes()
	second := v.Send(b.action, b.form)
	isDownload := first.Page == "" && first.Location == ""
	showsCode := strings.HasSuffix(b.action, "/code") // the audit log records each look
	if v.Changes() != changes && !isDownload && !showsCode {
		v.T.Errorf("the button %q, to %s, acts again when its form is sent again", b.text, b)
	}
	if first.Location != "" && second.Location != first.Location {
		v.T.Errorf("the button %q, to %s, leads to %s, and its repeat to %d %s", b.text, b, first.Location, second.Status, second.Location)
	}
	return first
}

func (v *Visitor) parse(at, text string) *page {
	v.T.Helper()
	p, err := parse(at, text)
	if err != nil {
		v.T.Fatalf("%s: %v", at, err)
	}
	return p
}

// kindOf is a path with the names of its parameters.
func kindOf(path string) string {
	path, query, _ := strings.Cut(path, "?")
	values, _ := url.ParseQuery(query) // a bad one has few
	return path + "?" + strings.Join(slices.Sorted(maps.Keys(values)), "&")
}

// button is one that sends a form.
type button struct {
	action, name, value string
	text                string
	form                url.Values
}

func (b *button) String() string { return strings.TrimSuffix(b.action+" "+b.name+"="+b.value, " =") }

// page is a page of HTML.
type page struct {
	root *html.Node
	base *url.URL // of its links
}

// parse reads the page of a path.
func parse(at, text string) (*page, error) {
	root, err := html.Parse(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	base, err := url.Parse(at)
	if err != nil {
		return nil, err
	}
	for node := range root.Descendants() {
		if node.Data == "base" {
			if base, err = base.Parse(value(node, "href")); err != nil {
				return nil, err
			}
		}
	}
	return &page{root, base}, nil
}

func (p *page) links() (list []string) {
	for node := range p.root.Descendants() {
		list = append(list, value(node, "href"), value(node, "src"), value(node, "hx-get"))
	}
	return list
}

// resolve is where a link leads on the same server, without the place on the page; "" for all others.
func (p *page) resolve(link string) string {
	to, err := url.Parse(link)
	if err != nil || to.Host != "" || to.Scheme != "" || to.Path == "" && to.RawQuery == "" {
		return ""
	}
	to = p.base.ResolveReference(to)
	to.Fragment = ""
	return to.RequestURI()
}

// button is the first button of the page that is wanted, nil for none.
func (p *page) button(wanted func(*button) bool) *button {
	for form := range p.root.Descendants() {
		if form.Data != "form" || !strings.EqualFold(value(form, "method"), "post") {
			continue
		}
		for node := range form.Descendants() {
			if node.Data != "button" || value(node, "type") == "button" || has(node, "disabled") {
				continue
			}
			b := &button{action: p.resolve(value(form, "action")), name: value(node, "name"), value: value(node, "value"), text: cmp.Or(text(node), value(node, "aria-label"))}
			if !wanted(b) {
				continue
			}
			b.form = fields(form)
			if b.name != "" {
				b.form.Add(b.name, b.value)
			}
			return b
		}
	}
	return nil
}

// Form returns the values that a browser sends for an untouched form of a page, by the form's action; nil if there is
// none.
func Form(text, action string) (url.Values, error) {
	p, err := parse("/", text)
	if err != nil {
		return nil, err
	}
	for node := range p.root.Descendants() {
		if node.Data == "form" && value(node, "action") == action {
			return fields(node), nil
		}
	}
	return nil, nil
}

// fields are the values that a browser sends for an untouched form.
func fields(form *html.Node) url.Values {
	values := url.Values{}
	for node := range form.Descendants() {
		name := value(node, "name")
		if name == "" || has(node, "disabled") {
			continue
		}
		switch node.Data {
		case "input":
			if kind := value(node, "type"); kind != "checkbox" && kind != "radio" || has(node, "checked") {
				values.Add(name, value(node, "value"))
			}
		case "textarea":
			values.Add(name, text(node))
		case "select":
			if option := chosen(node); option != nil {
				values.Add(name, value(option, "value"))
			}
		}
	}
	return values
}

// chosen is the option that is selected, or the first one.
func chosen(list *html.Node) (option *html.Node) {
	for node := range list.Descendants() {
		if node.Data == "option" && (option == nil || has(node, "selected")) {
			option = node
		}
	}
	return option
}

func value(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func has(n *html.Node, name string) bool {
	for _, a := range n.Attr {
		if a.Key == name {
			return true
		}
	}
	return false
}

func text(n *html.Node) string {
	var all strings.Builder
	for node := range n.Descendants() {
		if node.Type == html.TextNode {
			all.WriteString(node.Data)
		}
	}
	return strings.TrimSpace(all.String())
}
