package engine

import (
	"slices"

	"muster/engine/catalog"
	"muster/internal/quota"
)

// When a quota, a cap or another project's reserve leaves fewer seats than are held, exactly the surplus is not renewed
// [SEAT-1]. The node that leads does this between requests:
//
//  1. After each change of the catalog, it looks for shares that are overdrawn.
//  2. It ranks the holders of their items, and gives the surplus the flag seatSurplus. All other holders are renewed
//     without a look at the quota.
//  3. It ranks them again whenever the seats change, until the share is no longer overdrawn. So a seat that is freed
//     saves one of the surplus.
//
// A surplus seat counts as held until its grant ends, so no new device passes a holder. Only the flags are stored.

// surplusWatch is the state of these steps.
type surplusWatch struct {
	catalog   *catalog.Catalog // for which the shares are checked
	next      int              // index of the share that is checked next
	shares    int              // how many there were then; later ones began under that catalog
	unchecked int
	overdrawn []*overdraft
	byShare   map[*share]*overdraft
	ranking   *Ranking // under way
}

func (w *surplusWatch) reset() { *w = surplusWatch{byShare: map[*share]*overdraft{}} }

// overdraft is a share that holds more seats than it may.
type overdraft struct {
	share  *share
	stock  quota.Stock // at the last ranking
	limits shareLimits // likewise
	due    bool        // a limit has changed, or a seat is about to go
	pause  uint32      // until this second, other changes wait: a ranking reads the whole device table
}

// shareLimits are all that the catalog says about the seats of a share.
type shareLimits struct{ limit, cap, ownReserve, allReserves uint64 }

func limitsOfShare(sh *share, s quota.Stock) shareLimits {
	return shareLimits{s.Limit, s.Cap, sh.reserve, sh.of.reserves.all}
}

const sharesPerBatch = 2048

// holdersStock is the stock against which the held seats of a project are measured.
func (c *Core) holdersStock(ordinal, project uint32) quota.Stock {
	item, p := c.catalog.ItemAt(ordinal), c.catalog.ProjectAt(project)
	if item == nil || p == nil || !item.TakesSeats() {
		return quota.Stock{}
	}
	s := c.stock(item, p, nil)
	if !item.HonorsReserves(c.shares.itemState(ordinal).reserves.all) {
		s.Reserved = 0
	}
	return s
}

// isSurplus says whether a seat is held beyond a limit. Its flag alone may be outdated.
func (c *Core) isSurplus(st *seat) bool {
	return st.flags&seatSurplus != 0 && st.held(c.second) && c.holdersStock(st.item, uint32(st.project)).Overdrawn()
}

// markSurplus does a bounded part of the work.
func (c *Core) markSurplus() {
	w := &c.surplus
	c.checkShares()
	for budget := rankingStep; budget > 0 && (w.ranking != nil || c.beginRanking()); {
		if c.rank(w.ranking, &budget, c.markSeat) {
			w.ranking = nil
		}
	}
}

func (c *Core) hasSurplusChores() bool {
	w := &c.surplus
	return w.catalog != c.catalog || w.unchecked > 0 || w.ranking != nil || c.dueOverdraft() != nil
}

func (c *Core) checkShares() {
	w, all := &c.surplus, c.shares.all
	if w.catalog != c.catalog {
		w.catalog, w.shares, w.unchecked = c.catalog, len(all), len(all)
	}
	for range min(w.unchecked, sharesPerBatch) {
		c.checkShare(all[w.next])
		w.next = (w.next + 1) % w.shares
		w.unchecked--
	}
}

func (c *Core) checkShare(sh *share) {
	if sh.held == 0 {
		return
	}
	w, s := &c.surplus, c.holdersStock(sh.of.ordinal, sh.project)
	switch o := w.byShare[sh]; {
	case o != nil:
		o.due = o.due || limitsOfShare(sh, s) != o.limits
	case s.Overdrawn():
		w.byShare[sh] = &overdraft{share: sh, due: true}
		w.overdrawn = append(w.overdrawn, w.byShare[sh])
	}
}

// reconsider asks for a new ranking of an item that has a surplus, after a change that the catalog does not show.
func (c *Core) reconsider(item uint32) {
	for _, sh := range c.shares.itemState(item).shares {
		c.checkShare(sh)
		if o := c.surplus.byShare[sh]; o != nil {
			o.due = true
		}
	}
}

func (c *Core) dueOverdraft() *overdraft {
	for _, o := range c.surplus.overdrawn {
		moved := o.share.held != o.stock.Own || o.share.of.held != o.stock.Taken
		if o.due || moved && c.second >= o.pause {
			return o
		}
	}
	return nil
}

// beginRanking begins one if it is due. The last one of an item removes all flags.
func (c *Core) beginRanking() bool {
	w, due := &c.surplus, c.dueOverdraft()
	if due == nil {
		return false
	}
	pause := c.second + c.deviceTable.Rows()/rankingStep
	for _, o := range w.overdrawn {
		if o.share.of == due.share.of {
			s := c.holdersStock(o.share.of.ordinal, o.share.project)
			*o = overdraft{share: o.share, stock: s, limits: limitsOfShare(o.share, s), pause: pause}
		}
		if o.settled() {
			delete(w.byShare, o.share)
		}
	}
	w.overdrawn = slices.DeleteFunc(w.overdrawn, (*overdraft).settled)
	w.ranking = c.Rank(c.catalog.ItemAt(due.share.of.ordinal))
	return true
}

func (o *overdraft) settled() bool { return !o.due && !o.stock.Overdrawn() }

func (c *Core) markSeat(_ client, at place, stays bool) {
	st := *c.seatAt(at)
	switch marked := st.flags&seatSurplus != 0; {
	case stays && marked:
		st.flags &^= seatSurplus
		c.setSeat(at, st)
	case !stays && !marked:
		c.endWithGrant(at, seatSurplus)
	}
}
