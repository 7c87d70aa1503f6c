package hostedtest

import (
	"fmt"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/license"
	"muster/license/issue"
	"muster/protocol"
)

func TestAllModels(t *testing.T) { // [HOST-1], [HOST-2], [HOST-6]
	b := newBed(t)
	keys := map[string]bool{}
	for _, model := range issue.Models {
		e := b.sold(model.Name, "maria@example.org", "Quota", "2")
		key := b.key(e)
		parsed, err := license.ParseLicenseKey(key)
		if err != nil || len(parsed.Password) < 20 || keys[parsed.Password] || keys[parsed.ProjectID] {
			t.Fatalf("%s: the key has no project and password of its own: %+v, %v", model.Name, parsed, err)
		}
		keys[parsed.Password], keys[parsed.ProjectID] = true, true
		s := b.licensed(key, "Maria's PC")
		if days := float64(s.Grant().ActiveUntil-s.Now().Unix()) / 86400; days > 30 {
			t.Errorf("%s: the grant lasts %.1f days, want at most 30", model.Name, days)
		}
		b.scan(s, 1)
		if use := b.use(e); use.Used != 1 || use.Quota != 2 {
			t.Errorf("%s: the buyer is shown %d of %d %s, want 1 of 2", model.Name, use.Used, use.Quota, use.Unit)
		}
	}
	e := b.sold("perpetual", "maria@example.org", "Quota", "1", "OfflineFor", "90d")
	if s := b.licensed(b.key(e), ""); s.Grant().ActiveUntil-s.Now().Unix() < 60*86400 {
		t.Error("the vendor's OfflineFor of 90 days does not hold")
	}
}

func TestAYearOfUpdates(t *testing.T) { // [OWN-1]
	b := newBed(t)
	items := []signer.Terms{{"ItemId": Item, "Product": Product, "Quota": "1"}}
	b.must(b.Call("PUT", "templates/own", api.Template{Model: "perpetual", Hosted: true, UpdatesMonths: 12, Items: items}, nil))
	var e api.Entitlement
	b.must(b.Call("POST", "entitlements", api.Order{Customer: api.Customer{Name: "Ada"}, Template: "own", FirstDay: "2026-03-01"}, &e))
	b.must(b.Arrived(e.License))
	const want = "PhotoFix for 1 device, no end date, with updates up to 28 Feb 2027"
	if use := b.use(e); use.Sentence != want || use.LastDay != "never" {
		t.Errorf("the buyer reads %q, and programs the last day %q; want %q", use.Sentence, use.LastDay, want)
	}
}

func TestChangesReachTheProgram(t *testing.T) { // [HOST-3], [HOST-6]
	b := newBed(t)
	e := b.sold("subscription", "maria@example.org", "Quota", "1")
	key := b.key(e)
	first, second := b.licensed(key, "old"), b.device(key, "new", license.UUID{})
	b.checkIn(second, protocol.LimitExceeded)

	b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "2"}, Months: 12})
	if g := b.checkIn(second, protocol.OK); g.Expires <= first.Grant().Expires {
		t.Errorf("after the renewal the license expires at %d, as before", g.Expires)
	}
	for state, words := range map[api.State]string{api.Suspended: "is suspended", api.Revoked: "was refunded"} {
		b.must(b.SetState(e.License, state))
		b.checkIn(first, protocol.InvalidItem)
		if first.Valid() {
			t.Errorf("the program goes on although its license is %s", state)
		}
		_, err := b.exchange(e.Code)
		b.refused(err, string(state), words)
		b.refused(err, string(state), b.Portal+"c/"+e.Code)
		b.must(b.SetState(e.License, api.Active))
		b.checkIn(first, protocol.OK)
	}

	var replaced api.ActivationCode
	b.must(b.Call("POST", "entitlements/"+e.License+"/code", nil, &replaced))
	b.must(b.Arrived(e.License))
	b.checkIn(b.device(key, "", license.UUID{}), protocol.WrongPassword)
	for range 30 { // an office with the old code is not slowed
		_, err := b.exchange(e.Code)
		b.refused(err, "replaced-code", b.Portal)
	}
	old := e.Code
	e.Code = replaced.Code
	b.checkIn(b.device(b.key(e), "", license.UUID{}), protocol.OK)

	b.must(b.SetState(e.License, api.Revoked))
	_, refusal := b.exchange(old)
	b.refused(refusal, string(api.Revoked), "was refunded")
}

func TestCodesWithoutAKey(t *testing.T) { // [HOST-4]
	b := newBed(t)
	order := api.Order{
		Customer: api.Customer{Name: "Lab"}, Template: "floating", Terms: signer.Terms{"Quota": "1"}, Hosted: new(false),
	}
	var own, draft api.Entitlement
	b.must(b.Call("POST", "entitlements", order, &own))
	order.Hosted, order.Draft = nil, true
	b.must(b.Call("POST", "entitlements", order, &draft))
	for code, want := range map[string][2]string{
		own.Code:                      {"not-hosted", "ask its operator"},
		draft.Code:                    {"unknown-code", b.Portal},
		strings.ToLower(own.Code[1:]): {"mistyped-code", b.Portal},
	} {
		_, err := b.exchange(code)
		b.refused(err, want[0], want[1])
	}
	if h := b.entitlement(draft.License).Hosting; h.Host != "" || !h.Waiting.IsZero() {
		t.Errorf("a draft is on its way to a host: %+v", h)
	}
	b.must(b.SetState(draft.License, api.Active))
	b.licensed(b.key(draft), "")
	b.amend(own, api.Amendment{Hosted: new(true)})
	b.licensed(b.key(own), "")
	b.refused(b.Call("PATCH", "entitlements/"+own.License, api.Amendment{Hosted: new(false)}, nil), "conflict", "move it")
}

func TestFreeingASeat(t *testing.T) { // [HOST-5]
	b := newBed(t)
	e := b.sold("perpetual", "maria@example.org", "Quota", "1")
	key, buyer := b.key(e), b.Buyer(e.Code)
	free := func(uuid license.UUID) error {
		return buyer("POST", "licenses/"+e.License+"/free-seat", api.SeatToFree{Item: Item, Device: uuid}, nil)
	}
	old := b.licensed(key, "old PC")
	if seats := b.use(e).Seats; len(seats.Holders) != 1 || seats.Holders[0].Label != "old PC" || seats.FreeLeft != 1 {
		t.Fatalf("the seats are %+v", seats)
	}
	b.must(free(old.UUID()))
	b.refused(free(old.UUID()), "no-seat", "freed already")
	next := b.licensed(key, "new PC")
	b.checkIn(old, protocol.LimitExceeded)
	b.refused(free(next.UUID()), "conflict", "in 30 days")
	if seats := b.use(e).Seats; seats.FreeLeft != 0 || seats.FreeNext == "" || seats.Holders[0].Label != "new PC" {
		t.Errorf("the seats are %+v", seats)
	}
}

func TestSalesAreSpread(t *testing.T) {
	b := newBed(t)
	b.sold("trial", "first@example.org")
	_, err := b.AddHost("host2")
	b.must(err)
	on := map[string]int{}
	for i := range 5 {
		on[b.entitlement(b.sold("trial", fmt.Sprint(i, "@example.org")).License).Hosting.Host]++
	}
	if on["host1"] != 2 || on["host2"] != 3 {
		t.Errorf("five sales went to %v, and host1 had one before", on)
	}
	b.must(b.Call("PATCH", "hosts/host1", api.HostChange{Closed: new(true)}, nil))
	if h := b.entitlement(b.sold("trial", "last@example.org").License).Hosting; h.Host != "host2" {
		t.Errorf("a sale went to %s, which is closed", h.Host)
	}
	b.refused(b.Call("DELETE", "hosts/host1", nil, nil), "conflict", "3 licenses in use")
}

func TestARevokedItemIsNotShown(t *testing.T) { // [HOST-5]
	b := newBed(t)
	e := b.sold("subscription", "a@example.org", "Quota", "1")
	scans := signer.Terms{
		"ItemId": "scans", "Product": Product, "ChargeWay": "scan", "Quota": "5", "Start": "2026-01-01", "Expiry": e.LastDay,
	}
	b.amend(e, api.Amendment{Items: []signer.Terms{scans, {"ItemId": Item, "Revoked": "true"}}})
	if use := b.use(e); use.ID != "scans" || use.Unit != "scans" {
		t.Errorf("the buyer's first item is %+v, want the scans", use)
	}
}
