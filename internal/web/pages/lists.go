package pages

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
)

// RowsShown is how many rows of a list are on a page.
const RowsShown = 100

// Pager leads through a list that has more rows than a page.
type Pager struct {
	To            string // the list, from the portal's root
	First, Last   int    // rows of this page, from 1
	All           int    // rows
	Before, After string // queries of the pages beside, "" for none
}

// Paged are the rows of the page that the query asks for: the last one when there
// are fewer, so that a link to a page never leads nowhere.
func Paged[T any](to string, query url.Values, rows []T) ([]T, Pager) {
	return PagedBy(RowsShown, to, query, rows)
}

// PagedBy is Paged for pages of so many rows.
func PagedBy[T any](shown int, to string, query url.Values, rows []T) ([]T, Pager) {
	pages := max((len(rows)+shown-1)/shown, 1)
	n, err := strconv.Atoi(query.Get("page"))
	if err != nil || n < 1 {
		n = 1
	}
	n = min(n, pages)
	from, end := (n-1)*shown, min(n*shown, len(rows))
	p := Pager{To: to, First: from + 1, Last: end, All: len(rows)}
	if n > 1 {
		p.Before = pageQuery(query, n-1)
	}
	if n < pages {
		p.After = pageQuery(query, n+1)
	}
	return rows[from:end], p
}

func pageQuery(query url.Values, n int) string {
	to := url.Values{"page": {strconv.Itoa(n)}}
	for name, values := range query {
		if name != "page" {
			to[name] = values
		}
	}
	return "?" + to.Encode()
}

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
