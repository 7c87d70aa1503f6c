package pages

import (
	"cmp"
	"slices"
	"strings"
)

// Found is what a search has found of one kind.
type Found struct {
	Title string // of the kind, such as "Devices"
	List  []Finding
}

// Finding leads to a page.
type Finding struct{ Name, More, Path string }

// searchPage is the page "search": the dialog of all other pages shows a part of it.
type searchPage struct {
	Text  string
	Found []Found
	Count int
}

// ShowFound shows what a search for a text has found, after the site's own sections.
func (x *Request) ShowFound(text string, found ...Found) error {
	sections := Found{Title: "Pages"}
	for _, s := range x.sections() {
		if Holds(text, s.Title) {
			sections.List = append(sections.List, Finding{Name: s.Title, Path: cmp.Or(s.Path, "./")})
		}
		for _, tab := range s.TabsFor(x.Admin) {
			if tab.Path != s.Path && Holds(text, tab.Title) {
				sections.List = append(sections.List, Finding{Name: tab.Title, More: s.Title, Path: tab.Path})
			}
		}
	}
	data := searchPage{Text: text}
	for _, f := range append([]Found{sections}, found...) {
		if len(f.List) > 0 {
			data.Found, data.Count = append(data.Found, f), data.Count+len(f.List)
		}
	}
	return x.Show("search", "Search", &data)
}

// Holds says whether each word of a search occurs in one of some texts.
func Holds(search string, texts ...string) bool {
	whole := strings.ToLower(strings.Join(texts, "\n"))
	for word := range strings.FieldsSeq(strings.ToLower(search)) {
		if !strings.Contains(whole, word) {
			return false
		}
	}
	return true
}

// Place is where something is done, for visitors with a role.
type Place[Role any] struct {
	Name, Path string
	Needs      Role
	Words      string // by which people look for it, beside those of its name
}

// PlacesFor are the places that a visitor may open, and in which each word of a search begins a word.
func PlacesFor[Role any](search string, places []Place[Role], may func(Role) bool) (list []Finding) {
	for _, p := range places {
		text := " " + strings.ToLower(p.Name+" "+p.Words)
		missing := func(word string) bool { return !strings.Contains(text, " "+word) }
		if may(p.Needs) && !slices.ContainsFunc(strings.Fields(strings.ToLower(search)), missing) {
			list = append(list, Finding{Name: p.Name, Path: p.Path})
		}
	}
	return list
}
