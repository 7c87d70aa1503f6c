package admin

import (
	"context"
	"fmt"
	"strings"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/web"
)

// QuotaNeeded says how large a quota would have been enough [PLAN-2].
type QuotaNeeded struct {
	Text   string      `json:"text"`   // the whole in a sentence
	Method string      `json:"method"` // how it was made [PLAN-6]
	Steps  []QuotaStep `json:"steps"`  // the first one covers all that was needed
}

// QuotaStep is a quota and for how long more was needed.
type QuotaStep struct {
	Quota   uint64 `json:"quota"`
	Minutes int    `json:"minutes"`
}

// quotaNeededDays is how far quotaNeeded looks back.
const quotaNeededDays = 30

// quotaNeeded is nil for items that count no seats, and for those of which no seat was needed.
func (a *shared) quotaNeeded(ctx context.Context, cat *catalog.Catalog, i *catalog.Item) (*QuotaNeeded, error) {
	return a.quotaNeededIn(ctx, cat, i, quotaNeededDays)
}

// quotaNeededIn looks back so many days, at most historyDays.
func (a *shared) quotaNeededIn(
	ctx context.Context, cat *catalog.Catalog, i *catalog.Item, days int,
) (*QuotaNeeded, error) {
	if !i.TakesSeats() {
		return nil, nil
	}
	grain, refused := engine.Hour, "each from its first refusal until it was served or had not asked for "+lasting(int(patience(i)/60))
	if i.ChargeWay.BySlot() {
		grain, refused = engine.Slot, "each in the three minutes in which it asked"
	}
	first, last := grain.At(a.now()-int64(days)*86400), grain.At(a.now())
	lines, err := a.series(ctx, span{measure: engine.Concurrency, grain: grain, scope: engine.Scope{Item: i.Ordinal}, first: first, last: last})
	if err != nil {
		return nil, err
	}
	needed := lines[0].Values
	if i.ChargeWay.BySlot() {
		err = a.addAttempts(ctx, cat, i, needed, first)
	} else {
		err = a.addWaits(ctx, cat, i, needed, first)
	}
	if err != nil {
		return nil, err
	}
	each := int(grain.Seconds() / 60)
	steps := forecast.QuotaNeeded(needed, 60/each, 8*60/each, 24*60/each, 7*24*60/each)
	if steps == nil {
		return nil, nil
	}
	e := &QuotaNeeded{Method: fmt.Sprintf("this is what was in use at the same time in the last %d days, and devices that were refused for lack of room, %s", days, refused)}
	var parts []string
	for n, s := range steps {
		e.Steps = append(e.Steps, QuotaStep{s.Quota, s.Over * each})
		if n > 0 {
			parts = append(parts, fmt.Sprintf("with %s, more were needed for %s", web.Number(s.Quota), lasting(s.Over*each)))
		}
	}
	e.Text = strings.Join(append([]string{web.Number(steps[0].Quota) + " would have been enough for all"}, parts...), "; ")
	return e, nil
}

// lasting is a number of minutes as people say it.
func lasting(minutes int) string {
	switch {
	case minutes < 120:
		return web.Plural(minutes, "minute", "minutes")
	case minutes < 2*24*60:
		return web.Plural((minutes+30)/60, "hour", "hours")
	}
	return web.Plural((minutes+12*60)/(24*60), "day", "days")
}
