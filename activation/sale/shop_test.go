package sale

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/hashcost"
	"muster/internal/outbound"
	"muster/license"
)

// shop is a clerk over a real store, with some articles.
type shop struct {
	Clerk
	t   *testing.T
	now time.Time
}

var testArticles = map[string]string{
	"monthly": `"model": "subscription", "months": 1, "items": [{"Quota": 1`,
	"basic":   `"model": "subscription", "months": 1, "recurring": true, "items": [{"Quota": 1, "Modules": "Basic"`,
	"pro":     `"model": "subscription", "months": 1, "recurring": true, "items": [{"Quota": 2, "Modules": "Basic,Pro"`,
	"forever": `"model": "perpetual", "updatesMonths": 12, "items": [{"Quota": 1`,
	"trial":   `"model": "trial", "items": [{"Quota": 5`,
	"bundle": `"months": 12, "items": [{"ItemId": "ocr", "Product": "DBR", "ChargeWay": "page", "Quota": 5000},
		{"ChargeWay": "device-monthly", "Quota": 2`,
}

// firstDatabase is a database with the test articles. Each shop gets a copy, which is much quicker than making one.
var firstDatabase struct {
	once sync.Once
	file []byte
}

func newShop(t *testing.T) *shop {
	t.Parallel()
	firstDatabase.once.Do(func() { firstDatabase.file = makeDatabase(t) })
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, store.File), firstDatabase.file, 0o600); err != nil {
		t.Fatal(err)
	}
	s := openShop(t, dir)
	t.Cleanup(func() { s.must(s.Store.Close()) })
	return s
}

func makeDatabase(t *testing.T) []byte {
	dir := t.TempDir()
	s := openShop(t, dir)
	s.setMailServer(&outbound.Mail{Host: "localhost", To: "staff@example.org"})
	do(s, s.PutProduct, `"code": "DBR"`)
	for name, terms := range testArticles {
		do(s, s.PutTemplate, article(name, terms))
	}
	s.must(s.Store.Close())
	file, err := os.ReadFile(filepath.Join(dir, store.File))
	s.must(err)
	return file
}

func openShop(t *testing.T, dir string) *shop {
	s := &shop{t: t, now: time.Date(2026, 12, 31, 10, 41, 0, 0, time.UTC)}
	db, _, err := store.Open(dir)
	s.must(err)
	now := func() int64 { return s.now.UnixNano() }
	s.Office = &Office{
		Store: db, Signer: &signer.Signer{}, Outbox: outbox.New(db, now, slog.New(slog.DiscardHandler)), Now: now,
		CustomerURL: func() string { return "https://licenses.example/" },
		IsMailed:    func(event outbox.Type, _ Delivery) bool { return event != outbox.Changed },
	}
	return s
}

func article(name, terms string) string {
	return `"name": "` + name + `", "hosted": true, ` + terms + `, "ItemId": "app", "Product": "DBR"}]`
}

func (s *shop) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// try makes a change, given the members of its request in JSON.
func try[In, Out any](s *shop, change func(*store.Tx, In) (Out, error), members string) (out Out, err error) {
	var in In
	s.must(json.Unmarshal([]byte("{"+members+"}"), &in))
	err = s.Store.Write(s.t.Context(), func(tx *store.Tx) (err error) {
		out, err = change(tx, in)
		return err
	})
	return out, err
}

func do[In, Out any](s *shop, change func(*store.Tx, In) (Out, error), members string) Out {
	s.t.Helper()
	out, err := try(s, change, members)
	s.must(err)
	return out
}

func refuse[In, Out any](s *shop, change func(*store.Tx, In) (Out, error), members, words string) {
	s.t.Helper()
	_, err := try(s, change, members)
	wantRefusal(s.t, members, err, words)
}

// wantRefusal expects an error with some words in it, or for "" no error.
func wantRefusal(t *testing.T, what string, err error, words string) {
	t.Helper()
	switch {
	case words == "" && err != nil:
		t.Errorf("%s: got %v, want no refusal", what, err)
	case words != "" && (err == nil || !strings.Contains(err.Error(), words)):
		t.Errorf("%s: got %v, want a refusal with %q", what, err, words)
	}
}

// get is the result of a function that needs a transaction.
func get[Out any](s *shop, call func(*store.Tx) (Out, error)) Out {
	s.t.Helper()
	return do(s, func(tx *store.Tx, _ struct{}) (Out, error) { return call(tx) }, "")
}

const maria = `"customer": {"name": "Maria", "contacts": ["maria@example.org"]}, `

func (s *shop) sell(members string) Entitlement {
	s.t.Helper()
	return do(s, s.TakeOrder, maria+members)
}

func (s *shop) amending(e Entitlement) func(*store.Tx, Amendment) (*Amended, error) {
	return func(tx *store.Tx, a Amendment) (*Amended, error) { return s.Amend(tx, e.License, a) }
}

func (s *shop) amend(e Entitlement, members string) Entitlement {
	s.t.Helper()
	return do(s, s.amending(e), members).Entitlement
}

func (s *shop) settingState(e Entitlement) func(*store.Tx, NewState) (*Amended, error) {
	return func(tx *store.Tx, in NewState) (*Amended, error) { return s.SetState(tx, e.License, in) }
}

func (s *shop) setState(e Entitlement, state string) Entitlement {
	s.t.Helper()
	return do(s, s.settingState(e), `"state": "`+state+`"`).Entitlement
}

// pass lets days go by, with their reminders and ends.
func (s *shop) pass(days int) {
	s.must(s.Store.Write(s.t.Context(), func(tx *store.Tx) error {
		for range days {
			s.now = s.now.AddDate(0, 0, 1)
			if _, err := s.Remind(tx); err != nil {
				return err
			}
			if _, err := s.EndExpired(tx); err != nil {
				return err
			}
		}
		return nil
	}))
}

// mails are the events and addresses of a license's mails. Those of the zero license go to the staff.
func (s *shop) mails(e Entitlement) string {
	list := s.column("SELECT concat(e.doc ->> '$.type', ' ', d.doc ->> '$.mail') FROM deliveries d "+
		"JOIN events e ON e.id = d.event WHERE coalesce(e.doc ->> '$.license', '') = ? ORDER BY d.id", e.License)
	return strings.ReplaceAll(list, "@example.org", "")
}

func (s *shop) want(what string, got, want any) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (s *shop) warns(e Entitlement, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if !strings.Contains(strings.Join(e.Warnings, "\n"), part) {
			s.t.Errorf("got the warnings %q, want one with %q", e.Warnings, part)
		}
	}
}

func (s *shop) write(change func(*store.Tx) error) {
	s.t.Helper()
	s.must(s.Store.Write(s.t.Context(), change))
}

// column joins the values of a query.
func (s *shop) column(query string, args ...any) string {
	s.t.Helper()
	values := get(s, func(tx *store.Tx) ([]string, error) { return store.Values[string](tx, query, args...) })
	return strings.Join(values, ", ")
}

// events are the types of a license's events, as webhooks get them.
func (s *shop) events(e Entitlement) string {
	s.t.Helper()
	return s.column("SELECT doc ->> '$.type' FROM events WHERE doc ->> '$.license' = ? ORDER BY id", e.License)
}

// setMailServer only stores the setting: no test runs the outbox.
func (s *shop) setMailServer(server *outbound.Mail) {
	s.t.Helper()
	s.write(func(tx *store.Tx) error { return outbox.SetMail(tx, server) })
}

func (s *shop) record(e Entitlement) *Record {
	s.t.Helper()
	row := get(s, func(tx *store.Tx) (store.Row[Record], error) { return RecordOf(tx, e.License) })
	return &row.V
}

func (s *shop) customer(organization string) Customer {
	s.t.Helper()
	return get(s, func(tx *store.Tx) (Customer, error) { return CustomerOf(tx, organization) })
}

// update changes a stored license, as the packages api and hostsync do.
func (s *shop) update(e Entitlement, change func(*store.Tx, *Record) error) {
	s.t.Helper()
	s.write(func(tx *store.Tx) error {
		row, err := RecordOf(tx, e.License)
		if err != nil {
			return err
		}
		if err := change(tx, &row.V); err != nil {
			return err
		}
		return Records.Put(tx, &row)
	})
}

const testHost = "host1"

// deliver notes that testHost has got all changes of a license.
func (s *shop) deliver(e Entitlement) Entitlement {
	s.t.Helper()
	s.update(e, func(_ *store.Tx, r *Record) error {
		revision := r.Hosting.Signed + 1
		r.Hosting, r.Revision = &HostState{Host: testHost, Signed: revision, Arrived: revision}, max(r.Revision, 1)
		return nil
	})
	return e
}

// hostLacksChange reports whether a license waits for its next delivery.
func (s *shop) hostLacksChange(e Entitlement) bool {
	s.t.Helper()
	return s.record(e).Hosting.Waiting != 0
}

var (
	serverA = license.UUID(bytes.Repeat([]byte{0xAA}, 16))
	serverB = license.UUID(bytes.Repeat([]byte{0xBB}, 16))
	serverC = license.UUID(bytes.Repeat([]byte{0xCC}, 16))
)

func init() { hashcost.Lower() }

// activate signs the first license file for some servers.
func (s *shop) activate(e Entitlement, servers ...license.UUID) Entitlement {
	s.t.Helper()
	if !s.Signer.Ready() {
		key, err := license.GenerateKey("Acme", rand.Reader)
		s.must(err)
		s.write(func(tx *store.Tx) error { return s.Signer.Install(tx, key, []byte("passphrase"), s.Unix()) })
	}
	s.update(e, func(tx *store.Tx, r *Record) error {
		_, err := s.Sign(tx, r, servers, "", nil)
		return err
	})
	return e
}

// file is the newest license file for the customer's servers.
func (s *shop) file(e Entitlement) *license.File {
	s.t.Helper()
	text := s.column("SELECT doc ->> '$.text' FROM files WHERE license = ? ORDER BY revision DESC LIMIT 1", e.License)
	f, err := license.Parse([]byte(text), get(s, signer.Ring))
	s.must(err)
	return f
}

// issueDeviceLicense notes that a license for single devices is in use.
func (s *shop) issueDeviceLicense(e Entitlement) Entitlement {
	s.t.Helper()
	s.update(e, func(_ *store.Tx, r *Record) error {
		r.Revision = 1
		return nil
	})
	return e
}

// termsOf lists some terms of each item, without those that it does not name.
func termsOf(items []signer.Terms, names ...string) string {
	var list []string
	for _, item := range items {
		text := item["ItemId"]
		for _, name := range names {
			text = strings.TrimSpace(text + " " + item[name])
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func termsOfFile(f *license.File, names ...string) string {
	var items []signer.Terms
	for _, it := range f.Items {
		items = append(items, signer.TermsOf(it))
	}
	return termsOf(items, names...)
}

// spaced joins values with blanks.
func spaced(values ...any) string { return strings.TrimSpace(fmt.Sprintln(values...)) }
