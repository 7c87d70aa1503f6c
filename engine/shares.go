package engine

import "muster/engine/catalog"

// itemState is what the decider derives for an item: who holds seats until
// when, project by project. It is rebuilt at start and never stored.
type itemState struct {
	ordinal  uint32
	shares   []*share // by project ordinal, nil: never used there
	held     uint64   // seats, by weight, of all shares
	peak     uint64   // most held at a time in the hour under way
	disputed uint64   // scans or pages that are not decided yet [SCAN-3]
	account           // its life.Counted is a copy of the item's counter, made before each reading
	settled  bool     // a credit or a rejection has changed it since readers were shown the item last

	period days // in which the quota counts, if it starts again [PER-1]
	queued bool // devices have waited for it at some time [WAIT-1]

	usage   *catalog.Usage
	touched bool
	counted uint64 // of all that its totals count, when readers were shown it last
	used    bool   // something was counted since the ledger closed a minute
}

// share is what is used of an item through one project [PRJ-7].
type share struct {
	expiries
	of *itemState
	account
	peak  uint64 // most held at a time in the hour under way
	among int    // place in holding.held + 1, 0: no seats are held

	usage *catalog.ShareUsage
}

// shares is what the decider derives of all items.
type shares struct {
	*state
	items   []*itemState // by ordinal
	touched []*itemState // those that readers have not been shown yet
	held    []*share     // those of which seats are held
	passed  uint32       // second that time has passed up to, for seats
	moved   uint64       // seats that were taken or became free
}

func (h *shares) itemState(ordinal uint32) *itemState {
	for uint32(len(h.items)) <= ordinal {
		catalog.MustBeOrdinal(ordinal)
		h.items = append(h.items, nil)
	}
	if h.items[ordinal] == nil {
		h.items[ordinal] = &itemState{ordinal: ordinal, usage: &catalog.Usage{}}
		h.touch(h.items[ordinal])
	}
	return h.items[ordinal]
}

// touch marks an item's numbers to be published with the batch.
func (h *shares) touch(st *itemState) {
	if !st.touched {
		st.touched = true
		h.touched = append(h.touched, st)
	}
}

// forgetSeats begins the states of items again, before seats are counted again.
// Where readers see their numbers stays.
func (h *shares) forgetSeats() {
	h.held = h.held[:0]
	for _, st := range h.items {
		if st != nil {
			*st = itemState{ordinal: st.ordinal, usage: st.usage, touched: st.touched}
			h.touch(st)
		}
	}
}

func (h *shares) usage(ordinal uint32) *catalog.Usage { return h.itemState(ordinal).usage }

// share returns the item's share of a project, made when there is none.
func (h *shares) share(item, project uint32) *share {
	st := h.itemState(item)
	for uint32(len(st.shares)) <= project {
		catalog.MustBeOrdinal(project)
		st.shares = append(st.shares, nil)
	}
	if st.shares[project] == nil {
		st.shares[project] = &share{of: st, usage: &catalog.ShareUsage{}}
		st.showShares()
	}
	return st.shares[project]
}

// showShares makes the usage of all shares known to readers.
func (st *itemState) showShares() {
	shown := make([]*catalog.ShareUsage, len(st.shares))
	for p, sh := range st.shares {
		if sh != nil {
			shown[p] = sh.usage
		}
	}
	st.usage.ShowShares(shown)
}

// publish copies the numbers to where readers see them. uses are those of the item's whole life.
func (st *itemState) publish(uses uint64) {
	st.touched = false
	st.life.Counted = uses
	now := st.use(st.period)
	st.usage.AllUses.Store(uses)
	st.usage.PeriodFrom.Store(int64(st.period.first) * 86400)
	st.usage.Uses.Store(now.Counted)
	st.usage.NotReported.Store(now.NotReported)
	st.usage.Withdrawn.Store(now.Rejected)
	st.usage.Held.Store(st.held)
	st.usage.Disputed.Store(st.disputed)
	st.usage.SetAside.Store(st.setAside)
	for _, sh := range st.shares {
		if sh == nil {
			continue
		}
		counted := sh.use(st.period).Counted
		sh.usage.Uses.Store(counted)
		sh.usage.Credit.Store(sh.taken(st.period) - counted)
		sh.usage.Held.Store(sh.held)
	}
}

// shareOf is the same for reading: nil if there is none.
func (st *itemState) shareOf(project uint32) *share {
	if project >= uint32(len(st.shares)) {
		return nil
	}
	return st.shares[project]
}

// seatEnds tells the counts of held seats that seats of a weight, which may be
// negative, are held until end.
func (h *shares) seatEnds(item, project, end uint32, weight int32) {
	sh := h.share(item, project)
	before := sh.held
	sh.advance(h.passed)
	sh.expiries.add(end, weight)
	h.changeHeld(sh, before)
}

// changeHeld follows a change of the number of seats that are held of a share.
func (h *shares) changeHeld(sh *share, before uint64) {
	if sh.held == before {
		return
	}
	sh.of.held += sh.held - before
	h.moved += max(sh.held, before) - min(sh.held, before)
	h.touch(sh.of)
	switch {
	case before == 0:
		h.held = append(h.held, sh)
		sh.among = len(h.held)
	case sh.held == 0:
		last := h.held[len(h.held)-1]
		h.held[sh.among-1], last.among = last, sh.among
		h.held, sh.among = h.held[:len(h.held)-1], 0
	}
}

// pass lets time pass for all seats that are held, once a second.
func (h *shares) pass() {
	if h.second == h.passed {
		return
	}
	h.passed = h.second
	for i := len(h.held) - 1; i >= 0; i-- { // backwards: the last one takes the place of one that goes
		sh := h.held[i]
		before := sh.held
		sh.advance(h.second)
		h.changeHeld(sh, before)
	}
}

// countSeat enters a seat that was loaded.
func (h *shares) countSeat(s *seat) {
	if s.item != 0 {
		h.seatEnds(s.item, uint32(s.project), s.activeUntil, s.occupies())
	}
}

// indexShares sums up what each project used of each item.
func (c *Core) indexShares() {
	for n := range c.counterTable.Rows() {
		r := c.counter(n)
		switch k := r.key; {
		case k.span == spanTotal && k.project != 0 && k.item != 0:
			c.shares.share(k.item, k.project).life.Counted += r.values[valueUses]
		case k.span == spanDisputed && k.project == 0:
			c.shares.itemState(k.item).disputed = r.values[disputedOpen]
		case k.span == spanQueue:
			c.shares.itemState(k.item).queued = true
		case k.span == spanCredit && k.project != 0:
			c.shares.share(k.item, k.project).loadCredits(&r.values)
		case k.span == spanCredit:
			st := c.shares.itemState(k.item)
			st.loadCredits(&r.values)
			st.settled = true
		}
	}
}

// used is what counts against a share or, for share nil, against nothing: seats
// held, or scans and pages.
func (sh *share) used(i *catalog.Item) uint64 {
	switch {
	case sh == nil:
		return 0
	case i.TakesSeats():
		return sh.held
	}
	return sh.taken(sh.of.period)
}

// used is what counts against the item's quota.
func (c *Core) used(i *catalog.Item) uint64 {
	if i.TakesSeats() {
		return c.shares.itemState(i.Ordinal).held
	}
	st := c.shares.itemState(i.Ordinal)
	st.life.Counted = c.counters.value(counterKey{item: i.Ordinal}, valueUses)
	return st.taken(st.period)
}

// raisePeaks notes how many seats are held of an item whose use is its held seats [STAT-1].
func (c *Core) raisePeaks(item *catalog.Item, project uint32) {
	if !item.TakesSeats() || c.countsBySlot(item) {
		return
	}
	st, sh := c.shares.itemState(item.Ordinal), c.shares.share(item.Ordinal, project)
	if st.held > st.peak {
		st.peak = st.held
		c.raise(0, item.Ordinal, Hour.At(c.now), st.held)
	}
	if sh.held > sh.peak {
		sh.peak = sh.held
		c.raise(project, item.Ordinal, Hour.At(c.now), sh.held)
	}
}

// turnHour begins the peaks of a new hour with what is held from the one before.
func (c *Core) turnHour() {
	hour := Hour.At(c.now)
	if hour == c.hour {
		return
	}
	c.hour = hour
	for _, item := range c.catalog.Items {
		if item == nil {
			continue
		}
		st := c.shares.itemState(item.Ordinal)
		st.peak = 0
		for project, sh := range st.shares {
			if sh != nil {
				sh.peak = 0
				c.raisePeaks(item, uint32(project))
			}
		}
	}
}

// raise raises the most of an hour, and of its day, to n.
func (c *Core) raise(project, item, hour uint32, n uint64) {
	e := peakEffect{project: project, item: item, hour: hour, n: n}
	e.find(c)
	if !c.below(e.inHour, n) && !c.below(e.inDay, n) {
		return
	}
	c.body = e.append(c.body)
	e.apply(c)
}

func (s *state) below(x cell, n uint64) bool {
	return x.row != noRow && s.counter(x.row).values[x.at] < n
}

// expiries counts, for one item, the seats that are held and when each of them
// ends, so that a seat is free in the very second its time passes [DEV-2]
// without looking at any row. It is derived from the seats and never stored.
//
// Reports refresh seats all the time, so nearly all ends lie in the newest few
// minutes: those seconds are a ring, the seconds left behind by silent devices
// are a map.
type expiries struct {
	held  uint64 // seats, by weight, with now < activeUntil
	now   uint32 // seconds up to here have passed
	top   uint32 // newest second in the ring; the ring covers (top-len, top]
	ring  [ringSeconds]uint32
	older map[uint32]uint32
}

const ringSeconds = 1024 // a slot and a day's jitter fit several times

// add counts a seat of a weight that is held until the second end; a negative
// weight takes one back that was added with the same end.
func (x *expiries) add(end uint32, weight int32) {
	if end <= x.now {
		return // it ended, or has ended by itself
	}
	x.held += uint64(int64(weight))
	x.shift(end, uint32(weight))
}

// shift adds delta to the count of the second end.
func (x *expiries) shift(end, delta uint32) {
	if end > x.top {
		x.raise(end)
	}
	if x.top-end < ringSeconds {
		x.ring[end%ringSeconds] += delta
		return
	}
	if x.older == nil {
		x.older = make(map[uint32]uint32)
	}
	if n := x.older[end] + delta; n == 0 {
		delete(x.older, end)
	} else {
		x.older[end] = n
	}
}

// raise moves the ring's newest second up to top; seconds that fall out of the
// ring move to the map.
func (x *expiries) raise(top uint32) {
	steps := min(top-x.top, ringSeconds)
	for s := range steps {
		second := x.top - ringSeconds + 1 + s // falls out
		cell := &x.ring[second%ringSeconds]
		if *cell != 0 {
			if x.older == nil {
				x.older = make(map[uint32]uint32)
			}
			x.older[second] += *cell
			*cell = 0
		}
	}
	x.top = top
}

// advance lets time pass: seats whose end is at or before now are free.
func (x *expiries) advance(now uint32) {
	if now <= x.now {
		return
	}
	if now-x.now > uint32(len(x.older)) {
		x.sweepOlder(now)
	} else {
		for s := x.now + 1; s <= now; s++ {
			x.held -= uint64(x.older[s])
			delete(x.older, s)
		}
	}
	if x.top > x.now {
		first := max(x.now+1, x.top-min(x.top, ringSeconds-1))
		for s := first; s <= min(now, x.top); s++ {
			x.held -= uint64(x.ring[s%ringSeconds])
			x.ring[s%ringSeconds] = 0
		}
	}
	x.now = now
}

func (x *expiries) sweepOlder(now uint32) {
	for s, n := range x.older {
		if s <= now {
			x.held -= uint64(n)
			delete(x.older, s)
		}
	}
}
