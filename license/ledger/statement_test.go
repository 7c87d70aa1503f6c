package ledger_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"html"
	"mime/quotedprintable"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"muster/license/ledger"
	"muster/license/ledger/ledgertest"
)

// full is a server whose statement has every kind of line.
func full(t *testing.T) *ledgertest.Server {
	s := ledgertest.New(t, 1)
	s.Work(300)
	s.Statement()
	s.Work(500)
	s.Rewinds = []ledger.Rewind{{Found: s.Now, From: s.Now - 9000, To: s.Now - 600, Common: 200, Minutes: 30}, {Found: s.Now, To: s.Now, Minutes: 1}}
	s.Restores = []ledger.Restore{{Time: s.Now, Backup: s.Now - 9000, Reason: "the disk of the old server broke: it was five years old, and nobody had looked at it"}, {Time: s.Now}}
	s.Clock = ledger.ClockSteps{Count: 2, Seconds: 86400}
	s.Item.Disputed, s.Item.Accepted, s.Item.Rejected = 9, 1, 2
	return s
}

// The vendor reads what the server wrote, whatever mail did to it. [LEDG-2]
func TestStatementSurvivesMail(t *testing.T) {
	s := full(t)
	text := string(s.Sign(s.Statement()))
	want, err := ledger.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	eachLine := func(do func(string) string) func(string) string {
		return func(text string) string {
			lines := strings.Split(text, "\n")
			for i := range lines {
				lines[i] = do(lines[i])
			}
			return strings.Join(lines, "\n")
		}
	}
	for name, mangle := range map[string]func(string) string{
		"a greeting":  func(s string) string { return "Dear Jane,\n\nhere it is.\n\n" + s + "\n-- \nJohn Doe: IT\n" },
		"quoted":      eachLine(func(l string) string { return "> " + l }),
		"Windows":     func(s string) string { return "\ufeff" + strings.ReplaceAll(s, "\n", "\r\n") },
		"HTML":        html.EscapeString,
		"more blanks": eachLine(func(l string) string { return "  " + strings.ReplaceAll(l, ": ", ":   ") + " \n" }),
		"short lines": eachLine(func(l string) string {
			if at := strings.LastIndex(l[:min(len(l), 60)], " "); len(l) > 60 && at > 20 && l[0] != '-' {
				return l[:at] + "\n" + l[at+1:]
			}
			return l
		}),
		"in one line": func(s string) string { return "Here it is: " + strings.ReplaceAll(s, "\n", " ") },
		"some lines joined": func(s string) string {
			return strings.NewReplacer("\nMade", " Made", "\n-----END", " -----END").Replace(s)
		},
		"one dash lost": func(s string) string { return strings.Replace(s, "-----BEGIN", "----BEGIN", 1) },
		"quoted-printable": func(s string) string {
			var out bytes.Buffer
			w := quotedprintable.NewWriter(&out)
			_, _ = w.Write([]byte(s))
			_ = w.Close()
			return out.String()
		},
	} {
		got, err := ledger.Parse([]byte(mangle(text)))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	for line := range strings.Lines(text) {
		if len(line) > 90 {
			t.Errorf("email breaks the line %q", line)
		}
	}
}

// Each way to cheat is found and named. [LEDG-2]
func TestCheatingOperator(t *testing.T) {
	before := ledgertest.New(t, 1)
	before.Work(400)
	backup := before.Copy()
	before.Work(300)
	last := before.Sent()
	for name, c := range map[string]struct {
		cheat func() *ledgertest.Server
		kind  string
	}{
		"nothing":               {func() *ledgertest.Server { s := before.Copy(); s.Work(50); return s }, ledger.KindContinues},
		"an older copy":         {func() *ledgertest.Server { s := backup.Copy(); s.Work(50); return s }, ledger.KindRewound},
		"an older copy, longer": {func() *ledgertest.Server { s := backup.Copy(); s.Work(900); return s }, ledger.KindRewound},
		"another server":        {func() *ledgertest.Server { s := ledgertest.New(t, 2); s.Work(900); return s }, ledger.KindOtherServer},
		"a new ledger":          {func() *ledgertest.Server { s := before.Copy(); s.Minutes[5][0]++; s.Work(50); return s }, ledger.KindForked},
		"a missing minute": {func() *ledgertest.Server {
			s := before.Copy()
			s.Minutes = append(s.Minutes[:100:100], s.Minutes[101:]...)
			s.Earlier[0].Minutes--
			s.Work(50)
			return s
		}, ledger.KindMissing},
		"a restored backup, with a reason": {func() *ledgertest.Server {
			s := backup.Copy()
			s.Work(50)
			s.Now = last.Made + 600
			s.Restores = []ledger.Restore{{Time: last.Made + 60, Backup: backup.Now, Reason: "the disk broke"}}
			return s
		}, ledger.KindRestored},
		"an old statement": {func() *ledgertest.Server { s := backup.Copy(); return s }, ledger.KindOlder},
	} {
		s := c.cheat()
		if name != "an old statement" {
			s.Now = max(s.Now, last.Made+60)
		}
		findings := s.Sent().Since(last)
		if findings[0].Kind != c.kind || findings[0].Wrong != (c.kind != ledger.KindContinues && c.kind != ledger.KindRestored) {
			t.Errorf("%s: %+v, want %s", name, findings, c.kind)
		}
	}
}

// A count never goes down, even where the ledger goes on.
func TestLess(t *testing.T) {
	s := ledgertest.New(t, 1)
	s.Work(10)
	last := s.Sent()
	s.Item.Totals.Uses, s.Item.Uses[0].Total = 3, 3
	findings := s.Sent().Since(last)
	if len(findings) != 2 || findings[0].Kind != ledger.KindContinues || findings[1].Kind != ledger.KindLess || !strings.Contains(findings[1].Text, "Uses of item LIC-1/reader are 3, and were 70") {
		t.Errorf("%+v", findings)
	}
}

// An edited statement is refused, also where the operator has the server's key.
func TestEditedStatement(t *testing.T) {
	s := full(t)
	text := string(s.Sign(s.Statement()))
	if _, err := ledger.Parse([]byte(strings.Replace(text, "\nUses: 5600\n", "\nUses: 56\n", 1))); !errors.Is(err, ledger.ErrChanged) {
		t.Errorf("edited: %v", err)
	}
	for name, edit := range map[string]func(*ledger.Statement){
		"fewer uses":     func(st *ledger.Statement) { st.Items[0].Totals.Uses, st.Items[0].Uses[0].Total = 5, 5 },
		"no clock steps": func(st *ledger.Statement) { st.Clock = ledger.ClockSteps{} },
		"no rewinds":     func(st *ledger.Statement) { st.Rewinds = nil },
		"other project":  func(st *ledger.Statement) { st.Items[0].Uses[0].Total-- },
		"no items":       func(st *ledger.Statement) { st.Items = nil },
	} {
		st := s.Statement()
		edit(st)
		if _, err := ledger.Parse(s.Sign(st)); err == nil || !strings.Contains(err.Error(), "changed program") {
			t.Errorf("%s: %v", name, err)
		}
	}
	st := s.Statement()
	other := ledgertest.New(t, 2)
	if _, err := ledger.Parse(other.Sign(st)); !errors.Is(err, ledger.ErrChanged) {
		t.Errorf("signed by another server: %v", err)
	}
	own := strings.Replace(text, s.Identity.UUID().String(), other.Identity.UUID().String(), 1)
	if _, err := ledger.Parse([]byte(own)); err == nil || !strings.Contains(err.Error(), "says that it is of server") {
		t.Errorf("another server's UUID: %v", err)
	}
}

// Statements name rewinds and disputed counts, with the operator's reason. [LEDG-3] [SCAN-3]
func TestNotes(t *testing.T) {
	s := full(t)
	s.Item.Quota = 100
	list := s.Sent().Notes()
	var kinds []string
	for _, f := range list {
		kinds = append(kinds, f.Kind)
	}
	if diff := cmp.Diff([]string{ledger.KindRestored, ledger.KindRestored, ledger.KindClockBack, ledger.KindDisputed, ledger.KindAboveQuota}, kinds); diff != "" {
		t.Errorf("%s\n%+v", diff, list)
	}
	s.Restores = nil
	if list := s.Sent().Notes(); list[0].Kind != ledger.KindUnexplained || !list[0].Wrong {
		t.Errorf("without a restore: %+v", list[0])
	}
}

// [LEDG-3] A copy of the server that served at the same time needs an explanation.
func TestCopies(t *testing.T) {
	s := ledgertest.New(t, 1)
	s.Work(1)
	st := s.Statement()
	st.Copies = []ledger.Copy{{Start: 7, Found: s.Now, Served: s.Now - 60}}
	read, err := ledger.Parse(s.Sign(st))
	if err != nil {
		t.Fatal(err)
	}
	if notes := read.Notes(); len(notes) != 1 || notes[0].Kind != ledger.KindCopied || !notes[0].Wrong || read.Copies[0] != st.Copies[0] {
		t.Errorf("%+v, %+v", read.Copies, notes)
	}
}

// [SCAN-4] What devices took and did not report counts as used, and may go down when they do. An item
// without it has the hash that it always had.
func TestNotReported(t *testing.T) {
	s := ledgertest.New(t, 1)
	s.Item.Quota = 100
	s.Work(1)
	before := s.Item.ItemTotals.Hash()
	s.Item.SetAside, s.Item.NotReported, s.Item.Unlimited = 5, 95, 2
	if s.Item.ItemTotals.Hash() == before {
		t.Error("the ledger does not tell what was not reported")
	}
	last := s.Sent()
	kinds := []string{}
	for _, f := range last.Notes() {
		kinds = append(kinds, f.Kind)
	}
	if diff := cmp.Diff([]string{ledger.KindNotReported, ledger.KindUnlimited, ledger.KindAboveQuota}, kinds); diff != "" {
		t.Errorf("notes (-want +got):\n%s", diff)
	}
	s.Item.SetAside, s.Item.NotReported, s.Item.Withdrawn = 0, 0, 3
	s.Work(1)
	for _, f := range s.Sent().Since(last) {
		if f.Wrong {
			t.Errorf("a late report: %s", f.Text)
		}
	}
	old := ledger.ItemTotals{Item: 1, Totals: ledger.Totals{Uses: 7}}
	if old.Hash() != sha256.Sum256([]byte{1, 7, 0, 0, 0, 0, 0, 0, 0, 0}) {
		t.Error("an item without a credit has another hash than before")
	}
}

// A server that is used for a lot has fewer days in its statement, and not one that is too large to read.
func TestStatementSize(t *testing.T) {
	for uses, days := range map[int]int64{10: ledger.DaysMax, 10_000: 91} {
		s := ledgertest.New(t, 1)
		u := s.Item.Uses[0]
		if u.Days = make([]uint64, ledger.DaysFor(uses)); int64(len(u.Days)) != days {
			t.Errorf("%d uses have %d days, want %d", uses, len(u.Days), days)
		}
		for i := range u.Days {
			u.Days[i] = 12_345
		}
		s.Item.Uses = slices.Repeat([]ledger.Use{u}, uses)
		if text := s.Sign(s.Statement()); len(text) > ledger.SizeMax {
			t.Errorf("%d uses make %d bytes", uses, len(text))
		}
	}
}

// An item of another vendor is there, and nothing of it can be read.
func TestHiddenItem(t *testing.T) {
	s := ledgertest.New(t, 1)
	s.Work(3)
	st := s.Statement()
	st.Items = []ledger.Item{{Hidden: st.Items[0].ItemTotals.Hash()}}
	text := s.Sign(st)
	got, err := ledger.Parse(text)
	if err != nil || len(got.View(nil).Items) != 0 || strings.Contains(string(text), "LIC-1") {
		t.Errorf("%v\n%s", err, text)
	}
}

// Every restore since the last statement is named, with the time that is missing, though no
// device bears witness. The same backup again needs an explanation. [LEDG-3]
func TestRestoresAreNamed(t *testing.T) {
	s := ledgertest.New(t, 1)
	s.Work(3)
	last := s.Sent()
	backup := last.Made + 60
	s.Restores = []ledger.Restore{{Time: last.Made - 60, Backup: last.Made - 120}, {Time: backup + 3600, Backup: backup}, {Time: backup + 7200, Backup: backup, Reason: "a dead disk"}}
	s.Work(1)
	var restored []ledger.Finding
	for _, f := range s.Sent().View(last).Findings {
		if f.Kind == ledger.KindRestored {
			restored = append(restored, f)
		}
	}
	if len(restored) != 2 {
		t.Fatalf("%d restores are named, want the 2 since the last statement: %+v", len(restored), restored)
	}
	if f := restored[0]; f.Wrong || !strings.Contains(f.Text, "the use of 1h0m0s in between is missing") {
		t.Errorf("the first: %+v", f)
	}
	if f := restored[1]; !f.Wrong || !strings.Contains(f.Text, "back to this state 2 times") || !strings.Contains(f.Text, "a dead disk") {
		t.Errorf("the second: %+v", f)
	}
}

// A reason that was pasted with invisible characters is signed without them: the vendor's check leaves them out too.
func TestInvisibleCharacters(t *testing.T) {
	s := full(t)
	s.Restores[0].Reason = "new\u200e disk,\u200d see ticket\x07 5"
	read, err := ledger.Parse(s.Sign(s.Statement()))
	if err != nil || read.Restores[0].Reason != "new disk, see ticket 5" {
		t.Errorf("%v: %+v", err, read)
	}
}
