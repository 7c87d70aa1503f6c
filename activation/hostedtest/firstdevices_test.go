package hostedtest

import (
	"testing"

	"muster/activation/api"
)

func TestFirstDeviceCountsOnce(t *testing.T) {
	b := newBed(t)
	idle := b.sold("perpetual", "a@example.org", "Quota", "1")
	key := b.key(b.sold("perpetual", "b@example.org", "Quota", "2"))
	for range 2 {
		b.licensed(key, "")
		b.check("host1")
	}
	var summary api.Summary
	var sales api.Sales
	var unused api.EntitlementList
	b.must(b.Call("GET", "summary", nil, &summary))
	b.must(b.Call("GET", "sales?days=2", nil, &sales))
	b.must(b.Call("GET", "entitlements?show=unused", nil, &unused))
	if summary.Unused != 1 || summary.Unactivated != 0 {
		t.Errorf("got %d unused and %d unactivated, want 1 and 0", summary.Unused, summary.Unactivated)
	}
	if d := sales.Days; d[0].FirstUsed+d[1].FirstUsed != 1 || d[0].Activated+d[1].Activated != 2 {
		t.Errorf("got %+v, want 1 first use and 2 activations", d)
	}
	if list := unused.Entitlements; len(list) != 1 || list[0].License != idle.License {
		t.Errorf("got %+v, want license %s", list, idle.License)
	}
}
