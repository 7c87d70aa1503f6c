package admin

import (
	"context"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/web"
	"muster/license"
)

const suggestedMethod = "The suggested quota covers the seats that were needed in the last 30 days, or the scans and " +
	"pages of a year: as many as in the last year, or more if the last 90 days were busier. " +
	"Seats that will run out get room for the growth of a year"

// The present pace of scans and pages is that of the last paceDays, or of at least paceDaysMin since the first use.
const paceDays, paceDaysMin = 90, 14

// suggested is the quota to order next for an item, 0 if that is not known. refused says that devices found no room
// lately. runsOut says that the forecast ends before the license does.
func (a *shared) suggested(ctx context.Context, cat *catalog.Catalog, i *catalog.Item, refused, runsOut bool) (uint64, error) {
	need, err := a.presentNeed(ctx, cat, i, refused)
	if err != nil || !runsOut || !i.TakesSeats() || i.ChargeWay.BySlot() {
		return need, err
	}
	daily, err := a.daily(ctx, i, engine.Concurrency, seatHistoryDays)
	return max(need, i.Quota, forecast.Level(daily, 365)), err
}

// presentNeed is the quota that recent use needs. It reads the records of devices only if some were refused.
func (a *shared) presentNeed(ctx context.Context, cat *catalog.Catalog, i *catalog.Item, refused bool) (uint64, error) {
	switch {
	case i.ChargeWay.Metered():
		daily, err := a.dailyUses(ctx, i, 365)
		if leftOf(i) == 0 { // the days since then say nothing about the need
			for len(daily) > 0 && daily[len(daily)-1] == 0 {
				daily = daily[:len(daily)-1]
			}
		}
		if i.Every == license.EveryMonth {
			return usesFor(31, daily), err
		}
		return usesFor(365, daily), err
	case !i.TakesSeats():
		return 0, nil
	case refused:
		needed, err := a.quotaNeeded(ctx, cat, i)
		if needed == nil {
			return 0, err
		}
		return needed.Steps[0].Quota, err
	}
	now := web.UnixTime(a.now())
	daily, err := a.dailyIn(ctx, i, engine.Concurrency, now.AddDate(0, 0, -quotaNeededDays), now.AddDate(0, 0, 1))
	return slices.Max(daily), err
}

// usesFor is what so many days will need, rounded up to two digits; 0 with too little history.
func usesFor(days int, daily []uint64) uint64 {
	first := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 })
	if first < 0 || len(daily)-first < paceDaysMin {
		return 0
	}
	lately := daily[max(first, len(daily)-paceDays):]
	need := max(sum(daily[max(len(daily)-days, 0):]), sum(lately)*uint64(days)/uint64(len(lately)))
	unit := uint64(1)
	for need/unit >= 100 {
		unit *= 10
	}
	return (need + unit - 1) / unit * unit
}
