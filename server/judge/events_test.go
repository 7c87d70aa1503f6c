package judge

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"time"
)

// event is a kind of line in a scenario.
type event struct {
	name   string
	weight int
	// args are drawn: one of each word's alternatives. ITEM is an item, TERM a change of it, N a number of instances.
	args string
	run  func(w *world, args []string) (tookEffect bool)
}

const (
	anyDevice  = "d1|d1|d2|d3|d4|d5"
	anyProgram = anyDevice + "|u1|u2|u3 cad|cad|cad|job|viewer|viewer|base|base"
)

// events is set in init, since some events consist of others.
var events []event

func init() { events = allEvents }

var allEvents = []event{
	{"start", 8, anyProgram + " N", (*world).start},
	{"use", 20, anyProgram + " 1|3|5|10", running((*world).work)},
	{"check-in", 5, anyProgram, running((*world).checkIn)},
	{"borrow", 8, anyProgram + " 2h|2d|10d", running((*world).borrow)},
	{"wait", 6, anyProgram + " N", (*world).wait},
	{"release", 8, anyProgram, running((*world).release)},
	{"stop", 4, anyProgram, (*world).stop},
	{"network", 5, anyDevice + " off|on", (*world).network},
	{"roll-call", 1, "", (*world).rollCall},
	{"pass", 8, "1s|20s|20s|4m|2h|36h|5d|21d", (*world).pass},
	{"eve", 3, "", (*world).eve},
	{"revise", 4, "ITEM TERM", (*world).revise},
	{"renew", 1, "ITEM Expiry=2028-03-31|Expiry=2029-04-09 Quota=1|Quota=2|Quota=20", (*world).revise},
	{"share", 3, "P|Q ITEM cap|reserve 1|1|2|3", (*world).share},
	{"no-borrowing", 1, "Q", (*world).forbidBorrowing},
	{"allow", 1, "P|P|Q all|all|anna@*|*@u1 d*|d*|*@d1", (*world).allow},
	{"idle", 2, "P|P|Q 10m", (*world).setIdle},
	{"renew-all", 2, "", (*world).renewAll},
	{"license", 5, "m1|m2|m4 ITEM 1d|2d|9d|60d", (*world).license},
	{"free", 2, anyDevice + "|u0 ITEM", (*world).free},
	{"replace", 4, "d1|d2 ITEM d1|d2|d3", (*world).replace},
	{"move", 3, "u0|u0|d1|d4", (*world).move},
	{"crowd", 2, "12345|31524|4213|21", (*world).crowd},
	{"lower", 3, "ITEM quota|quota|cap|reserve 1|1|2|3", (*world).lower},
	{"outage", 1, anyProgram + " 3s|45s|90s|135s|3m|225s|270s", running((*world).outage)},
	{"block", 1, "d3|d5", (*world).block},
	{"reject", 2, anyDevice, (*world).reject},
	{"restart", 1, "", keepingNumbers((*server).restart)},
	{"failover", 1, "", keepingNumbers((*server).failOver)},
	{"resend", 1, anyDevice, (*world).resend},
	{"wrong-clock", 1, "", (*world).wrongClock},
	{"full-table", 1, "", (*world).fillTable},
	{"audit", 1, "", (*world).audit},
}

func (w *world) network(args []string) bool {
	w.device(args[0]).offline = args[1] == "off"
	return true
}

func (w *world) pass(args []string) bool {
	w.letWaitersRun(duration(args[0]))
	return true
}

// eve goes to ten seconds before the next month, or the next start or end of an item.
func (w *world) eve([]string) bool {
	soon := time.Now().UTC().Add(time.Minute)
	next := time.Date(soon.Year(), soon.Month()+1, 1, 0, 0, 0, 0, time.UTC)
	for _, it := range w.items {
		for _, edge := range []time.Time{it.start(), it.expiry(), it.end()} {
			if edge.After(soon) && edge.Before(next) {
				next = edge
			}
		}
	}
	w.letWaitersRun(time.Until(next) - 10*time.Second)
	return true
}

// keepingNumbers makes an event of the replacement of the server's core.
func keepingNumbers(replace func(*server)) func(*world, []string) bool {
	return func(w *world, _ []string) bool {
		before := w.usages()
		replace(w.server)
		w.tick()
		if after := w.usages(); !reflect.DeepEqual(before, after) {
			w.breach("[SOLD-3] a restart or failover changes no number", "%+v became %+v", before, after)
		}
		return true
	}
}

// drawing is a scenario that is being drawn.
type drawing struct {
	*rand.Rand
	ids  []string
	ways map[string]string
}

const steps = 50

// draw makes the scenario of a seed. Its items are mostly of one family, so that they compete. It leaves out some
// events, so that the others meet more often.
func draw(seed uint64) (lines []string) {
	d := drawing{Rand: rand.New(rand.NewPCG(seed, 0)), ways: map[string]string{}}
	d.ids = []string{"a", "b", "c"}[:pick(d.Rand, []int{1, 2, 2, 3})]
	family := pick(d.Rand, [][]string{metered, metered, byDevice, floating, concurrent, concurrent[1:], allWays, allWays})
	for _, id := range d.ids {
		d.ways[id] = pick(d.Rand, family)
		lines = append(lines, d.item(id))
	}
	var urn []event
	for _, e := range events {
		if e.name == "use" || d.IntN(3) > 0 {
			urn = append(urn, slices.Repeat([]event{e}, e.weight)...)
		}
	}
	for range steps {
		lines = append(lines, d.line(pick(d.Rand, urn)))
	}
	if d.IntN(3) > 0 {
		lines = slices.Insert(lines, len(d.ids)+5+d.IntN(steps/2), "full-table")
	}
	return lines
}

func (d drawing) item(id string) string {
	words := []string{"item", id, "ChargeWay=" + d.ways[id]}
	for _, g := range generators {
		if g.fits(id, d.ways[id]) && d.IntN(100) < g.percent {
			words = append(words, g.draw(d.Rand))
		}
	}
	return strings.Join(words, " ")
}

func (d drawing) line(e event) string {
	words, id := []string{e.name}, pick(d.Rand, d.ids)
	for arg := range strings.FieldsSeq(e.args) {
		switch {
		case arg == "ITEM":
			words = append(words, id)
		case arg == "TERM":
			words = append(words, d.change(id))
		case arg != "N":
			words = append(words, pick(d.Rand, strings.Split(arg, "|")))
		case d.ways[id] == "concurrent-instance":
			words = append(words, pick(d.Rand, []string{"1", "2", "3"}))
		}
	}
	return strings.Join(words, " ")
}

// change sets or removes a term.
func (d drawing) change(id string) string {
	for {
		switch g := pick(d.Rand, generators); {
		case !g.fits(id, d.ways[id]):
		case g.percent < 100 && d.IntN(100) < g.percent:
			return g.name + "="
		default:
			return g.draw(d.Rand)
		}
	}
}
