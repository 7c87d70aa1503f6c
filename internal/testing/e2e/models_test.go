package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/access"
	"muster/client"
	"muster/client/spool"
	"muster/internal/outbound"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/license/issue"
)

// modelWords is what an operator reads of one license model. Each sentence lacks the part about time.
type modelWords struct {
	sold               string
	fresh, inUse, full string // on the item's page
	report             string // when it is full
}

var deviceWords = modelWords{
	sold: "3 devices", fresh: "0 of 3 devices in use.", inUse: "2 of 3 devices in use.",
	full: "3 of 3 devices in use. New devices are refused.", report: "up to 3 of 3 devices in use",
}

var wordsOfModels = map[string]modelWords{
	"perpetual": deviceWords, "subscription": deviceWords, "trial": deviceWords,
	"node-locked": {
		sold: "3 devices", fresh: "0 of 3 devices in use. Each seat stays on its machine.",
		inUse: "2 of 3 devices in use. Each seat stays on its machine.", full: deviceWords.full, report: deviceWords.report,
	},
	"floating": {
		sold: "3 devices at a time", fresh: "0 of 3 in use.", inUse: "2 of 3 in use.",
		full: "3 of 3 in use, 2 waiting. Seats go to those who wait, in order.", report: "up to 3 of 3 in use",
	},
	"named-user": {
		sold: "3 users, each on up to 3 machines", fresh: "0 of 3 user seats taken. Each user may have 3 machines.",
		inUse: "2 of 3 user seats taken. Each user may have 3 machines.",
		full:  "3 of 3 user seats taken. New users are refused.", report: "up to 3 of 3 user seats taken",
	},
	"pay-per-use": {
		sold: "300 scans", fresh: "0 of 300 scans used. 300 are left.", inUse: "200 of 300 scans used. 100 are left.",
		full: "315 of 300 scans used. Devices are refused.", report: "315 scans used",
	},
}

// Home, the item's page, the report and the alert mails of each model, from its first day to its end. The buyer's
// pages are in the tests of the activation server. With -screenshots, there is a picture and a check by axe-core of
// each page; without, only the floating license is checked. With a budget of time, it takes that and three models.
func TestPortalSpeaksOfModels(t *testing.T) {
	proof.Long(t)
	sample := proof.Sample(len(issue.Models), 3)
	for n, model := range issue.Models {
		if model.Name != "floating" && !slices.Contains(sample, n) {
			continue
		}
		t.Run(model.Name, func(t *testing.T) {
			l := newModelLife(t, model)
			l.isNew()
			l.isInUse()
			l.isFull()
			if model.Name == issue.Perpetual { // it has no grace, and ends only if it is revoked
				l.isRevoked()
				return
			}
			l.isInGrace()
			l.hasEnded()
		})
	}
}

// modelLife is a server with one license of a model, its applications, and its operator's browser.
type modelLife struct {
	*world
	model    issue.Model
	words    modelWords
	b        *browser
	mails    *mailbox
	mailPage string // the address at which the browser reads the last mail
	state    string
	revision uint32
	key      string
	users    int
	runs     string // the sentence about time while it is active
}

func newModelLife(t *testing.T, model issue.Model) *modelLife {
	l := &modelLife{world: newWorld(t), model: model, words: wordsOfModels[model.Name], mails: newMailbox(t)}
	reader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		fmt.Fprint(w, l.mails.lastHTML())
	}))
	t.Cleanup(reader.Close)
	l.mailPage = reader.URL
	l.b = &browser{browsertest.New(t, "", l.p.Plane.URL, l.mailPage)}
	l.account("admin", access.RoleAdmin)
	l.b.logIn("admin", showcasePassword)
	l.call(http.MethodPut, "server/company", admin.Company{Name: "Northwind <Studios>"}, nil)
	l.call(http.MethodPut, "alerts/mail", admin.NewAlertMail{
		Host: "localhost", Port: l.mails.port, TLS: outbound.NoTLS, From: "muster@example.com", To: "it@example.com",
	}, nil)
	return l
}

// daysFromNow is a day as license files have it, and as people read it.
func daysFromNow(n int) (written, read string) {
	day := time.Now().UTC().AddDate(0, 0, n)
	return day.Format(time.DateOnly), day.Format("2 Jan 2006")
}

// importRevision imports the license with the model's terms and some more.
func (l *modelLife) importRevision(more ...license.Field) {
	l.t.Helper()
	start, _ := daysFromNow(-10)
	quota, _, _ := strings.Cut(l.words.sold, " ")
	terms, err := l.model.Terms(append([]license.Field{
		{Name: "ItemId", Value: "app"}, {Name: "Product", Value: "photofix"}, {Name: "Description", Value: "PhotoFix"},
		{Name: "Quota", Value: quota}, {Name: "Start", Value: start},
	}, more...))
	if err != nil {
		l.t.Fatal(err)
	}
	header := []license.Field{
		{Name: "LicenseId", Value: "1001"}, {Name: "OrganizationID", Value: "2001"}, {Name: "Bindings", Value: "key"},
	}
	if l.model.Name == issue.TrialModel {
		header = append(header, license.Field{Name: "Trial", Value: "first"})
	}
	l.revision++
	l.send(http.MethodPost, "license-files", "text/plain", l.signedFile(header, l.revision, terms), nil)
}

func (l *modelLife) subject() string {
	if l.model.Name == issue.TrialModel {
		return "The trial"
	}
	return "The license"
}

func (l *modelLife) isNew() {
	l.state = "new"
	expiry, lastDay := daysFromNow(map[bool]int{true: 19, false: 45}[l.model.Name == issue.TrialModel])
	l.runs = l.subject() + " runs until " + lastDay + "."
	if l.model.Name == issue.Perpetual {
		expiry, l.runs = "9999-12-31", "The license has no end date."
	}
	l.importRevision(license.Field{Name: "Expiry", Value: expiry})
	var key admin.LicenseKey
	l.call(http.MethodGet, "projects/PhotoFix/key", nil, &key) // the project has the article's name
	l.key = key.LicenseKey

	l.item(l.words.fresh+" "+l.runs, "good", "good")
	l.home(gaugeIn(l.words.fresh), "good")
	if l.model.Name == issue.TrialModel {
		l.mail("PhotoFix: ends in less than 30 days; its last day is "+lastDay, amber)
	}
	if l.model.Name == issue.Perpetual {
		l.report("Northwind <Studios>", "3 devices, no end date", "Nothing to do.")
		return
	}
	l.report("Northwind <Studios>", l.words.sold+", until "+lastDay, "1 renewal is due", "Renew it by "+lastDay)
}

func (l *modelLife) isInUse() {
	l.state = "in-use"
	l.work(100)
	l.work(100)
	l.item(l.words.inUse+" "+l.runs, "good", "good")
	l.home(gaugeIn(l.words.inUse), "good")
	l.report("Use by project")
	if l.model.Name != "floating" { // its seats come and go
		l.mail("PhotoFix: "+gaugeIn(l.words.inUse)+" (66 %)", amber)
	}
}

func (l *modelLife) isFull() {
	l.state = "full"
	l.work(115)
	l.call(http.MethodPatch, "projects/PhotoFix", map[string]any{"deviceLabels": true}, nil)
	if _, err := l.startApp(); client.CodeOf(err) != 120 {
		l.t.Fatalf("the fourth application gets %v, want error 120", err)
	}
	var refused admin.RefusedDevices
	l.call(http.MethodGet, "refused-devices", nil, &refused)
	if d := refused.Devices; len(d) != 1 || !strings.HasSuffix(d[0].Label, "PC 4") || d[0].Times != 1 {
		l.t.Errorf("the refused are %+v, want PC 4, once", d)
	}
	if l.model.Name == "floating" {
		defer l.twoWait()()
	}
	full := gaugeIn(l.words.full)
	l.item(l.words.full+" "+l.runs, "bad", "full")
	if l.model.Name == "floating" {
		l.b.Sees("PC 6") // the queue has names
	}
	l.home(full, "full")
	l.attention("PhotoFix: "+full, "bad")
	l.report(l.words.report, "larger quota")
	l.b.Holds(`document.querySelector("#use .meter-full") && document.querySelector("#charts canvas")`)
	if l.model.Name != issue.Perpetual {
		l.b.Sees("; renew it by") // a shortage does not hide the renewal
	}
	l.mail("PhotoFix: "+full, red)
}

func (l *modelLife) isInGrace() {
	l.state = "grace"
	expiry, lastDay := daysFromNow(-2)
	_, graceDay := daysFromNow(5)
	l.importRevision(license.Field{Name: "Expiry", Value: expiry}, license.Field{Name: "Grace", Value: "7d"})
	ended := "ended on " + lastDay + " and keeps working until " + graceDay
	l.item(l.subject()+" "+ended+".", "bad", "full")
	l.home(ended, "full")
	l.attention("PhotoFix: in its grace", "bad")
	l.report("1 renewal is due", "in grace", "It has expired: renew it")
	l.mail("PhotoFix: "+ended, red)
}

func (l *modelLife) hasEnded() {
	l.state = "ended"
	expiry, lastDay := daysFromNow(-9)
	l.importRevision(license.Field{Name: "Expiry", Value: expiry}, license.Field{Name: "Grace", Value: "7d"})
	l.item(l.subject()+" ended on "+lastDay+".", "idle", "idle")
	l.home("No item is active", "")
	l.attention("PhotoFix: expired, so devices get error 111", "near")
	l.report("1 renewal is due", "expired", lastDay)
}

func (l *modelLife) isRevoked() {
	l.state = "ended"
	l.importRevision(license.Field{Name: "Expiry", Value: "9999-12-31"}, license.Field{Name: "Revoked", Value: "true"})
	l.item("The vendor has revoked this item.", "bad", "idle")
	l.home("No item is active", "")
	l.attention("PhotoFix: revoked by the vendor", "bad")
	l.report("The vendor has revoked it")
}

// gaugeIn is the first sentence of a status, which the gauge shows.
func gaugeIn(sentence string) string {
	gauge, _, _ := strings.Cut(sentence, ".")
	return gauge
}

// startApp starts an application of the Go SDK, for another user on another PC.
func (l *modelLife) startApp(more ...spool.Option) (*spool.App, error) {
	l.users++
	return l.appOf(l.users, more...)
}

func (l *modelLife) appOf(n int, more ...spool.Option) (*spool.App, error) {
	vendorKey, _ := l.vendor.Public().MarshalText()
	return spool.Start(l.key, string(vendorKey), "photofix", append(more, func(o *spool.StartOptions) {
		o.Dir, o.Label = l.t.TempDir(), fmt.Sprint("PC ", n)
		if l.model.Name == "named-user" {
			o.User = fmt.Sprint("user", n)
		}
	})...)
}

// work starts an application that reports some uses and stays open.
func (l *modelLife) work(uses uint32) {
	l.t.Helper()
	app, err := l.startApp()
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = app.Close() }) // the license may have ended
	if err := app.Add("", uses); err != nil {
		l.t.Fatal(err)
	}
	if err := app.Send(l.t.Context()); err != nil {
		l.t.Fatal(err)
	}
}

// twoWait makes two applications wait for a seat, until stop is called.
func (l *modelLife) twoWait() (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var waiting sync.WaitGroup
	for n := range 2 {
		waiting.Go(func() {
			_, _ = l.appOf(5+n, spool.WithWaitForSeat(time.Hour, nil), func(o *spool.StartOptions) { o.Context = ctx })
		})
	}
	proof.Until(l.t, "two applications wait, by name", func() bool {
		var queue admin.Queue
		l.call(http.MethodGet, "items/1001/app/queue", nil, &queue)
		return queue.Waiting == 2 && queue.Devices[0].Label != "" && queue.Devices[1].Label != ""
	})
	return func() { cancel(); waiting.Wait() }
}

// item checks the item's page: the end of its sentence, the sentence's color, and that of the bar.
func (l *modelLife) item(sentence, tone, bar string) {
	l.t.Helper()
	l.b.Open("items/1001/app")
	l.b.Sees(l.words.sold)
	if got := browsertest.Eval[string](l.b.Browser, `document.getElementById("now").textContent`); !strings.HasSuffix(got, sentence) {
		l.t.Errorf("%s: the item's page says %q, want %q", l.state, got, sentence)
	}
	l.b.Holds(fmt.Sprintf(`document.querySelector(".verdict-%s #now") && document.querySelector(".meter-%s")`, tone, bar))
	l.look("item")
}

func (l *modelLife) home(text, bar string) {
	l.t.Helper()
	l.b.Open("")
	l.b.Sees(text)
	if bar != "" {
		l.b.Holds(fmt.Sprintf(`document.querySelector("[data-gauge=PhotoFix] .meter-%s")`, bar))
	}
	l.look("home")
}

// attention checks a row of "Needs attention" on the home page, which is open.
func (l *modelLife) attention(text, tone string) {
	l.t.Helper()
	l.b.Holds(fmt.Sprintf(`[...document.querySelectorAll(".attention li")].some((row) =>
		row.querySelector(".attention-icon.%s") && row.querySelector("strong").textContent.startsWith(%q))`, tone, text))
}

func (l *modelLife) report(texts ...string) {
	l.t.Helper()
	l.b.Open("report")
	for _, text := range texts {
		l.b.Sees(text)
	}
	l.look("report")
}

// The colors of the marks in a mail.
const amber, red = "rgb(217, 119, 6)", "rgb(214, 57, 57)"

// mail evaluates the alerts, and checks a line of the mail that follows.
func (l *modelLife) mail(line, color string) {
	l.t.Helper()
	l.call(http.MethodPost, "alerts/check", nil, nil)
	proof.Until(l.t, l.state+": an email that says "+line, func() bool { return strings.Contains(l.mails.lastHTML(), line) })
	l.b.Open(l.mailPage)
	l.b.Holds(fmt.Sprintf(`[...document.querySelectorAll("li")].some((row) =>
		row.textContent.startsWith(%q) && getComputedStyle(row).borderLeftColor === %q)`, line, color))
	l.look("mail")
}

// look checks the open page for the engine's words, for its width on a phone, and with axe-core.
func (l *modelLife) look(page string) {
	l.t.Helper()
	name := l.model.Name + "-" + l.state + "-" + page
	const odd = `document.body.innerText.match(/9999|never|overuse|DM_|until.*until|\d{4}-\d\d-\d\d/)?.[0] ?? ""`
	if found := browsertest.Eval[string](l.b.Browser, odd); found != "" {
		l.t.Errorf("%s shows %q", name, found)
	}
	if *screenshots == "" && l.model.Name != "floating" {
		return
	}
	l.b.Check(name)
	for _, width := range []int64{390, 1280} {
		l.b.Fits(name, width)
		if *screenshots != "" {
			l.b.Capture(*screenshots, fmt.Sprint(name, "-", width), width)
		}
	}
}
