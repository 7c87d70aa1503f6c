package judge

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var lives = flag.Uint64("lives", 0, "how many buyers live for three years; default 50, with -short 12 for 400 days")

const (
	week = 7 * day
	// step lets the hour go round the clock. The SDK asks its host once a day, so each start is a contact.
	step = 25 * time.Hour
	// marketSize is how many buyers share an activation server and a host.
	marketSize = 50
)

// lifeEvents must all be met by coveringLives.
var lifeEvents = []string{
	"buys", "pays", "fails to pay", "pays late", "cancels", "is refunded", "changes the template", "gets a new PC",
	"goes offline", "a message comes late", "a message comes twice", "a message comes out of order",
	"a restore loses the sale", "a restore loses a change", "the host is restored", "the guest number is refused",
	buysPlugIn, "a template is edited", "pays arrears", "the email with the code fails",
}

const coveringLives = 1000

func TestLives(t *testing.T) {
	count, span := cmp.Or(*lives, marketSize), purchasesWithin+1096*day
	if testing.Short() && *lives == 0 {
		count, span = 12, 400*day
	}
	tally, post := &lifeTally{t: t, met: map[string]int{}, broken: map[string]int{}}, newPostbox(t)
	defer tally.report(count)
	for n := uint64(0); n < count; n += marketSize {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(beginning))
			newMarket(t, tally, post, *firstSeed+n, min(marketSize, count-n)).live(span)
		})
	}
}

// lifeTally is what all lives have shown.
type lifeTally struct {
	t      *testing.T
	met    map[string]int // events and verdicts
	broken map[string]int // lives, by rule
}

func (l *lifeTally) report(count uint64) {
	for _, name := range slices.Sorted(maps.Keys(l.met)) {
		l.t.Logf("%7d × %s", l.met[name], name)
	}
	for _, rule := range slices.Sorted(maps.Keys(l.broken)) {
		l.t.Errorf("%d of %d lives break: %s", l.broken[rule], count, rule)
	}
	for _, event := range lifeEvents {
		if count >= coveringLives && l.met[event] == 0 {
			l.t.Errorf("no life has met: %s", event)
		}
	}
}

// market is a vendor with his shop and some buyers.
type market struct {
	*lifeTally
	*vendor
	seed    uint64
	random  *rand.Rand
	buyers  []*buyer
	waiting []*message // of the shop
	taken   []*message // for the first time since the backup
	restore func()     // of the server that was backed up; nil for none
	due     time.Time  // of the restore

	contract  *contract
	mailWorks time.Time // again
}

func newMarket(t *testing.T, tally *lifeTally, post *postbox, seed, size uint64) *market {
	m := &market{lifeTally: tally, vendor: newVendor(t, post), seed: seed, random: rand.New(rand.NewPCG(seed, 0))}
	for n := range size {
		m.buyers = append(m.buyers, newBuyer(m, seed+n))
	}
	m.contract = newContract(newBuyer(m, 1<<32+seed))
	return m
}

func (m *market) live(span time.Duration) {
	for time.Since(beginning) < span {
		time.Sleep(step)
		m.host.tick()
		m.failMails()
		m.backUpOrRestore()
		m.editArticle()
		m.contract.live()
		for _, b := range m.buyers {
			b.shop()
		}
		m.sendMessages()
		m.work()
		m.readMails()
		for _, b := range m.buyers {
			b.usePC()
		}
	}
	m.audit()
}

// backupAgeMax is how much a restore loses at most.
const backupAgeMax = 20 * day

func (m *market) backUpOrRestore() {
	switch {
	case m.restore != nil && time.Now().After(m.due):
		m.restore()
		m.restore = nil
	case m.restore == nil && (time.Since(beginning) < purchasesWithin || m.random.IntN(40) == 0):
		m.due = time.Now().Add(upTo(m.random, backupAgeMax-step))
		m.restore = oneOf(m.random, m.backUpHost, m.backUpSales)()
	}
}

// backUpHost returns the restore. A seat that was freed after the backup is taken again, and its buyer frees it again.
func (m *market) backUpHost() (restore func()) {
	entries, at := len(m.host.journal), time.Now()
	return func() {
		m.host.journal = m.host.journal[:entries]
		m.host.restart()
		m.met["the host is restored"]++
		for _, b := range m.buyers {
			b.pc.mustFree = b.pc.mustFree || !b.pc.freed.Before(at)
		}
	}
}

// backUpSales returns the restore, with the steps of the manual: the staff enter their articles again, and the shop
// sends its messages since the backup again. They may come before the server has asked its host.
func (m *market) backUpSales() (restore func()) {
	restoreFiles := m.backUp()
	m.taken, m.contract.backedUp = nil, m.contract.sent
	unmailed := m.awaitingMail() // the backup has their mail, and sends it again
	for _, b := range m.buyers {
		b.soldAtBackup = b.sold
	}
	return func() {
		restoreFiles()
		for name := range articles {
			m.putArticle(name)
		}
		for _, b := range m.buyers {
			b.sold = b.soldAtBackup
		}
		for _, b := range unmailed {
			b.mailsRepeated++
		}
		m.contract.sendAgain()
		hostAsked := m.random.IntN(2) == 0
		if hostAsked {
			m.work()
		}
		m.sendAgain(m.taken, hostAsked)
		m.work()
		for _, b := range m.buyers {
			b.confirmLostMonths()
		}
	}
}

// audit demands one license for each order, on both servers.
func (m *market) audit() {
	var onHost struct{ LicenseFiles []struct{ LicenseID string } }
	m.host.mustCall("GET", "/api/v1/license-files", nil, &onHost)
	known := map[string]bool{}
	for _, b := range m.buyers {
		sold := m.salesOf(b.order)
		if len(sold) > 1 {
			b.breach("nothing is sold twice", "%d licenses", len(sold))
		}
		for _, e := range sold {
			known[e.License] = true
		}
		if b.steady && b.mails > 1+b.mailsRepeated {
			b.breach("a regular subscriber gets one email", "%d emails", b.mails)
		}
	}
	for _, f := range onHost.LicenseFiles {
		if !known[f.LicenseID] {
			m.broken["the host has no license without an order"]++
		}
	}
}

// note keeps an event for the tally, and for the story that a breach prints.
func (b *buyer) note(event string, details ...any) {
	b.met[event]++
	b.story = append(b.story, fmt.Sprint(time.Now().UTC().Format(time.DateTime), " ", event, " ", details))
}

// breach notes that a life breaks a rule.
func (b *buyer) breach(rule, format string, args ...any) {
	if b.breached[rule] {
		return
	}
	b.breached[rule] = true
	b.broken[rule]++
	if b.broken[rule] <= *examples {
		b.t.Errorf("-seed %d -lives %d, order %s: %s: %s\n%s", b.seed, len(b.buyers), b.order, rule,
			fmt.Sprintf(format, args...), strings.Join(b.story[max(0, len(b.story)-20):], "\n"))
	}
}

func upTo(r *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(r.Int64N(int64(most))).Truncate(time.Second)
}

func oneOf[T any](r *rand.Rand, list ...T) T { return pick(r, list) }
