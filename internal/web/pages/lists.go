package pages

import (
	"net/url"
	"strconv"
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
