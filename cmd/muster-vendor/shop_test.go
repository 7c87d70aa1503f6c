package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/activation/access"
	"muster/activation/api"
	"muster/internal/hashcost"
	"muster/internal/testing/proof"
)

func init() { hashcost.Lower() }

// The script of the guide "Connecting a shop" sells, renews and refunds an order once, however
// often it is called. [VEND-7]
func TestShop(t *testing.T) {
	proof.Slow(t)
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("Python is not installed: the shop's script is not tested (Debian: apt-get install python3)")
	}
	p := startProcess(t, filepath.Join(t.TempDir(), "data"))
	for _, step := range [][2]string{{"products/DBR", `{}`}, {"templates/reader-pro", `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly"}], "days": 365}`}} {
		if err := p.send(p.staff, p.token, "PUT", step[0], "", step[1], new(any)); err != nil {
			t.Fatal(err)
		}
	}
	var token access.Token
	if err := p.send(p.staff, p.token, "POST", "tokens", "", `{"name": "shop", "role": "issuer"}`, &token); err != nil {
		t.Fatal(err)
	}
	buy := func(args ...string) string {
		c := exec.Command(python, append([]string{"-B", "../../examples/shop/paid_order.py"}, args...)...)
		c.Env = append(os.Environ(), "MUSTER_VENDOR_URL="+p.staff, "MUSTER_VENDOR_TOKEN="+token.Secret)
		c.Stdin = strings.NewReader(`{"order": "A-1002", "template": "pack", "state": "paid", "asOf": "2020-01-01T00:00:00Z"}`)
		out, _ := c.CombinedOutput()
		return strings.TrimSpace(string(out))
	}
	order := func(quota string) string {
		return buy("A-1001", "Röntgen & Söhne", "it@example.com", "reader-pro", quota, "200001")
	}
	first := order("25")
	if again := order("25"); !strings.HasPrefix(first, p.customers+"c/") || again != first {
		t.Errorf("%s, and then %s", first, again)
	}
	if other := order("26"); !strings.Contains(other, "sold already with other terms") {
		t.Errorf("another order with the same number: %s", other)
	}
	var list api.EntitlementList
	if err := p.send(p.staff, p.token, "GET", "entitlements?search=a-1001", "", "", &list); err != nil || len(list.Entitlements) != 1 {
		t.Errorf("%d licenses, %v", len(list.Entitlements), err)
	}
	sold := list.Entitlements[0]
	if said := buy("--renew", "A-100", "P-1", "12"); !strings.Contains(said, "order A-100: 0 licenses have") {
		t.Errorf("the renewal of an unknown order: %s", said)
	}
	renewed := buy("--renew", "A-1001", "P-1", "12")
	again, refunded := buy("--renew", "A-1001", "P-1", "12"), buy("--refund", "A-1001")+buy("--refund", "A-1001")
	var after api.Entitlement
	if err := p.send(p.staff, p.token, "GET", "entitlements/"+sold.License, "", "", &after); err != nil {
		t.Fatal(err)
	}
	if renewed != "renewed until "+after.LastDay || again != renewed || after.LastDay <= sold.LastDay ||
		refunded != "refundedrefunded" || after.State != api.Revoked {
		t.Errorf("%s; %s; %s; the license is %s until %s", renewed, again, refunded, after.State, after.LastDay)
	}
	buy("A-1002", "Röntgen & Söhne", "it@example.com", "reader-pro", "5", "200001")
	said := buy("A-1003", "Beta", "it@example.com", "reader-pro", "5")
	if !strings.HasPrefix(said, p.customers+"c/") || !strings.Contains(said, `warning: "Beta" is a new customer`) {
		t.Errorf("without the customer's number: %s", said)
	}
	var buyers api.CustomerList
	if err := p.send(p.staff, p.token, "GET", "customers", "", "", &buyers); err != nil || len(buyers.Customers) != 2 || buyers.Customers[1].Organization != "200001" {
		t.Errorf("%+v, %v", buyers.Customers, err)
	}

	pack := `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "scan", "Quota": 1000}], "days": 365}`
	if err := p.send(p.staff, p.token, "PUT", "templates/pack", "", pack, new(any)); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ args, want string }{
		{"A-1002 Röntgen it@example.com pack 2x 200001", p.customers + "c/"},
		{"--renew A-1002 P-2 12", "add the template"},
		{"--renew A-1002 P-2 12 pack", "renewed until"},
		{"--renew A-1002 P-2 12 reader-pro", "renewed until"},
		{"--refund A-1002", "refunded"},
		{"--renew A-1002 P-3 12 reader-pro", "is revoked"},
		{"--facts", "make it active"},
	} {
		if said := buy(strings.Fields(step.args)...); !strings.Contains(said, step.want) {
			t.Errorf("%s says %q, want %q", step.args, said, step.want)
		}
	}
	err = p.send(p.staff, p.token, "GET", "entitlements?order=A-1002&state=revoked", "", "", &list)
	if err != nil || len(list.Entitlements) != 2 || list.Entitlements[0].Items[0]["Quota"] != "2000" {
		t.Errorf("got %+v, %v; want two revoked licenses, the newer with 2,000 scans", list.Entitlements, err)
	}
}
