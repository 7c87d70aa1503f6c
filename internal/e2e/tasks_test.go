package e2e

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"muster/admin"
	"muster/client"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// What people come to the portal for takes few clicks, each from the home page.
func TestTasks(t *testing.T) {
	proof.Long(t)
	s := newShowcase(t)
	gate := s.client(s.key(s.projects[0]), client.State{})
	use := client.Use{Product: "DBR", Version: 11, Modules: []string{"QR"}, ChargeWay: license.Scan}
	if _, err := gate.CheckIn(context.Background(), use); err != nil {
		t.Fatal(err)
	}
	uuid := gate.State().UUID.String()
	s.call(http.MethodPut, "devices/"+uuid+"/label", admin.DeviceLabel{Label: "gate-5"}, nil)
	s.call(http.MethodPost, "devices/"+uuid+"/block", nil, nil)
	proof.NextSecond()
	if _, err := gate.CheckIn(context.Background(), use); client.CodeOf(err) != protocol.ClientBlocked {
		t.Fatalf("a blocked device: %v", err)
	}
	b := newBrowser(t, s.world)
	b.logIn("admin", showcasePassword)

	clicks := 0
	task := func(name string, most int, steps func(click func(string))) {
		t.Run(name, func(t *testing.T) {
			clicks = 0
			b.Open("")
			steps(func(selector string) { clicks++; b.Click(selector) })
			if clicks > most {
				t.Errorf("%d clicks, at most %d are wanted", clicks, most)
			}
		})
	}
	task("who holds the seats, free the oldest", 4, func(click func(string)) {
		click(`.main a[href="items/100001/readers"]`)
		b.Sees("unused the longest first")
		click("#seats form[action$=free-seat] button")
		click("#confirm-yes")
		b.Sees("is free")
	})
	task("why is gate-5 refused, mend it", 4, func(click func(string)) {
		click(`a[href="devices?state=refused"]`)
		click(`a[href^="devices/` + uuid + `"]`)
		b.Sees("This device is refused")
		click("#unblock")
		b.Sees("The device is served again")
	})
	nav := func(click func(string), page string) {
		click(`.side-nav a[href="` + page + `"]`)
		b.Holds(fmt.Sprintf(`location.pathname === "/%s" && document.readyState === "complete"`, page))
	}
	task("what ends next", 0, func(func(string)) {
		b.Sees("100002/scanner-app ends in 12 days")
		b.Sees("Gate servers: expires in 25 days")
	})
	task("which item is full, and what to do", 1, func(click func(string)) {
		click(`#ahead-title + a`)
		b.Holds(`[...document.querySelectorAll(".main tr")].some((row) => row.innerText.includes("Gate servers") && row.cells[6].innerText.length > 20)`)
	})
	task("how many terminals were in use at a time", 1, func(click func(string)) {
		click(`.main a[href="items/100001/floor"]`)
		b.Holds(`document.querySelector("[data-chart] canvas")`)
		b.Sees("6 can be used at a time")
	})
	task("what was used last month, for the books", 1, func(click func(string)) {
		nav(click, "report")
		b.Do(chromedp.Evaluate[chromedp.Void](`(() => { const p = document.querySelector("#report-period"); p.selectedIndex = 1; p.dispatchEvent(new Event("change", { bubbles: true })); })()`))
		b.Holds(`location.search.startsWith("?period=")`)
		b.Downloads(`a[href*="format=spreadsheet"]`)
	})
	task("the devices of an item, and the same tomorrow", 5, func(click func(string)) {
		nav(click, "devices")
		b.Do(chromedp.Evaluate[chromedp.Void](`(() => { const p = document.querySelector("#device-item"); p.value = "100001/floor"; p.dispatchEvent(new Event("input", { bubbles: true })); })()`))
		b.Holds(`location.search.includes("floor")`)
		click(".kept-filters button")
		b.Sees("100001/floor")
		b.Open("")
		nav(click, "devices")
		click(".kept-filters a")
		b.Holds(`location.search.includes("floor")`)
	})
	task("give a developer the license key", 3, func(click func(string)) {
		nav(click, "projects")
		click(`.main a[href="projects/` + s.projects[0] + `"]`)
		click(`button[aria-label="Copy the license key"]`)
		b.Holds(`document.getElementById("said").textContent.length > 0`)
	})
	task("reserve scans for the web shop", 4, func(click func(string)) {
		nav(click, "projects")
		click(`.main a[href="projects/` + s.projects[1] + `"]`)
		click(`a[href$="tab=items"]`)
		b.Fill(`[name="reserve-100001/scans"]`, "7,000")
		click(`form[action$="/shares"] button`)
		b.Sees("The project’s shares are set.")
	})
	task("who changed that, take it back", 4, func(click func(string)) {
		nav(click, "audit")
		b.Sees("5,000")
		click(`#entries tr:first-child form[action$="/undo"] button`)
		click("#confirm-yes")
		b.Sees("undone")
	})
	task("let a colleague look", 3, func(click func(string)) {
		nav(click, "security")
		click("#new-account")
		b.Fill("#account-name", "grace")
		b.Fill("#account-password", "a quiet sunny bench")
		click(`form[action="security/accounts"] button`)
		b.Sees("The account grace is set.")
	})
	task("be told before a quota is used up", 3, func(click func(string)) {
		nav(click, "alerts")
		b.Fill("#thresholds-seats", "70, 90")
		click(`form[action="alerts/thresholds"] button`)
		b.Sees("The thresholds are set.")
	})

	// pressTab goes on by keyboard until an element has the focus.
	pressTab := func(selector string) {
		t.Helper()
		for range 60 {
			b.Do(chromedp.KeyEvent(kb.Tab))
			if browsertest.Eval[bool](b.Browser, fmt.Sprintf("document.activeElement.matches(%q)", selector)) {
				return
			}
		}
		t.Fatalf("no way by keyboard to %s", selector)
	}
	find := func(text string) {
		b.Do(chromedp.KeyEvent("k", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
		b.Holds(`document.getElementById("find").open`)
		b.Do(chromedp.KeyEvent(text))
		b.Holds(fmt.Sprintf(`document.querySelector("#find-found a")?.textContent.includes(%q)`, text))
		b.Do(chromedp.KeyEvent(kb.Enter))
	}
	task("find a device by keyboard alone", 0, func(func(string)) {
		find("gate-5")
		b.Holds(`document.querySelector("h1")?.textContent === "gate-5"`)
	})
	task("block a stolen device by keyboard alone", 0, func(func(string)) {
		find("gate-5")
		b.Holds(`document.querySelector("h1")?.textContent === "gate-5"`)
		pressTab("#block")
		b.Do(chromedp.KeyEvent(kb.Enter))
		b.Holds(`document.getElementById("confirm").open`)
		pressTab("#confirm-yes")
		b.Do(chromedp.KeyEvent(kb.Enter))
		b.Sees("The device is blocked")
	})
	task("rename a project by keyboard alone", 0, func(func(string)) {
		find("Web shop")
		b.Holds(`document.querySelector("h1")?.textContent.startsWith("Web shop")`)
		pressTab(`a[href$="tab=settings"]`)
		b.Do(chromedp.KeyEvent(kb.Enter))
		b.Sees("Name of the project")
		pressTab("#name-name")
		b.Do(chromedp.KeyEvent("a", chromedp.KeyModifiers(chromedp.ModifierCtrl)), chromedp.KeyEvent("Shop"), chromedp.KeyEvent(kb.Enter))
		b.Sees("The project’s name is now Shop.")
	})
}
