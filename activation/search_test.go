package activation

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"
	"time"

	"muster/activation/api"
	"muster/internal/testing/testclock"
	"muster/license/ledger/ledgertest"
)

// staffPage is a page as somebody of the staff gets it.
func (b *bed) staffPage(c *http.Client, path string) string {
	b.t.Helper()
	answer, err := c.Get(b.StaffURL + "/" + path)
	if err != nil {
		b.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		b.t.Fatalf("%s: %d %v", path, answer.StatusCode, err)
	}
	return string(body)
}

// The staff finds customers, licenses and articles from every page, and who outgrows a license
// with the draft of a renewal. [PLAN-5]
func TestStaffFinds(t *testing.T) {
	b := newBed(t)
	e := b.sold("Röntgen GmbH")
	server := ledgertest.NewAt(t, 1, aMonthAgo())
	server.Item.Name, server.Item.Quota = e.License+"/readers", 10_000
	server.Worked(60, 100)
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": "10000"}}`, nil)
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+server.Identity.UUID().String()+`"}`, nil)
	b.call("POST", "entitlements/"+e.License+"/statements", string(server.Sign(server.Statement())), nil)

	var usage api.UsageList
	b.call("GET", "usage", "", &usage)
	quota := fmt.Sprint(usage.Usage[0].Renewal)

	b.call("PUT", "accounts/ann", `{"role": "issuer", "password": "correct horse"}`, nil)
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	ann := &http.Client{Jar: jar}
	login := b.staffPage(ann, "login?next=https://elsewhere.example")
	if strings.Contains(login, "elsewhere.example") {
		t.Error("a login goes on to another site")
	}
	answer, err := ann.Post(b.StaffURL+"/api/v1/session", "application/json", strings.NewReader(`{"name": "ann", "password": "correct horse"}`))
	if err != nil || answer.StatusCode != http.StatusCreated {
		t.Fatal(answer, err)
	}
	answer.Body.Close()
	for path, want := range map[string]string{
		"search?q=rontgen":      `href="customers/C000001"`,
		"search?q=" + e.License: `href="entitlements/` + e.License + `"`,
		"search?q=readers":      `href="catalog#templates-title"`,
		"search?q=import":       `href="tables"`,
		"search?q=password":     `href="security#own-title"`,
		"search?q=mail":         `href="messages#texts-title"`,
		"search?q=backup":       `href="settings/backup"`,
		"search?q=logo":         `href="settings/logo"`,
		"search?q=signing":      `href="signer"`,
		"search?q=barcode":      `href="catalog#products-title"`,
		"search?q=hosting":      `href="help/sell/hosting`,
		"help":                  `<h2 id="sell">`,
		"help?search=shop":      `href="help/sell/shops#`,
		"help/sell/shops":       `class="card-body manual"`,
		"usage?fit=outgrows":    `quota=` + quota + `#change-title`,
		"usage":                 `href="api/v1/usage?format=spreadsheet"`,
		"entitlements/" + e.License + "?lastDay=" + testclock.FarDay + "&quota=" + quota: `value="` + quota + `"`,
	} {
		if page := b.staffPage(ann, path); !strings.Contains(page, want) {
			t.Errorf("%s lacks %s:\n%s", path, want, page)
		}
	}
	b.call("PATCH", "entitlements/"+e.License, `{"terms": {"Quota": "100000"}}`, nil)
	if page := b.staffPage(ann, "usage?fit=outgrows"); strings.Contains(page, e.License) {
		t.Error("a license that was renewed with more is proposed again, since its statement is older")
	}
}

// aMonthAgo is the time of a customer's statement. It is at noon, so that the work before it stays within one day.
func aMonthAgo() time.Time {
	const day = 24 * time.Hour
	return time.Now().Truncate(day).Add(-30*day + day/2)
}
