package engine

import (
	"sync/atomic"

	"muster/engine/catalog"
	"muster/internal/calendar"
)

// itemState is what the decider derives for an item: who holds seats until
// when, project by project. It is rebuilt at start and never stored.
type itemState struct {
	ordinal  uint32
	shares   []*share // of the projects through which it was used
	recent   *share   // found last
	held     uint64   // seats, by weight, of all shares
	peak     hourPeak
	demand   *itemDemand // see Core.demandOf
	reserves reserves
	disputed uint64 // scans or pages that are not decided yet [SCAN-3]
	account         // its life.Counted is a copy of the item's counter, made before each reading
	settled  bool   // a credit or a rejection has changed it since readers were shown the item last

	period       days // in which the quota counts, if it starts again [PER-1]
	nothingLater bool // no day after the period has a count, so the next one begins without a sum
	queued       bool // devices have waited for it at some time [WAIT-1]

	usage   *catalog.Usage
	touched bool
	counted uint64 // of all that its totals count, when readers were shown it last
	used    bool   // something was counted since the ledger closed a minute
}

// share is what is used of an item through one project [PRJ-7].
type share struct {
	expiries
	of      *itemState
	project uint32
	touched bool
	account
	peak  hourPeak
	among int // place in holding.held + 1, 0: no seats are held

	reserve, unused uint64 // see reserves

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

	byScope       map[Scope]*share
	all           []*share
	touchedShares []*share
	hour          uint32   // whose peaks are begun, see stats_peaks.go
	unopened      []*share // whose peak of that hour may not be written yet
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

// changed is called after each change of what is used through a share.
func (h *shares) changed(sh *share) {
	if sh.reserve != 0 {
		sh.countUnused()
	}
	if !sh.touched {
		sh.touched = true
		h.touchedShares = append(h.touchedShares, sh)
		h.touch(sh.of)
	}
}

// forgetSeats begins the states of items again, before seats are counted again.
// Where readers see their numbers stays.
func (h *shares) forgetSeats() {
	h.held = h.held[:0]
	for _, st := range h.items {
		if st != nil {
			*st = itemState{ordinal: st.ordinal, shares: st.shares, usage: st.usage, touched: st.touched}
			h.touch(st)
		}
	}
	for _, sh := range h.all {
		*sh = share{of: sh.of, project: sh.project, usage: sh.usage, touched: sh.touched}
		h.changed(sh)
	}
}

func (h *shares) usage(ordinal uint32) *catalog.Usage { return h.itemState(ordinal).usage }

// share returns the item's share of a project, made when there is none.
func (h *shares) share(item, project uint32) *share {
	st := h.itemState(item)
	if st.recent == nil || st.recent.project != project {
		st.recent = h.findShare(st, project)
	}
	return st.recent
}

func (h *shares) findShare(st *itemState, project uint32) *share {
	sh := h.byScope[Scope{project, st.ordinal}]
	if sh == nil {
		catalog.MustBeOrdinal(project)
		sh = &share{of: st, project: project, usage: st.usage.AddShare(project)}
		h.byScope[Scope{project, st.ordinal}], h.all, st.shares = sh, append(h.all, sh), append(st.shares, sh)
		h.changed(sh)
	}
	return sh
}

// publish copies the numbers to where readers see them. uses are those of the item's whole life.
func (st *itemState) publish(uses uint64) {
	st.touched = false
	st.life.Counted = uses
	now := st.use(st.period)
	show(&st.usage.AllUses, uses)
	st.usage.PeriodFrom.Store(int64(st.period.first) * calendar.DaySeconds)
	show(&st.usage.Uses, now.Counted)
	show(&st.usage.NotReported, now.NotReported)
	show(&st.usage.Withdrawn, now.Rejected)
	show(&st.usage.Held, st.held)
	show(&st.usage.Disputed, st.disputed)
	show(&st.usage.SetAside, st.setAside)
}

// publishShares does the same for the shares that have changed.
func (h *shares) publishShares() {
	for _, sh := range h.touchedShares {
		sh.touched = false
		counted := sh.use(sh.of.period).Counted
		show(&sh.usage.Uses, counted)
		show(&sh.usage.Credit, sh.taken(sh.of.period)-counted)
		show(&sh.usage.Held, sh.held)
	}
	h.touchedShares = h.touchedShares[:0]
}

// show stores a number for readers if it has changed: an atomic store costs many times as much as a load.
func show(to *atomic.Uint64, n uint64) {
	if to.Load() != n {
		to.Store(n)
	}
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
	sh.peak.enter(h.hour, before)
	sh.of.peak.enter(h.hour, sh.of.held)
	sh.of.held += sh.held - before
	h.moved += max(sh.held, before) - min(sh.held, before)
	h.changed(sh)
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
	for _, n := range c.counters.keys.totals[Scope{}] {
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

// used is what counts against a share: seats held, or scans and pages.
func (sh *share) used(i *catalog.Item) uint64 {
	if i.TakesSeats() {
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
