package engine

import (
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/quota"
)

// The amount of a rejection is exact: records and daily sums both say when uses arrived. For late reports, its division
// among the days of use is an estimate, since a record has only the day of its first line.

// rejectableDays reach back to the oldest use that a record can stand for.
const rejectableDays = detailDays + LateSeconds/calendar.DaySeconds + 2

// rejection is a withdrawal from one item in one project.
type rejection struct {
	Withdrawal
	core *Core
	item *catalog.Item
	key  useKey

	// The uses that are not rejected yet. They are a copy, so that a dry run takes the same steps.
	days      [rejectableDays]rejectableDay
	ofAllTime uint64

	result Withdrawn
}

type rejectableDay struct {
	number uint32
	ofItem uint64
	device useRow
	known  bool // the device's use of the day is counted
}

// late is the least that the device has reported for the day afterwards.
func (d *rejectableDay) late() uint64 { return quota.Above(d.device.reported, d.device.arrived) }

func (c *Core) newRejection(w Withdrawal, item *catalog.Item, project uint32) *rejection {
	s, life := Scope{project, item.Ordinal}, c.shares.share(item.Ordinal, project).life
	r := &rejection{
		Withdrawal: w, core: c, item: item, key: useKeyOf(&w.UUID, project, item.Ordinal),
		ofAllTime: quota.Above(life.Counted, life.Rejected), result: Withdrawn{Scope: s},
	}
	last := c.day() + 1 // a device's clock may be in tomorrow
	first := last + 1 - rejectableDays
	uses, rejected := c.Series(s, Uses, Day, first, last), c.Series(s, Rejected, Day, first, last)
	for i := range r.days {
		d := &r.days[i]
		d.number = first + uint32(i)
		d.ofItem, d.device = quota.Above(sumAt(uses, i), sumAt(rejected, i)), c.useOn(r.key, d.number)
		d.known = d.device.project != 0 && !c.uses.isFull(DayPeriod(d.number)) ||
			c.UseGapIn(DayPeriod(d.number)).HasAllServed()
	}
	return r
}

func sumAt(lines []Series, i int) (sum uint64) {
	for _, line := range lines {
		sum += line.Values[i]
	}
	return sum
}

func (r *rejection) inTime(d *rejectableDay) bool {
	return DayPeriod(d.number).Start() < r.To && r.From < DayPeriod(d.number+1).Start()
}

func (r *rejection) run() Withdrawn {
	for i := range r.days {
		d := &r.days[i]
		if !r.inTime(d) || d.number < r.core.records.firstUsual() {
			continue
		}
		kept := r.rejectRecords(i)
		if n := quota.Above(d.device.arrived, kept); n > 0 && r.Chosen == nil && r.coversLostRecords(d.number) {
			r.rejectUnrecorded(i, n)
		}
	}
	r.result.Remaining = r.remaining()
	return r.result
}

// remaining counts the uses that happened or arrived on the days of the withdrawal.
func (r *rejection) remaining() uint64 {
	var reported, arrived, booked uint64
	for _, d := range r.days {
		if r.inTime(&d) {
			reported += d.device.reported
			arrived += d.device.arrived
			booked += uint64(d.device.booked)
		}
	}
	return max(reported, arrived) + booked
}

// coversLostRecords says whether the withdrawal's time includes all reports of a day whose records are gone.
func (r *rejection) coversLostRecords(day uint32) bool {
	c := r.core
	lost := c.LostRecord(ReportRecords, r.result.Project, day)
	if day < c.History().RecordsFrom(ReportRecords) {
		lost = min(c.now, DayPeriod(day+1).Start()-1)
	}
	return r.From <= DayPeriod(day).Start() && lost < r.To
}

// rejectRecords rejects the chosen reports that arrived on a day. It returns the other reports' part of the daily sum.
func (r *rejection) rejectRecords(arrival int) (kept uint64) {
	ring := r.core.records.rings.all[ringKey{r.result.Project, uint16(r.days[arrival].number), ReportRecords}]
	if ring == nil {
		return 0
	}
	for n := range uint32(ringRecords) {
		rec := r.core.records.recordAt(ring, n)
		if rec == nil || rec.uuid != r.UUID || rec.item != r.key.item || rec.slot&^recordSlot != 0 || rec.count == 0 {
			continue
		}
		at := int64(rec.time)
		if r.From <= at && at < r.To && (r.Chosen == nil || r.Chosen(rec.view(ReportRecords))) {
			r.rejectRecord(arrival, rec, (ring.pages[n/recordsPerPage]-1)*recordsPerPage+n%recordsPerPage)
		} else if r.core.countedByDevice(at) {
			kept += uint64(rec.count)
		}
	}
	return kept
}

// rejectRecord takes a report from the days with late uses, and the rest of such a report from the day of its arrival.
// Otherwise its first day gives as many as it has, then the following days do, and then the earlier ones.
func (r *rejection) rejectRecord(arrival int, rec *record, at uint32) {
	n := r.countedOf(rec)
	first := min(max(int(rec.slot/slotsPerDay)-int(r.days[0].number), 0), rejectableDays-1)
	lateOnFullDay := first < arrival && r.core.uses.isFull(DayPeriod(r.days[arrival].number))
	uses := undatedUses{r, n, r.core.countedByDevice(int64(rec.time)) && !lateOnFullDay}
	for i := first; i < arrival && uses.byDevice; i++ {
		uses.take(i, r.days[i].late())
	}
	if uses.left < n && r.days[first].known {
		uses.take(arrival, n)
	}
	uses.takeFrom(first, 1)
	uses.takeFrom(first, -1)
	uses.withdraw(arrival, withdrawEffect{record: at, slot: rec.slot | recordWithdrawn, n: n})
}

// rejectUnrecorded takes uses from the day of their arrival, then from the days with late uses, and then from any.
func (r *rejection) rejectUnrecorded(arrival int, n uint64) {
	uses := undatedUses{r, n, true}
	uses.take(arrival, n)
	for i := arrival - 1; i >= 0; i-- {
		uses.take(i, r.days[i].late())
	}
	uses.takeFrom(arrival, -1)
	uses.takeFrom(arrival, 1)
	uses.withdraw(arrival, withdrawEffect{record: noRow, n: n})
}

// undatedUses are rejected uses that still have to be taken from their days.
type undatedUses struct {
	*rejection
	left     uint64
	byDevice bool // they were counted for the device
}

// takeFrom goes through the days from one on, forward or backward.
func (u *undatedUses) takeFrom(i, step int) {
	for ; i >= 0 && i < rejectableDays && u.left > 0; i += step {
		u.take(i, u.left)
	}
}

func (u *undatedUses) take(i int, most uint64) {
	d := &u.days[i]
	n := min(u.left, most, d.ofItem)
	if u.byDevice && d.known {
		n = min(n, d.device.reported)
	}
	u.rejectOn(d, n)
}

func (u *undatedUses) rejectOn(d *rejectableDay, n uint64) {
	u.left -= n
	d.ofItem = quota.Above(d.ofItem, n)
	u.subtract(&d.device.reported, d, useReported, n)
	if !u.DryRun {
		u.core.countOnDay(u.result.Project, u.item.Ordinal, Rejected, d.number, int64(n))
	}
}

// subtract lowers a value of the device's day, in the copy and in its rows.
func (u *undatedUses) subtract(copied *uint64, d *rejectableDay, value useValue, n uint64) {
	if !u.byDevice {
		return
	}
	*copied = quota.Above(*copied, n)
	if !u.DryRun {
		u.core.countUse(u.key, d.number, value, -int64(n))
	}
}

// withdraw gives the quota back.
func (u *undatedUses) withdraw(arrival int, e withdrawEffect) {
	d := &u.days[arrival]
	u.rejectOn(d, u.left) // nothing, unless counters were lost
	u.subtract(&d.device.arrived, d, useArrived, e.n)
	u.result.Uses += e.n
	u.ofAllTime = quota.Above(u.ofAllTime, e.n)
	if !u.DryRun {
		e.project, e.item = u.result.Project, u.item.Ordinal
		e.find(u.core)
		u.core.write(&e)
	}
}
