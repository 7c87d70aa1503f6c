package usage

import (
	"slices"
	"strings"
	"testing"

	"muster/engine"
)

// lostDays is the history of a server on which an older release had a full table.
type lostDays struct {
	engine.History
	gap engine.Gap
}

func (h lostDays) Gaps(_ engine.Measure, _ engine.Grain, first, last uint32) []engine.Gap {
	if first > h.gap.Last || last < h.gap.First {
		return nil
	}
	return []engine.Gap{{First: max(first, h.gap.First), Last: min(last, h.gap.Last)}}
}

func TestNoAdviceFromGaps(t *testing.T) { // [SOLD-5]
	b := newServer(t)
	today := dayAt(b.Time)
	for ago, want := range map[uint32]string{10: "the use before 14 Nov 2026 is not known", 40: "used up on 3 Mar 2027"} {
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
		if need, known := p.suggested(nil, false); need != 0 || known {
			t.Errorf("%d are suggested, want none", need)
		}
	}
}
