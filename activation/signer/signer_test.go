package signer

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"muster/activation/store"
	"muster/activation/store/storetest"
	"muster/internal/chain"
	"muster/internal/hashcost"
	"muster/internal/web"
	"muster/license"
)

func init() { hashcost.Lower() }

const at = 1_798_000_000 // in December 2026

type bed struct {
	*Signer
	t     *testing.T
	store *store.Store
	key   license.PrivateKey
}

func newBed(t *testing.T) *bed {
	s, err := storetest.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	b := &bed{&Signer{}, t, s, newKey(t, "Acme Inc")}
	b.write(func(tx *store.Tx) error { return b.Install(tx, b.key, []byte("a passphrase"), at) })
	return b
}

func newKey(t *testing.T, vendor string) license.PrivateKey {
	key, err := license.GenerateKey(vendor, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (b *bed) write(change func(*store.Tx) error) {
	b.t.Helper()
	if err := b.store.Write(b.t.Context(), change); err != nil {
		b.t.Fatal(err)
	}
}

func order() *Order {
	return &Order{
		Entitlement: Entitlement{License: "L1", Organization: "200001", Items: []Terms{{
			"ItemId": "readers", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": "25", "Start": "2026-12-01", "Expiry": "2027-12-31",
		}}},
		Servers: []license.UUID{{1}}, Revision: 3, Activated: at - 86400, At: at, By: "ann",
	}
}

func kindOf(err error) string {
	if p := (*web.Problem)(nil); errors.As(err, &p) {
		return p.Kind()
	}
	return ""
}

// A file is the vendor's own, and its signature stands in the log.
func TestSign(t *testing.T) { // [VEND-5]
	b := newBed(t)
	b.write(func(tx *store.Tx) error {
		_, text, err := b.Sign(tx, order())
		if err != nil {
			return err
		}
		ring, err := Ring(tx)
		if err != nil {
			return err
		}
		f, err := license.Parse(text, ring)
		if err != nil || f.Revision != 3 || f.Items[0].Quota != 25 || f.Activated != at-86400 || f.Alias != license.DefaultAlias("L1", f.Activated) {
			t.Errorf("%+v, %v", f, err)
		}
		page, err := store.Signatures.Search(tx, &chain.Filter{}, 0, 10)
		if err != nil || len(page.Entries) != 1 || page.Entries[0].Who != "ann" || !strings.Contains(string(page.Entries[0].After), b.key.ID) {
			t.Errorf("%+v, %v", page, err)
		}
		return nil
	})
}

// A key that is locked signs nothing, and opens with its passphrase alone.
func TestUnlock(t *testing.T) {
	b := newBed(t)
	locked := &Signer{}
	b.write(func(tx *store.Tx) error {
		if _, _, err := locked.Sign(tx, order()); kindOf(err) != "signer-locked" {
			t.Error(err)
		}
		if err := locked.Unlock(tx, []byte("another"), nil); license.KindOf(err) != license.WrongPassphrase {
			t.Error(err)
		}
		if err := locked.Unlock(tx, []byte("a passphrase"), nil); err != nil || !locked.Ready() {
			t.Error(err)
		}
		_, _, err := locked.Sign(tx, order())
		return err
	})
}

// After a rotation the new key signs, and files of the old one are still known.
func TestRotation(t *testing.T) { // [FILE-5]
	b := newBed(t)
	next := newKey(t, "Acme Inc")
	b.write(func(tx *store.Tx) error { return b.Install(tx, next, []byte("p"), at) })
	b.write(func(tx *store.Tx) error {
		f, _, err := b.Sign(tx, order())
		if err != nil || f.KeyID != next.ID {
			t.Errorf("signed by %s, %v", f.KeyID, err)
		}
		ring, err := Ring(tx)
		if _, known := ring.Lookup(b.key.ID); !known || err != nil {
			t.Error("the old key is forgotten", err)
		}
		if err := b.Install(tx, newKey(t, "Other Ltd"), []byte("p"), at); err == nil {
			t.Error("a key of another vendor is taken")
		}
		if err := b.Install(tx, newKey(t, "Acme Inc"), nil, at); err == nil {
			t.Error("a key is stored in clear")
		}
		return nil
	})
}

// A flood stops the signer, and time alone does not start it again.
func TestFlood(t *testing.T) { // [VEND-5]
	b := newBed(t)
	b.write(func(tx *store.Tx) error {
		if err := Resume(tx, 10, at); err != nil {
			return err
		}
		for range 10 {
			if _, _, err := b.Sign(tx, order()); err != nil {
				return err
			}
		}
		later := order()
		later.At += 86400
		if _, _, err := b.Sign(tx, later); kindOf(err) != "signer-stopped" {
			t.Errorf("after a flood: %v", err)
		}
		if err := Resume(tx, 10, later.At); err != nil {
			return err
		}
		for range 30 { // one every ten minutes is no flood
			later.At += 600
			if _, _, err := b.Sign(tx, later); err != nil {
				return err
			}
		}
		return nil
	})
}

// What is not the vendor's to license is not signed.
func TestFaultyTerms(t *testing.T) {
	b := newBed(t)
	for field, change := range map[string]func(*Order){
		"Quota":      func(o *Order) { delete(o.Items[0], "Quota") },
		"Colour":     func(o *Order) { o.Items[0]["Colour"] = "red" },
		"ServerUUID": func(o *Order) { o.Servers = nil },
		"LicenseId":  func(o *Order) { o.License = "a\nLicenseStatus: New" },
	} {
		o := order()
		change(o)
		b.write(func(tx *store.Tx) error {
			_, _, err := b.Sign(tx, o)
			var e *license.Error
			if !errors.As(err, &e) || e.Field != field {
				t.Errorf("%s: %v", field, err)
			}
			return nil
		})
	}
}

func TestTerms(t *testing.T) {
	var terms Terms
	if err := json.Unmarshal([]byte(`{"Quota": 25000000, "Modules": ["1D", "QR"], "FromFirstUse": true, "Versions": [10, 11], "Product": "DBR"}`), &terms); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"Quota": "25000000", "Modules": "1D, QR", "FromFirstUse": "true", "Versions": "10, 11", "Product": "DBR"} {
		if terms[name] != want {
			t.Errorf("%s is %q, want %q", name, terms[name], want)
		}
	}
	if err := json.Unmarshal([]byte(`{"Quota": {"currency": "EUR"}}`), &terms); err == nil || !strings.Contains(err.Error(), "Quota") {
		t.Errorf("%v", err)
	}
}
