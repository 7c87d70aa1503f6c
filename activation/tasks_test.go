package activation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"muster/activation/api"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license/ledger/ledgertest"
)

// person does tasks in a browser, and counts the clicks.
type person struct {
	*browsertest.Browser
	clicks int
}

// task begins on the home page.
func (p *person) task(name string, most int, steps func()) {
	outer := p.T
	outer.Run(name, func(t *testing.T) {
		p.T, p.clicks = t, 0
		defer func() { p.T = outer }()
		p.Open("")
		if steps(); p.clicks > most {
			t.Errorf("%d clicks, at most %d are wanted", p.clicks, most)
		}
	})
}

func (p *person) click(selector string) {
	p.T.Helper()
	p.clicks++
	p.Click(selector)
}

// visit follows the link to a page.
func (p *person) visit(path string) {
	p.T.Helper()
	p.click(`a[href="` + path + `"]`)
	p.at(path)
}

func (p *person) at(path string) {
	p.T.Helper()
	p.Holds(fmt.Sprintf(`location.pathname === "/%s" && document.readyState === "complete"`, path))
}

// choose picks a value from a list, which takes two clicks.
func (p *person) choose(selector, value string) {
	p.T.Helper()
	p.clicks += 2
	browsertest.Eval[bool](p.Browser, fmt.Sprintf(`(() => { const list = document.querySelector(%q); list.value = %q;
		return list.dispatchEvent(new Event("change", { bubbles: true })); })()`, selector, value))
}

// upload chooses a file with a text.
func (p *person) upload(selector, text string) {
	p.T.Helper()
	file := filepath.Join(p.T.TempDir(), "table.csv")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		p.T.Fatal(err)
	}
	p.clicks++
	p.Do(chromedp.SetUploadFiles(chromedp.CSS(selector), []string{file}))
}

func (p *person) press(keys string) { p.Do(chromedp.KeyEvent(keys)) }

// find opens the first thing that Ctrl K finds.
func (p *person) find(text, first string) {
	p.T.Helper()
	p.Do(chromedp.KeyEvent("k", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	p.Holds(`document.getElementById("find").open`)
	p.press(text)
	p.Holds(fmt.Sprintf(`document.querySelector("#found")?.dataset.for === %q &&
		document.querySelector("#find-found a").textContent.includes(%q)`, text, first))
	p.press(kb.Enter)
}

func (p *person) tabTo(selector string) {
	p.T.Helper()
	for range 60 {
		p.press(kb.Tab)
		if browsertest.Eval[bool](p.Browser, fmt.Sprintf("document.activeElement.matches(%q)", selector)) {
			return
		}
	}
	p.T.Fatalf("no way by keyboard to %s", selector)
}

// inspect checks the open page with axe-core, light and dark, on a phone and on a desktop.
func (p *person) inspect(name string) {
	p.T.Helper()
	for _, theme := range []string{"dark", "light"} {
		p.Theme(theme)
		for _, width := range []int64{390, 1280} {
			shoot(p.Browser, fmt.Sprint("task-", name, "-", theme, "-", width), width)
			p.Do(chromedp.EmulateViewport(width, 900))
			p.Check(name + " (" + theme + ")")
			if over := browsertest.Eval[int](p.Browser, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
				p.T.Errorf("%s is %d pixels wider than a window of %d", name, over, width)
			}
		}
	}
}

func staffOf(t *testing.T, bed *bed) *person {
	p := &person{Browser: browsertest.New(t, "", bed.StaffURL)}
	setUp(p.Browser, bed.SetupCode)
	return p
}

// endsIn gives a license its last day.
func (b *bed) endsIn(e api.Entitlement, days int) api.Entitlement {
	b.call("PATCH", "entitlements/"+e.License, `{"lastDay": "`+time.Now().AddDate(0, 0, days).Format(time.DateOnly)+`"}`, nil)
	return b.entitlement(e)
}

func (b *bed) entitlement(e api.Entitlement) (now api.Entitlement) {
	b.call("GET", "entitlements/"+e.License, "", &now)
	return now
}

// What the staff does with licenses takes few clicks, each from the home page.
func TestTasksWithLicenses(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e, server := bed.sold("Röntgen & Söhne GmbH"), ledgertest.NewAt(t, 1, aMonthAgo())
	bed.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+server.Identity.UUID().String()+`"}`, nil)
	server.Item.Name, server.Item.Quota = e.License+"/readers", 10_000
	server.Worked(60, 100)
	bed.call("POST", "entitlements/"+e.License+"/statements", string(server.Sign(server.Statement())), nil)
	staying, leaving := bed.endsIn(bed.sold("Stay Ltd"), 50), bed.endsIn(bed.sold("Gone Ltd"), 20)
	p := staffOf(t, bed)

	p.task("sell to a new customer", 2, func() {
		p.visit("new-entitlement")
		p.Fill("#new-customer", "Acme Inc")
		p.Fill("#new-quota", "50")
		p.click("form[action=entitlements] button.btn-primary")
		p.Sees("Give this link to the customer")
	})
	p.task("a customer has lost the code", 3, func() {
		p.visit("entitlements/" + e.License)
		p.Expect("409", func() { p.click("#mail-code"); p.Sees("No mail server is set") })
		p.click("form[action$='/code'] button")
		p.Holds(`document.querySelector("#code").textContent.length === 29`)
	})
	p.task("renew what ends soon, and leave one out", 3, func() {
		p.visit("renewals")
		p.Sees("2 licenses to renew")
		p.click(`input[value="` + leaving.License + `"]`)
		p.inspect("renewals")
		p.click("#renew")
		p.Sees("1 license is renewed.")
		if bed.entitlement(leaving).LastDay != leaving.LastDay || bed.entitlement(staying).LastDay <= staying.LastDay {
			p.T.Error("the wrong license was renewed")
		}
	})
	p.task("who outgrows a license, with a draft of the renewal", 2, func() {
		p.visit("usage")
		p.Sees("Handheld readers: 6,")
		p.click(`.main a[href^="entitlements/` + e.License + `?"]`)
		p.Holds(`document.querySelector("#change-quota")?.value > 6000`)
	})
	p.task("revoke, with a reason", 4, func() {
		p.visit("entitlements/" + e.License)
		p.click("#stop > summary")
		p.Fill("#state-reason", "Refunded")
		p.inspect("revoke")
		p.click("button[value=revoked]")
		p.click("#confirm-yes")
		p.Sees("is revoked now.")
		p.Sees("Refunded")
	})
	p.task("suspend by keyboard alone", 0, func() {
		p.find(leaving.License, leaving.License)
		p.at("entitlements/" + leaving.License)
		p.tabTo("#stop > summary")
		p.press(kb.Enter)
		p.tabTo("#state-reason")
		p.press("Invoice 7 is open")
		p.tabTo("button[value=suspended]")
		p.press(kb.Enter)
		p.Holds(`document.getElementById("confirm").open`)
		p.tabTo("#confirm-yes")
		p.press(kb.Enter)
		p.Sees("is suspended now.")
		p.Open("audit")
		p.Sees("Invoice 7 is open")
	})
}

func TestTasksWithSettings(t *testing.T) {
	proof.Long(t)
	p := staffOf(t, newBed(t))
	p.task("a template with two items", 8, func() {
		p.visit("catalog")
		p.click("#new-template")
		p.Fill("#template-name", "Reader Bundle")
		p.click("#add-item-2")
		p.choose("#template-product-2", "DBR")
		p.choose("#template-chargeWay-2", "scan")
		p.Fill("#template-quota-2", "50,000")
		p.inspect("article")
		p.click("form[action='catalog/templates'] button")
		p.Sees("Barcode Reader for 50,000 scans")
	})
	p.task("change an email text", 4, func() {
		p.visit("settings")
		p.visit("messages")
		p.click("details:has(form[action*='license.expiring?']) > summary")
		p.Fill("[id='text-license.expiring-text']", "Ihre Lizenz endet am {last-day}.")
		p.click("form[action*='license.expiring?'] button")
		p.Sees("The text is saved.")
	})
	p.task("set the mail server", 3, func() {
		p.visit("messages")
		p.click("#set-mail")
		for field, value := range map[string]string{"host": "127.0.0.1", "from": "a@example.com", "to": "b@example.com"} {
			p.Fill("#mail-"+field, value)
		}
		p.inspect("mail")
		p.click("form[action='messages/mail'] button")
		p.Sees("The mail server is saved.")
	})
	p.task("download a backup", 1, func() {
		p.find("backup", "Backup")
		p.Downloads("#download-backup")
	})
}

func TestTasksWithTables(t *testing.T) {
	proof.Long(t)
	p := staffOf(t, newBed(t))
	preview := func(table string) {
		p.visit("customers")
		p.visit("tables")
		p.upload("#table-file", table)
		p.click("form[action=tables] button")
	}
	p.task("import 50 customers from a German spreadsheet", 5, func() {
		table := "\r\nKundenliste;;\r\n\r\nFirma;E-Mail;Ort\r\n"
		for i := range 50 {
			table += fmt.Sprintf("Müller %d GmbH;it@m%d.example;Köln\r\n", i, i)
		}
		preview(table)
		p.Sees("it@m49.example")
		p.inspect("import")
		p.click("#import")
		p.Sees("50 rows are imported.")
		p.Sees("Müller 49 GmbH")
	})
	p.task("say what a column means", 7, func() {
		preview("Nazwa;Miasto\nŻubr;Łódź\n")
		p.Sees("1 refused")
		p.choose("#column-0", "name")
		p.Sees("1 new")
		p.click("#import")
		p.Sees("1 row is imported.")
		p.Sees("Żubr")
	})
	p.task("fill in the empty table", 5, func() {
		empty := browsertest.Eval[string](p.Browser, `fetch("tables/customers/empty").then((r) => r.arrayBuffer())
			.then((bytes) => new TextDecoder("utf-16le").decode(bytes))`)
		preview(empty + strings.Join([]string{"17", "Filled Ltd", "it@filled.example", ""}, "\t"))
		p.Sees("Line 2, number 17")
		p.click("#import")
		p.Sees("1 row is imported.")
		p.Sees("it@filled.example")
	})
	p.task("the list of customers, for a spreadsheet", 3, func() {
		p.visit("customers")
		p.visit("tables")
		p.Downloads(`.main a[href="tables/customers"]`)
	})
}

// A customer has a phone, and the link from the mail.
func TestTasksOfCustomers(t *testing.T) { // [VEND-3]
	proof.Long(t)
	bed := newBed(t)
	e := bed.sold("Acme")
	bed.call("PATCH", "entitlements/"+e.License, `{"serversMax": 1}`, nil)
	p := &person{Browser: browsertest.New(t, "", strings.TrimSuffix(bed.CustomerURL, "/"))}
	phone := func() {
		p.Do(chromedp.EmulateViewport(390, 844))
		p.Open("c/" + e.Code)
	}
	p.task("activate", 3, func() {
		phone()
		p.Sees("Handheld readers (Barcode Reader) with 1D, QR for 25 devices, until ")
		p.Fill("#servers-servers", one)
		p.click("form button.btn-primary")
		p.Sees("Is this your server?")
		p.click("form button.btn-primary")
		p.Sees("Your license file is ready")
		p.Downloads("a.btn-primary")
	})
	p.task("move to another server", 4, func() {
		phone()
		p.click("#move-title")
		p.Sees("UUID of the new server")
		p.Fill("#servers-servers", ledgertest.New(t, 1).Identity.UUID().String())
		p.click("details[open] button.btn-primary")
		p.Fill("#activate-reason", "new hardware")
		p.click("form button.btn-primary")
		p.Sees("Your license is ready for 1 server.")
		p.Downloads("a.btn-primary")
		p.inspect("moved")
	})
}
