package judge

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// deal is what a buyer has paid for.
type deal struct {
	article  string // "" before the purchase
	articles int
	until    time.Time // of "forever": its updates
	state    string    // paid, canceled or refunded
}

func (d deal) String() string {
	return fmt.Sprint(d.articles, " ", d.article, " ", d.state, " until ", d.until.UTC().Format(time.DateTime))
}

func (d deal) recurs() bool { return d.article != "yearly" && d.article != "forever" }

// covers says whether the buyer's program has to work at a moment.
func (d deal) covers(at time.Time) bool {
	if d.recurs() && d.state == "paid" {
		return at.Before(d.until.Add(week))
	}
	return d.state != "refunded" && at.Before(d.until)
}

// buyer is one life: an order, and all that follows it.
type buyer struct {
	*market
	random                    *rand.Rand
	order, number, name, mail string
	steady                    bool // a subscriber who only ever pays on time
	begins, returns           time.Time

	paid   deal          // as the shop knows it
	told   deal          // as the messages that have arrived say
	toldAt time.Time     // of the newest of them
	slack  time.Duration // for which the program may work longer

	sold, soldAtBackup soldAs
	plugIn             string // its last day; "" for none

	code                 string // from the first mail
	mails, mailsRepeated int    // the second counts those that restores may repeat
	monthsLost           bool
	pc                   pc

	story    []string
	breached map[string]bool
}

// newBuyer may be a guest, or the customer before him with a new address.
func newBuyer(m *market, seed uint64) *buyer {
	r := rand.New(rand.NewPCG(seed, 1))
	b := &buyer{
		market: m, random: r, order: fmt.Sprint("#", seed), name: fmt.Sprint("Buyer ", seed),
		number: oneOf(r, "", guestNumber, fmt.Sprint("N", seed)), mail: fmt.Sprint("buyer", seed, "@example.org"),
		steady: seed%5 == 0, begins: beginning.Add(upTo(r, purchasesWithin)), slack: day, breached: map[string]bool{},
	}
	if n := len(m.buyers); n > 0 && b.chance(8) {
		b.number, b.name = m.buyers[n-1].number, m.buyers[n-1].name
	}
	b.pc.disk = newDisk()
	return b
}

const (
	guestNumber     = "0"
	purchasesWithin = 90 * day
)

func (b *buyer) chance(oneIn int) bool { return b.random.IntN(oneIn) == 0 }

// shop is what happens between a buyer and the shop in one step.
func (b *buyer) shop() {
	now := time.Now()
	switch {
	case now.Before(b.begins):
	case b.paid.article == "":
		b.buy()
	case b.paid.state == "refunded" && !b.paid.recurs():
	case !b.returns.IsZero():
		b.payLate()
	case now.After(b.paid.until):
		b.bill()
	case b.steady:
	case b.plugIn == "" && b.paid.state == "paid" && b.chance(800):
		b.buyPlugIn()
	case b.chance(1500):
		b.stop("is refunded", "refunded")
	case b.paid.recurs() && b.chance(500):
		b.stop("cancels", "canceled")
	case b.paid.recurs() && (b.chance(300) || now.Sub(b.begins) < week && b.chance(15)):
		b.paid.article, b.paid.articles = oneOf(b.random, "basic", "pro", "locked"), 1+b.random.IntN(3)
		b.tell("changes the template")
	}
}

func (b *buyer) buy() {
	b.paid = deal{article: oneOf(b.random, "basic", "pro", "yearly", "forever"), articles: 1}
	if b.steady {
		b.paid.article = "basic"
	}
	b.pay("buys", time.Now())
}

func (b *buyer) pay(event string, from time.Time) {
	b.paid.state, b.paid.until = "paid", from.AddDate(1, 0, 0)
	if b.paid.recurs() {
		b.paid.until = from.AddDate(0, 1, 0)
	}
	b.tell(event)
}

func (b *buyer) bill() {
	fails := b.paid.recurs() && b.chance(12) || !b.paid.recurs() && b.chance(2)
	if b.steady || !fails {
		b.pay("pays", b.paid.until)
		return
	}
	b.returns = time.Now().Add(upTo(b.random, oneOf(b.random, week, 3*week, 20*week)))
	b.note("fails to pay")
}

func (b *buyer) payLate() {
	if time.Now().After(b.returns) {
		b.returns = time.Time{}
		b.pay("pays late", time.Now())
	}
}

func (b *buyer) stop(event, state string) {
	b.paid.state, b.returns = state, time.Now().Add(upTo(b.random, 30*week))
	b.tell(event)
}
