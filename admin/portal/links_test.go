package portal

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"muster/admin/access"
	"muster/internal/accounts"
	"muster/internal/testing/proof"
	"muster/internal/testing/walk"
)

// Every link of every page leads to a page, and every button works, for each role.
func TestEveryLinkAndButton(t *testing.T) {
	proof.Slow(t)
	roles := []accounts.Role{access.RoleViewer, access.RoleAdmin}
	if testing.Short() {
		roles = roles[1:]
	}
	for _, role := range roles {
		t.Run(string(role), func(t *testing.T) {
			b, project := stocked(t)
			walker := b.as(role).walker()
			pages := walker.Links(pagesOf(project)...)
			if len(pages) < 30 {
				t.Errorf("%d pages were found", len(pages))
			}
			if n, least := walker.Buttons(pages), map[accounts.Role]int{access.RoleViewer: 2, access.RoleAdmin: 40}[role]; n < least {
				t.Errorf("%d buttons were found", n)
			}
		})
	}
}

func (v *visitor) walker() *walk.Visitor {
	return &walk.Visitor{
		T: v.t,
		Send: func(path string, form url.Values) walk.Answer {
			if api, ok := strings.CutPrefix(path, "/api/v1/"); ok { // it fails the test
				v.call(http.MethodGet, api, nil, nil)
				return walk.Answer{Status: http.StatusOK}
			}
			var g *got
			if form == nil {
				g = v.get(path)
			} else {
				g = v.post(path, pairs(form)...)
			}
			answer := walk.Answer{Status: g.status, Location: g.header.Get("Location")}
			if strings.HasPrefix(g.header.Get("Content-Type"), "text/html") {
				answer.Page = g.body
			}
			return answer
		},
		Changes: func() int {
			var log struct{ Entries []struct{ Number int } }
			v.call(http.MethodGet, "audit?limit=1", nil, &log)
			return log.Entries[0].Number
		},
		Skip: func(path string) bool {
			switch path {
			case "/logout", "/security/accounts/admin", "/security/password": // they end the login, or need the password
				return true
			}
			return strings.HasPrefix(path, "/api/v1/events") || strings.HasPrefix(path, "/help/") // a stream, and what package manual tests
		},
	}
}

func pairs(form url.Values) (list []string) {
	for name, values := range form {
		for _, value := range values {
			list = append(list, name, value)
		}
	}
	return list
}
