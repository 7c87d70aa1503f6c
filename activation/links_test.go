package activation

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"muster/activation/access"
	"muster/internal/testing/walk"
)

// Every link of the staff's portal leads to a page, and every button works, for each role.
func TestEveryLinkAndButton(t *testing.T) {
	for role, least := range map[access.Role]int{access.Auditor: 1, access.Support: 5, access.Issuer: 15, access.Owner: 30} {
		if testing.Short() && role != access.Owner {
			continue
		}
		t.Run(string(role), func(t *testing.T) {
			b := newBed(t)
			staff := b.owner()
			staff.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
			b.call("PUT", "accounts/bob", fmt.Sprintf(`{"role": %q, "password": %q}`, role, staffPassword), nil)
			staff.sends("logout", http.StatusSeeOther)
			staff.sends("login", http.StatusSeeOther, "name", "bob", "password", staffPassword)
			first := b.sold("Röntgen & Söhne GmbH")
			b.sold("Käse, 100 % Bio")
			b.call("POST", "entitlements/"+first.License+"/activation", `{"servers": ["`+one+`"]}`, nil)
			walker := &walk.Visitor{T: t, Send: staff.sees, Changes: b.auditLength, Skip: func(path string) bool {
				return path == "/logout" || path == "/security/accounts/bob" || path == "/security/password" // they end the login, or need the password
			}}
			pages := walker.Links("/")
			if len(pages) < 25 {
				t.Errorf("%d pages were found", len(pages))
			}
			if n := walker.Buttons(pages); n < least {
				t.Errorf("%d buttons were found", n)
			}
		})
	}
}

// auditLength is the number of the newest entry in the audit log.
func (b *bed) auditLength() int {
	var log struct{ Entries []struct{ Number int } }
	b.call("GET", "audit?limit=1", "", &log)
	return log.Entries[0].Number
}

// sees opens a path of the staff's portal, or sends a form to it.
func (v *visitor) sees(path string, form url.Values) walk.Answer {
	v.b.t.Helper()
	return v.seesAt(v.b.StaffURL+path, form)
}

func (v *visitor) seesAt(address string, form url.Values) walk.Answer {
	v.b.t.Helper()
	ask := func() (*http.Response, error) { return v.Get(address) }
	if form != nil {
		ask = func() (*http.Response, error) { return v.PostForm(address, form) }
	}
	r, err := ask()
	if err != nil {
		v.b.t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		v.b.t.Fatal(err)
	}
	answer := walk.Answer{Status: r.StatusCode, Location: r.Header.Get("Location")}
	if strings.HasPrefix(r.Header.Get("Content-Type"), "text/html") {
		answer.Page = string(body)
	}
	return answer
}
