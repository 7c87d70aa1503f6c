package usage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/engine"
)

// lostDays is the history of a server on which an older release had a full table.
type lostDays struct {
	engine.History
	gap engine.Gap
}

func (h lostDays) Gaps(_ engine.Measure, _ engine.Grain, first, last uint32) []engine.Gap {
	first, last = max(first, h.gap.First), min(last, h.gap.Last)
	if first > last {
		return nil
	}
	return []engine.Gap{{First: first, Last: last}}
}

func TestNoAdviceFromGaps(t *testing.T) { // [SOLD-5]
	b := newServer(t)
	today := dayAt(b.Time)
	for ago, want := range map[uint32]string{
		10: "the use before 14 Nov 2026 is not known",
		40: "used up on 3 Mar 2027",
	} {
		uses := slices.Repeat([]uint64{1}, 100)
		clear(uses[50 : 101-ago])
		history := lostDays{gap: engine.Gap{First: today - 50, Last: today - ago}}
		p := itemPast{
			timeline: &timeline{now: b.Time.Unix(), history: history},
			item:     b.Catalog().Items[1], counted: byDay{today - 100, uses},
		}
		if got := p.forecast().Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		var row ItemReport
		row.suggest(itemFacts{past: &p, uses: &usesNeed{pasts: []*itemPast{&p}}}, today)
		if row.Suggested != 0 || row.Known("suggested") {
			t.Errorf("%d are suggested, want none", row.Suggested)
		}
	}
}

func TestRejectableFrom(t *testing.T) { // [SOLD-5]
	for name, c := range map[string]struct {
		byDevice      bool
		reports, days int
		want          string
	}{
		"the records are complete":          {false, 1, 0, ""},
		"newer records have replaced some":  {false, 1100, 0, "2026-11-24"},
		"the records are too old":           {false, 1, 40, "2026-11-28"},
		"the use by device makes up for it": {true, 1100, 0, ""},
	} {
		s := newSite(t)
		s.buy("L", "Quota: 100000")
		s.do(func(core *engine.Core) error { return core.CountUseByDevice(c.byDevice) })
		for range c.reports {
			s.device(1).use(1)
			s.pass(time.Second)
		}
		s.passDays(c.days)
		s.do(func(core *engine.Core) error {
			all := &engine.Withdrawal{UUID: s.device(1).uuid(), To: core.Unix() + 1}
			wantEqual(t, name, RejectableFrom(core, all), c.want)
			return nil
		})
	}
}
