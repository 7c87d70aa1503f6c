package admin

import (
	"net/http"
	"testing"
	"time"

	"muster/internal/accounts"
	"muster/internal/chain"
)

// A viewer writes only a few entries a day, so it can't push others out of the audit. [OPS-6]
func TestViewerFillsNoAudit(t *testing.T) {
	b := newBed(t)
	b.call(localToken, "PUT", "/api/v1/accounts/boss", jsonBody(`{"role": "admin", "password": "correct horse"}`), created, nil)
	b.call(localToken, "PUT", "/api/v1/accounts/ann", jsonBody(`{"password": "correct horse"}`), created, nil)
	newest := func() uint64 {
		var page chain.Page
		b.call(localToken, "GET", "/api/v1/audit?limit=1", noBody, ok, &page)
		return page.Entries[0].Number
	}
	as := func(name, method, path string, in body) int {
		r := request("", method, path, in)
		r.AddCookie(&http.Cookie{Name: "muster_session", Value: b.session(name, "correct horse")})
		return b.send(r).StatusCode
	}
	changePassword := func(name string) int {
		b.Time = b.Time.Add(time.Second) // the audit has the time of the change
		return as(name, "PUT", "/api/v1/session/password", jsonBody(`{"old": "correct horse", "new": "correct horse"}`))
	}
	before := newest()
	for _, zone := range []string{"UTC", "Europe/Berlin", "UTC"} {
		if got := as("ann", "PUT", "/api/v1/session/zone", jsonBody(`{"zone": %q}`, zone)); got != ok {
			t.Fatalf("the zone %s: status %d", zone, got)
		}
	}
	for range accounts.OwnChangesMax + 5 {
		changePassword("ann")
	}
	if got := newest() - before; got != accounts.OwnChangesMax {
		t.Errorf("the viewer made %d entries, want %d", got, accounts.OwnChangesMax)
	}
	if got := as("ann", "DELETE", "/api/v1/session/app", noBody); got != http.StatusTooManyRequests {
		t.Errorf("another kind of change: status %d, want 429", got)
	}
	for range accounts.OwnChangesMax + 5 {
		if got := changePassword("boss"); got/100 != 2 {
			t.Fatalf("an admin's change: status %d", got)
		}
	}
	b.Time = b.Time.Add(24 * time.Hour)
	if got := changePassword("ann"); got/100 != 2 {
		t.Errorf("the viewer's change on the next day: status %d", got)
	}
}
