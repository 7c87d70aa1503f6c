package engine

import (
	"slices"

	"muster/engine/catalog"
	"muster/protocol"
)

// predecessor is a freed device with a retaken seat, which gives way to a successor [SEAT-2].
type predecessor struct {
	item *catalog.Item
	at   place
	vacancy
}

// successor is a client that finds no seat on an item.
type successor struct {
	*protocol.Request
	project *catalog.Project
	item    *catalog.Item
	limit   uint64 // of the item's seats; lower for a loan or a device license
}

// findPredecessor looks for one for a refused check-in, among the items that are full.
func (c *Core) findPredecessor(d *Decision, p *catalog.Project, refusal *match) *predecessor {
	if refusal.code == protocol.TooManyMachines {
		return c.formerMachineOf(c.successorOn(d, p, refusal.item))
	}
	for _, item := range c.full {
		if former := c.predecessorOf(c.successorOn(d, p, item)); former != nil {
			return former
		}
	}
	return nil
}

func (c *Core) successorOn(d *Decision, p *catalog.Project, item *catalog.Item) successor {
	if d.Request.CheckIn.BorrowUntil != 0 {
		return successor{&d.Request, p, item, lendingLimit(item)}
	}
	return successor{&d.Request, p, item, c.limit(item)}
}

// predecessorOf finds another client. A freed device can only follow one that was freed later, so that two do not take
// turns.
func (c *Core) predecessorOf(next successor) *predecessor {
	list := c.vacancies(next.item)
	if len(list) == 0 || c.holds(seatKey{next.UUID, next.item.Ordinal}) {
		return nil
	}
	return c.firstToGiveWay(next, list[slices.IndexFunc(list, ofClient(next.UUID))+1:])
}

// formerMachineOf finds a user's own seat, which the old machine has retaken. Of several machines, none is the old one.
func (c *Core) formerMachineOf(next successor) *predecessor {
	list := c.vacancies(next.item)
	i := slices.IndexFunc(list, ofClient(next.UUID))
	if i < 0 || next.item.UserMachines() != 1 {
		return nil
	}
	return c.firstToGiveWay(next, list[i:i+1])
}

// firstToGiveWay finds none while others wait, since they come first.
func (c *Core) firstToGiveWay(next successor, list []vacancy) *predecessor {
	if c.QueueLength(next.item.Ordinal) > 0 {
		return nil
	}
	for _, v := range list {
		if at, ok := c.givesWay(next, v); ok {
			return &predecessor{next.item, at, vacancy{uuid: v.uuid, counted: !v.waived, waived: v.waived}}
		}
	}
	return nil
}

func (c *Core) givesWay(next successor, v vacancy) (place, bool) {
	if !v.retaken || c.now >= int64(v.since)+next.item.Span {
		return 0, false
	}
	seats := c.clientSeats(&v.uuid)
	at, held := seats.held(next.item.Ordinal)
	if held == nil || c.loans.at(at) != (loan{}) {
		return 0, false
	}
	asked := c.needOf(new(clientSeats), next.item, next.CheckIn).seats
	helps := c.stock(next.item, next.project, held).Within(next.limit).Has(asked)
	return at, helps && (v.waived || c.mayFreeEarly(next.item))
}
