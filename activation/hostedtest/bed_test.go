package hostedtest

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/client"
	"muster/client/spool"
	"muster/internal/hashcost"
	"muster/internal/web"
	"muster/license"
	"muster/protocol"
)

func init() { hashcost.Lower() }

// bed is a vendor in a test, whose clock can be moved.
type bed struct {
	*Vendor
	t     *testing.T
	ahead atomic.Int64
}

func newBed(t *testing.T) *bed {
	t.Helper()
	b, began := &bed{t: t}, time.Now()
	var err error
	b.Vendor, err = Start(Config{
		Dir:  t.TempDir(),
		Now:  func() time.Time { return time.Now().Add(time.Duration(b.ahead.Load())) },
		Boot: func() time.Duration { return time.Since(began) + time.Duration(b.ahead.Load()) },
	})
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	return b
}

func (b *bed) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// refused demands a problem of a kind, whose detail has some words.
func (b *bed) refused(err error, kind, words string) {
	b.t.Helper()
	var p *web.Problem
	if !errors.As(err, &p) || p.Kind() != kind || !strings.Contains(p.Detail, words) {
		b.t.Fatalf("got %#v (%[1]v); want a problem %s with %q", err, kind, words)
	}
}

// sold is a sale that has arrived. terms are names and values.
func (b *bed) sold(article, mail string, terms ...string) api.Entitlement {
	b.t.Helper()
	named := signer.Terms{}
	for i := 0; i < len(terms); i += 2 {
		named[terms[i]] = terms[i+1]
	}
	e, err := b.Sell(article, mail, named)
	b.must(err)
	b.must(b.Arrived(e.License))
	return e
}

func (b *bed) entitlement(id string) (e api.Entitlement) {
	b.t.Helper()
	b.must(b.Call("GET", "entitlements/"+id, nil, &e))
	return e
}

func (b *bed) amend(e api.Entitlement, a api.Amendment) {
	b.t.Helper()
	b.must(b.Call("PATCH", "entitlements/"+e.License, a, nil))
	b.must(b.Arrived(e.License))
}

func (b *bed) exchange(code string) (key api.CodeKey, err error) {
	err = b.Buyer("")("POST", "license-key", api.Opening{Code: code}, &key)
	return key, err
}

func (b *bed) key(e api.Entitlement) string {
	b.t.Helper()
	key, err := b.exchange(e.Code)
	b.must(err)
	return key.LicenseKey
}

// use is the first item as the buyer is shown it.
func (b *bed) use(e api.Entitlement) api.ItemUse {
	b.t.Helper()
	var use api.HostedUse
	b.must(b.Buyer(e.Code)("GET", "licenses/"+e.License+"/use", nil, &use))
	return use.Items[0]
}

// device opens the SDK in a new directory. A zero UUID is a random one.
func (b *bed) device(key, label string, uuid license.UUID) *spool.Spool {
	b.t.Helper()
	ring, err := spool.VendorKeys(b.VendorKey)
	b.must(err)
	s, err := spool.Open(spool.Options{
		Dir: b.t.TempDir(), LicenseKey: key, Vendor: ring, Use: client.Use{Product: Product}, Label: label, UUID: uuid,
	})
	b.must(err)
	b.t.Cleanup(func() { s.Close() })
	return s
}

// checkIn demands an answer of the server.
func (b *bed) checkIn(s *spool.Spool, want protocol.Code) *license.Grant {
	b.t.Helper()
	g, err := s.CheckIn(b.t.Context())
	if client.CodeOf(err) != want || want == protocol.OK && err != nil {
		b.t.Fatalf("check-in: %v; want code %d", err, want)
	}
	return g
}

// licensed is a new device that has checked in.
func (b *bed) licensed(key, label string) *spool.Spool {
	b.t.Helper()
	s := b.device(key, label, license.UUID{})
	b.checkIn(s, protocol.OK)
	b.checkIn(s, protocol.OK) // as the background work does, to tell the label
	return s
}

func (b *bed) scan(s *spool.Spool, count uint32) {
	b.t.Helper()
	b.must(s.Add("", count))
	b.must(s.Finish(b.t.Context()))
}
