package usage

import (
	"slices"

	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/license"
)

const suggestedMethod = "Suggested seats are those needed in the last 30 days, plus a year's growth if they will " +
	"run out. Items that serve the same requests share them. " +
	"Suggested scans and pages are those of the last year, or more if the last 90 days were busier " +
	"or the forecast is higher"

// The present pace of scans and pages is that of the last paceDays, or of at least paceDaysMin since the first use.
const paceDays, paceDaysMin = 90, 14

// suggested is the quota to order next for the item, 0 with too little use. known is false if a part of its history
// is lost. seats is nil for an item without seats. runsOut says that the forecast ends before the license.
func (p *itemPast) suggested(seats *demand, runsOut bool) (need uint64, known bool) {
	i := p.item
	switch {
	case i.ChargeWay.Metered():
		need, known = p.usesNeeded()
	case !i.TakesSeats():
		return 0, true
	default:
		need, known = seats.partOf(i, p.now), seats.unknown == ""
	}
	if !known {
		return 0, false
	}
	if runsOut && i.TakesSeats() && !i.ChargeWay.BySlot() {
		need = max(need, i.Quota, forecast.Level(p.daily(seatHistoryDays), 365))
	}
	return need, true
}

// usesNeeded is the quota of scans or pages that recent use needs.
func (p *itemPast) usesNeeded() (need uint64, known bool) {
	daily, days := p.daily(forecast.DaysMax), 365
	if remaining(p.item) == 0 { // the days after the quota ran out say nothing about the need
		for len(daily) > 0 && daily[len(daily)-1] == 0 {
			daily = daily[:len(daily)-1]
		}
	}
	if p.item.Every == license.EveryMonth {
		days = 31
	}
	need = usesFor(days, daily)
	if need > 0 {
		need = max(need, p.usesOfPeriod(daily))
	}
	return need, p.known(p.today()-uint32(max(days, paceDays)), p.today())
}

// usesOfPeriod estimates the uses of the whole present period of a quota that starts again; 0 for other quotas.
func (p *itemPast) usesOfPeriod(daily []uint64) uint64 {
	next := p.item.NextPeriod(p.now)
	if next == 0 {
		return 0
	}
	rest := forecast.Amount(daily, int((next-p.now)/calendar.DaySeconds))
	return forecast.RoundUp(p.item.Usage.Use().Used() + rest)
}

// usesFor estimates the uses in so many days, rounded up to two significant digits; 0 with too little history.
func usesFor(days int, daily []uint64) uint64 {
	first := slices.IndexFunc(daily, func(n uint64) bool { return n > 0 })
	if first < 0 || len(daily)-first < paceDaysMin {
		return 0
	}
	lately := daily[max(first, len(daily)-paceDays):]
	before, atPace := sum(daily[max(len(daily)-days, 0):]), sum(lately)*uint64(days)/uint64(len(lately))
	return forecast.RoundUp(max(before, atPace, forecast.Amount(daily, days)))
}
