package admin

import (
	"context"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/internal/web"
	"muster/license"
)

// The scans and pages of the past. The present ones come from catalog.Usage.Use [SOLD-3].

// useByDay is the use of an item on each day from one moment's until the day before another's.
func (a *shared) useByDay(ctx context.Context, i *catalog.Item, from, to time.Time) ([]quota.Use, error) {
	var parts [3][]uint64
	for n, measure := range []engine.Measure{engine.Uses, engine.NotReported, engine.Rejected} {
		var err error
		if parts[n], err = a.dailyIn(ctx, i, measure, from, to); err != nil {
			return nil, err
		}
	}
	days := make([]quota.Use, len(parts[0]))
	for day := range days {
		days[day] = quota.Use{Counted: parts[0][day], NotReported: parts[1][day], Rejected: parts[2][day]}
	}
	return days, nil
}

// useIn is the sum of useByDay.
func (a *shared) useIn(ctx context.Context, i *catalog.Item, from, to time.Time) (use quota.Use, err error) {
	days, err := a.useByDay(ctx, i, from, to)
	for _, day := range days {
		use.Counted += day.Counted
		use.NotReported += day.NotReported
		use.Rejected += day.Rejected
	}
	return use, err
}

// useEver is the use in an item's whole life. It includes the uses that older releases did not date.
func (a *shared) useEver(ctx context.Context, i *catalog.Item) (use quota.Use, err error) {
	err = a.Do(ctx, func(c *engine.Core) error {
		use = c.Ever(i.Ordinal).Use()
		return nil
	})
	return use, err
}

// useUnder is what would count against an item's quota if a revision gave it another period.
func (a *shared) useUnder(ctx context.Context, i *catalog.Item, period license.QuotaPeriod) (quota.Use, error) {
	switch period {
	case i.PeriodAt(a.now()):
		return i.Usage.Use(), nil
	case license.QuotaPeriod{}:
		return a.useEver(ctx, i)
	}
	return a.useIn(ctx, i, web.UnixTime(period.From), web.UnixTime(period.To))
}

// dailyUses are the scans or pages that are charged on each of so many days until yesterday.
func (a *shared) dailyUses(ctx context.Context, i *catalog.Item, days int) (used []uint64, err error) {
	today := web.UnixTime(a.now())
	uses, err := a.useByDay(ctx, i, today.AddDate(0, 0, -days), today)
	for _, use := range uses {
		used = append(used, use.Used())
	}
	return used, err
}
