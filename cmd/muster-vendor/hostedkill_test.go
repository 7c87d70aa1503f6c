package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/activation/api"
	"muster/admin"
	"muster/client/spool"
	"muster/internal/testing/proof"
)

// shopRequest is a change that has to reach the host.
type shopRequest struct {
	name, method, path, body string    // the path is below that of the entitlement
	state                    api.State // afterwards
	years                    int       // that the license lasts afterwards
}

var (
	sale = shopRequest{name: "sale", method: "POST", state: api.Active, years: 1}

	newCode      = shopRequest{"new code", "POST", "/code", "", api.Active, 1}
	shopRequests = []shopRequest{
		sale,
		{"renewal", "PATCH", "", `{"months": 12}`, api.Active, 2},
		{"suspension", "POST", "/state", `{"state": "suspended"}`, api.Suspended, 1},
		{"refund", "POST", "/state", `{"state": "revoked"}`, api.Revoked, 1},
		newCode,
	}
)

// At each request of each delivery, the answer is lost or a server is killed. Both servers then agree by themselves, and
// the shop's repeated request changes nothing. [HOST-2], [HOST-3]
func TestHostedKillNine(t *testing.T) {
	proof.Long(t)
	muster := buildMuster(t)
	var beds sync.WaitGroup // they mostly wait for the next attempt, so more run at once than t.Parallel allows
	for _, victim := range []victim{nobody, activationServer, hostServer} {
		for moment, done := range map[string]bool{"before": false, "after": true} {
			beds.Go(func() {
				t.Run(fmt.Sprint(victim, " ", moment), func(t *testing.T) {
					newHostedBed(t, muster).failEachRequest(t, fault{done: done, victim: victim})
				})
			})
		}
	}
	beds.Go(func() {
		t.Run("sale without the host", func(t *testing.T) { newHostedBed(t, muster).sellWithoutHost(t) })
	})
	beds.Wait()
}

// failEachRequest learns the requests of each delivery from one without a fault.
func (b *hostedBed) failEachRequest(t *testing.T, f fault) {
	for _, change := range shopRequests {
		requests := b.try(t, change, nil)
		if len(requests) < 2 {
			t.Fatalf("the delivery of a %s has the requests %q", change.name, requests)
		}
		for _, f.request = range requests {
			if !t.Run(change.name+" "+f.request, func(t *testing.T) { b.try(t, change, &f) }) {
				return // a server may be down
			}
		}
	}
}

// order is a sale as the shop and the buyer know it.
type order struct {
	number        string
	License, Code string
	revision      uint32     // that the host is to have
	program       *spool.App // started before the last change
}

func newOrder() *order { return &order{number: rand.Text()} }

// send makes a request of the shop. It has the same Idempotency-Key each time.
func (b *hostedBed) send(o *order, r shopRequest) (answer json.RawMessage, err error) {
	path, body := "entitlements/"+o.License+r.path, r.body
	if r == sale {
		path = "entitlements"
		body = fmt.Sprintf(`{"customer": {"contacts": ["%s@example.org"]}, "template": "yearly", "order": %[1]q}`, o.number)
	}
	err = b.vendor.send(b.vendor.staff, b.vendor.token, r.method, path, o.number+r.name, body, &answer)
	return answer, err
}

// place makes a request of the shop that has to succeed, and keeps the license and the code that it answers.
func (b *hostedBed) place(t *testing.T, o *order, r shopRequest) json.RawMessage {
	t.Helper()
	answer, err := b.send(o, r)
	must(t, err)
	must(t, json.Unmarshal(answer, o))
	o.revision++
	return answer
}

// try makes a change under a fault, and returns the requests of its delivery.
func (b *hostedBed) try(t *testing.T, change shopRequest, f *fault) []string {
	o := newOrder()
	if change != sale {
		b.place(t, o, sale)
		b.arrived(t, o)
		var err error
		o.program, err = b.startProgram(t, o.Code)
		must(t, err)
	}
	b.arm(f)
	first, lost := b.send(o, change)
	if lost != nil && (f == nil || f.victim != activationServer) {
		t.Fatal(lost)
	}
	if f != nil {
		proof.Until(t, "the fault", b.faultHasHappened)
		b.start(t, f.victim)
	}
	if again := b.place(t, o, change); lost == nil && !sameJSON(first, again) {
		t.Errorf("the shop got %s, and then %s", first, again)
	}
	b.checkAgreement(t, o, change)
	b.checkPrograms(t, o, change)
	return b.arm(nil)
}

func sameJSON(a, b []byte) bool {
	var first, second any
	return json.Unmarshal(a, &first) == nil && json.Unmarshal(b, &second) == nil && reflect.DeepEqual(first, second)
}

func (b *hostedBed) sellWithoutHost(t *testing.T) {
	b.mutex.Lock()
	b.kill(hostServer)
	b.mutex.Unlock()
	first, second := newOrder(), newOrder()
	b.place(t, first, sale)
	proof.Until(t, "the activation server misses the host", func() bool {
		var list api.HostList
		b.get(t, "hosts", &list)
		return !list.Hosts[0].Up
	})
	b.place(t, second, sale)
	b.start(t, hostServer)
	for _, o := range []*order{first, second} {
		b.checkAgreement(t, o, sale)
		b.checkPrograms(t, o, sale)
	}
}

func (b *hostedBed) arrived(t *testing.T, o *order) (e api.Entitlement) {
	t.Helper()
	proof.Until(t, "license "+o.License+" arrives", func() bool {
		e = api.Entitlement{}
		b.get(t, "entitlements/"+o.License, &e)
		return e.Hosting.Waiting.IsZero() || e.Hosting.Error != ""
	})
	if e.Hosting.Error != "" {
		t.Fatalf("the host has refused license %s: %s", o.License, e.Hosting.Error)
	}
	return e
}

// checkAgreement demands that the order was sold and changed once, and that the host has just that.
func (b *hostedBed) checkAgreement(t *testing.T, o *order, change shopRequest) {
	e := b.arrived(t, o)
	var sold api.EntitlementList
	b.get(t, "entitlements?search="+o.number, &sold)
	lastDay, err := time.Parse(time.DateOnly, e.LastDay)
	must(t, err)
	years := int((lastDay.Sub(e.Created).Hours()/24 + 10) / 365)
	if len(sold.Entitlements) != 1 || e.State != change.state || years != change.years {
		t.Errorf("the order has %d licenses, %s until %s; want one, %s for %d years",
			len(sold.Entitlements), e.State, e.LastDay, change.state, change.years)
	}
	var file admin.LicenseFile
	var item admin.Item
	must(t, b.callHost("GET", "license-files/"+o.License, nil, &file))
	must(t, b.callHost("GET", "items/"+o.License+"/app", nil, &item))
	if signed := b.signatures(t, o); file.Revision != o.revision || signed != o.revision {
		t.Errorf("the host has revision %d, and %d were signed; want %d", file.Revision, signed, o.revision)
	}
	const terms = "quota %v until %s, revoked: %t, in %v"
	got := fmt.Sprintf(terms, item.Quota, item.Expiry.Add(-time.Second).Format(time.DateOnly), item.Revoked, item.Projects)
	want := fmt.Sprintf(terms, e.Items[0]["Quota"], e.LastDay, e.State != api.Active, []string{e.Hosting.Project})
	if got != want {
		t.Errorf("the host has %s; want %s", got, want)
	}
}

func (b *hostedBed) signatures(t *testing.T, o *order) (count uint32) {
	var log struct {
		Entries []struct{ What, Target string }
	}
	b.get(t, "signatures?limit=20", &log)
	for _, entry := range log.Entries {
		if entry.Target == o.License && entry.What != "waiver.sign" {
			count++
		}
	}
	return count
}

func (b *hostedBed) startProgram(t *testing.T, code string) (*spool.App, error) {
	app, err := spool.Start(code, b.vendorKey, "PhotoFix", spool.WithPortal(b.vendor.customers), func(o *spool.StartOptions) {
		o.Dir, o.Manual, o.Problem = t.TempDir(), true, nil
	})
	if err == nil {
		t.Cleanup(func() { app.Close() })
	}
	return app, err
}

// checkPrograms starts a program with the code, and lets the one that was started before the change check in.
func (b *hostedBed) checkPrograms(t *testing.T, o *order, change shopRequest) {
	refusal := map[api.State]string{api.Suspended: "is suspended", api.Revoked: "was refunded"}[change.state]
	app, err := b.startProgram(t, o.Code)
	if refusal == "" && (err != nil || !app.Valid()) || !strings.Contains(fmt.Sprint(err), refusal) {
		t.Fatalf("a new program gets %v; want the refusal %q", err, refusal)
	}
	if o.program == nil {
		return
	}
	grant, err := o.program.CheckIn(t.Context())
	switch {
	case change == newCode:
		if !strings.Contains(fmt.Sprint(err), "was replaced") {
			t.Errorf("the program with the old code gets %v; want a refusal", err)
		}
	case refusal != "":
		if o.program.Valid() || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("the running program gets %v; want its end with %q", err, refusal)
		}
	case err != nil || grant.Expires != app.Grant().Expires:
		t.Errorf("the running program gets %+v, %v; want the renewal", grant, err)
	}
}
