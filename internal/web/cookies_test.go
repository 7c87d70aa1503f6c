package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Each server on a host reads its own cookies, and without one that of a program or of an earlier release.
func TestCookiesOfSeveralServers(t *testing.T) {
	for _, c := range []struct{ host, cookies, want string }{
		{"localhost:15880", "session_15880=a; session_15882=b", "a"},
		{"localhost:15882", "session_15880=a; session_15882=b", "b"},
		{"localhost:15882", "session_15880=a; session=before", "before"},
		{"localhost:15880", "session=before; session_15880=a", "a"},
		{"localhost", "session=a; session_15880=b", "a"},
		{"localhost:15880", "session_15882=b", ""},
		{"localhost:x", "session=a", "a"},
		{"node:15880", "session=a; session_15880=before", "a"},
		{"node:15880", "session_15880=before; session=a", "a"},
		{"node:15880", "session_15880=before", "before"},
	} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Host = c.host
		r.Header.Set("Cookie", c.cookies)
		got := ""
		guard := &Guard{Budget: &Budget{}, Hosts: []string{"node"}, SharedCookies: strings.HasPrefix(c.host, "node")}
		guard.Before(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if cookie, err := r.Cookie("session"); err == nil {
				got = cookie.Value
			}
		})).ServeHTTP(httptest.NewRecorder(), r)
		if got != c.want {
			t.Errorf("%s with %s: %q, want %q", c.host, c.cookies, got, c.want)
		}
	}
}
