package hostedtest

import (
	"strings"
	"testing"

	"muster/activation/api"
)

func TestRemovedHostHasItsRefunds(t *testing.T) {
	b := newBed(t)
	e := b.sold("perpetual", "a@example.org", "Quota", "1")
	b.must(b.Hosts[0].Stop())
	b.must(b.Call("POST", "entitlements/"+e.License+"/state", api.NewState{State: api.Revoked}, nil))
	b.refused(b.Call("DELETE", "hosts/host1", nil, nil), "conflict", "still serves 1 license")
	b.must(b.Hosts[0].Start())
	b.must(b.Arrived(e.License))
	b.must(b.Call("DELETE", "hosts/host1", nil, nil))
	b.wantLeft("the removed host", b.Hosts[0], 0)
}

// The license goes to another host, and then back to the first one, twice.
func TestRemovedHostLeavesItsCounts(t *testing.T) {
	for _, every := range []string{"", "year"} {
		t.Run("every "+every, func(t *testing.T) {
			t.Parallel()
			b := newBed(t)
			e := b.sold("pay-per-use", "a@example.org", "Quota", "100", "Every", every)
			first, left := b.Hosts[0], uint64(100)
			for _, next := range []*Server{b.ownServer("second", e).Server, first, first} {
				b.scan(b.licensed(b.key(e), ""), 20)
				left -= 20
				b.must(b.SetState(e.License, api.Revoked))
				b.must(b.Call("DELETE", "hosts/host1", nil, nil))
				b.must(b.Connect("host1", next, false))
				if said := strings.Join(b.check("host1").Warnings, "\n"); strings.Contains(said, "restore") {
					t.Errorf("nothing was restored, but the staff read: %s", said)
				}
				b.must(b.SetState(e.License, api.Active))
				b.wantLeft("the next host", next, left)
			}
			b.must(b.SetState(e.License, api.Revoked))
			b.must(first.Stop())
			b.refused(b.Call("DELETE", "hosts/host1", nil, nil), "host-away", "counts")
		})
	}
}
