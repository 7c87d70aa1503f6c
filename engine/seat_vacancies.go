package engine

import (
	"bytes"
	"math"
	"slices"

	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/protocol"
)

// A freed device that still runs checks in again, often before its successor has started. It gets a seat if there is
// room, and its freeing is then not counted. But it keeps no successor out [SEAT-2]. The states of a vacancy:
//
//   - open: the seat was freed.
//   - retaken: the freed device has a seat again. A device that finds no room gets that seat, and the vacancy is open
//     again. That holds for the item's active time from the freeing on, see seat_predecessors.go.
//   - forgotten: after 30 days.

// vacancy is a seat that was freed by hand. An object has those of an item, the oldest first.
type vacancy struct {
	uuid    [16]byte
	since   uint32 // unix seconds
	machine uint64 // the client's mark at that time
	counted bool   // against FreeCap, on that day
	waived  bool   // by the vendor, so that it never counts
	retaken bool
}

// vacanciesMax bounds the vacancies of an item, since a refused check-in reads them. The oldest are forgotten first.
const vacanciesMax = 256

func vacanciesKey(item *catalog.Item) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectVacancies, ID: item.Ordinal}
}

// vacancies are those of the last 30 days. The list is valid until the next call.
func (c *Core) vacancies(item *catalog.Item) []vacancy {
	list := c.vacancyList[:0]
	for r := (reader{b: c.Object(vacanciesKey(item))}); len(r.b) > 0 && !r.short; {
		v := vacancy{[16]byte(r.take(16)), r.u32(), r.u64(), r.u8() != 0, r.u8() != 0, r.u8() != 0}
		if v.day() <= c.day() && c.day() < v.day()+freeDays {
			list = append(list, v)
		}
	}
	c.vacancyList = list
	return list
}

func (v *vacancy) day() uint32 { return v.since / calendar.DaySeconds }

func (c *Core) putVacancies(item *catalog.Item, list []vacancy) {
	var b []byte
	for _, v := range list[max(0, len(list)-vacanciesMax):] {
		b = le.AppendUint64(le.AppendUint32(append(b, v.uuid[:]...), v.since), v.machine)
		b = append(b, byteOf(v.counted), byteOf(v.waived), byteOf(v.retaken))
	}
	c.PutObject(vacanciesKey(item), b)
}

func byteOf(b bool) byte {
	if b {
		return 1
	}
	return 0
}

func ofClient(uuid [16]byte) func(vacancy) bool {
	return func(v vacancy) bool { return v.uuid == uuid }
}

func (c *Core) forgetVacancy(item *catalog.Item, uuid [16]byte) {
	if list := c.vacancies(item); slices.ContainsFunc(list, ofClient(uuid)) {
		c.putVacancies(item, slices.DeleteFunc(list, ofClient(uuid)))
	}
}

// vacate makes a held seat free at once.
func (c *Core) vacate(item *catalog.Item, at place, v vacancy) {
	if v.counted {
		c.countFreed(item.Ordinal)
	}
	cl, _ := c.client(&v.uuid)
	v.since, v.machine = c.second, c.machineOf(cl.primary)
	v.counted = v.counted && c.loans.at(at) == loan{} // a new seat would not cover the borrowed grant, so that stays counted
	c.endSeat(v.uuid, at)
	c.putVacancies(item, append(slices.DeleteFunc(c.vacancies(item), ofClient(v.uuid)), v))
}

// noteReturn comes before a client gets a seat that it does not hold.
func (c *Core) noteReturn(d *Decision, m *match) {
	uuid, item := d.Request.UUID, m.item
	if !bytes.Contains(c.Object(vacanciesKey(item)), uuid[:]) { // spares other clients the decoding
		return
	}
	list := c.vacancies(item)
	i := slices.IndexFunc(list, ofClient(uuid))
	if i < 0 || list[i].retaken || c.changesMachines(d, item, list[i].machine) {
		c.forgetVacancy(item, uuid)
		return
	}
	if list[i].counted && !c.leavesGrantsBehind(new(c.clientSeats(&uuid)), &m.need.wanted) {
		c.count(freedKey(item.Ordinal, list[i].day()), 0, math.MaxUint64) // one less
	}
	list[i].counted, list[i].retaken = false, true
	c.putVacancies(item, list)
}

// changesMachines says whether a freed client leaves a grant behind on another machine, where the license limits its
// machines. It is then its own successor.
func (c *Core) changesMachines(d *Decision, item *catalog.Item, former uint64) bool {
	if !protocol.IsUser(d.Request.UUID) {
		return item.MachineBound && former != 0 && !protocol.SameMachine(former, d.Request.CheckIn.Machine)
	}
	seats := c.clientSeats(&d.Request.UUID)
	at, others := findMachine(c.storedMachines(&seats), item.Ordinal, d.Request.UserMachine)
	return item.UserMachines() > 0 && (at < 0 || others > 0)
}
