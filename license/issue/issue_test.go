package issue

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"muster/internal/hashcost"
	"muster/license"
)

func init() { hashcost.Lower() }

// at is the moment of every operation in tests.
var at = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC).Unix()

func newSigner(t *testing.T, former ...license.PublicKey) (*Signer, license.PublicKey) {
	t.Helper()
	pair, err := NewKeyPair("Acme Inc", []byte("a passphrase"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := license.ParsePrivateKey(pair.Private, nil); license.KindOf(err) != license.PassphraseNeeded {
		t.Errorf("the private key opens without its passphrase: %v", err)
	}
	key, err := license.ParsePrivateKey(pair.Private, []byte("a passphrase"))
	if err != nil {
		t.Fatal(err)
	}
	public, err := license.ParsePublicKey(pair.Public)
	if err != nil || public.ID != pair.ID || key.ID != pair.ID {
		t.Fatalf("keys %s, %s and %s, %v", pair.ID, key.ID, public.ID, err)
	}
	s, err := NewSigner(key, former...)
	if err != nil {
		t.Fatal(err)
	}
	return s, public
}

func fields(pairs ...string) (list []license.Field) {
	for i := 0; i+1 < len(pairs); i += 2 {
		list = append(list, license.Field{Name: pairs[i], Value: pairs[i+1]})
	}
	return list
}

var scans = fields("Product", "reader", "ChargeWay", "scan", "Quota", "10", "Expiry", "2026-12-31")

// A license's life with values alone: no file, no flag. [FILE-2] [FILE-3] [FILE-4]
func TestLife(t *testing.T) {
	signer, _ := newSigner(t)
	signed := func(f *license.File, err error) *license.File {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		text, err := signer.Sign(f)
		if err != nil {
			t.Fatal(err)
		}
		if f, err = signer.Open(text); err != nil {
			t.Fatal(err)
		}
		return f
	}
	f := signed(Draft(Single(fields("OrganizationID", "100"), scans, at), at))
	item := f.Items[0]
	if !strings.HasPrefix(f.LicenseID, "L20260101-") || len(f.Bindings) != 2 || item.ID != "item-1" || item.Start != at {
		t.Errorf("a draft's defaults: %+v", f)
	}
	f = signed(license.Activate(f, []license.UUID{{1}}, at))
	f = signed(Revise(f, Revision{Terms: fields("Quota", "20"), Servers: []license.UUID{{2}}}, at))
	if f.Revision != 2 || f.Items[0].Quota != 20 || f.ServerUUIDs[0] != (license.UUID{2}) {
		t.Errorf("a revision: %+v", f)
	}
}

// What another vendor signed is not signed again, what a former key did is. [FILE-5]
func TestSignerOpensItsOwn(t *testing.T) {
	old, oldKey := newSigner(t)
	f, err := Draft(Single(fields("OrganizationID", "100"), scans, at), at)
	if err != nil {
		t.Fatal(err)
	}
	text, err := old.Sign(f)
	if err != nil {
		t.Fatal(err)
	}
	if stranger, _ := newSigner(t); stranger != nil {
		if _, err := stranger.Open(text); license.KindOf(err) != license.UnknownKey {
			t.Errorf("a stranger's file: %v", err)
		}
	}
	rotated, _ := newSigner(t, oldKey)
	if _, err := rotated.Open(text); err != nil {
		t.Errorf("after a rotation: %v", err)
	}
	if _, err := rotated.Open(bytes.Replace(text, []byte("Quota: 10"), []byte("Quota: 90"), 1)); license.KindOf(err) != license.BadSignature {
		t.Errorf("an altered file: %v", err)
	}
}

// A trial that says nothing of itself has all that a trial may have. [FILE-4]
func TestTrial(t *testing.T) {
	header := append(make([]license.Field, 0, 8), fields("OrganizationID", "100")...)
	f, err := Trial(header, fields("Product", "reader"), "", at)
	if err != nil {
		t.Fatal(err)
	}
	item := f.Items[0]
	if f.Trial != license.TrialFirst || item.ID != "trial" || item.ChargeWay != license.DeviceMonthly || item.Quota != license.TrialQuotaMax ||
		item.Start != at || item.Expiry != at+license.TrialDays*86400 || item.Grace != 0 {
		t.Errorf("a trial: %+v", f)
	}
	if all := header[:cap(header)]; all[1] != (license.Field{}) {
		t.Errorf("the caller's header became %v", all)
	}
	if f, err = Trial(header, fields("Product", "reader", "Start", "2026-05-01"), "", at); err != nil || license.FormatTime(f.Items[0].Expiry) != "2026-05-31T00:00:00Z" {
		t.Errorf("a trial that starts later: %v", err)
	}
	var bad *Fault
	if _, err = Trial(header, fields("Product", "reader", "Start", "soon"), "", at); !errors.As(err, &bad) || bad.Field != "Start" {
		t.Errorf("a start that is no time: %v", err)
	}
}

// A mistake names its field, and its line where there is one.
func TestFaults(t *testing.T) {
	for text, want := range map[string]Fault{
		"":                                   {0, "", "the description is empty"},
		"a: 1\n---\nb: 2":                    {0, "", "second document"},
		"- ItemId: a":                        {1, "", "the description is a list of"},
		"Alias: x\nItems: a":                 {2, "Items", "Items appears once"},
		"Items: [{ItemId: a}]\nItems: []":    {2, "Items", "Items appears once"},
		"Items:\n  - a":                      {2, "Items", "an item is a list of"},
		"Items:\n  - Product: {code: p}":     {2, "Product", "Product is a value or a list"},
		"Items:\n  - ItemId: a\n    M: [[]]": {3, "M", "M is a value or a list of values, such as [a, b]"},
		"Alias: x\nNote: Kunde #12":          {2, "Note", "put the text in quotes"},
		"Items:\n  - M: [Kunde #12\n    ]":   {2, "M", "put the text in quotes"},
	} {
		_, err := ParseDescription([]byte(text))
		var got *Fault
		if !errors.As(err, &got) || got.Line != want.Line || got.Field != want.Field || !strings.Contains(got.Error(), want.Text) {
			t.Errorf("%q: %#v, want %+v", text, err, want)
		}
	}
	var wrong *license.Error
	if _, err := Draft(Single(nil, fields("Product", "reader", "ChargeWay", "barter"), at), at); !errors.As(err, &wrong) || wrong.Field == "" {
		t.Errorf("a draft with faults: %v", err)
	}
}

// A revision without an item, or without a change of it, is refused.
func TestReviseFaults(t *testing.T) {
	second := append(fields("ItemId", "second", "Start", "2026-01-01"), scans...)
	d := Single(fields("OrganizationID", "100"), scans, at)
	d.Items = append(d.Items, second)
	f, err := Draft(d, at)
	if err != nil {
		t.Fatal(err)
	}
	quota := fields("Quota", "20")
	for field, r := range map[string]Revision{"ItemId": {Terms: quota}, "Items": {Items: []string{"second"}}} {
		var got *Fault
		if _, err := Revise(f, r, at); !errors.As(err, &got) || got.Field != field {
			t.Errorf("%+v: %v, want a fault of %s", r, err, field)
		}
	}
	next, err := Revise(f, Revision{Items: []string{"second"}, Terms: quota}, at)
	if err != nil || next.Items[0].Quota != 10 || next.Items[1].Quota != 20 {
		t.Errorf("the second item: %+v, %v", next, err)
	}
}

func TestAdditions(t *testing.T) {
	d := Description{Items: [][]license.Field{append(fields("ItemId", "more", "Start", "2026-01-01"), scans...)}}
	items, err := d.Additions(new(license.File), at)
	if err != nil || len(items) != 1 || items[0].ID != "more" {
		t.Errorf("additions %+v, %v", items, err)
	}
	now := Description{Header: fields("OrganizationID", "100"), Items: [][]license.Field{append(fields("ItemId", "now"), scans...)}}
	if f, err := Draft(now, at); err != nil || f.Items[0].Start != at {
		t.Errorf("an item of a draft without Start: %+v, %v", f, err)
	}
	now.Header = nil
	if items, err := now.Additions(new(license.File), at); err != nil || items[0].Start != at {
		t.Errorf("an added item without Start: %+v, %v", items, err)
	}
	d.Header = []license.Field{{Name: "Alias", Value: "x", Line: 7}}
	var got *Fault
	if _, err := d.Additions(new(license.File), at); !errors.As(err, &got) || got.Field != "Alias" || got.Line != 7 {
		t.Errorf("with a header: %v", err)
	}
	if _, err := (Description{Items: [][]license.Field{fields("ItemId", "x")}}).Additions(new(license.File), at); license.KindOf(err) != license.MissingField {
		t.Errorf("an item with faults: %v", err)
	}
}

// Both views say whether anybody vouches for what they show.
func TestViews(t *testing.T) {
	signer, _ := newSigner(t)
	f, err := Draft(Single(fields("OrganizationID", "100", "LicenseId", "L1"), scans, at), at)
	if err != nil {
		t.Fatal(err)
	}
	text, err := signer.Sign(f)
	if err != nil {
		t.Fatal(err)
	}
	unverified, err := license.ParseUnverified(text)
	if err != nil {
		t.Fatal(err)
	}
	for words, f := range map[string]*license.File{"valid, by key": f, "NOT CHECKED": unverified} {
		var out bytes.Buffer
		if err := WriteSummary(&out, f); err != nil || !strings.Contains(out.String(), words) || !strings.Contains(out.String(), "at most 10 scans") {
			t.Errorf("summary %s, %v, want %q", &out, err, words)
		}
		data, err := json.Marshal(ViewOf(f))
		if verified := f.Vendor != ""; err != nil || strings.Contains(string(data), `"verified":true`) != verified || !strings.Contains(string(data), `"license_id":"L1"`) {
			t.Errorf("view %s, %v, verified %v", data, err, verified)
		}
	}
}

// New items name what has a better default now; those of before go on without it. [FILE-6]
func TestNewItemsNameNewerDefaults(t *testing.T) {
	seats := fields("Product", "reader", "ChargeWay", "device-quarterly", "Quota", "30", "Expiry", "2026-12-31")
	made, err := Draft(Single(fields("OrganizationID", "100"), seats, at), at)
	if err != nil {
		t.Fatal(err)
	}
	if it := made.Items[0]; it.FreeCap != 3 || !it.MachineBound {
		t.Errorf("a new item has FreeCap %d, and is bound to machines: %v", it.FreeCap, it.MachineBound)
	}
	old, err := license.Draft(fields("LicenseId", "L1", "OrganizationID", "100", "Bindings", "key"), [][]license.Field{append(seats, fields("ItemId", "seats", "Start", "2026-01-01")...)}, at)
	if err != nil {
		t.Fatal(err)
	}
	next, err := Revise(old, Revision{Terms: fields("Quota", "40")}, at)
	if err != nil {
		t.Fatal(err)
	}
	if it := next.Items[0]; it.ProtectsSeats() || it.OfflineLimit() != 0 {
		t.Errorf("a revision gave an old item new terms: %+v", it)
	}
	if newer := Newer(next.Items); len(newer) != 4 || newer[1].Field != "Machine" || newer[0].Item != "seats" || newer[0].Field != "FreeCap" || newer[0].Value != "4" {
		t.Errorf("the preview shows %+v", newer)
	}
}

// Terms are taken as vendors write them: a license without an end, a day of a spreadsheet, a
// domain with letters of its language.
func TestSpelling(t *testing.T) {
	for value, want := range map[string]string{
		"never": "9999-12-31T23:59:59Z", "9999-12-31": "9999-12-31T23:59:59Z", "31.12.2027": "2028-01-01T00:00:00Z", "2027-12-31": "2028-01-01T00:00:00Z", "2027-12-31T00:00:00Z": "2027-12-31T00:00:00Z", "2027-12-31T00:00:00.000Z": "2027-12-31T00:00:00Z",
	} {
		item := []license.Field{{Name: "Product", Value: "shop"}, {Name: "ChargeWay", Value: "domain"}, {Name: "Domains", Value: "müller.example, example.com"}, {Name: "Quota", Value: "1,000"}, {Name: "Expiry", Value: value}}
		f, err := Draft(Single([]license.Field{{Name: "OrganizationID", Value: "1"}}, item, 1780000000), 1780000000)
		if err != nil {
			t.Errorf("%s: %v", value, err)
			continue
		}
		if got := license.FormatTime(f.Items[0].Expiry); got != want || f.Items[0].Quota != 1000 || f.Items[0].Domains[0] != "xn--mller-kva.example" {
			t.Errorf("%s: %s, want %s; %+v", value, got, want, f.Items[0])
		}
	}
	if f, err := Trial(fields("OrganizationID", "100"), fields("Product", "reader", "Start", "1.5.2026"), "", at); err != nil || license.FormatTime(f.Items[0].Start) != "2026-05-01T00:00:00Z" {
		t.Errorf("a trial that starts later: %v", err)
	}
}

func TestDoubts(t *testing.T) {
	for _, c := range []struct{ quota, expiry, want string }{
		{"2", "2026-01-31", "item item-1 has ended: its last day was 2026-01-31 UTC"}, {"0", "2099-12-31", "item item-1 has a quota of 0, so nobody can use it"}, {"2", "2099-12-31", ""},
	} {
		f, err := Draft(Single(fields("OrganizationID", "1"), fields("Product", "p", "ChargeWay", "scan", "Quota", c.quota, "Start", "2026-01-01", "Expiry", c.expiry), at), at)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Doubts(f, 1780000000), "; "); got != c.want {
			t.Errorf("quota %s, last day %s: %q, want %q", c.quota, c.expiry, got, c.want)
		}
	}
}

// A key opens that was sealed with a passphrase as an editor's file had it: releases up to 0.3 took its bytes.
func TestOpenKey(t *testing.T) {
	const passphrase = "grün"
	for _, sealed := range []string{passphrase, "\ufeff" + passphrase, "gr\xfcn", "\xff\xfeg\x00r\x00\xfc\x00n\x00"} {
		pair, err := NewKeyPair("Acme Inc", []byte(sealed))
		if err != nil {
			t.Fatal(err)
		}
		for _, given := range []string{passphrase, "gr\xfcn"} {
			if key, err := OpenKey(pair.Private, []byte(given)); err != nil || key.ID != pair.ID {
				t.Errorf("sealed with %q, opened with %q: %v", sealed, given, err)
			}
		}
		if _, err := OpenKey(pair.Private, []byte("blau")); license.KindOf(err) != license.WrongPassphrase {
			t.Errorf("sealed with %q, another passphrase: %v", sealed, err)
		}
	}
}
