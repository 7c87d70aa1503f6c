package hostedtest

import (
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/client"
	"muster/client/spool"
	"muster/protocol"
)

func addOn(base api.Entitlement, dependsOn string) []signer.Terms {
	return []signer.Terms{{
		"ItemId": "filters", "Product": "Filters", "ChargeWay": "scan", "Quota": "5", "DependsOn": dependsOn,
		"Start": base.Items[0]["Start"], "Expiry": base.LastDay,
	}}
}

// Each hosted license has a project of its own, where an item of another license is never in force.
func TestAddOnOfAnotherLicenseIsRefused(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("PUT", "products/Filters", api.Product{Name: "Filters"}, nil))
	base := b.sold("subscription", "a@example.org", "Quota", "1")
	other := b.sold("floating", "a@example.org", "Quota", "1")
	items, remedy := addOn(base, base.License+"/"+Item), "add the item to license "+base.License
	order := api.Order{Customer: api.Customer{Organization: base.Organization}, Items: items, MovesMax: new(1)}
	var own api.Entitlement
	b.must(b.Call("POST", "entitlements", order, &own))

	order.Hosted = new(true)
	b.refused(b.Call("POST", "entitlements", order, nil), "invalid", remedy)
	b.refused(b.Call("PATCH", "entitlements/"+other.License, api.Amendment{Items: items}, nil), "invalid", remedy)
	b.refused(b.Call("PATCH", "entitlements/"+own.License, api.Amendment{Hosted: new(true)}, nil), "invalid", remedy)
	b.must(b.Call("POST", "entitlements/"+own.License+"/activation", elsewhere, nil))
	move := api.MoveToHost{Reason: "online"}
	b.refused(b.Call("POST", "entitlements/"+own.License+"/hosting", move, nil), "invalid", remedy)
}

func TestAddOnWorksBeforeAndAfterAMove(t *testing.T) {
	b := newBed(t)
	b.must(b.Call("PUT", "products/Filters", api.Product{Name: "Filters"}, nil))
	ring, err := spool.VendorKeys(b.VendorKey)
	b.must(err)
	useAddOn := func(key string) {
		t.Helper()
		use := client.Use{Product: "Filters"}
		s, err := spool.Open(spool.Options{Dir: t.TempDir(), LicenseKey: key, Vendor: ring, Use: use})
		b.must(err)
		defer s.Close()
		b.checkIn(s, protocol.OK)
	}
	e := b.sold("pay-per-use", "it@example.org", "Quota", "100", "Every", "month")
	b.amend(e, api.Amendment{Items: addOn(e, e.License+"/"+Item)})
	useAddOn(b.key(e))
	b.scan(b.licensed(b.key(e), ""), 30)
	useAddOn(b.ownServer("own", e).activate())
}
