package engine

import (
	"cmp"

	"muster/engine/catalog"
	"muster/protocol"
)

// seatListsMax bounds the answers to Seats in a second, since each may look at thousands of rows.
const seatListsMax = 2000

// seatListBudget counts them.
type seatListBudget struct {
	second   uint32
	answered int
}

// listSeats answers with a project's items and their free seats, or with an item's holders [TOOL-2]. It has no effect.
func (c *Core) listSeats(d *Decision) {
	p := c.catalog.ProjectAt(d.Project)
	if code := c.opens(p, d); code != protocol.OK {
		c.answerRefused(d, code, nil, 0)
		return
	}
	if c.seatLists.second != c.second {
		c.seatLists = seatListBudget{second: c.second}
	}
	if c.seatLists.answered++; c.seatLists.answered > seatListsMax {
		c.busy(d, uint32(1000-c.time/1e6%1000))
		return
	}
	list := &protocol.SeatList{Named: p.ShowHolders}
	if r := &d.Request; r.Item == 0 {
		c.listItems(list, p, r.From)
	} else if p.ShowHolders {
		c.listHolders(list, p, r.Item, r.From)
	}
	d.detail(protocol.KindSeatList).Seats = list
}

func (c *Core) listItems(list *protocol.SeatList, p *catalog.Project, from uint32) {
	modules := 0
	for n := from; n < uint32(len(p.Items)); n++ {
		if len(list.Items) == protocol.SeatsMax || modules >= listedModulesMax {
			list.Next = n
			return
		}
		if item := p.Items[n]; item.Validity(c.now) == protocol.OK {
			list.Items = append(list.Items, protocol.ItemSeats{
				Item: item.Ordinal, Name: item.Name(), Description: item.Description, Product: item.Product,
				ChargeWay: uint8(item.ChargeWay), Quota: item.Quota, Used: c.used(item), Free: c.freeFor(item, p),
				Waiting: c.QueueLength(item.Ordinal), Modules: c.moduleSeats(item),
			})
			modules += len(item.Tokens)
		}
	}
}

// listedModulesMax ends a list of token pools early, so that it fits a record.
const listedModulesMax = 512

func (c *Core) moduleSeats(item *catalog.Item) (list []protocol.ModuleSeats) {
	for i, cost := range item.Tokens {
		m := protocol.ModuleSeats{Name: cost.Module, Cost: uint64(cost.Tokens)}
		if tokens := c.holdIndex.byModule[moduleKey{uint16(item.Ordinal), item.GrantModules[i].Ordinal}]; tokens != nil {
			m.Held = tokens.held
		}
		list = append(list, m)
	}
	return list
}

// moduleBits has a bit for each module of a token pool that a client holds.
func (c *Core) moduleBits(seats *clientSeats, item *catalog.Item) (bits uint64) {
	for i := range item.Tokens {
		if _, h := c.moduleHold(seats, item.Ordinal, item.GrantModules[i].Ordinal); h != nil && h.counted(c.second) {
			bits |= 1 << i
		}
	}
	return bits
}

// freeFor is what a newcomer can have within the quota. Seats that are kept for waiters are not free.
func (c *Core) freeFor(item *catalog.Item, p *catalog.Project) uint64 {
	free := c.remaining(item, p)
	if q := c.queues.of(item.Ordinal); q != nil {
		c.offerSeats()
		return min(free, c.seatsLeft(q, item, p))
	}
	return free
}

// listHolders leaves out client UUIDs, and the devices of other projects.
func (c *Core) listHolders(list *protocol.SeatList, p *catalog.Project, item, from uint32) {
	for n := from; n < c.deviceTable.Rows(); n++ {
		if n-from == deviceScanRows || len(list.Holders) == protocol.SeatsMax {
			list.Next = n
			return
		}
		seats := c.seatsOfRow(n)
		if _, held := seats.held(item); held != nil && uint32(held.project) == p.Ordinal {
			list.Holders = append(list.Holders, protocol.Holder{
				Label: cmp.Or(c.label(n), c.ownLabel(n)), Seats: held.weight(), Until: held.activeUntil,
				Modules: c.moduleBits(&seats, c.catalog.ItemAt(item)),
			})
		}
	}
}
