package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/license"
)

const suggestedMethod = "Suggested seats are the most that were needed since the period began or in the last 30 days, " +
	"plus a year's growth if they will run out. " + kindsMethod + ". " +
	"Suggested scans and pages are those of the last year, or more if the last 90 days were busier " +
	"or the forecast is higher. Days without quota count like the days before them. " +
	"Items that serve the same requests share the suggestion"

// The present pace of scans and pages is that of the last paceDays, or of at least paceDaysMin since the first use.
const paceDays, paceDaysMin = 90, 14

// suggest adds the quota to order next, for a report that begins on a day. With too little use, there is none.
func (r *ItemReport) suggest(f itemFacts, since uint32) {
	i, now := f.past.item, f.past.now
	switch {
	case f.uses != nil && r.noteKnown("suggested", f.uses.known(i)):
		need, kind := f.uses.of(i, since)
		r.share(need, f.uses.pool, i, now)
		r.SuggestedKind = kind
	case f.seats != nil && r.noteKnown("suggested", f.seats.unknown == ""):
		r.share(f.seats.toOrder, f.seats.pool, i, now)
		r.suggested, r.suggestedSince = f.seats.peak, f.seats.first
		if r.runsOut && !i.ChargeWay.BySlot() {
			r.Suggested = max(r.Suggested, i.Quota, forecast.Level(f.past.daily(seatHistoryDays), 365))
			r.SuggestedKind, r.suggested = forecast.Estimate, nil
		}
	}
	if r.Suggested == 0 {
		r.SuggestedKind, r.suggested = "", nil
	}
}

// share suggests the item's part of what its pool needs.
func (r *ItemReport) share(need uint64, pool []*catalog.Item, i *catalog.Item, now int64) {
	items := inForceWith(pool, i, now)
	r.Suggested = partOf(need, items, i)
	if len(items) > 1 {
		r.SharedBy = len(items)
	}
}

// usesNeed is the need for the scans or pages of a pool.
type usesNeed struct {
	pool  []*catalog.Item
	pasts []*itemPast // of the pool
	empty bool        // all members are used up since yesterday or earlier, and no other item takes over

	daily []uint64 // computed at its first use; see [dailyNeed]
	whole bool
}

// usesNeed reads the other members of an item's pool, once for all of them.
func (r *Reader) usesNeed(own *itemPast) *usesNeed {
	if n := r.needs[own.item.Ordinal]; n != nil {
		return n
	}
	n := &usesNeed{pool: r.cat.Pool(own.item), pasts: []*itemPast{own}}
	for _, member := range n.pool {
		if member.Ordinal != own.item.Ordinal {
			n.pasts, r.needs[member.Ordinal] = append(n.pasts, r.past(member, r.today())), n
		}
	}
	hasRoom := func(i *catalog.Item) bool { return remaining(i) > 0 }
	usedToday := func(p *itemPast) bool { return p.usedIn(r.today(), r.today()+1) > 0 }
	n.empty = !slices.ContainsFunc(n.pool, hasRoom) && !slices.ContainsFunc(n.pasts, usedToday) &&
		!slices.ContainsFunc(r.overlapping(n.pool), hasRoom)
	return n
}

// dailyNeed is the use of some items on each day until yesterday, as if their quotas had not run out. See
// [usesNeed] for empty, and [forecast.Uncut] for whole.
func dailyNeed(pasts []*itemPast, empty bool) (daily []uint64, whole bool) {
	var refusals []uint64
	for _, p := range pasts {
		daily = addAligned(daily, p.daily(forecast.DaysMax))
		refusals = addAligned(refusals, p.ranOut.in(0, p.today()))
	}
	ranOut := make([]bool, len(daily))
	for back := 1; back <= min(len(daily), len(refusals)); back++ {
		ranOut[len(daily)-back] = refusals[len(refusals)-back] > 0
	}
	first, end := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 }), len(daily)
	for end > 0 && daily[end-1] == 0 {
		end--
	}
	if empty && end < len(daily) && end-first >= paceDaysMin { // after a steady use, devices may have stopped asking
		ranOut[end] = true
	}
	return forecast.Uncut(daily, ranOut)
}

// suggestedDays is the time that a suggestion for an item covers.
func suggestedDays(i *catalog.Item) int {
	if i.Every == license.EveryMonth {
		return 31
	}
	return 365
}

// known is false if a part of the recent history is lost.
func (n *usesNeed) known(i *catalog.Item) bool {
	return !slices.ContainsFunc(n.pasts, func(p *itemPast) bool {
		return !p.known(p.today()-uint32(max(suggestedDays(i), paceDays)), p.today())
	})
}

// of is the need for the time of an item's suggestion. It covers each of the item's periods since a day.
func (n *usesNeed) of(i *catalog.Item, since uint32) (uint64, forecast.Kind) {
	if n.daily == nil {
		n.daily, n.whole = dailyNeed(n.pasts, n.empty)
	}
	days := suggestedDays(i)
	if !n.whole {
		return sum(n.daily[max(0, len(n.daily)-days):]), forecast.AtLeast
	}
	need := usesFor(days, n.daily)
	if need > 0 && i.Every != 0 {
		need = max(need, forecast.RoundUp(n.busiestPeriod(i, since)))
	}
	return need, forecast.Estimate
}

// busiestPeriod is the most that a period of a quota that starts again has needed since a day. The current period
// includes a forecast for its rest.
func (n *usesNeed) busiestPeriod(i *catalog.Item, since uint32) (most uint64) {
	now, today := n.pasts[0].now, n.pasts[0].today()
	daily := byDay{today - uint32(len(n.daily)), n.daily}
	for at := max(engine.DayPeriod(max(min(since, today), daily.first)).Start(), i.Start); at != 0 && at <= now; {
		period := i.PeriodAt(at)
		need := sum(daily.in(engine.Day.At(max(period.From, 0)), engine.Day.At(period.To)))
		if at = i.NextPeriod(at); at > now {
			need += forecast.Amount(n.daily, int((at-now)/calendar.DaySeconds))
			for _, p := range n.pasts {
				need += p.usedIn(today, engine.Day.At(period.To))
			}
		}
		most = max(most, need)
	}
	return most
}

// usesFor estimates the uses in so many days, rounded up to two significant digits; 0 with too little history.
func usesFor(days int, daily []uint64) uint64 {
	first := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 })
	if first < 0 || len(daily)-first < paceDaysMin {
		return 0
	}
	lately := daily[max(first, len(daily)-paceDays):]
	before, atPace := sum(daily[max(len(daily)-days, 0):]), sum(lately)*uint64(days)/uint64(len(lately))
	return forecast.RoundUp(max(before, atPace, forecast.Usual(lately, days), forecast.Amount(daily, days)))
}
