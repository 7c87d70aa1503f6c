package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/forecast"
)

// The peak of the demand for seats, and what it says about the need [STAT-7].

const kindsMethod = "The number is too low if devices gave up, since the server can't know how long they would have " +
	"worked. It is too high if waiting devices piled up: with more seats, some would have finished earlier"

// peak is the most seats that some items needed together on some days.
type peak struct {
	items       []*catalog.Item // a pool, and its former members
	overlapping []*catalog.Item // see [Reader.overlapping]
	seats       uint64

	tooLow, tooHigh bool
	// suspects are the days with the peak, if each of them had a shortage. [Reader.kindOf] looks at them more closely.
	suspects []uint32
}

// peak reads the days from first to last.
func (r *Reader) peak(items, overlapping []*catalog.Item, first, last uint32) *peak {
	daily := r.neededByDay(items, first, last)
	p := &peak{items: items, overlapping: overlapping, seats: highest(daily)}
	p.tooHigh = len(overlapping) > 0 || r.sharedBeforeCounting(items, first, last)
	refusals := r.refusalsOf(items, engine.Day, first-1, last)
	short := sum(refusals[1:]) > 0
	p.tooLow = short && (r.gaveUp(items, first, last) || hasShares(r.cat, items)) ||
		slices.ContainsFunc(items, func(i *catalog.Item) bool { return r.whyUnknown(i, first, last) != "" })
	if len(overlapping) > 0 { // with another quota, other devices would have gone to those items
		p.tooLow = p.tooLow || short || sum(r.refusalsOf(overlapping, engine.Day, first, last)) > 0
	}
	if sum(refusals) > 0 && items[0].ChargeWay.Leased() { // other seats are held for days, however late they begin
		p.suspects = suspects(daily, refusals, first)
	}
	return p
}

// suspects finds the days with the peak. refusals begin a day earlier than daily.
func suspects(daily, refusals []uint64, first uint32) (days []uint32) {
	most := highest(daily)
	for at, seats := range daily {
		switch {
		case seats < most || at > 0 && daily[at-1] == most && refusals[at+1] == 0: // the peak may have lasted overnight
		case refusals[at]+refusals[at+1] == 0:
			return nil
		default:
			days = append(days, first+uint32(at))
		}
	}
	return days
}

// neededByDay reads the days from first to last. Items that were counted apart may have had their peaks at different
// hours, so it adds several items up by the hour, as far as hours are kept.
func (r *Reader) neededByDay(items []*catalog.Item, first, last uint32) []uint64 {
	daily, from := r.neededIn(items, engine.Day, first, last), first
	if len(items) == 1 {
		return daily
	}
	for _, gap := range r.history.Gaps(engine.Concurrency, engine.Hour, first*24, last*24+23) {
		from = gap.Last/24 + 1
	}
	if from <= last {
		for at, hours := range slices.Collect(slices.Chunk(r.neededIn(items, engine.Hour, from*24, last*24+23), 24)) {
			daily[int(from-first)+at] = highest(hours)
		}
	}
	return daily
}

// refusalsOf adds up how often some items had no room in each interval. A wait counts as one refusal.
func (r *Reader) refusalsOf(items []*catalog.Item, g engine.Grain, first, last uint32) []uint64 {
	total := make([]uint64, last-first+1)
	for _, i := range items {
		total = addAligned(total, r.noRoom(engine.Scope{Item: i.Ordinal}, engine.ItemDenials, g, first, last))
	}
	return total
}

// gaveUp reports whether a device left a queue without a seat, or was refused and did not wait.
func (r *Reader) gaveUp(items []*catalog.Item, first, last uint32) bool {
	return slices.ContainsFunc(items, func(i *catalog.Item) bool {
		refusals := sum(r.noRoom(engine.Scope{Item: i.Ordinal}, engine.ItemDenials, engine.Day, first, last))
		waits := r.waitsIn(i, first, last+1)
		return waits == nil && refusals > 0 || waits != nil && (refusals > waits.Waits || waits.GivenUp > 0)
	})
}

// kindOf may read the use of all devices, so it is not called within [Reader.eachItem].
func (r *Reader) kindOf(p *peak) forecast.Kind {
	if len(p.suspects) > 0 && !p.tooHigh {
		p.tooHigh = !slices.ContainsFunc(p.suspects, func(day uint32) bool { return r.isReal(p, day) })
		p.suspects = nil
	}
	return forecast.KindOf(p.tooLow, p.tooHigh)
}
