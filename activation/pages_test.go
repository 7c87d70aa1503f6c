package activation

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license/ledger/ledgertest"
)

var screenshots = flag.String("screenshots", "", "directory for screenshots of the pages that the tests come by; docs/img has two of them. Empty: none are made")

// shoot makes a picture of the page that is open, if pictures are wanted.
func shoot(b *browsertest.Browser, name string, width int64) {
	if *screenshots != "" {
		b.Do(chromedp.EmulateViewport(width, 760))
		b.Capture(*screenshots, name, width)
		b.Do(chromedp.EmulateViewport(1280, 900))
	}
}

const one = "1124F01D-61BD-9F64-7FA6-477D77F24A7D"

// A customer gets from the code to the license file without help, also on a phone. [VEND-3]
func TestCustomerTour(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e := bed.sold("Röntgen & Söhne GmbH")
	b := browsertest.New(t, "", bed.CustomerURL[:len(bed.CustomerURL)-1])
	b.Open("")
	b.Check("start")
	shoot(b, "customer-start", 1280)
	b.Fill("#open-code", e.Code[:20])
	b.Expect("422", func() {
		b.Click("form[action=open] button")
		b.Sees("The activation code has")
	})
	b.Check("a mistyped code")
	b.Open("c/" + e.Code)
	b.Sees("Which server is it for?")
	b.Check("license")
	shoot(b, "customer-license", 1280)
	shoot(b, "customer-phone", 390)
	b.Fill("#servers-servers", one[:30])
	b.Expect("422", func() {
		b.Click("form button.btn-primary")
		b.Sees("has 26 digits")
	})
	b.Fill("#servers-servers", "server UUID "+one)
	b.Click("form button.btn-primary")
	b.Sees("Is this your server?")
	b.Check("check")
	shoot(b, "customer-check", 1280)
	b.Click("form button.btn-primary")
	b.Sees("Your license is ready for 1 server.")
	b.Check("activated")
	shoot(b, "customer-activated", 1280)
	text := browsertest.Eval[string](b, `fetch(document.querySelector("a.btn-primary").href).then((r) => r.text())`)
	if len(text) < 500 || text[:10] != "LicenseId:" {
		t.Errorf("downloaded %s", text)
	}
	b.Open("licenses/" + e.License + "/print")
	b.Sees("On the site without internet")
	b.Check("print")
	shoot(b, "customer-print", 1280)
	b.Open("licenses/" + e.License)
	b.Click("#move-title")
	server := ledgertest.NewAt(t, 1, aMonthAgo())
	b.Fill("#servers-servers", server.Identity.UUID().String())
	b.Click("details[open] button.btn-primary")
	b.Sees("Why does it move?")
	b.Fill("#activate-reason", "new hardware")
	b.Check("move")
	shoot(b, "customer-move", 1280)
	b.Click("form button.btn-primary")
	b.Sees("new hardware")
	b.Sees("Server UUID")
	statement := filepath.Join(t.TempDir(), "june.txt")
	if err := os.WriteFile(statement, server.Sign(server.Statement()), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Click("#statement-title")
	b.Do(chromedp.SetUploadFiles("#statement-file", []string{statement}))
	b.Check("statement")
	b.Click("details[open] button")
	b.Sees("Your vendor has the statement.")
	b.Do(chromedp.EmulateViewport(390, 844))
	for _, path := range []string{"", "licenses/" + e.License, "licenses/" + e.License + "/print"} {
		b.Open(path)
		if over := browsertest.Eval[int](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
			t.Errorf("%q is %d pixels wider than a phone", path, over)
		}
	}
}

const staffPassword = "correct horse"

// setUp makes the first owner, as the first visit does.
func setUp(b *browsertest.Browser, code string) {
	b.Open("")
	b.Sees("Set up this server")
	b.Fill("#setup-code", code)
	b.Fill("#setup-name", "ann")
	b.Fill("#setup-password", staffPassword)
	b.Fill("#setup-again", staffPassword)
	b.Click("form[action=setup] button")
	b.Holds(`document.querySelector(".shell")`)
}

// The staff gets from a price list to a customer's next license file.
func TestStaffTour(t *testing.T) { // [VEND-1] [VEND-6]
	proof.Long(t)
	bed := newBed(t)
	b := browsertest.New(t, "", bed.StaffURL)
	setUp(b, bed.SetupCode)
	b.Open("catalog")
	b.Click("#new-template")
	b.Fill("#template-name", "trial")
	b.Holds(`[...document.querySelectorAll("form[action='catalog/templates'] label")].filter((l) => l.checkVisibility())
		.map((l) => l.textContent).join() === "Name,Product,Model,Quantity,Term"`)
	shoot(b, "staff-article", 1280)
	shoot(b, "staff-article-phone", 390)
	b.Do(chromedp.Evaluate[chromedp.Void](`document.querySelector("#template-model").value = "trial"`))
	b.Click("form[action='catalog/templates'] button")
	b.Sees("The template is saved.")
	b.Sees("30 days")

	b.Open("new-entitlement")
	b.Fill("#new-customer", "Röntgen & Söhne GmbH")
	b.Fill("#new-contact", "it@roentgen.example")
	b.Do(chromedp.Evaluate[chromedp.Void](`document.querySelector("#new-template").value = "reader-pro"`))
	b.Expect("422", func() {
		b.Click("form[action=entitlements] button.btn-primary")
		b.Sees("has no quota")
	})
	b.Fill("#new-quota", "25")
	b.Click("form[action=entitlements] button.btn-primary")
	b.Sees("is sold to Röntgen & Söhne GmbH.")
	b.Holds(`document.querySelector("#link").textContent.includes(document.querySelector("#code").textContent)`)
	b.Holds(`document.querySelector("#sold a[href^='mailto:it@roentgen.example?']")`)
	shoot(b, "staff-entitlement", 1280)
	b.Unfold("details:has(#activation-servers)")
	b.Fill("#activation-servers", one)
	b.Click("form[action$='/activation'] button")
	b.Sees("is activated.")
	b.Fill("#change-quota", "80")
	b.Fill("#change-reason", "Ten more gates")
	b.Click("form:has(#change-quota) button.btn-primary")
	b.Sees("This would change")
	shoot(b, "staff-preview", 1280)
	b.Click("#preview button")
	b.Sees("revision 2 of the license file")
	shoot(b, "staff-changed", 1280)

	b.Open("messages")
	b.Unfold("details:has(form[action*='license.issued?'])")
	b.Fill("[id='text-license.issued-subject']", "Neue Lizenzdatei {lizenz}")
	b.Expect("422", func() {
		b.Click("form[action*='license.issued?'] button")
		b.Sees("There is no placeholder {lizenz}")
	})
	shoot(b, "staff-mail-text", 1280)
	b.Fill("[id='text-license.issued-subject']", "Neue Lizenzdatei {license}")
	b.Click("form[action*='license.issued?'] button")
	b.Sees("customized")
	b.Check("email texts")
	b.Unfold("details:has(form[action*='license.issued?'])")
	shoot(b, "staff-mail-text-own", 1280)
	b.Click("form[action*='license.issued/reset'] button")
	b.Sees("The original text is restored.")
}

// No page of the staff has a serious fault for those who can't see or use a mouse, light and
// dark, and none is wider than a phone.
func TestStaffPages(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e := bed.sold("Röntgen & Söhne GmbH")
	server := ledgertest.NewAt(t, 1, aMonthAgo())
	bed.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+server.Identity.UUID().String()+`"}`, nil)
	server.Item.Name, server.Item.Quota = e.License+"/readers", 10_000
	server.Worked(60, 100)
	old := server.Copy()
	old.Now += 3600
	for _, s := range []*ledgertest.Server{server, old} { // the second one has a finding
		bed.call("POST", "entitlements/"+e.License+"/statements", string(s.Sign(s.Statement())), nil)
	}
	bed.call("PUT", "webhooks/shop", `{"url": "https://127.0.0.1:9/muster", "secret": "a secret of sixteen", "events": ["license.moved"]}`, nil)
	bed.endsIn(bed.sold("Soon Ltd"), 20)
	pages := []string{"", "search?q=mail", "entitlements?search=gen", "entitlements/" + e.License, "new-entitlement", "customers", "customers/C000001", "tables", "catalog", "catalog?product=DBR", "catalog?template=reader-pro", "renewals", "usage", "messages?webhook=shop", "signer", "audit", "security",
		"settings/logo", "settings/backup", "help"}
	dealt := proof.Deal(pages, 2)
	for i, theme := range []string{"light", "dark"} {
		b, pages := browsertest.New(t, "", bed.StaffURL), dealt[i]
		if theme == "light" {
			setUp(b, bed.SetupCode)
		} else {
			logIn(b)
		}
		b.Theme(theme)
		for _, path := range pages {
			b.Open(path)
			b.Check(path + " (" + theme + ")")
			shoot(b, "staff-"+strings.NewReplacer("/", "-", "?", "-").Replace(path)+"-"+theme, 1280)
		}
		b.Do(chromedp.EmulateViewport(390, 844))
		for _, path := range pages {
			b.Open(path)
			if over := browsertest.Eval[int](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
				t.Errorf("%q is %d pixels wider than a phone", path, over)
			}
			shoot(b, "phone-"+strings.NewReplacer("/", "-", "?", "-").Replace(path)+"-"+theme, 390)
			b.Do(chromedp.EmulateViewport(390, 844))
		}
	}
}

func logIn(b *browsertest.Browser) {
	b.Open("login")
	b.Fill("#login-name", "ann")
	b.Fill("#login-password", staffPassword)
	b.Click("form[action=login] button")
	b.Holds(`document.querySelector(".shell")`)
}

// Somebody of the staff makes a passkey, and logs in with nothing else. [VEND-6]
func TestPasskeyInABrowser(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	origin := strings.Replace(bed.StaffURL, "127.0.0.1", "localhost", 1) // passkeys are for names
	b := browsertest.New(t, "", origin)
	b.KeepPasskeys()
	setUp(b, bed.SetupCode)
	for i, by := range []string{"the browser", "a password manager"} {
		managed := func() {
			if i == 1 { // those that put an object of their own in place of the browser's
				browsertest.Eval[bool](b, `!!(PublicKeyCredential.prototype.toJSON = () => { throw new TypeError("Illegal invocation"); })`)
			}
		}
		b.Open("security")
		managed()
		b.Click("[data-passkey=add]")
		b.Holds(fmt.Sprintf(`document.querySelectorAll("[action^='security/passkeys']").length === %d && document.readyState === "complete"`, i+1))
		b.Click("button[aria-label='Log out']")
		b.Holds(`document.querySelector("[data-passkey=login]") && document.readyState === "complete"`)
		managed()
		b.Click("[data-passkey=login]")
		b.Holds(`document.querySelector(".side-who strong")?.textContent === "ann"`)
		t.Log("logged in with a passkey of", by)
	}
}
