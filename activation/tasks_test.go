package activation

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license/ledger/ledgertest"
)

// What the staff comes for takes few clicks, each from the home page.
func TestTasks(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e := bed.sold("Röntgen & Söhne GmbH")
	server := ledgertest.New(t, 1)
	bed.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+server.Identity.UUID().String()+`"}`, nil)
	server.Item.Name, server.Item.Quota = e.License+"/reader", 10_000
	server.Worked(60, 100)
	bed.call("POST", "entitlements/"+e.License+"/statements", string(server.Sign(server.Statement())), nil)
	old := bed.sold("Gone Ltd")
	b := browsertest.New(t, "", bed.StaffURL)
	setUp(b, bed.SetupCode)

	task := func(name string, most int, steps func(click func(string))) {
		t.Run(name, func(t *testing.T) {
			clicks := 0
			b.Open("")
			steps(func(selector string) { clicks++; b.Click(selector) })
			if clicks > most {
				t.Errorf("%d clicks, at most %d are wanted", clicks, most)
			}
		})
	}
	at := func(path string) {
		b.Holds(fmt.Sprintf(`location.pathname === "/%s" && document.readyState === "complete"`, path))
	}
	task("sell a license, and give the customer the link", 3, func(click func(string)) {
		click(`.main a[href="new-entitlement"]`)
		b.Fill("#new-customer", "Acme Inc")
		b.Fill("#new-quota", "50")
		click("form[action=entitlements] button.btn-primary")
		b.Sees("Give this link to the customer")
		click(`button[aria-label="Copy the link"]`)
	})
	task("a customer has lost the code", 2, func(click func(string)) {
		click(`.main a[href="entitlements/` + e.License + `"]`)
		at("entitlements/" + e.License)
		click("form[action$='/code'] button")
		b.Holds(`document.querySelector("#code").textContent.length === 29`)
	})
	task("renew what ends in the next year", 3, func(click func(string)) {
		click(`.side-nav a[href="renewals"]`)
		at("renewals")
		b.Do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`document.querySelector("#renewal-until").value = %q`, time.Now().AddDate(2, 0, 0).Format(time.DateOnly))))
		click("form[action=renewals] button.btn-primary")
		b.Sees("would be renewed")
		click("#preview form button")
		b.Sees("entitlements are renewed.")
	})
	task("who needs more, with a draft of the renewal", 2, func(click func(string)) {
		click(`.main a[href="usage"]`)
		at("usage")
		b.Sees("Röntgen & Söhne GmbH")
		click(`.main a[href^="entitlements/` + e.License + `?"]`)
		b.Sees("Renew or change")
	})
	task("revoke a license that was not paid", 4, func(click func(string)) {
		click(`.main a[href="entitlements/` + old.License + `"]`)
		at("entitlements/" + old.License)
		click("section[aria-labelledby=change-title] details:has(form[action$='/state']) > summary")
		click("form[action$='/state']:has([value=revoked]) button")
		click("#confirm-yes")
		b.Sees("is revoked now.")
	})
	task("an article of the price list", 3, func(click func(string)) {
		click(`.side-nav a[href="catalog"]`)
		at("catalog")
		click("#new-template")
		b.Fill("#template-name", "reader-5y")
		b.Fill("#template-lasts", "60")
		click("form[action='catalog/templates'] button")
		b.Sees("The template is saved.")
	})
	task("find a customer by keyboard alone", 0, func(func(string)) {
		b.Do(chromedp.KeyEvent("k", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
		b.Holds(`document.getElementById("find").open`)
		b.Do(chromedp.KeyEvent("gone"))
		b.Holds(`document.querySelector("#find-found a")?.textContent.includes("Gone Ltd")`)
		b.Do(chromedp.KeyEvent(kb.Enter))
		b.Holds(`document.querySelector("h1")?.textContent === "Gone Ltd"`)
	})
	task("what was done, and by whom", 1, func(click func(string)) {
		click(`.side-nav a[href="audit"]`)
		b.Sees("ann changed the entitlement")
	})
	task("the list of customers, for a spreadsheet", 2, func(click func(string)) {
		click(`.side-nav a[href="customers"]`)
		at("customers")
		click(`.main a[href="tables"]`)
		at("tables")
		b.Downloads(`.main a[href="tables/customers"]`)
	})
}
