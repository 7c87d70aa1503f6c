package hostedtest

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/activation"
	"muster/activation/api"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/internal/testing/traces"
	"muster/protocol"
)

// trialBed offers the trial "try", whose item has another id than those of the articles. [SALE-6]
type trialBed struct {
	*bed
	box *postbox
}

const visitor = "zenobia@example.org"

func newTrialBed(t *testing.T) *trialBed {
	b := &trialBed{bed: newBed(t)}
	b.box = b.openPostbox()
	b.offer(20)
	return b
}

func (b *trialBed) offer(daily int) {
	items := []signer.Terms{{"ItemId": "taste", "Product": Product}}
	b.must(b.Call("PUT", "templates/try", api.Template{
		Model: "subscription", Trial: true, Days: 14, Hosted: true, DailyTrials: daily, Items: items,
	}, nil))
}

func (b *trialBed) ask(address string) error {
	return b.Buyer("")("POST", "trial-requests", api.NewTrial{Template: "try", Mail: address}, nil)
}

// tickets are those of all mails so far.
func (b *trialBed) tickets() (list []string) {
	b.box.mutex.Lock()
	defer b.box.mutex.Unlock()
	for _, mail := range b.box.mails {
		if link := regexp.MustCompile(`/trial/([\w-]+)`).FindStringSubmatch(mail); link != nil {
			list = append(list, link[1])
		}
	}
	return list
}

// confirm follows the newest link.
func (b *trialBed) confirm() (started api.StartedTrial, err error) {
	tickets := b.tickets()
	err = b.Buyer("")("POST", "trials", api.TrialConfirmation{Ticket: tickets[len(tickets)-1]}, &started)
	return started, err
}

func (b *trialBed) start() api.Entitlement {
	b.t.Helper()
	b.must(b.ask(visitor))
	started, err := b.confirm()
	b.must(err)
	var opened api.License
	b.must(b.Buyer("")("POST", "visit", api.Opening{Code: started.Code}, &opened))
	b.must(b.Arrived(opened.License))
	e := b.entitlement(opened.License)
	e.Code = started.Code
	return e
}

func (b *trialBed) buy(order, article, number, address string) api.Entitlement {
	b.t.Helper()
	var taken api.FactsTaken
	buyer := api.Customer{Organization: number, Name: "Zenobia Q", Contacts: []string{address}}
	facts := api.Facts{Order: order, Line: "1", Customer: buyer, Template: article, State: "paid", AsOf: b.Now()}
	b.must(b.Call("POST", "sale-facts", facts, &taken))
	b.must(b.Arrived(taken.Entitlement.License))
	return taken.Entitlement
}

func (b *trialBed) days(n int) { b.ahead.Add(int64(n) * int64(24*time.Hour)) }

func TestTrialNeedsItsLink(t *testing.T) {
	b := newTrialBed(t)
	for _, wrong := range []string{"", "a@example.org, b@example.org", "A <a@example.org>", `"a;b"@example.org`} {
		b.refused(b.ask(wrong), "invalid", "no email address")
	}
	b.must(b.ask(visitor))
	if found := traces.InDir(t, b.Data(), "zenobia"); len(found) > 0 || b.check("host1").Items != 0 {
		t.Errorf("an unconfirmed address has an item, or is stored in %v", found)
	}
	b.refused(b.Buyer("")("POST", "trials", api.TrialConfirmation{Ticket: b.tickets()[0][4:]}, nil), "invalid", "incomplete")
	b.offer(0)
	_, err := b.confirm()
	b.refused(err, "conflict", "not offered")
	b.refused(b.ask(visitor), "conflict", "not offered")
	b.offer(20)
	b.days(1)
	_, err = b.confirm()
	b.refused(err, "invalid", "ask for the trial again")
	b.licensed(b.key(b.start()), "")
}

func TestMailboxGetsOneTrial(t *testing.T) {
	b := newTrialBed(t)
	first := b.start()
	b.days(40)
	if again := b.start(); again.Code != first.Code || again.LastDay != first.LastDay {
		t.Errorf("the second request gave %+v, want %+v", again, first)
	}
	b.must(b.ask("Zenobia+2@example.org"))
	_, err := b.confirm()
	b.refused(err, "conflict", "has had its trial")
	_, err = b.exchange(first.Code)
	b.refused(err, "ended", "with the same email address")
	b.buy("A-1", "perpetual", "", visitor)
	b.licensed(b.key(first), "")
}

func TestPurchaseKeepsTheTrialsCode(t *testing.T) {
	for _, c := range []struct {
		article, number string
		days            int
	}{{"subscription", "", 3}, {"subscription", "4711", 40}, {"perpetual", "", 40}, {"pay-per-use", "4711", 3}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			b := newTrialBed(t)
			trial := b.start()
			pc := b.licensed(b.key(trial), "")
			b.days(c.days)
			b.must(b.RestartPortal(func(*activation.Config) {})) // it ends expired licenses
			other := b.sold(c.article, "other@example.org", "Quota", "1")
			bought, second := b.buy("A-1", c.article, c.number, visitor), b.buy("A-2", c.article, c.number, visitor)
			if bought.Code != trial.Code || bought.LastDay != other.LastDay || second.Code == trial.Code {
				t.Fatalf("got %+v and %+v; want the first with the code of %+v", bought, second, trial)
			}
			if bought.Customer != "Zenobia Q" || c.number == "" && bought.Organization != trial.Organization {
				t.Errorf("the buyer is %s, %s; the visitor was %s", bought.Organization, bought.Customer, trial.Organization)
			}
			b.days(20)
			b.checkIn(pc, protocol.OK)
			b.erase(bought)
			b.awaitErasure(bought)
			if found := traces.InDir(t, b.Data(), "zenobia"); len(found) > 0 {
				t.Errorf("after the erasure: %v", found)
			}
		})
	}
}

func TestBoughtTrialAfterARestore(t *testing.T) {
	for _, article := range []string{"subscription", "pay-per-use"} {
		for _, inBackup := range []bool{true, false} {
			t.Run(fmt.Sprint(article, inBackup), func(t *testing.T) {
				b := newTrialBed(t)
				restore := b.backup()
				trial := b.start()
				if inBackup {
					restore = b.backup()
				}
				pc := b.licensed(b.key(trial), "")
				b.buy("A-1", article, "", visitor)
				restore()
				b.check("host1")
				if found := b.buy("A-1", article, "", visitor); found.Code != trial.Code {
					t.Errorf("got the code %s, want %s", found.Code, trial.Code)
				}
				b.days(20)
				b.checkIn(pc, protocol.OK)
				b.must(b.SetState(trial.License, api.Revoked))
				b.checkIn(pc, protocol.InvalidItem)
			})
		}
	}
}

func TestRefundFindsABoughtTrialAfterARestore(t *testing.T) {
	b := newTrialBed(t)
	trial := b.start()
	pc, restore := b.licensed(b.key(trial), ""), b.backup()
	b.buy("A-1", "perpetual", "", visitor)
	restore()
	b.check("host1")
	if other := b.buy("A-2", "perpetual", "", visitor); other.Code == trial.Code {
		t.Error("another order took the code of the lost one")
	}
	b.must(b.Call("POST", "sale-facts", api.Facts{
		Order: "A-1", Line: "1", Template: "perpetual", State: "refunded", AsOf: b.Now(),
		Customer: api.Customer{Contacts: []string{visitor}},
	}, nil))
	b.must(b.Arrived(trial.License))
	b.checkIn(pc, protocol.InvalidItem)
}

func TestErasureSparesTheVisitorsEmployer(t *testing.T) {
	b := newTrialBed(t)
	employer := api.Customer{Name: "Big Corp", Contacts: []string{"boss@example.org", visitor}}
	b.must(b.Call("PUT", "customers/77", employer, nil))
	b.start()
	b.erase(b.buy("A-1", "perpetual", "", visitor))
	b.must(b.Call("GET", "customers/77", nil, &employer))
	if employer.Name != "Big Corp" {
		t.Errorf("the employer is now %+v", employer)
	}
}

func TestLostTrialRunsOnWithoutAWarning(t *testing.T) {
	b := newTrialBed(t)
	restore := b.backup()
	pc := b.licensed(b.key(b.start()), "")
	restore()
	if warnings := fmt.Sprint(b.check("host1").Warnings); strings.Contains(warnings, "restore") {
		t.Errorf("got %s, which no shop can end", warnings)
	}
	b.checkIn(pc, protocol.OK)
}

func TestTrialLimits(t *testing.T) {
	b := newTrialBed(t)
	for range 3 {
		b.must(b.ask(visitor))
	}
	b.refused(b.ask(visitor), "too-many-attempts", "this address")
	for i := range 7 {
		b.must(b.ask(fmt.Sprint(i, visitor)))
	}
	b.must(b.RestartPortal(func(*activation.Config) {}))
	b.refused(b.ask("next@example.org"), "too-many-attempts", "your network")

	b.days(1)
	b.offer(1)
	b.must(b.ask(visitor))
	b.refused(b.ask("next@example.org"), "too-many-attempts", "all taken")
	if !b.hasMessage(outbox.ServerWarning, "raise that number") {
		t.Error("the staff were not told")
	}
	b.offer(5)
	b.must(b.ask("next@example.org"))
}

func TestTrialsLeaveSignaturesForBuyers(t *testing.T) {
	b := newTrialBed(t)
	b.must(b.Call("PUT", "signer/limit", api.SignerLimit{Hourly: 2}, nil))
	b.start()
	b.refused(b.ask("next@example.org"), "conflict", "try again in an hour")
	b.ahead.Add(int64(time.Hour))
	b.must(b.ask("next@example.org"))
}

// A buyer gets his license and his mail while the mail server holds all mails to visitors.
func TestTrialFloodDelaysNoSale(t *testing.T) {
	b := newTrialBed(t)
	held, release := make(chan struct{}, 100), make(chan struct{})
	b.box.before.Store(new(func(to string) {
		if strings.HasPrefix(to, "flood") {
			held <- struct{}{}
			<-release
		}
	}))
	var flood sync.WaitGroup
	for i := range cap(held) {
		flood.Go(func() { _ = b.ask(fmt.Sprint("flood", i, "@example.org")) })
	}
	<-held
	e := b.buy("A-1", "subscription", "", visitor)
	b.licensed(b.key(e), "")
	mailed := proof.Eventually(t.Context(), func() bool { return b.box.with(e.Code) != "" })
	close(release)
	flood.Wait()
	if n := len(b.tickets()); !mailed || n > 10 {
		t.Errorf("the buyer's email came: %v; visitors got %d emails, want at most 10", mailed, n)
	}
}

func TestTrialTour(t *testing.T) {
	proof.Long(t)
	bed := newTrialBed(t)
	bed.must(bed.Call("PATCH", "links", api.Links{Shop: "https://shop.example/"}, nil))
	b := browsertest.New(t, "", strings.TrimSuffix(bed.Portal, "/"))
	b.Do(chromedp.EmulateViewport(390, 760))
	b.Open("")
	b.Click("#trial")
	b.Sees("Try PhotoFix for 14 days")
	shoot(b, "trial-offer", 390)
	b.Fill(`[name="mail"]`, visitor+"\r")
	b.Sees("Check your email")
	b.Open("trial/" + bed.tickets()[0])
	b.Click("#start-trial")
	b.Sees("Your trial of PhotoFix")
	shoot(b, "trial-code", 390)
	code := browsertest.Eval[string](b, `document.querySelector("#code").innerText`)
	b.Click("#own-page")
	b.Holds(`document.querySelector("#is-trial a")?.href == "https://shop.example/"`)
	shoot(b, "trial-page", 390)
	proof.Eventually(t.Context(), func() bool { return bed.box.with(code) != "" })
	if mail := bed.box.with(code); !strings.Contains(mail, "Your trial has begun") || !strings.Contains(mail, "shop.example") {
		t.Errorf("the email lacks the trial or the shop: %s", mail)
	}
}
