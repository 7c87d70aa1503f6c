package alerts

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write the golden files anew")

// message has an alert of every rule.
func message() *Message {
	at := time.Date(2026, 11, 24, 19, 20, 0, 0, time.UTC)
	measure := func(r Rule, subject, title string, value, of uint64) Measure {
		return Measure{Rule: r, Subject: subject, Title: title, Value: value, Of: of}
	}
	failures := measure(Failures, "200001-100001", "Warehouse", 42, 200)
	failures.Devices = 200
	soon := measure(Expiry, "100001/gates", "Gate servers", 0, 0)
	soon.Expiry, soon.End = at.Unix()+7*daySeconds, at.Unix()+14*daySeconds
	grace := measure(Expiry, "100002/shop", "", 0, 0)
	grace.Expiry, grace.End = at.Unix()-60, at.Unix()+7*daySeconds
	seats := measure(Seats, "100001/readers", "Handheld readers", 22, 25)
	seats.Note = "22 of 25 devices in use"
	return &Message{
		ID: "7.812830AF-52F7-3160-ADB9-837611A234A7@muster", Time: at, Server: "812830AF-52F7-3160-ADB9-837611A234A7", Portal: "https://licenses.example.com/",
		Alerts: []Alert{
			{seats, 80},
			{measure(Uses, "100001/scans", "Web & batch <scans>", 60000, 60000), 100},
			{measure(Overuse, "100001/floor", "", 4000, 6000), 60},
			{failures, 20}, {soon, 7}, {grace, 0},
		},
	}
}

// golden compares with a file in testdata, or writes it with -update.
func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s is not as it was (-update writes it anew):\n%s", path, got)
	}
}

// Names that vendors and operators chose begin no line and no element of their own.
func TestNamesStayInTheirLine(t *testing.T) {
	m := message()
	m.Alerts = m.Alerts[:1]
	m.Alerts[0].Title = "x\r\nBcc: thief@example.com\r\n\r\n<script>alert(1)</script>"
	r := m.Letter()
	if strings.ContainsAny(r.Subject, "\r\n") || strings.Contains(r.Plain, "\nBcc:") || strings.Contains(r.HTML, "<script>") {
		t.Errorf("%q\n%s\n%s", r.Subject, r.Plain, r.HTML)
	}
}

func TestMoreThanCanBeSpelledOut(t *testing.T) {
	m := message()
	m.More = 17
	r := m.Letter()
	if !strings.Contains(r.Subject, "23 usage alerts") || !strings.Contains(r.Plain, "And 17 more.") || !strings.Contains(r.HTML, "And 17 more.") {
		t.Errorf("%s\n%s", r.Subject, r.Plain)
	}
}

// A mail says the same as text and as HTML, and an event says it to programs. [ALRT-6]
func TestMessage(t *testing.T) {
	m := message()
	l := m.Letter()
	golden(t, "alerts.txt", l.Subject+"\n\n"+l.Plain+"\n"+l.HTML)
	for _, text := range []string{l.Plain, l.HTML} {
		for _, want := range []string{"22 of 25 devices in use", "https://licenses.example.com/items/100001/readers", "42 of 200 devices refused"} {
			if !strings.Contains(text, want) {
				t.Errorf("%q is not in %s", want, text)
			}
		}
	}
	e := m.Event()
	if a := e.Alerts[0]; e.Type != "alerts" || len(e.Alerts) != 6 || a.Rule != Seats || a.Subject != "100001/readers" || a.Threshold != 80 ||
		a.URL != "https://licenses.example.com/items/100001/readers" || !strings.Contains(a.Text, "22 of 25") {
		t.Errorf("event %+v", e)
	}
}

// Release 1.1 stored the number of requests where later ones store that of devices.
func TestStoredFailuresKeepTheirUnit(t *testing.T) { // [ALRT-4]
	a := Alert{Measure: Measure{Rule: Failures, Value: 24, Of: 27, Devices: 6}}
	if got, want := a.Now(), "24 of 27 authorizations failed in 24 hours (88 %), of 6 devices"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
