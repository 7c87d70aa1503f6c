package admin

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"muster/internal/outbound"
)

// The webhook gets every entry of the audit from then on, in order, over failures and
// restarts; and none that was made while it wanted none.
func TestAuditFeed(t *testing.T) {
	b := newBed(t)
	down, last, got := false, uint64(0), []string{}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || down || r.Header.Get(outbound.HeaderSignature) != outbound.Sign(hookSecret, r.Header.Get(outbound.HeaderTimestamp), body) {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		var e AuditEvent
		if err := json.Unmarshal(body, &e); err != nil || e.Type != "audit" || len(e.Entries) == 0 {
			t.Errorf("%s: %v", body, err)
		}
		for _, entry := range e.Entries {
			if last > 0 && entry.Number != last+1 {
				t.Errorf("entry %d follows %d", entry.Number, last)
			}
			last = entry.Number
			got = append(got, entry.What+" "+entry.Target)
		}
	}))
	defer receiver.Close()
	wanted := func(audit bool) {
		b.call(localToken, "PUT", "/api/v1/alerts/webhook", jsonBody(`{"url": %q, "secret": %q, "audit": %v}`, receiver.URL, hookSecret, audit), ok, nil)
	}
	feed := func(want ...string) {
		t.Helper()
		got = nil
		if err := b.admin.alerting.queue.Pass(t.Context(), auditReceiver); err != nil {
			t.Fatal(err)
		}
		if strings.Join(got, ", ") != strings.Join(want, ", ") {
			t.Errorf("sent %q, want %q", got, want)
		}
	}
	project := b.importedOpen()
	rename := func(name string) {
		b.call(localToken, "PATCH", projects+"/"+project, jsonBody(`{"name": %q}`, name), ok, nil)
	}
	feed()
	wanted(true)
	feed("alerts.webhook alerts")
	rename("a")
	b.restarted()
	feed("project.edit " + project)

	down = true
	rename("b")
	feed()
	down = false
	feed() // not yet
	b.Time = b.Time.Add(alertsPoll)
	feed("project.edit " + project)

	var many []string
	for i := range feedMax + 20 {
		rename(strings.Repeat("x", i+1))
		many = append(many, "project.edit "+project)
	}
	feed(many...)

	wanted(false)
	feed()
	rename("unseen")
	wanted(true)
	rename("before the first message")
	down, last = true, 0
	feed() // the first message fails
	rename("after the first message")
	down, b.Time = false, b.Time.Add(alertsPoll)
	feed("alerts.webhook alerts", "project.edit "+project, "project.edit "+project)
}
