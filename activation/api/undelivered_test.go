package api

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"muster/activation/access"
	"muster/activation/store"
)

// failingPostbox refuses mails as long as it has an error.
type failingPostbox struct {
	postbox
	atData, atRecipient error
}

func (p *failingPostbox) NewSession(*smtp.Conn) (smtp.Session, error) { return p, nil }

func (p *failingPostbox) Rcpt(to string, o *smtp.RcptOptions) error {
	if p.atRecipient != nil && strings.HasPrefix(to, "typo") {
		return p.atRecipient
	}
	return p.postbox.Rcpt(to, o)
}

func (p *failingPostbox) Data(r io.Reader) error {
	if p.atData != nil {
		return p.atData
	}
	return p.postbox.Data(r)
}

// shopBed has a mail server, and a shop with a token.
type shopBed struct {
	*bed
	box       *failingPostbox
	shopToken string
}

func newShopBed(t *testing.T) *shopBed {
	t.Parallel()
	b := &shopBed{bed: newBed(t), box: &failingPostbox{}}
	b.call("PUT", "mail", fmt.Sprintf(`{"host": "127.0.0.1", "port": %d, "tls": "none", "from": "a@vendor.example",
		"to": "staff@vendor.example"}`, serveMail(t, b.box, nil)), 200, nil)
	b.shopToken = b.token(access.Issuer)
	return b
}

func (b *shopBed) shop(method, path, body string, status int, out any) {
	b.t.Helper()
	b.callAs(b.staff, b.shopToken, method, path, body, status, out)
}

// facts are known some minutes after the start.
func (b *shopBed) facts(minutes int, members string, status int) (taken FactsTaken) {
	b.t.Helper()
	b.shop("POST", "sale-facts", fmt.Sprintf(`{"order": "S-1", "line": "1", "template": "reader", "state": "paid",
		"customer": {"name": "Maria", "contacts": ["maria@example.org"]}, "paidUntil": "2027-06-30",
		"asOf": "2026-12-17T12:%02d:00Z", %s}`, minutes, members), status, &taken)
	return taken
}

// pass lets the server work after some time.
func (b *shopBed) pass(d time.Duration) {
	b.t.Helper()
	b.now = b.now.Add(d)
	b.followUpOrders(b.t.Context())
	if err := b.outbox.Deliver(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
	if err := b.Sweep(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
}

// undelivered demands an entry for each reason, the newest first, and the problem in the summary and the metrics.
func (b *shopBed) undelivered(reasons ...string) []UndeliveredOrder {
	b.t.Helper()
	var list UndeliveredOrderList
	var summary Summary
	b.call("GET", "undelivered-orders", nil, 200, &list)
	b.call("GET", "summary", nil, 200, &summary)
	if len(list.Orders) != len(reasons) || len(summary.Problems) != min(len(reasons), 1) {
		b.t.Fatalf("got %+v and the problems %q, want %q", list.Orders, summary.Problems, reasons)
	}
	for i, reason := range reasons {
		if !strings.Contains(list.Orders[i].Reason, reason) {
			b.t.Errorf("got the reason %q, want %q", list.Orders[i].Reason, reason)
		}
	}
	r := request("GET", "/metrics", nil)
	r.Header.Set("Authorization", "Bearer "+localToken)
	if want := fmt.Sprint(`muster_problems{kind="orders"} `, len(summary.Problems)); !strings.Contains(b.send(b.staff, r).Body.String(), want) {
		b.t.Errorf("the metrics lack %s", want)
	}
	return list.Orders
}

func (b *shopBed) mailed(words string, want int) {
	b.t.Helper()
	got := 0
	for _, mail := range b.box.mails {
		if strings.Contains(mail, words) {
			got++
		}
	}
	if got != want {
		b.t.Errorf("%d emails have %q, want %d", got, words, want)
	}
}

const (
	goldArticle = `{"items": [{"ItemId": "app", "Product": "DBR", "ChargeWay": "device-yearly", "Quota": 1}], "months": 1}`
	toStaff     = "is paid, but not delivered"
)

// [SALE-9]
func TestRefusedFactsAreTriedAgain(t *testing.T) {
	b := newShopBed(t)
	b.facts(2, `"template": "gold", "articles": 2`, 422)
	b.facts(1, `"template": "gold", "articles": 1`, 422)
	b.pass(time.Hour)
	b.undelivered(`no template "gold"`)
	b.mailed("order S-1 "+toStaff, 1)
	b.pass(7 * 24 * time.Hour)
	b.mailed(toStaff, 2)

	b.facts(0, `"articles": 3`, 200)
	b.undelivered("gold")
	b.call("PUT", "templates/gold", goldArticle, 200, nil)
	b.pass(time.Minute)
	b.undelivered()
	if e := b.facts(0, `"articles": 3`, 200).Entitlement; e.Template != "gold" || e.Articles != 2 {
		t.Errorf("got %d of %s, want the newest facts", e.Articles, e.Template)
	}
}

func TestRefusedSaleThatIsRefundedIsNotDelivered(t *testing.T) {
	b := newShopBed(t)
	b.facts(1, `"template": "gold"`, 422)
	b.facts(2, `"template": "gold", "state": "refunded"`, 422)
	b.call("PUT", "templates/gold", goldArticle, 200, nil)
	b.pass(time.Minute)
	b.undelivered()
	b.mailed("Maria", 0)
}

func TestCorrectedArticleIsNotSoldTwice(t *testing.T) {
	b := newShopBed(t)
	b.facts(1, `"line": "", "template": "gold"`, 422)
	b.facts(1, `"line": ""`, 200)
	b.call("PUT", "templates/gold", goldArticle, 200, nil)
	b.pass(time.Minute)
	b.undelivered("if the buyer has paid for both, send the facts again")
	b.facts(1, `"line": "", "template": "gold"`, 200)
	b.undelivered()
}

func TestFactsOfTheFutureAreNotKept(t *testing.T) {
	b := newShopBed(t)
	b.facts(0, `"asOf": "2026-12-18T12:00:00Z"`, 422)
	b.pass(48 * time.Hour)
	b.undelivered("in the future")
	if outcome := b.facts(1, `"articles": 1`, 200).Outcome; outcome != "sold" {
		t.Errorf("the corrected facts are %s", outcome)
	}
	b.undelivered()
}

func TestDismissedOrderStaysSoUntilTheNextPayment(t *testing.T) {
	b := newShopBed(t)
	b.facts(1, `"template": "gold"`, 422)
	path := fmt.Sprint("undelivered-orders/", b.undelivered("gold")[0].ID)
	b.call("DELETE", path, nil, 204, nil)
	b.call("DELETE", path, nil, 404, nil)
	b.facts(2, `"template": "gold"`, 422)
	b.undelivered()
	b.facts(3, `"template": "gold", "paidUntil": "2027-07-31"`, 422)
	b.undelivered("gold")
	b.call("DELETE", path, nil, 204, nil)
	b.call("PUT", "templates/gold", goldArticle, 200, nil)
	b.pass(time.Minute)
	b.mailed("Maria", 0)
}

func TestPaymentsOfASuspendedLicense(t *testing.T) {
	b := newShopBed(t)
	path := "entitlements/" + b.facts(1, `"articles": 1`, 200).Entitlement.License
	b.pass(time.Minute)
	b.call("POST", path+"/state", `{"state": "suspended"}`, 200, nil)
	b.facts(2, `"articles": 1`, 409)
	b.call("PATCH", path, `{"days": 1}`, 200, nil)
	b.undelivered() // nothing new was paid, and the staff have seen their warning

	b.shop("PATCH", path, `{"months": 1}`, 200, nil)
	b.facts(3, `"paidUntil": "2027-12-31"`, 409)
	b.undelivered("would get nothing", "stays suspended")
	b.call("POST", path+"/state", `{"state": "active"}`, 200, nil)
	b.pass(time.Minute)
	b.undelivered()
}

func TestRefusedStepsOfAShop(t *testing.T) {
	b := newShopBed(t)
	order := func(members string) string {
		return `{"order": "A-1", "customer": {"name": "Beta"}, "template": "reader", ` + members + `}`
	}
	b.call("POST", "entitlements", order(`"articles": -1`), 422, nil)
	b.shop("POST", "entitlements", order(`"articles": -1, "draft": true`), 422, nil)
	b.undelivered()
	b.shop("POST", "entitlements", order(`"articles": -1`), 422, nil)
	b.undelivered("expected 1 to")
	var e Entitlement
	b.shop("POST", "entitlements", order(`"articles": 2, "customer": {"organization": "7", "name": "Beta"}`), 201, &e)
	b.undelivered()

	b.shop("POST", "entitlements", order(`"articles": 3, "customer": {"organization": "7"}`), 409, nil)
	b.shop("POST", "entitlements", order(`"articles": 2, "customer": {"organization": "7"}`), 201, nil)
	b.undelivered("sold already with other terms")

	path := "entitlements/" + e.License
	b.call("POST", path+"/state", `{"state": "revoked"}`, 200, nil)
	b.shop("PATCH", path, `{"serversMax": 9}`, 422, nil)
	b.shop("PATCH", path, `{"months": 1}`, 409, nil)
	b.call("POST", path+"/state", `{"state": "active"}`, 200, nil)
	b.undelivered("is revoked", "other terms")
	b.shop("PATCH", path, `{"months": 1}`, 200, nil)
	b.undelivered("other terms")
}

func TestFailureThatAShopReports(t *testing.T) {
	b := newShopBed(t)
	b.shop("POST", "undelivered-orders", `{"reason": "no key"}`, 422, nil)
	b.shop("POST", "undelivered-orders", `{"order": "S-1", "reason": "no\r\nkey `+strings.Repeat("ü", 1000)+`"}`, 204, nil)
	if reason := b.undelivered("no key")[0].Reason; len(reason) > 500 {
		t.Errorf("%d bytes are kept", len(reason))
	}
	b.shop("POST", "undelivered-orders", `{"order": "S-2", "reason": "no key"}`, 204, nil)
	b.pass(time.Minute)
	b.mailed("not delivered", 1)
	b.pass(10 * time.Minute)
	b.mailed("2 paid orders are not delivered, such as order S-2", 1)
	b.shop("POST", "undelivered-orders", `{"order": "S-1"}`, 204, nil)
	b.undelivered("no key")
}

var dailyLimit = &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 4, 5}, Message: "daily limit"}

func TestCodeOutlastsAFailingMailServer(t *testing.T) {
	b := newShopBed(t)
	b.box.atData = dailyLimit
	e := b.facts(1, `"articles": 1`, 200).Entitlement
	b.undelivered()
	for _, wait := range []time.Duration{0, time.Hour, 25 * time.Hour, 100 * 24 * time.Hour} {
		b.pass(wait)
		b.undelivered("tried again every hour")
	}
	b.box.atData = nil
	b.pass(time.Hour)
	b.undelivered()
	b.mailed(e.Code, 1)
	b.mailed(toStaff, 2)
}

func TestDismissedCodeIsNotMailed(t *testing.T) {
	b := newShopBed(t)
	b.box.atData = dailyLimit
	e := b.facts(1, `"articles": 1`, 200).Entitlement
	b.pass(0)
	b.call("DELETE", fmt.Sprint("undelivered-orders/", b.undelivered("mail")[0].ID), nil, 204, nil)
	b.box.atData = nil
	b.pass(2 * time.Hour)
	b.undelivered()
	b.mailed(e.Code, 0)
}

func TestCodeForARefusedAddress(t *testing.T) {
	b := newShopBed(t)
	b.box.atRecipient = &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such user"}
	b.facts(1, `"order": "S-0", "customer": {"contacts": ["typo@example.org", "it@example.org"]}`, 200)
	e := b.facts(1, `"customer": {"name": "Maria", "contacts": ["typo2@example.org"]}`, 200).Entitlement
	b.pass(0)
	b.pass(time.Hour)
	b.undelivered("correct it, and email the code again")
	b.mailed("typo2", 0)
	b.call("PATCH", "entitlements/"+e.License, `{"contacts": ["maria@example.org"]}`, 200, nil)
	b.call("POST", "entitlements/"+e.License+"/code-mail", nil, 200, nil)
	b.pass(0)
	b.undelivered()
	b.mailed(e.Code, 1)
}

// [SALE-7]
func TestErasureReachesRefusedFacts(t *testing.T) {
	b := newShopBed(t)
	e := b.facts(1, `"articles": 1`, 200).Entitlement
	const moved = `"customer": {"name": "Maria", "contacts": ["maria@example.com"]}`
	b.facts(2, moved, 200)
	b.facts(2, moved+`, "order": "S-2", "template": "gold"`, 422)
	b.facts(2, `"order": "S-3", "template": "gold"`, 422)
	b.facts(2, `"line": "2", "template": "silver", "customer": {"organization": "77", "name": "Eve", "contacts": ["eve@example.org"]}`, 422)
	b.call("POST", "customers/"+e.Organization+"/erasure", nil, 200, nil)
	b.facts(3, `"template": "gold"`, 422)
	b.undelivered("gold", "silver")
	err := b.Store.Read(t.Context(), func(tx *store.Tx) error {
		kept, err := store.Values[string](tx, "SELECT doc FROM undelivered_orders WHERE doc LIKE '%maria%'")
		if len(kept) > 0 {
			t.Errorf("the buyer is in %s", kept)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// After a refused login, the other mails are not even tried.
func TestMailThatOnlyWaits(t *testing.T) {
	b := newShopBed(t)
	b.facts(1, `"order": "", "template": "gold"`, 422)
	var e Entitlement
	b.shop("POST", "entitlements", `{"customer": {"contacts": ["it@example.org"]}, "template": "reader", "articles": 1}`, 201, &e)
	b.now = b.now.Add(10 * time.Minute)
	if name := b.undelivered("has not left yet")[0].Name(); name != "license "+e.License {
		t.Errorf("a sale without an order number is called %q", name)
	}
	b.pass(0)
	b.undelivered()
}

func TestOtherMailsDeliverNoCode(t *testing.T) {
	b := newShopBed(t)
	b.box.atData = dailyLimit
	e := b.facts(1, `"articles": 1`, 200).Entitlement
	b.pass(0)
	b.box.atData = nil
	b.callAs(b.customers, e.Code, "POST", "licenses/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	b.facts(2, `"articles": 2`, 200)
	b.pass(0)
	b.mailed("A new license file", 1)
	b.undelivered("has not left yet")
}

func TestFirstFactsOfASuspendedSale(t *testing.T) {
	b := newShopBed(t)
	e := b.sold("7", `, "order": "S-1"`)
	b.call("POST", "entitlements/"+e.License+"/state", `{"state": "suspended"}`, 200, nil)
	b.facts(1, `"customer": {"organization": "7"}`, 409)
	b.undelivered("would get nothing")
}

func TestTrialMailAtTheDailyLimit(t *testing.T) {
	b := newShopBed(t)
	send := func(address string) string {
		x := &apiRequest{Server: b.Server, r: request("POST", "trial-requests", nil)}
		letter := newLetter("Your trial", []string{"A link"})
		letter.To = address
		return fmt.Sprint(x.sendTicket(letter), ", problems: ", len(b.Problems.List()))
	}
	b.box.atRecipient = &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 1, 1}, Message: "no such user"}
	if got := send("typo@example.org"); !strings.Contains(got, "check the address") || !strings.HasSuffix(got, ": 0") {
		t.Errorf("for a wrong address: %s", got)
	}
	b.box.atData = dailyLimit
	if got := send("maria@example.org"); strings.Contains(got, "check the address") || !strings.HasSuffix(got, ": 1") {
		t.Errorf("at the limit: %s", got)
	}
}
