package engine

import (
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/words"
	"muster/license"
	"muster/protocol"
)

// Seats that are freed by hand [DEV-4], [SEAT-2], [SEAT-3]. The device loses its grant at its next contact. Offline it
// can go on, so an item's FreeCap limits how many seats are free before their grants end.

// FreeingWay is what freeing a seat would do. The API has these names.
type FreeingWay string

// The ways.
const (
	FreeingRefused   FreeingWay = ""
	FreeingCounted   FreeingWay = "counted"   // the seat is free at once, and that counts against FreeCap
	FreeingUncounted FreeingWay = "uncounted" // it is free at once: its grant is over, or it is beyond the quota
	FreeingDeferred  FreeingWay = "deferred"  // it is not renewed, and is free when its grant ends
)

func (c *Core) freeingWayOf(at place) FreeingWay {
	st := c.seatAt(at)
	item := c.catalog.ItemAt(st.item)
	if item == nil || !st.held(c.second) || !item.TakesSeats() {
		return FreeingRefused
	}
	return c.freeingWay(at, c.mayFreeEarly(item))
}

// freeingWay decides for a held seat. The operator sets caps and reserves, so their surplus is not free at once: a cap
// of zero would otherwise turn FreeCap off.
func (c *Core) freeingWay(at place, withinFreeCap bool) FreeingWay {
	held := c.seatAt(at)
	switch item := c.catalog.ItemAt(held.item); {
	case c.loans.at(at).licensed != 0 || item.Removed:
		return FreeingRefused
	case c.freesAtNoCost(item, held):
		return FreeingUncounted
	case held.flags&seatDismissed == 0 && c.holdersStock(held.item, uint32(held.project)).Overdrawn():
		return FreeingDeferred
	case withinFreeCap:
		return FreeingCounted
	case item.ChargeWay.Period() == 0:
		return FreeingDeferred
	}
	return FreeingRefused
}

// freesAtNoCost says whether a held seat can be free without a grant more in use: its own is over, or no other device
// can have the seat.
func (c *Core) freesAtNoCost(item *catalog.Item, held *seat) bool {
	return held.grantEnd() <= c.second || c.used(item) > c.limit(item)
}

// FreeSeat frees a held seat for the operator.
func (c *Core) FreeSeat(uuid [16]byte, ordinal uint32) error {
	item, at, err := c.seatToFree(uuid, ordinal)
	if err != nil {
		return err
	}
	switch way := c.freeingWayOf(at); way {
	case FreeingRefused:
		return c.errFreeCap(item)
	case FreeingDeferred:
		c.dismiss(uuid, at)
	default:
		c.vacate(item, at, vacancy{uuid: uuid, counted: way == FreeingCounted})
	}
	c.reconsider(ordinal)
	return nil
}

// FreeSeatForVendor frees a held seat at once, whatever FreeCap says. The vendor's waiver is for this device or for all.
// In the second case no successor is expected, so a device that comes back keeps its seat.
func (c *Core) FreeSeatForVendor(uuid [16]byte, ordinal uint32, w license.Waiver) error {
	item, at, err := c.seatToFree(uuid, ordinal)
	switch {
	case err != nil:
		return err
	case !w.Covers(uuid, c.config.Server.UUID(), item.License.File, c.catalog.Trusted):
		return catalog.Refuse(catalog.ErrInvalid, "waiver", "the waiver is not for this seat, or was signed by another "+
			"key than license %s; send the request without it", item.License.File.LicenseID)
	case w.Device == nil:
		c.endSeat(uuid, at)
		c.forgetVacancy(item, uuid)
	default:
		c.vacate(item, at, vacancy{uuid: uuid, waived: true})
	}
	c.reconsider(ordinal)
	return nil
}

func (c *Core) seatToFree(uuid [16]byte, ordinal uint32) (*catalog.Item, place, error) {
	c.MustLead()
	c.seeEdits()
	if _, err := c.knownClient(uuid); err != nil {
		return nil, 0, err
	}
	item, seats := c.catalog.ItemAt(ordinal), c.clientSeats(&uuid)
	at, held := seats.held(ordinal)
	var err error
	switch {
	case item == nil:
		err = catalog.Refuse(catalog.ErrNotFound, "item", "no item %d", ordinal)
	case held == nil:
		err = catalog.Refuse(catalog.ErrConflict, "item", "device %s holds no seat on item %s now; choose one from "+
			"the list of the item's seats", uuidText(uuid), item.Name())
	case c.loans.at(at).licensed != 0:
		err = catalog.Refuse(catalog.ErrConflict, "item", "device %s has a device license for item %s, which can't be "+
			"taken back: its seat is free after %s",
			uuidText(uuid), item.Name(), license.LastDay(int64(c.loans.at(at).licensed)))
	case item.Removed:
		err = catalog.Refuse(catalog.ErrInvalid, "item", "item %s is no longer in its license file: its seats are not "+
			"in use", item.Name())
	case !item.TakesSeats():
		err = catalog.Refuse(catalog.ErrInvalid, "item", "item %s has no seats: it is charged by %v",
			item.Name(), item.ChargeWay)
	}
	return item, at, err
}

func (c *Core) errFreeCap(item *catalog.Item) error {
	n, again := c.FreedSeats(item)
	remedy := "ask the vendor for a higher FreeCap"
	if again != 0 {
		remedy = "wait until " + license.FirstDay(again) + ", or " + remedy
	}
	return catalog.Refuse(catalog.ErrConflict, "item", "item %s: %s freed or given back in %d days, "+
		"its license allows %d; %s",
		item.Name(), words.Plural(n, "seat was", "seats were"), freeDays, item.FreeCapSeats(), remedy)
}

// endSeat makes a held seat free at once.
func (c *Core) endSeat(uuid [16]byte, at place) {
	c.endLoan(at)
	c.flagFreed(uuid, c.seatAt(at).item, nil)
	c.endHolds(new(c.clientSeats(&uuid)), c.seatAt(at).item, holdFreed)
}

// dismiss frees a seat that stays taken until its grant ends.
func (c *Core) dismiss(uuid [16]byte, at place) {
	c.endWithGrant(at, seatDismissed)
	c.flagFreed(uuid, c.seatAt(at).item, c.seatAt(at))
}

// flagFreed flags the places of a client on an item, so that its applications in all projects learn of the freeing.
func (c *Core) flagFreed(uuid [16]byte, item uint32, except *seat) {
	seats := c.clientSeats(&uuid)
	seats.each(func(at place, st *seat) bool {
		if st.item == item && st != except {
			freed := *st
			freed.flags |= seatFreed
			c.setSeat(at, freed)
		}
		return true
	})
	c.bookHeld(&uuid, c.catalog.ItemAt(item))
}

// isFreed says whether the operator has freed the seat of a place since its last grant.
func (c *Core) isFreed(st *seat) bool {
	return st.flags&seatFreed != 0 || st.flags&seatDismissed != 0 && c.catalog.ItemAt(st.item).TakesSeats()
}

// renewable is a held seat, unless it is nil or dismissed. The device of a dismissed seat is served like a new one.
func renewable(held *seat) *seat {
	if held != nil && held.flags&seatDismissed != 0 {
		return nil
	}
	return held
}

// covers says whether a held seat, which may be nil, is renewable and has at least a weight.
func (st *seat) covers(weight uint64) bool {
	return renewable(st) != nil && weight <= uint64(st.weight())
}

// freedGrants are the grants that a client may still have for seats that were freed.
func (c *Core) freedGrants(uuid *[16]byte) (list []protocol.EndedGrant) {
	seats := c.clientSeats(uuid)
	seats.each(func(_ place, st *seat) bool {
		if st.activeUntil <= c.second || !c.isFreed(st) {
			return true
		}
		if _, held := seats.held(st.item); renewable(held) == nil {
			list = append(list, protocol.EndedGrant{Item: st.item, Revision: protocol.EveryRevision})
		}
		return true
	})
	if seats.known {
		list = append(c.freedModules(&seats), list...)
	}
	return list[:min(len(list), protocol.MaxEndedGrants)]
}

// freeDays is the time over which seats that are free early are capped, in days of UTC [DEV-4].
const freeDays = 30

func freedKey(item, day uint32) counterKey {
	return counterKey{item: item, bucket: day, span: spanFreed}
}

func (c *Core) countFreed(item uint32) { c.count(freedKey(item, c.day()), 0, 1) }

func (c *Core) mayFreeEarly(item *catalog.Item) bool {
	n, _ := c.FreedSeats(item)
	return n < item.FreeCapSeats()
}

// freeEarly counts a seat that is free before its grant ends, if the item's cap allows one more.
func (c *Core) freeEarly(item *catalog.Item) bool {
	allowed := c.mayFreeEarly(item)
	if allowed {
		c.countFreed(item.Ordinal)
	}
	return allowed
}

// FreedSeats says how many seats of an item were freed or given back early, today and in the 29 days before. From the
// unix second again on, one more can be freed than now; it is 0 if waiting does not help.
func (c *Core) FreedSeats(item *catalog.Item) (n uint64, again int64) {
	for back := range uint32(freeDays) {
		freed := c.counters.value(freedKey(item.Ordinal, c.day()-back), 0)
		if freed > 0 && n < item.FreeCapSeats() {
			again = int64(c.day()-back+freeDays) * calendar.DaySeconds
		}
		n += freed
	}
	return n, again
}
