package engine

import (
	"container/heap"

	"muster/engine/catalog"
)

// Ranking decides which holders of an item are its surplus [SEAT-1]. There may be millions, so it works in steps: it
// first collects their claims from the device table, and then allots the seats, the best claim first.
type Ranking struct {
	item      uint32 // ordinal
	allotment *catalog.Allotment
	next      uint32 // row of the device table that is collected next
	collected bool
	claims    claims
}

// Rank begins a ranking under the terms of an item, which may be those of a revision that is not imported yet.
func (c *Core) Rank(item *catalog.Item) *Ranking {
	return &Ranking{item: item.Ordinal, allotment: c.catalog.Allot(item, c.limit(item))}
}

// FindSurplus takes one step of a ranking, and visits the devices that would lose their seats, the weakest claim last.
func (c *Core) FindSurplus(r *Ranking, visit func(uuid [16]byte)) (done bool) {
	budget := rankingStep
	return c.rank(r, &budget, func(cl client, _ place, stays bool) {
		if !stays {
			visit(cl.row.uuid)
		}
	})
}

// The work of a step is counted in rows of the device table that are read.
const (
	rankingStep  = 32 << 10
	allottingOne = 16
)

// rank goes on while the budget lasts.
func (c *Core) rank(r *Ranking, budget *int, visit func(cl client, at place, stays bool)) (done bool) {
	for ; !r.collected && *budget > 0; *budget-- {
		c.collectClaim(r)
	}
	for ; len(r.claims) > 0 && *budget > 0; *budget -= allottingOne {
		seats := c.seatsOfRow(heap.Pop(&r.claims).(claim).row())
		if at, held := seats.held(r.item); held != nil {
			visit(seats.cl, at, r.allotment.Take(uint32(held.project), uint64(held.weight())))
		}
	}
	return r.collected && len(r.claims) == 0
}

func (c *Core) collectClaim(r *Ranking) {
	if r.next == c.deviceTable.Rows() {
		r.collected = true
		return
	}
	seats := c.seatsOfRow(r.next)
	if at, held := seats.held(r.item); held != nil {
		heap.Push(&r.claims, newClaim(c.priorityOf(at, held), c.lastSeen(seats.cl), r.next))
	}
	r.next++
}

// priority comes before the last contact in a claim. A higher bit counts more.
type priority uint8

const (
	// A device of the surplus goes on checking in, and must not push out another one by that.
	priorityRenewed priority = 1 << iota
	priorityLent             // its silence says nothing, and its grant lasts anyway
	priorityWanted           // neither given back nor freed
)

func (c *Core) priorityOf(at place, held *seat) (p priority) {
	if held.flags&seatSurplus == 0 {
		p |= priorityRenewed
	}
	if c.loans.at(at) != (loan{}) {
		p |= priorityLent
	}
	if held.flags&(seatLeaving|seatDismissed) == 0 {
		p |= priorityWanted
	}
	return p
}

// claim is a holder's priority, last contact and primary row in one number. The greater one is better; of otherwise
// equal claims, that of the earlier row.
type claim uint64

const (
	claimRowBits = 27
	claimRowMask = 1<<claimRowBits - 1
	_            = uint(claimRowMask - DevicesMax) // every row fits
)

func newClaim(p priority, lastSeen, row uint32) claim {
	return (claim(p)<<32|claim(lastSeen))<<claimRowBits | claim(claimRowMask-row)
}

func (c claim) row() uint32 { return claimRowMask - uint32(c&claimRowMask) }

// claims is a heap with the best claim on top.
type claims []claim

func (h claims) Len() int           { return len(h) }
func (h claims) Less(i, j int) bool { return h[i] > h[j] }
func (h claims) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *claims) Push(x any)        { *h = append(*h, x.(claim)) }

func (h *claims) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
