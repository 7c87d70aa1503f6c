package usage

import (
	"math"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/protocol"
)

// Whether a peak counts devices that would have finished by then with enough seats [STAT-7]. No counter has that. It
// follows from how long the devices held their seats on that day.

// dayRuns is how devices used some items on one day. Times are seconds.
type dayRuns struct {
	devices, held uint64 // that held a seat, and for how long together
	// Of the devices that got no seat at once: the least that one worked for each refusal, and the most that one spent
	// on waiting and working.
	shortest, longest uint64
	// When the first and the last waiter came, in unix seconds, if each has run only once.
	firstCame, lastCame int64
}

// quickSeconds is the build-up of a shortage that the waiters' runs are assumed to outlast, if their sums allow it.
const quickSeconds = 3 * protocol.SlotSeconds

func (d *dayRuns) add(more *dayRuns) {
	d.devices, d.held = d.devices+more.devices, d.held+more.held
	d.shortest, d.longest = min(d.shortest, more.shortest), max(d.longest, more.longest)
	d.firstCame, d.lastCame = min(d.firstCame, more.firstCame), max(d.lastCame, more.lastCame)
}

func noRuns() *dayRuns { return &dayRuns{shortest: math.MaxUint64, firstCame: math.MaxInt64} }

// runsOf describes one device. A refused device counts as demand for patience seconds.
func runsOf(u *engine.DeviceUse, patience uint64) *dayRuns {
	d, refusals := noRuns(), max(u.Refusals, 1)
	d.held = u.HeldSeconds / max(u.Instances, 1)
	switch {
	case d.held > 0 && u.WaitedSeconds > 0:
		d.shortest, d.longest = d.held/refusals, d.held+u.WaitedSeconds
		d.firstCame = u.HeldUntil - int64(d.longest)
		d.lastCame = d.firstCame
	case d.held > 0 && u.Refusals > 0:
		d.shortest, d.longest = d.held/refusals, d.held+refusals*patience
	case u.WaitedSeconds > refusals*patience: // it may have wanted a seat for a shorter time than it waited
		d.shortest, d.longest = patience, u.WaitedSeconds
	}
	d.devices = min(d.held, 1)
	return d
}

// runsOn is nil if the day lacks the use of some devices.
func (r *Reader) runsOn(items []*catalog.Item, day uint32) *dayRuns {
	byItem, read := r.runs[day]
	if !read {
		byItem = r.readRuns(engine.DayPeriod(day))
		r.runs[day] = byItem
	}
	if byItem == nil {
		return nil
	}
	all := noRuns()
	for _, i := range items {
		if runs := byItem[i.Ordinal]; runs != nil {
			all.add(runs)
		}
	}
	return all
}

// readRuns adds up the runs of a day by item.
func (r *Reader) readRuns(day engine.UsePeriod) map[uint32]*dayRuns {
	var gap engine.UseGap
	r.Do(func(c *engine.Core) { gap = c.UseGapIn(day) })
	if gap != engine.NoUseGap {
		return nil
	}
	type ofProduct struct {
		uuid    [16]byte
		product string
	}
	devices := map[ofProduct][]engine.DeviceUse{}
	r.visitUse(day, nil, func(u *engine.DeviceUse) {
		if i := r.cat.ItemAt(u.Item); i != nil && i.ChargeWay.Leased() {
			devices[ofProduct{u.UUID, i.Product}] = append(devices[ofProduct{u.UUID, i.Product}], *u)
		}
	})
	r.EndTurn()
	byItem := map[uint32]*dayRuns{}
	for _, rows := range devices {
		u := merged(rows) // a refusal may count on one item, and the seat that follows on another
		if byItem[u.Item] == nil {
			byItem[u.Item] = noRuns()
		}
		byItem[u.Item].add(runsOf(&u, uint64(engine.PatienceSeconds(r.cat.ItemAt(u.Item)))))
	}
	return byItem
}

// merged adds up the rows of a device, under an item that has refused it.
func merged(rows []engine.DeviceUse) engine.DeviceUse {
	all := rows[0]
	for _, u := range rows[1:] {
		all.HeldSeconds += u.HeldSeconds
		all.WaitedSeconds += u.WaitedSeconds
		all.Refusals += u.Refusals
		all.Instances, all.HeldUntil = max(all.Instances, u.Instances), max(all.HeldUntil, u.HeldUntil)
		if u.Refusals > 0 {
			all.Item = u.Item
		}
	}
	return all
}

// isReal reports whether all devices of a day's peak would have worked at one time. Without the use of devices, it
// trusts a day on which no device waited.
func (r *Reader) isReal(p *peak, day uint32) bool {
	runs := r.runsOn(p.items, day)
	if runs == nil {
		return !slices.ContainsFunc(p.items, func(i *catalog.Item) bool { return r.waitsIn(i, day-1, day+1) != nil })
	}
	if before := r.runsOn(p.items, day-1); before != nil {
		runs.longest = max(runs.longest, before.longest)
	}
	from, to := r.buildUp(p, day, runs.longest)
	ranOnce := from <= runs.firstCame && runs.lastCame < to // else a waiter's time may include other runs
	return uint64(to-from) <= runs.shortest && (to-from <= quickSeconds || ranOnce) && !r.areBrief(runs, p.items, day)
}

// areBrief reports whether devices gave up on a day on which seats changed hands quickly. These devices would have
// finished while they still counted as demand.
func (r *Reader) areBrief(runs *dayRuns, items []*catalog.Item, day uint32) bool {
	var checkIns, seats uint64
	for _, i := range items {
		checkIns += r.values(engine.Scope{Item: i.Ordinal}, engine.Authorizations, engine.Day, day, day)[0]
		seats += r.values(engine.Scope{Item: i.Ordinal}, engine.Concurrency, engine.Day, day, day)[0]
	}
	renewals := runs.held/protocol.SlotSeconds + 2*runs.devices // a new device checks in again, as for its label
	starts := max(runs.devices, quota.Above(checkIns, renewals))
	return starts > seats && runs.held < starts*uint64(engine.PatienceSeconds(items[0])) && r.gaveUp(items, day, day)
}

// buildUp is the time from the start of a shortage to a day's peak, in unix seconds, widened to whole intervals.
// It looks back as far as a late device has stayed. Without a shortage, both are 0.
func (r *Reader) buildUp(p *peak, day uint32, longestStay uint64) (from, to int64) {
	g := r.finestGrain(p.items[0], day-1)
	if g == engine.Day {
		return 0, r.now
	}
	first, last := g.At(engine.DayPeriod(day-1).Start()), g.At(engine.DayPeriod(day+1).Start())-1
	needed, perDay := r.neededIn(p.items, g, first, last), int(last-first+1)/2
	at := perDay + slices.Index(needed[perDay:], highest(needed[perDay:]))
	firstHour, lastHour := (day-1)*24, day*24+23
	refusals, held := r.refusalsOf(p.items, engine.Hour, firstHour, lastHour), []uint64{}
	for _, i := range p.items {
		scope := engine.Scope{Item: i.Ordinal}
		held = addAligned(held, r.values(scope, engine.Concurrency, engine.Hour, firstHour, lastHour))
	}
	perHour, seconds := perDay/24, int(g.Seconds())
	for began := max(0, at-1-int(longestStay)/seconds); began <= at; began++ {
		hour := began / perHour
		// If the quota was raised in that hour, no interval may lie above the held seats.
		level := min(held[hour], quota.Above(highest(needed[hour*perHour:][:perHour]), 1))
		if refusals[hour] > 0 && needed[began] > level {
			return (int64(first) + int64(began)) * g.Seconds(), (int64(first) + int64(at) + 1) * g.Seconds()
		}
	}
	return 0, 0
}
