package pages

import "net/http"

// elsewhere marks an address that is asked for once more, see [Request.FromElsewhere].
const elsewhere = "from-elsewhere"

// FromElsewhere reports whether the browser may have come by a link of another site, and kept
// the session's cookie to itself (SameSite): then [Request.Again] has it ask again from here.
// Browsers say so in Sec-Fetch-Site, but not to a server without TLS.
func (x *Request) FromElsewhere() bool {
	if x.R.Method != http.MethodGet {
		return false
	}
	site := x.R.Header.Get("Sec-Fetch-Site")
	isBrowser := x.R.Header.Get("Upgrade-Insecure-Requests") == "1"
	return site == "cross-site" || site == "" && isBrowser && !x.R.URL.Query().Has(elsewhere)
}

// Again shows a page that asks for the same address at once.
func (x *Request) Again() error {
	next := *x.R.URL
	query := next.Query()
	query.Set(elsewhere, "yes")
	next.RawQuery = query.Encode()
	return x.ShowStatus(http.StatusOK, "again", "One moment", "./"+next.RequestURI()[1:]) // below the page's base
}

// Asked is the address that the browser asked for, below the root of the site.
func (x *Request) Asked() string {
	asked := *x.R.URL
	if query := asked.Query(); query.Has(elsewhere) {
		query.Del(elsewhere)
		asked.RawQuery = query.Encode()
	}
	return asked.RequestURI()[1:]
}
