package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"muster/admin"
	"muster/admin/access"
	"muster/client"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
	"muster/license"
	"muster/server/adminserver"
)

// The first visit, with the code that the server wrote at its first start
// [OPS-2].
func TestPortalFirstVisit(t *testing.T) {
	proof.Slow(t)
	w := newWorld(t)
	code, err := readSecret(w.p.Path(adminserver.SetupFile))
	if err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t, w)
	b.Open("")
	b.Sees("This server is new")
	set := func(code string) {
		b.Fill("#setup-code", code)
		b.Fill("#setup-password", showcasePassword)
		b.Fill("#setup-again", showcasePassword)
		b.Click("form[action=setup] button")
	}
	b.Expect("403", func() { // the console takes note of the status
		set(strings.ToUpper(code))
		b.Sees("That is not the setup code")
	})
	if focus := browsertest.Eval[string](b.Browser, "document.activeElement.id"); focus != "setup-code" {
		t.Errorf("the focus is on %q, not on what was wrong", focus)
	}
	b.Holds(`performance.now() > 1100`) // the wait after a wrong code
	set(code)
	b.Sees("Getting started")
	b.Sees(w.p.Identity.Public.UUID().String())
	b.Click("button[aria-label='Log out']")
	b.Sees("Log in")
}

// An operator's way from a license file to an ordered project: import by drag and
// drop [IMP-1], the key copied [PRJ-3], the usage order by keyboard and by mouse
// [PRJ-6].
func TestPortalImportAndProject(t *testing.T) {
	proof.Long(t)
	w := newWorld(t)
	w.account("admin", access.RoleAdmin)
	file := filepath.Join(t.TempDir(), "acme.lic")
	text := w.licenseFile("1001", "2001", 1, item("scans", "scan", "1000"), item("seats", "device-yearly", "50"), item("servers", "server", "3"))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	b := newBrowser(t, w)
	b.logIn("admin", showcasePassword)
	b.Open("items")
	b.drop(file)
	b.Sees("A new license")
	b.Sees("1001/servers")
	b.Fill("#target-name", "Dock 7")
	b.Click("form[action='items/import/now'] button")
	b.Sees("Applications can use its items with this project’s license key.")

	var key admin.LicenseKey
	w.call(http.MethodGet, "projects/2001-100001/key", nil, &key)
	if shown := browsertest.Eval[string](b.Browser, `document.getElementById("license-key").textContent`); shown != key.LicenseKey {
		t.Errorf("the page shows the key %q, want %q", shown, key.LicenseKey)
	}
	browsertest.Eval[bool](b.Browser, `navigator.clipboard.writeText = async (text) => { window.copied = text; }, true`)
	b.Click("button[aria-label='Copy the license key']")
	b.Holds(fmt.Sprintf("window.copied === %q", key.LicenseKey))
	b.Holds(`document.getElementById("said").textContent === "Copied"`)

	order := func(want ...string) {
		t.Helper()
		var p admin.Project
		for end := time.Now().Add(5 * time.Second); strings.Join(p.Items, " ") != strings.Join(want, " "); {
			if time.Now().After(end) {
				t.Fatalf("order %v, want %v", p.Items, want)
			}
			w.call(http.MethodGet, "projects/2001-100001", nil, &p)
		}
	}
	order("1001/servers", "1001/seats", "1001/scans")
	b.Click(".tab-row a[href$='tab=items']")
	b.Sees("Items in usage order")
	b.Do(chromedp.Focus(chromedp.CSS("[id='up-1001/scans']")), chromedp.KeyEvent("\r"))
	b.Sees("DBR (1001/scans) is number 2 of 3 now.")
	order("1001/servers", "1001/scans", "1001/seats")
	b.Holds(`document.activeElement.id === "up-1001/scans"`) // the keyboard goes on where it was
	b.Do(chromedp.KeyEvent("\r"))
	b.Sees("DBR (1001/scans) is number 1 of 3 now.")
	order("1001/scans", "1001/servers", "1001/seats")
	b.Do(chromedp.ScrollIntoView(chromedp.CSS("[data-order]")),
		chromedp.DragAndDrop(chromedp.CSS("[data-order] > li:nth-child(1) .grip"), chromedp.CSS("[data-order] > li:nth-child(3) .row-more")))
	b.Sees("The usage order is set.")
	order("1001/servers", "1001/seats", "1001/scans")

	b.Click("button[value='remove 1001/seats']")
	b.Sees("Remove DBR (1001/seats) from this project?")
	order("1001/servers", "1001/seats", "1001/scans") // nothing happens before the answer
	b.Click("#confirm-yes")
	b.Sees("DBR (1001/seats) is")
	order("1001/servers", "1001/scans")
}

// drop drops a file on the page.
func (b *browser) drop(path string) {
	b.T.Helper()
	data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{path}, DragOperationsMask: 1}
	b.Do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		for _, kind := range []input.DispatchDragEventType{input.DispatchDragEventTypeDragEnter, input.DispatchDragEventTypeDragOver, input.DispatchDragEventTypeDrop} {
			if _, err := cdp.Call(ctx, t, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: 640, Y: 400, Data: data}); err != nil {
				return err
			}
		}
		return nil
	}))
}

// What devices reported is what the pages show, to the last scan [STAT-3]; home
// and items follow without being loaded again.
func TestPortalShowsWhatDevicesReport(t *testing.T) {
	proof.Long(t)
	testclock.AvoidMidnight()
	w := newWorld(t)
	w.account("admin", access.RoleAdmin)
	w.account("eyes", access.RoleViewer)
	key := w.importItems(item("scans", "scan", "1000"))
	b := newBrowser(t, w)
	b.logIn("eyes", showcasePassword)
	b.Sees("0 of 1,000 scans")
	c := w.client(key, client.State{})
	if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Modules: []string{"QR", "1D"}, ChargeWay: license.Scan}); err != nil {
		t.Fatal(err)
	}
	for i := range 40 {
		if err := c.Report(t.Context(), client.Count{Module: "QR", Count: 3}, client.Count{Module: "1D", Count: uint32(i)}); err != nil {
			t.Fatal(err)
		}
	}
	b.Sees("900 of 1,000 scans") // 120 and 780
	b.Sees("90 %")
	b.Open("statistics?days=7")
	row := browsertest.Eval[string](b.Browser, `document.querySelector("#statistics-table tbody tr").innerText.replace(/\s+/g, " ")`)
	if want := time.Now().UTC().Format("2 Jan 2006") + " 780 120 900"; row != want {
		t.Errorf("today is %q, want %q", row, want)
	}
	drawn := browsertest.Eval[string](b.Browser, `JSON.stringify(JSON.parse(document.querySelector("[data-chart]").dataset.chart).series.map((line) => [line.name, line.values.at(-1)]))`)
	if want := `[["1D",780],["QR",120]]`; drawn != want {
		t.Errorf("the chart has %s, want %s", drawn, want)
	}
	b.Holds(`document.querySelector(".chart canvas").width > 0`)
	b.Click("#days-all + span")
	b.Sees("All time")
	b.Holds(`location.search.includes("days=all")`)
}

// Under TLS with the server's own certificate, trusted by its key: the session's
// cookie goes over TLS alone, and numbers are live there too.
func TestPortalTLS(t *testing.T) {
	proof.Long(t)
	w := newWorld(t)
	w.account("admin", access.RoleAdmin)
	w.account("eyes", access.RoleViewer)
	key := w.importItems(item("scans", "scan", "1000"))
	w.stop()
	w.config.AdminTLS = true
	w.start()
	b := newBrowser(t, w)
	b.logIn("eyes", showcasePassword)
	b.Sees("0 of 1,000 scans")
	if at := browsertest.Eval[string](b.Browser, "location.protocol"); at != "https:" {
		t.Errorf("the portal is at %s", at)
	}
	b.Do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		got, err := cdp.Call(ctx, t, network.GetCookies, network.GetCookiesParams{})
		for _, c := range got.Cookies {
			if strings.HasPrefix(c.Name, access.SessionCookie) && c.Secure && c.HTTPOnly && c.SameSite == network.CookieSameSiteStrict {
				return err
			}
		}
		return fmt.Errorf("no secure session among %d cookies: %v", len(got.Cookies), err)
	}))
	c := w.client(key, client.State{})
	if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11, Modules: []string{"QR"}}); err != nil {
		t.Fatal(err)
	}
	if err := c.Report(t.Context(), client.Count{Module: "QR", Count: 30}); err != nil {
		t.Fatal(err)
	}
	b.Sees("30 of 1,000 scans")
}

// A viewer finds no control that changes something; a changed password is the one
// that lets in.
func TestPortalViewer(t *testing.T) {
	proof.Long(t)
	s := newShowcase(t)
	b := newBrowser(t, s.world)
	b.logIn("eyes", showcasePassword)
	for _, path := range s.pages() {
		b.Open(path)
		if n := browsertest.Eval[int](b.Browser, `document.querySelectorAll("form[method=post]:not([action=logout]):not([action='security/password']):not([action='security/app']):not([action^='security/passkeys']):not([action='security/zone']), [draggable=true]").length`); n > 0 {
			t.Errorf("%s: %d controls", path, n)
		}
	}
	b.Open("security")
	b.Fill("#own-old", showcasePassword)
	b.Fill("#own-new", "battery staple")
	b.Fill("#own-again", "battery staple")
	b.Click("form[action='security/password'] button")
	b.Sees("Your password is changed.")
	b.Click("button[aria-label='Log out']")
	b.Sees("Log in")
	b.Expect("403", func() {
		b.Fill("#login-name", "eyes")
		b.Fill("#login-password", showcasePassword)
		b.Click("form[action=login] button")
		b.Sees("That is not the name and password")
	})
	b.logIn("eyes", "battery staple")
	b.Sees("Needs attention")
}
