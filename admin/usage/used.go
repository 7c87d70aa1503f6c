package usage

import (
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/forecast"
	"muster/internal/quota"
	"muster/license"
)

// Past use. Current use comes from catalog.Usage.Use [SOLD-3].

// byDay is a measure on each day from first on. Other days have 0.
type byDay struct {
	first  uint32
	values []uint64
}

// in returns the stored values between two days; to is excluded.
func (d byDay) in(from, to uint32) []uint64 {
	from, to = max(from, d.first), min(to, d.first+uint32(len(d.values)))
	if from >= to {
		return nil
	}
	return d.values[from-d.first : to-d.first]
}

func sum(values []uint64) (total uint64) {
	for _, v := range values {
		total += v
	}
	return total
}

func highest(values []uint64) uint64 {
	if len(values) == 0 {
		return 0
	}
	return slices.Max(values)
}

// itemPast is the use of an item by day. It is read once; reports and forecasts are computed from it outside the
// decider. Its methods take a first day and the day after the last.
type itemPast struct {
	*timeline
	item *catalog.Item

	ever                           quota.Use // includes the uses that older releases did not date
	counted, notReported, rejected byDay     // of scans and pages
	ranOut                         byDay     // likewise: the refusals for lack of quota
	peaks                          byDay     // of other items
	overuse                        []uint64  // of items that count by slot; see [Reader.overuse]
}

// past reads the days of an item from first on, and at least those that its forecast needs.
func (r *Reader) past(i *catalog.Item, first uint32) *itemPast {
	p := &itemPast{timeline: &r.timeline, item: i}
	if !i.ChargeWay.Metered() {
		p.peaks = r.peaks(i, min(first, r.today()-seatHistoryDays))
		if i.ChargeWay.BySlot() && remaining(i) > 0 {
			p.overuse = r.overuse(p)
		}
		return p
	}
	first = min(first, r.today()-forecast.DaysMax)
	p.ever = r.useEver(i)
	p.counted = r.daysOfTotal(i, engine.Uses, first, func() uint64 { return r.useEver(i).Counted })
	p.ranOut = r.ranOut(i, p.counted.first)
	if p.ever.NotReported > 0 {
		p.notReported = r.daysOfTotal(i, engine.NotReported, first, func() uint64 { return r.useEver(i).NotReported })
	}
	if p.ever.Rejected > 0 {
		p.rejected = r.daysOfTotal(i, engine.Rejected, 0, func() uint64 { return r.useEver(i).Rejected })
	}
	return p
}

// ranOut reads an item's refusals from a day on. It leaves out the months in which only caps and reserves refused.
func (r *Reader) ranOut(i *catalog.Item, first uint32) byDay {
	first = min(first, r.today())
	d := byDay{first, r.noRoom(engine.Scope{Item: i.Ordinal}, engine.ItemDenials, engine.Day, first, r.today())}
	r.Do(func(c *engine.Core) {
		for at, n := range d.values {
			if n > 0 && c.Shortages(i.Ordinal, engine.DayPeriod(first+uint32(at)).Start(), 1).OverQuota == 0 {
				d.values[at] = 0
			}
		}
	})
	return d
}

func (r *Reader) useEver(i *catalog.Item) (use quota.Use) {
	r.Do(func(c *engine.Core) { use = c.Ever(i.Ordinal).Use() })
	return use
}

// peaks reads the most in use on each day from first until today. Days before the server's beginning are read only
// if they may have values, after the clock was set back.
func (r *Reader) peaks(i *catalog.Item, first uint32) byDay {
	read := func(from uint32) byDay {
		return byDay{from, r.values(engine.Scope{Item: i.Ordinal}, engine.Concurrency, engine.Day, from, r.today())}
	}
	d := read(max(first, engine.Day.At(r.beginning)))
	firstImport := engine.Day.At(r.beginning + engine.LateSeconds)
	if d.first > first && (i.License.Imported > r.now || highest(d.in(0, firstImport)) > 0) {
		return read(first)
	}
	return d
}

// daysOfTotal reads days backwards from today, at most to the day first. It stops when they add up to their total,
// because most items are younger than that. If the total grows meanwhile, it reads on to the server's beginning.
func (r *Reader) daysOfTotal(i *catalog.Item, m engine.Measure, first uint32, total func() uint64) byDay {
	const daysAtOnce = 48
	d := byDay{first: r.today() + 2} // a device's clock may be in tomorrow
	before, found := total(), uint64(0)
	for d.first > first && (found < before || found < total() && d.first > engine.Day.At(r.beginning)) {
		from := d.first - min(max(daysAtOnce, uint32(len(d.values))/2), d.first-first)
		earlier := r.values(engine.Scope{Item: i.Ordinal}, m, engine.Day, from, d.first-1)
		found += sum(earlier)
		d = byDay{from, append(earlier, d.values...)}
	}
	// The uses of a device license may be dated ahead, and count in the period of their day.
	next, end := r.today()+2, engine.Day.At(i.PeriodAt(r.now).To)
	if found < before {
		end = max(end, next+366) // a revision may make the period a year
	}
	if end > next && found < total() {
		d.values = append(d.values, r.values(engine.Scope{Item: i.Ordinal}, m, engine.Day, next, end-1)...)
	}
	return d
}

// overuseDays is for how many whole days single slots are kept.
const overuseDays = HistoryDays - 1

// overuse is what an item used above its quota on each known day until yesterday, since it was first used.
func (r *Reader) overuse(p *itemPast) (daily []uint64) {
	for day := p.knownFrom(engine.Slot, r.today()-overuseDays, r.today()); day < r.today(); day++ {
		peak, over := p.usedIn(day, day+1), uint64(0)
		if peak > p.item.Quota {
			over = r.overuseOn(p.item, day)
		}
		if peak > 0 || daily != nil {
			daily = append(daily, over)
		}
	}
	return daily
}

// overuseOn reads only the slots of hours whose peak was above the quota.
func (r *Reader) overuseOn(i *catalog.Item, day uint32) (over uint64) {
	scope, slots := engine.Scope{Item: i.Ordinal}, engine.Slot.At(3600)
	for hour, peak := range r.values(scope, engine.Concurrency, engine.Hour, day*24, day*24+23) {
		if peak <= i.Quota {
			continue
		}
		first := (day*24 + uint32(hour)) * slots
		for _, n := range r.values(scope, engine.Concurrency, engine.Slot, first, first+slots-1) {
			over += quota.Above(n, i.Quota)
		}
	}
	return over
}

// knownFrom is the day after the last gap in the item's use between two days, or from if there is none.
func (p *itemPast) knownFrom(g engine.Grain, from, to uint32) uint32 {
	measure, perDay := engine.Concurrency, g.At(calendar.DaySeconds)
	if p.item.ChargeWay.Metered() {
		measure = engine.Uses
	}
	for _, gap := range p.gaps(measure, g, max(from*perDay, g.At(max(p.item.Start, 0))), to*perDay-1) {
		from = max(from, gap.Last/perDay+1)
	}
	return from
}

func (p *itemPast) known(from, to uint32) bool { return p.knownFrom(engine.Day, from, to) == from }

func (p *itemPast) useIn(from, to uint32) quota.Use {
	return quota.Use{
		Counted: sum(p.counted.in(from, to)), NotReported: sum(p.notReported.in(from, to)),
		Rejected: sum(p.rejected.in(from, to)),
	}
}

// usedIn is the charged scans or pages, or the most in use at a time.
func (p *itemPast) usedIn(from, to uint32) uint64 {
	if p.item.ChargeWay.Metered() {
		return p.useIn(from, to).Used()
	}
	return highest(p.peaks.in(from, to))
}

// daily is usedIn for each of so many days until yesterday. It begins after the last gap, and may leave out days
// before the first use.
func (p *itemPast) daily(days uint32) []uint64 {
	today := p.today()
	first := p.knownFrom(engine.Day, today-days, today)
	if !p.item.ChargeWay.Metered() {
		return p.peaks.in(first, today)
	}
	used := make([]uint64, max(len(p.counted.in(first, today)), len(p.notReported.in(first, today))))
	for i := range used {
		day := today - uint32(len(used)-i)
		used[i] = p.usedIn(day, day+1)
	}
	return used
}

// UseIn is what would count against an item's quota in a period; the zero period is the item's whole life.
func (r *Reader) UseIn(i *catalog.Item, period license.QuotaPeriod) quota.Use {
	if period == (license.QuotaPeriod{}) {
		return r.useEver(i)
	}
	from := engine.Day.At(period.From)
	return r.past(i, from).useIn(from, engine.Day.At(period.To))
}
