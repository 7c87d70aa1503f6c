package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/pquerna/otp/totp"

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
	s.call(http.MethodPut, "devices/"+uuid+"/label", admin.DeviceLabel{Label: "dock-9"}, nil)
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
	task("error 120: free the oldest seat, for the device that is refused", 3, func(click func(string)) {
		click(`.attention a[href="items/100001/gates/seats"]`)
		click(`#seats a[href*="` + s.uuid("gate-1") + `/free-seat"]`)
		b.Sees("it takes a seat again")
		b.Sees("Refused for lack of a seat")
		click("#free-and-block")
		b.Sees("gate-1 is blocked")
		b.Holds(`document.activeElement.id === "seats"`)
		server := client.Use{Product: "DCV", Version: 3, ChargeWay: license.Server}
		if _, err := s.client(s.key(s.projects[0]), client.State{}).CheckIn(context.Background(), server); err != nil {
			t.Errorf("another server: %v", err)
		}
	})
	task("who holds the seats, free the oldest", 3, func(click func(string)) {
		click(`.main a[href="items/100001/readers"]`)
		b.Sees("unused the longest first")
		click(`#seats a[href*="/free-seat"]`)
		click("#free")
		b.Holds(`!location.pathname.endsWith("/free-seat") && document.readyState === "complete"`) // that page says it too
		b.Sees("is free")
	})
	task("why is dock-9 refused, mend it", 4, func(click func(string)) {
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
	setting := func(click func(string), page string) {
		nav(click, "settings")
		click(`.main a[href="` + page + `"]`)
		b.Holds(fmt.Sprintf(`location.pathname === "/%s" && document.readyState === "complete"`, page))
	}
	task("what ends next", 0, func(func(string)) {
		b.Sees("Scanner app ends in 12 days")
		b.Sees("Gate servers: ends in 25 days")
	})
	task("which item is full, and what to do", 1, func(click func(string)) {
		click(`#ahead-title + a`)
		b.Holds(`[...document.querySelectorAll("#use tr")].some((row) => row.innerText.includes("Gate servers") && row.cells[5].innerText.length > 20)`)
	})
	task("how many terminals were in use at a time", 1, func(click func(string)) {
		click(`.main a[href="items/100001/floor"]`)
		b.Holds(`document.querySelector("[data-chart] canvas")`)
		b.Sees("Use above 6 devices at a time")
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
		b.Holds(`document.querySelector(".kept-filters a")?.textContent === "Terminals on the floor"`)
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
		setting(click, "audit")
		b.Fill("#audit-who", "admin")
		b.Fill("#audit-search", "changed web shop")
		b.Holds(`location.search.includes("shop") && document.querySelectorAll("#entries tr").length === 1`)
		b.Sees("5,000")
		click(`#entries tr:first-child form[action$="/undo"] button`)
		click("#confirm-yes")
		b.Sees("undone")
	})
	task("let a colleague look", 4, func(click func(string)) {
		setting(click, "settings/accounts")
		click("#new-account")
		b.Fill("#account-name", "eyes")
		b.Fill("#account-password", "a quiet sunny bench")
		b.Expect("409", func() {
			b.Do(chromedp.KeyEvent(kb.Enter))
			b.Sees("is there already")
		})
		b.Fill("#account-name", "Bob Miller") // the password is still there
		click(`form[action="security/accounts"] button`)
		b.Sees("The account bob.miller is set.")
	})
	task("be told before a quota is used up", 3, func(click func(string)) {
		setting(click, "alerts")
		b.Fill("#thresholds-seats", "70, 90")
		click(`form[action="alerts/thresholds"] button`)
		b.Sees("The thresholds are set.")
	})
	task("an email before a license ends", 4, func(click func(string)) {
		setting(click, "alerts")
		click("#set-mail")
		b.Holds(`[...document.querySelectorAll("[action='alerts/mail'] :is(input, select, textarea)")].filter((e) => e.checkVisibility()).length === 5`)
		b.Fill("#mail-host", "127.0.0.1")
		b.Fill("#mail-from", "muster@example.com")
		b.Fill("#mail-to", "it@example.com")
		click(`form[action="alerts/mail"] > button`)
		b.Sees("The mail server is set.")
	})
	task("the address of the server", 3, func(click func(string)) {
		setting(click, "settings/addresses")
		b.Fill("#addresses-addresses", "licenses.brandt.example")
		click(`form[action="projects/addresses"] button`)
		b.Sees("are set: tcp://licenses.brandt.example:")
		b.Holds(`document.getElementById("note").getBoundingClientRect().bottom <= document.querySelector("#addresses button").getBoundingClientRect().top`)
	})
	task("seats for next year", 1, func(click func(string)) {
		nav(click, "report")
		b.Holds(`[...document.querySelectorAll("#use tr")].some((row) => row.innerText.includes("Gate servers") && /^(at least|about) (\d+)/.exec(row.cells[4].innerText)?.[2] > 4)`)
	})
	task("undo a removed item", 6, func(click func(string)) {
		nav(click, "projects")
		click(`.main a[href="projects/` + s.projects[0] + `"]`)
		click(`a[href$="tab=items"]`)
		click(`button[value="remove 100001/readers"]`)
		b.Sees("21 devices hold a seat")
		click("#confirm-yes")
		click("#undo")
		b.Sees("The change is undone.")
	})
	task("yesterday by the hour, in the browser's zone", 3, func(click func(string)) {
		b.InZone("Asia/Tokyo")
		b.Open("")
		nav(click, "report")
		click(`.tab-row a[href="statistics"]`)
		click("#statistics-table tbody tr:nth-child(2) a")
		b.Sees("hours of Asia/Tokyo")
	})
	task("reject one wrong report", 5, func(click func(string)) {
		if err := s.named["batch-2"].Report(context.Background(), client.Count{Module: "QR", Count: 999}); err != nil {
			t.Fatal(err)
		}
		b.find("batch-2")
		click("#reject-reports")
		click(`[aria-label^="Choose the 999"]`)
		click("#reject-chosen")
		b.Sees("Reject 999 scans or pages?")
		click("#reject-use")
		b.Sees("999 scans or pages are rejected")
	})
	revision := func(click func(string), number uint32, items [][]license.Field) {
		file := filepath.Join(t.TempDir(), "acme.lic")
		if err := os.WriteFile(file, s.licenseFile("100001", "200001", number, items...), 0o600); err != nil {
			t.Fatal(err)
		}
		nav(click, "items")
		b.drop(file)
	}
	task("a renewed license", 2, func(click func(string)) {
		revision(click, 2, s.items())
		click("#import")
		b.Sees("Its first item ends on")
	})
	task("a file that revokes an item", 3, func(click func(string)) {
		items := s.items()
		items[0] = append(items[0], license.Field{Name: "Revoked", Value: "true"})
		revision(click, 3, items)
		b.Sees("Handheld readers: revoked, so 21 devices lose their license.")
		b.Check("a file that revokes")
		click("#import")
		click("#confirm-yes")
		b.Sees("Item Handheld readers is revoked")
	})
	task("set up an authenticator app, and log in with it", 6, func(click func(string)) {
		click(".side-who")
		click(`form[action="security/app"] button`)
		b.Holds(`document.getElementById("app-secret")`)
		secret := browsertest.Eval[string](b.Browser, `document.getElementById("app-secret").textContent`)
		code := func(at time.Time) string {
			code, err := totp.GenerateCode(secret, at)
			if err != nil {
				t.Fatal(err)
			}
			return code
		}
		b.Fill("#app-code", code(time.Now()))
		click(`form[action="security/app/confirm"] button`)
		b.Sees("asked for at every login")
		click(`button[aria-label="Log out"]`)
		b.Fill("#login-password", showcasePassword)
		click("form[action=login] button")
		b.Sees("Enter the code")
		b.Check("the code of the app")
		b.Fill("#login-code", code(time.Now().Add(30*time.Second))) // each code works once
		click("form[action=login] button")
		b.Sees("Needs attention")
	})
}
