package admin

import (
	"context"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
)

// outlook is when an item runs out, as it looked at a time.
type outlook struct {
	at int64 // unix seconds
	forecast.Outlook
}

// outlookSeconds is how long an outlook counts. Of a cluster, the node that leads makes them, every day.
const outlookSeconds = 2 * 86400

// lastForecast is the forecast of an item by the last evaluation of alerts, nil if there is
// none: lists of items have no time to make them all.
func (a *shared) lastForecast(i *catalog.Item) *Forecast {
	last, ok := a.outlooks.Load(i.Ordinal)
	if !ok || i.Removed || i.Revoked || a.now() >= i.Expiry {
		return nil
	}
	o := last.(outlook)
	if _, left := spentOf(i); left == 0 || a.now()-o.at > outlookSeconds {
		return nil
	}
	return forecastView(i, o.Outlook, o.at)
}

// canRunOut says whether something of an item can run out.
func canRunOut(i *catalog.Item) bool { return i.ChargeWay.Metered() || i.TakesSeats() }

// spentOf is what runs out of an item, as far as it is spent, and what is left of it without tolerance: uses, seats, or
// slots of the overuse budget.
func spentOf(i *catalog.Item) (spent, left uint64) {
	of := i.Quota
	switch {
	case i.ChargeWay.Metered():
		spent = i.Usage.Uses.Load() + i.Usage.SetAside.Load() + i.Usage.NotReported.Load() - i.Usage.Withdrawn.Load()
	case i.ChargeWay.BySlot():
		spent, of = i.Usage.Overuse.Load(), i.OveruseSlots()
	default:
		spent = i.Usage.Held.Load()
	}
	return spent, of - min(of, spent)
}

// outlookOf says when an item runs out; enough is false if there is too little history.
func (a *shared) outlookOf(ctx context.Context, i *catalog.Item) (o forecast.Outlook, enough bool, err error) {
	_, left := spentOf(i)
	switch {
	case i.ChargeWay.Metered():
		daily, err := a.daily(ctx, i, engine.Uses, forecast.DaysMax)
		o, enough = forecast.RunOut(daily, left)
		return o, enough, err
	case i.ChargeWay.BySlot():
		daily, err := a.overuse(ctx, i)
		o, enough = forecast.Spent(daily, left)
		return o, enough, err
	}
	daily, err := a.daily(ctx, i, engine.Concurrency, 400)
	o, enough = forecast.Full(daily, i.Quota)
	return o, enough, err
}

// fullAtPeaks says that all seats of an item are held at the busiest times already.
func fullAtPeaks(i *catalog.Item, o forecast.Outlook) bool {
	return wordsOf(i) == &seatWords && o.Days == 0
}

// daily is a measure of an item on each of so many days until yesterday.
func (a *shared) daily(ctx context.Context, i *catalog.Item, measure engine.Measure, days uint32) ([]uint64, error) {
	today := engine.Day.At(a.now())
	lines, err := a.series(ctx, span{measure: measure, grain: engine.Day, scope: engine.Scope{Item: i.Ordinal}, first: today - days, last: today - 1})
	daily := make([]uint64, days)
	for _, line := range lines { // uses have one for each module
		for day, n := range line.Values {
			daily[day] += n
		}
	}
	return daily, err
}

// overuseDays is for how many whole days single slots are known.
const overuseDays = historyDays - 1

// overuse is what an item used above its quota on each day until yesterday, since it was first used.
func (a *shared) overuse(ctx context.Context, i *catalog.Item) ([]uint64, error) {
	today, slots := engine.Day.At(a.now()), engine.Slot.At(86400)
	lines, err := a.series(ctx, span{measure: engine.Concurrency, grain: engine.Slot, scope: engine.Scope{Item: i.Ordinal}, first: (today - overuseDays) * slots, last: today*slots - 1})
	if err != nil {
		return nil, err
	}
	var daily []uint64
	for day := range slices.Chunk(lines[0].Values, int(slots)) {
		if daily == nil && slices.Max(day) == 0 {
			continue
		}
		over := uint64(0)
		for _, n := range day {
			over += max(n, i.Quota) - i.Quota
		}
		daily = append(daily, over)
	}
	return daily, nil
}
