package hostedtest

import (
	"bytes"
	"fmt"
	"html"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/admin"
	"muster/client"
	"muster/client/spool"
	"muster/internal/accounts"
	"muster/internal/outbound"
	"muster/internal/testing/proof"
	"muster/license/issue"
	"muster/protocol"
)

// modelWords are what buyers and staff read about two units of each model.
var modelWords = map[string]struct{ allows, gauge, full string }{
	"perpetual":    {"2 devices", "devices in use", "[good: active]"},
	"subscription": {"2 devices", "devices in use", "[good: active]"},
	"floating":     {"2 devices at a time", "in use", "[good: active]"},
	"node-locked":  {"2 devices", "devices in use", "[good: active]"},
	"named-user":   {"2 users, each on up to 3 machines", "user seats taken", "[good: active]"},
	"pay-per-use":  {"2 scans", "scans used", "[bad: used up]"},
	"trial":        {"2 devices", "devices in use", "[good: active]"},
}

const ownerPassword = "a long password of Ada"

// sale is a license of a model, with what its pages and mails have to say.
type sale struct {
	api.Entitlement
	model, sentence   string
	lastDay, graceEnd string
}

// sellModel makes an article of a model, and sells two units of it.
func (b *bed) sellModel(model string, delivery api.Delivery) sale {
	b.t.Helper()
	article := api.Template{
		Model: model, Hosted: delivery == api.Hosted, Devices: delivery == api.ForDevices,
		Items: []signer.Terms{{"ItemId": Item, "Product": Product}},
	}
	switch model {
	case issue.Perpetual:
		article.UpdatesMonths = 12
	case issue.TrialModel:
	default:
		article.Months = 12
	}
	name := "PhotoFix " + model
	b.must(b.Call("PUT", "templates/"+url.PathEscape(name), article, nil))
	s := sale{Entitlement: b.sold(name, "maria@example.org", "Quota", "2"), model: model}
	day, _ := time.Parse(time.DateOnly, s.LastDay)
	s.lastDay, s.graceEnd = day.Format("2 Jan 2006"), day.AddDate(0, 0, 7).Format("2 Jan 2006")
	if end, err := time.Parse(time.RFC3339, s.Items[0]["Expiry"]); err == nil {
		s.lastDay = end.Format("2 Jan 2006, 15:04 UTC")
	}
	s.sentence = name + " for " + modelWords[model].allows + ", until " + s.lastDay
	if updates, err := time.Parse(time.DateOnly, s.Items[0]["UpdatesUntil"]); err == nil {
		s.sentence = name + " for 2 devices, no end date, with updates up to " + updates.Format("2 Jan 2006")
	}
	return s
}

// postbox is a mail server that keeps what it gets.
type postbox struct {
	mutex  sync.Mutex
	mails  []string
	before atomic.Pointer[func(to string)] // runs before a recipient is accepted
}

func (p *postbox) NewSession(*smtp.Conn) (smtp.Session, error) { return p, nil }
func (p *postbox) Mail(string, *smtp.MailOptions) error        { return nil }
func (p *postbox) Reset()                                      {}
func (p *postbox) Logout() error                               { return nil }

func (p *postbox) Rcpt(to string, _ *smtp.RcptOptions) error {
	if before := p.before.Load(); before != nil {
		(*before)(to)
	}
	return nil
}

func (p *postbox) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	text, _ := io.ReadAll(quotedprintable.NewReader(bytes.NewReader(data)))
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.mails = append(p.mails, string(text))
	return err
}

// with is the first mail that has a text, or "".
func (p *postbox) with(text string) string {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, mail := range p.mails {
		if strings.Contains(mail, text) {
			return mail
		}
	}
	return ""
}

func (b *bed) openPostbox() *postbox {
	box := &postbox{}
	server := smtp.NewServer(box)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	b.must(err)
	go func() { _ = server.Serve(l) }() // ends with Close
	b.t.Cleanup(func() { _ = server.Close() })
	b.must(b.Call("PUT", "mail", outbound.Mail{
		Host: "127.0.0.1", Port: l.Addr().(*net.TCPAddr).Port, TLS: "none",
		From: "licenses@vendor.example", To: "staff@vendor.example",
	}, nil))
	return box
}

// reader opens pages as the staff and as buyers.
type reader struct {
	*bed
	http.Client
}

// reader logs in: a session does not outlast a move of the clock.
func (b *bed) reader() *reader {
	b.t.Helper()
	jar, _ := cookiejar.New(nil) // it has no error
	r := &reader{b, http.Client{Jar: jar}}
	r.text(r.PostForm(b.StaffURL()+"/login", url.Values{"name": {"ada"}, "password": {ownerPassword}}))
	return r
}

var (
	badges = regexp.MustCompile(`<span class="state state-(\w+)">([^<]*)</span>`)
	tags   = regexp.MustCompile(`<[^>]*>`)
	// engineWords are for programs, and must not be in pages or mails.
	engineWords = regexp.MustCompile(
		`\d{4}-\d\d-\d\d|(until|day) ?never| 9999\b|devices? in \d+ days|until[^.<\n]*, until`)
)

// text is the text of a page. A badge is written with its color: "[bad: in grace]".
func (r *reader) text(answer *http.Response, err error) string {
	r.t.Helper()
	r.must(err)
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		r.t.Fatalf("%s: status %d, %v", answer.Request.URL, answer.StatusCode, err)
	}
	text := badges.ReplaceAllStringFunc(string(page), func(badge string) string {
		return strings.ToLower(badges.ReplaceAllString(badge, "[$1: $2]"))
	})
	return html.UnescapeString(tags.ReplaceAllString(text, ""))
}

func (b *bed) says(what, text string, want ...string) {
	b.t.Helper()
	for _, words := range want {
		if !strings.Contains(text, words) {
			b.t.Errorf("%s lacks %q:\n%s", what, words, strings.Join(strings.Fields(text), " "))
		}
	}
	if found := engineWords.FindString(text); found != "" {
		b.t.Errorf("%s has %q", what, found)
	}
}

// reads demands the same words on the buyer's page and on the staff's.
func (r *reader) reads(s sale, want ...string) {
	r.t.Helper()
	what := fmt.Sprintf("page of %s (hosted %v, devices %v)", s.model, s.Hosted, s.Devices)
	r.says("the buyer's "+what, r.text(r.Get(s.Link)), want...)
	r.says("the staff's "+what, r.text(r.Get(r.StaffURL()+"/entitlements/"+s.License)), want...)
}

// useOne takes a seat or makes a scan, on a new device.
func (b *bed) useOne(s sale, key, label string) {
	b.t.Helper()
	ring, err := spool.VendorKeys(b.VendorKey)
	b.must(err)
	options := spool.Options{
		Dir: b.t.TempDir(), LicenseKey: key, Vendor: ring, Use: client.Use{Product: Product}, Label: label,
	}
	options.Use.Released = "2026-01-01" // the perpetual license has updates until a day
	if s.model == "named-user" {
		options.User = "user of " + label
	}
	device, err := spool.Open(options)
	b.must(err)
	b.t.Cleanup(func() { device.Close() })
	b.checkIn(device, protocol.OK)
	b.checkIn(device, protocol.OK) // as the background work does, to tell the label
	if s.model == "pay-per-use" {
		b.scan(device, 1)
	}
}

// fill uses both units of a hosted license, one after the other.
func (r *reader) fill(s sale) {
	r.t.Helper()
	words, key := modelWords[s.model], r.key(s.Entitlement)
	r.reads(s, "0 of 2 "+words.gauge)
	r.useOne(s, key, "Maria's laptop")
	r.reads(s, "1 of 2 "+words.gauge, "[good: active]")
	r.useOne(s, key, "Studio PC")
	r.reads(s, "2 of 2 "+words.gauge, words.full)
}

// Mails, the buyer's page and the staff's page say the same about a license, with the same color, all its life.
func TestWordsOfEachModel(t *testing.T) {
	b := newBed(t)
	box := b.openPostbox()
	b.must(b.Call("PUT", "accounts/ada", accounts.AccountChange{Role: "owner", Password: ownerPassword}, nil))
	var sales []sale
	for _, model := range issue.Models {
		for _, delivery := range []api.Delivery{api.ForServers, api.ForDevices, api.Hosted} {
			sales = append(sales, b.sellModel(model.Name, delivery))
		}
	}
	r := b.reader()
	for _, s := range sales {
		proof.Until(t, "the email of a sale", func() bool { return box.with(s.Code) != "" })
		b.says("the email of "+s.model, box.with(s.Code), "- "+s.sentence+"\r\n", "PhotoFix "+s.model+" from Acme Inc")
		r.reads(s, s.sentence, "[good: active]")
		if s.Hosted {
			r.fill(s)
		}
	}

	b.ahead.Store(int64(368 * 24 * time.Hour))
	r = b.reader()
	for _, s := range sales {
		switch s.model {
		case issue.Perpetual:
			r.reads(s, s.sentence, "[good: active]")
		case issue.TrialModel: // it has no grace
			r.reads(s, s.sentence, "[idle: ended]", "The trial ended on "+s.lastDay+".")
		default:
			notice := "The license ended on " + s.lastDay + " and keeps working until " + s.graceEnd + "."
			r.reads(s, s.sentence, "[bad: in grace]", notice)
		}
	}

	b.ahead.Store(int64(380 * 24 * time.Hour))
	r = b.reader()
	for _, s := range sales {
		if s.model != issue.Perpetual {
			r.reads(s, s.sentence, "[idle: ended]", " ended on "+s.lastDay+".")
			continue
		}
		b.must(b.SetState(s.License, api.Revoked))
		r.reads(s, "PhotoFix perpetual for 2 devices, revoked", "[bad: revoked]", "The vendor has revoked the license.")
		b.must(b.SetState(s.License, api.Active))
		b.must(b.SetState(s.License, api.Ended))
		r.reads(s, "[idle: ended]", "The license was ended early.")
	}
	for _, path := range []string{"", "entitlements", "renewals", "catalog", "messages"} {
		b.says("the page /"+path, r.text(r.Get(b.StaffURL()+"/"+path)))
	}
}

// Two licenses of one article arrive on the customer's server under its name, and keep it when they are renewed.
func TestArrivesUnderTheArticlesName(t *testing.T) {
	b := newBed(t)
	own := b.ownServer("own", api.Entitlement{})
	for range 2 {
		own.e = b.sellModel("floating", api.ForServers).Entitlement
		own.activate()
	}
	b.amend(own.e, api.Amendment{Months: 12})
	own.activate()
	var projects admin.ProjectList
	var items admin.ItemList
	b.must(own.Call("GET", "projects", nil, &projects))
	b.must(own.Call("GET", "items", nil, &items))
	var names []string
	for _, p := range projects.Projects {
		names = append(names, p.Name)
	}
	for _, it := range items.Items {
		names = append(names, it.Description)
	}
	const want = `^PhotoFix floating,PhotoFix floating \(L[^)]+\),PhotoFix floating,PhotoFix floating$`
	if got := strings.Join(names, ","); !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the projects and items are %s, want %s", got, want)
	}
}
