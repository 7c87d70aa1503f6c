package engine

import (
	"time"

	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/quota"
)

// Flags of a report among the latest records, in the upper bits of its slot: no slot needs them.
const (
	recordDisputed  = 1 << 31 // above the ceiling: it is settled with the item [SCAN-3]
	recordWithdrawn = 1 << 30 // counted, and then rejected by the operator
	recordSlot      = recordWithdrawn - 1
)

// Withdrawn is what was rejected of an item after it was counted.
type Withdrawn struct {
	Project, Item uint32 // ordinals
	Uses          uint64
}

// Withdraw rejects the scans and pages that a device has reported in a time: the reports that
// chosen accepts, or with nil all. They draw no quota from then on; the statistics keep them. It finds what the
// latest records have: they are kept for 35 days, about 1,000 a project and day, and
// each that took a tenth of the quota. Times are unix seconds, those at which the reports came.
func (c *Core) Withdraw(uuid [16]byte, from, to int64, chosen func(Record) bool) (list []Withdrawn, err error) {
	if _, err := c.knownClient(uuid); err != nil {
		return nil, err
	}
	if !c.reads(effWithdraw) {
		return nil, catalog.Refuse(catalog.ErrConflict, "", "a node of the cluster runs an older release, which does not know rejected use: upgrade all nodes first")
	}
	seats := c.clientSeats(&uuid)
	done, days := map[uint16]bool{}, chargedDays{}
	seats.each(func(_ place, s *seat) bool {
		if s.item != 0 && !done[s.project] {
			done[s.project] = true
			first := max(from/calendar.DaySeconds, c.now/calendar.DaySeconds-detailDays)
			for day := first; day <= min(to, c.now)/calendar.DaySeconds; day++ {
				list = c.withdrawDay(list, ringKey{uint32(s.project), uint16(day), ReportRecords}, &uuid, from, to, chosen, days)
			}
		}
		return true
	})
	if len(list) == 0 {
		return nil, catalog.Refuse(catalog.ErrConflict, "", "the latest records have no counted scans or pages of device %s from %s to %s: choose another time", uuidText(uuid), time.Unix(from, 0).UTC().Format(time.DateTime), time.Unix(to, 0).UTC().Format(time.DateTime))
	}
	return list, nil
}

func (c *Core) withdrawDay(
	list []Withdrawn, k ringKey, uuid *[16]byte, from, to int64, chosen func(Record) bool, days chargedDays,
) []Withdrawn {
	r := c.records.rings.all[k]
	if r == nil {
		return list
	}
	for n := range uint32(ringRecords) {
		rec := c.records.recordAt(r, n)
		if rec == nil || rec.uuid != *uuid || int64(rec.time) < from || int64(rec.time) >= to || rec.slot&^recordSlot != 0 || rec.count == 0 {
			continue
		}
		of := c.Edit.Current().ItemAt(uint32(rec.item))
		if of == nil || !of.ChargeWay.Metered() || chosen != nil && !chosen(rec.view(ReportRecords)) {
			continue
		}
		counted := uint64(rec.count)
		if !c.exact(rec) {
			d := c.Disputes(Scope{k.project, uint32(rec.item)})
			counted = max(min(counted, of.Ceiling), quota.Above(counted, d.Open+d.Rejected))
		}
		before := c.counters.value(creditKey(k.project, uint32(rec.item)), creditWithdrawn)
		counted = min(counted, quota.Above(c.shares.share(uint32(rec.item), k.project).life.Counted, before)) // nor do records say that all of it was disputed
		e := withdrawEffect{
			record: (r.pages[n/recordsPerPage]-1)*recordsPerPage + n%recordsPerPage, slot: rec.slot | recordWithdrawn,
			project: k.project, item: uint32(rec.item), n: counted,
		}
		c.dateRejected(Scope{e.project, e.item}, days, rec.slot/slotsPerDay, counted)
		e.find(c)
		c.write(&e)
		list = addWithdrawn(list, Withdrawn{e.project, e.item, e.n})
	}
	return list
}

// chargedDays are the uses that are not rejected, for each of the last rejectableDays, of an item in a project.
type chargedDays map[Scope][]uint64

// rejectableDays reach back to the oldest use that a record can stand for.
const rejectableDays = detailDays + LateSeconds/calendar.DaySeconds + 2

func (c *Core) chargedSince(s Scope, first uint32) []uint64 {
	days := make([]uint64, rejectableDays)
	for _, line := range c.Series(s, Uses, Day, first, first+rejectableDays-1) {
		for i, n := range line.Values {
			days[i] += n
		}
	}
	for _, line := range c.Series(s, Rejected, Day, first, first+rejectableDays-1) {
		for i, n := range line.Values {
			days[i] = quota.Above(days[i], n)
		}
	}
	return days
}

// dateRejected counts the uses of a rejected report on their days. Its record has only the day of the first line. So
// that day takes as many as it has, then the following days do, and then the earlier ones.
func (c *Core) dateRejected(s Scope, known chargedDays, day uint32, n uint64) {
	first := c.day() + 2 - rejectableDays // a device's clock may be in tomorrow
	if known[s] == nil {
		known[s] = c.chargedSince(s, first)
	}
	days, start := known[s], min(max(day, first)-first, rejectableDays-1)
	take := func(i uint32) {
		part := min(days[i], n)
		c.countOnDay(s.Project, s.Item, Rejected, first+i, int64(part))
		days[i], n = days[i]-part, n-part
	}
	for i := start; i < rejectableDays; i++ {
		take(i)
	}
	for i := start; i > 0; i-- {
		take(i - 1)
	}
	c.countOnDay(s.Project, s.Item, Rejected, day, int64(n)) // nothing, unless counters were lost
}

// exact says whether a record has what was counted alone. Those of older releases have what was disputed too: in a
// cluster until all nodes had agreed on a newer one, on a server before the first start that it noted.
func (c *Core) exact(r *record) bool {
	if c.cluster.epoch != nil {
		return c.reads(effDisputed) && int64(r.time) >= c.cluster.exactSince
	}
	return len(c.starts) > 0 && int64(r.time) >= c.starts[0].Time
}

func addWithdrawn(list []Withdrawn, w Withdrawn) []Withdrawn {
	for i := range list {
		if list[i].Project == w.Project && list[i].Item == w.Item {
			list[i].Uses += w.Uses
			return list
		}
	}
	return append(list, w)
}
