package itemwords

import (
	"strings"

	"muster/internal/quota"
	"muster/internal/words"
	"muster/license"
)

// Supply is the sum of the items that serve the same requests [STAT-8].
type Supply struct {
	quota.Level
	Items int
}

// Gauge shows the sum in the unit of one of its items: "12 of 20 in use across 2 items".
func (s Supply) Gauge(it *license.Item) Gauge {
	sum := *it
	sum.Quota, sum.Every = s.Quota, 0 // the items may have different periods
	if HasBudget(it) {
		sum.OveruseBudget = int64(s.Quota)
	}
	g := gaugeOf(&sum, Facts{State: Active, Used: s.Used, Overuse: s.Used})
	g.Full = !HasBudget(it) && s.Used >= s.Limit
	if s.Items > 1 {
		g.Words += " across " + words.Number(s.Items) + " items"
	}
	return g
}

// TakesOver names the item that serves in place of a full or ended one. It has no period.
func TakesOver(item string) string { return "item " + item + " takes over" }

// Succeeds names the successor of an item, and whether it is a full renewal. It has no period.
func Succeeds(item string, renews bool) string {
	if renews {
		return "item " + item + " renews it"
	}
	return "item " + item + " lasts longer, but does not replace it in full"
}

// judgeSupply replaces the verdict on an item by the verdict on its supply.
func (s *Status) judgeSupply(it *license.Item, f Facts) {
	g := f.Supply.Gauge(it)
	g.Waiting = f.Waiting
	g.Full = g.Full || s.Gauge.Full && f.Waiting > 0
	s.judge(it, g, f.Supply.Level)
	if HasBudget(it) && f.Waiting == 0 { // the usual sentences name the quota of one item
		s.Effect = "Use above their quotas draws on them."
		if g.Spent() {
			s.Effect = "Only their quotas can be used now."
		}
	}
	s.Together = g.Text()
	s.Gauge.Full = g.Full
}

// handOver describes a full item whose requests another item serves. A supply that is nearly full keeps its warning.
func (s *Status) handOver(it *license.Item, f Facts) {
	s.Badge, s.Gauge.Full = spentBadge(it), false
	if s.Together == "" || f.Supply.Left() == 0 {
		s.UseTone, s.Effect = Good, ""
	}
	s.Effect = strings.TrimSpace(s.Effect + " " + words.Sentence(TakesOver(f.Fallback)))
	if s.UseTone == Good {
		s.UseTone = Idle
	}
}
