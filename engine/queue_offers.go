package engine

import (
	"muster/engine/catalog"
	"muster/internal/quota"
)

// Which free seats are kept for which waiters [WAIT-1].

// offerMark changes with the seats, the catalog and the second.
type offerMark struct {
	moved   uint64
	catalog *catalog.Catalog
	now     int64
}

func (c *Core) offerMark() offerMark { return offerMark{c.shares.moved, c.catalog, c.now} }

// mayPass says whether a check-in can have the seats that an item has room for, or has to leave them to waiters.
func (c *Core) mayPass(p *catalog.Project, item *catalog.Item, d *Decision, n *need) bool {
	q := c.queues.of(item.Ordinal)
	if q == nil || q.empty() {
		return true
	}
	needed := n.lacking()
	if _, keepsTurn := q.served[d.Request.UUID]; needed == 0 || keepsTurn && n.own != nil {
		return true
	}
	c.offerSeats()
	if w := q.byUUID[d.Request.UUID]; w != nil && w.offered == q && w.project == p.Ordinal {
		needed = quota.Above(needed, w.kept)
	}
	return needed <= c.seatsLeft(q, item, p)
}

// seatsLeft is how many seats a project can have of an item, beside those that are kept for waiters.
func (c *Core) seatsLeft(q *queue, item *catalog.Item, p *catalog.Project) uint64 {
	if q.missing > 0 {
		return 0
	}
	s := c.stock(item, p, nil)
	s.Taken, s.Own = s.Taken+q.kept, s.Own+q.keptFor[p.Ordinal]
	return s.Left()
}

// lacking is how many seats a check-in needs beyond those that its client can renew.
func (n *need) lacking() uint64 {
	if renewable(n.own) == nil {
		return n.seats
	}
	return quota.Above(n.seats, uint64(n.own.weight()))
}

// needs is how many seats of an item a waiter lacks.
func (c *Core) needs(w *waiter, item *catalog.Item) uint64 {
	var seats clientSeats
	if w.holdsSeat {
		seats = c.clientSeats(&w.uuid)
	}
	n := c.needOf(&seats, item, &w.asks)
	return n.lacking()
}

// offerSeats divides the free seats among the waiters. One that needs more instances than are free keeps those, so that
// smaller ones do not pass it for ever.
func (c *Core) offerSeats() {
	s := &c.queues
	mark := c.offerMark()
	if s.offersMark == mark {
		return
	}
	for _, w := range s.offers {
		w.offered = nil
	}
	s.offersMark, s.offers = mark, s.offers[:0]
	for _, q := range s.list {
		c.offerSeatsOf(q)
	}
}

func (c *Core) offerSeatsOf(q *queue) {
	q.kept = 0
	clear(q.keptFor)
	item := c.catalog.ItemAt(q.item)
	free := quota.Above(c.limit(item), c.used(item))
	for _, w := range q.waiters {
		if q.kept >= free || q.missing > 0 {
			return
		}
		p := c.catalog.ProjectAt(w.project)
		if w.offered != nil || p == nil {
			continue
		}
		needs := c.needs(w, item)
		if n := min(needs, c.seatsLeft(q, item, p)); n > 0 {
			q.kept += n
			q.keptFor[w.project] += n
			if n == needs {
				w.offered, w.kept = q, n
				c.queues.offers = append(c.queues.offers, w)
			}
		}
	}
}

// takeOffer keeps the other offers valid if a waiter is about to take just the seats that were kept for it. So a long
// queue drains without a new division after each grant.
func (c *Core) takeOffer(w *waiter, project uint32, item *catalog.Item) {
	s, q := &c.queues, w.offered
	if s.offersMark != c.offerMark() || q == nil || q.item != item.Ordinal || len(w.queues) > 1 || w.project != project ||
		len(c.catalog.Reserves(item)) > 0 || w.holdsSeat {
		s.offersMark = offerMark{}
		return
	}
	q.kept -= w.kept
	q.keptFor[project] -= w.kept
	s.offersMark.moved += w.kept
}
