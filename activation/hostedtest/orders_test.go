package hostedtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/accounts"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// order sends the order "A-1" of a customer, who may have a number.
func (b *bed) order(number string) (e api.Entitlement) {
	b.t.Helper()
	buyer := api.Customer{Organization: number, Contacts: []string{number + "buyer@example.org"}}
	b.must(b.Call("POST", "entitlements", api.Order{Order: "A-1", Customer: buyer, Template: "perpetual", Articles: 1}, &e))
	_ = b.Arrived(e.License) // after a restore, it may be held back
	return e
}

// [SALE-1]
func TestOrderFindsItsLicenseAfterARestore(t *testing.T) {
	for _, keepsSecrets := range []bool{true, false} {
		b := newBed(t)
		restore := b.backup()
		lost := b.order("")
		key := b.key(lost)
		pc := b.licensed(key, "")
		if !keepsSecrets {
			b.must(b.StopPortal())
			b.must(os.Remove(filepath.Join(b.Data(), "secrets.key")))
		}
		restore()
		b.must(b.Connect("host1", b.Hosts[0], false))
		b.check("host1")
		found := b.order("")
		if found.License != lost.License || (found.Code == lost.Code) != keepsSecrets || b.key(lost) != key || b.key(found) != key {
			t.Errorf("with secrets %v: got %+v, want the license and the key of %+v", keepsSecrets, found, lost)
		}
		b.must(b.SetState(found.License, api.Revoked))
		b.checkIn(pc, protocol.InvalidItem)
	}
}

func TestLostSaleGoesToNoOtherCustomer(t *testing.T) {
	b := newBed(t)
	restore, lost := b.backup(), b.order("6")
	named := api.Facts{Order: "A-1", Line: "1", Template: "perpetual", Articles: 2, State: "paid", AsOf: b.Now()}
	b.must(b.Call("POST", "sale-facts", named, nil)) // the order that is sent again has no line
	b.must(b.Arrived(lost.License))
	restore()
	b.check("host1")
	if other, own := b.order("7"), b.order("6"); other.Code == lost.Code || own.Code != lost.Code {
		t.Errorf("customer 6 had %s, and gets %s; customer 7 gets %s", lost.Code, own.Code, other.Code)
	}
}

func TestRestoreBringsNoReplacedCodeBack(t *testing.T) {
	b := newBed(t)
	leaked, restore := b.order(""), b.backup()
	var next api.Entitlement
	b.must(b.Call("POST", "entitlements/"+leaked.License+"/code", nil, &next))
	b.must(b.Arrived(leaked.License))
	restore()
	b.check("host1")
	_, err := b.exchange(leaked.Code)
	b.refused(err, "replaced-code", "")
	b.licensed(b.key(next), "")
}

func TestLostCodeGoesToTheAddressOfItsOrder(t *testing.T) {
	b := newBed(t)
	e := b.order("7")
	b.amend(e, api.Amendment{Contacts: &[]string{"new@example.org"}})
	b.openPostbox()
	for _, address := range []string{"7buyer@example.org", "NEW@example.org"} {
		b.must(b.Buyer("")("POST", "lost-code", api.LostCode{Mail: address}, nil))
	}
	var sent api.MessageList
	b.must(b.Call("GET", "messages", nil, &sent))
	if to := sent.Messages[0].Deliveries; len(to) != 1 || to[0].To != "new@example.org" {
		t.Errorf("the code goes to %+v", to)
	}
}

// The staff make a trial a subscription, and cancel it. The buyer's PC goes on. [SALE-5]
func TestTrialIsBoughtInThePortal(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	items := []signer.Terms{{"ItemId": "pro", "Product": Product, "Modules": "Pro"}}
	bed.must(bed.Call("PUT", "templates/Pro", api.Template{Model: "node-locked", Months: 1, Hosted: true, Items: items}, nil))
	bed.must(bed.Call("PUT", "accounts/ada", accounts.AccountChange{Role: "owner", Password: ownerPassword}, nil))
	e := bed.sold("trial", "maria@example.org")
	pc := bed.licensed(bed.key(e), "")
	b := browsertest.New(t, "", bed.StaffURL(), strings.TrimSuffix(bed.Portal, "/"))
	b.Open("login")
	b.Fill(`[name="name"]`, "ada")
	b.Fill(`[name="password"]`, ownerPassword+"\r")
	b.Holds(`location.pathname === "/" && document.readyState === "complete"`)
	b.Open("catalog?template=Pro")
	b.Unfold("details:has(> #article-delivery)")
	b.Click("#recurring")
	b.Holds(`document.querySelector("#recurring").checked`)
	shoot(b, "recurring-article", 1280)
	b.Click(`form:has(#recurring) .btn-primary`)
	b.Sees("The template is saved")

	change := func() {
		b.Click(`form:has(#sale) .btn-primary`)
		b.Sees("This would change")
		shoot(b, "article-change", 1280)
		b.Click("#preview button")
		b.Sees(e.License + " is changed")
		bed.must(bed.Arrived(e.License))
	}
	b.Open("entitlements/" + e.License)
	b.Unfold("#sale")
	b.Do(chromedp.Evaluate[chromedp.Void](`document.querySelector("#change-template").value = "Pro"`))
	b.Fill(`[name="quota"]`, "2")
	change()
	paid := bed.checkIn(pc, protocol.OK)
	b.Open(e.Link)
	b.Sees("Pro for 2 devices")
	b.Sees("renews automatically")
	shoot(b, "subscriber", 390)

	b.Open("entitlements/" + e.License)
	b.Click("#canceled")
	change()
	if canceled := bed.checkIn(pc, protocol.OK); paid.ItemID != "pro" || paid.Expires-canceled.Expires != 7*86400 {
		t.Errorf("got the grants %+v and %+v; want the item pro, and a week less", paid, canceled)
	}
}
