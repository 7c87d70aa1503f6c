package engine

import (
	"cmp"

	"muster/engine/catalog"
	"muster/internal/quota"
)

// This file reads the rows and effects that releases before 1.3 have stored. Backups keep them, so it stays. Nothing
// writes them any more: a new change of stored data gets a format number and a migration.

var (
	upgradeKey    = counterKey{span: spanHistory, bucket: 2}
	useUpgradeKey = counterKey{span: spanHistory, bucket: 4}
)

// Values of upgradeKey, in unix seconds. Older releases recorded no series once their table was full.
const (
	upgradeFull = 0 // when that began, 0: never
	upgradeDone = 1 // since when the history is complete again
)

// Values of useUpgradeKey, in unix seconds.
const (
	useResumedAt  = iota // after usePausedAt
	instancesFrom        // until then, release 1.2 has booked seat time without instances; 0: it still does
)

// upgrade continues the changes of old rows, at the start of a batch.
func (c *Core) upgrade() {
	c.upgradeSeatTime()
	c.upgradeHistory()
}

// upgradeHistory finds out what an older release has lost. History may be shortened only afterwards.
func (c *Core) upgradeHistory() {
	x := &c.counters
	x.mayShorten = false
	large := x.rowsTaken() >= x.oldLimit/2 || c.detailTable.Pages() >= DetailPagesMax/2
	if large && x.value(upgradeKey, upgradeDone) == 0 {
		c.markLosses()
		if !c.dateLostUses() {
			return
		}
		x.setMark(upgradeKey, upgradeDone, c.second)
	}
	x.mayShorten = true
}

// markLosses notes the history that is missing from tables which are full by the limits of older releases.
func (c *Core) markLosses() {
	x := &c.counters
	if x.rowsTaken() >= x.oldLimit && x.value(upgradeKey, upgradeFull) == 0 {
		lastRow := int64(x.keys.aged[tierHours].newest()) * retentions[tierHours].bucket
		x.setMark(upgradeKey, upgradeFull, uint32(min(lastRow, c.now)))
	}
	if c.detailTable.Pages() >= DetailPagesMax {
		page, _ := c.records.oldestPage(anyDay, ReportRecords, AuthorizationRecords, DenialRecords)
		for kind := range recordKinds {
			x.raiseMark(recordHorizonsKey, uint8(kind), uint32(c.records.detailsOwner(page).day)+1)
		}
	}
}

// dateLostUses charges the uses that an older release counted only in the totals, if all of them belong to their item's
// present period. Otherwise their period is not known, and none is charged. With many, it takes several batches.
func (c *Core) dateLostUses() (done bool) {
	full := int64(c.counters.value(upgradeKey, upgradeFull))
	if full == 0 {
		return true
	}
	dated := c.datedUses()
	for item := range catalog.All(c.catalog.Items) {
		day := Day.At(max(full, item.Start))
		if !c.shares.itemState(item.Ordinal).period.has(day) {
			continue
		}
		for _, row := range c.counters.keys.totals[Scope{Item: item.Ordinal}] {
			k, uses := c.counter(row).key, c.counter(row).values[valueUses]
			if c.counters.counts(k, Uses) && uses > dated[k] {
				c.countCell(c.counters.series(k.project, k.item, k.module, Uses, Day, day), uses-dated[k])
			}
			if c.Full() {
				return false
			}
		}
	}
	return true
}

// datedUses adds up the uses of all days, by the key of their total.
func (c *Core) datedUses() map[counterKey]uint64 {
	sums := map[counterKey]uint64{}
	for n := range c.counterTable.Rows() {
		r := c.counter(n)
		if t, _ := r.key.tier(); t != tierDays || r.key.measure() != Uses {
			continue
		}
		sum := uint64(0)
		for _, uses := range r.values {
			sum += uses
		}
		sums[counterKey{project: r.key.project, item: r.key.item, module: r.key.module}] += sum
	}
	return sums
}

// upgradeSeatTime begins to count instances in a state of release 1.2.
func (c *Core) upgradeSeatTime() {
	if !c.hasCounted() || c.countsInstances() {
		return
	}
	from := uint32(1)
	if c.reweighBookedTime(1) {
		from = c.second
	}
	c.counters.setMark(useUpgradeKey, instancesFrom, from)
}

func (c *Core) countsInstances() bool { return c.counters.value(useUpgradeKey, instancesFrom) != 0 }

// InstancesFrom is the unix second from which seat time counts for each instance.
func (c *Core) InstancesFrom() int64 {
	return cmp.Or(int64(c.counters.value(useUpgradeKey, instancesFrom)), c.now+1)
}

// UsePause is the time in which release 1.2 counted no use by device, since it had seen too many devices. Both are unix
// seconds, or 0 without a pause.
func (c *Core) UsePause() (from, to int64) {
	from, to = int64(c.counters.value(countingKey, usePausedAt)), int64(c.counters.value(useUpgradeKey, useResumedAt))
	switch {
	case from == 0:
		return 0, 0
	case to < from:
		return from, c.now + 1
	}
	return from, to
}

// resumeUse ends such a pause.
func (c *Core) resumeUse() {
	if c.counters.value(countingKey, usePausedAt) > c.counters.value(useUpgradeKey, useResumedAt) {
		c.counters.setMark(useUpgradeKey, useResumedAt, c.second)
	}
}

// noteWaiting remembers a seat that was loaded and waits for the end of its grant.
func (c *Core) noteWaiting(at place, s *seat) {
	if s.flags&seatLeaving != 0 && s.item != 0 && s.activeUntil > c.second {
		c.leavingSeats = append(c.leavingSeats, at)
	}
}

// releaseLeavingSeats frees the seats that wait although their license does not ask for that. Older
// servers made all seats wait [FILE-6]. With many, it takes several batches.
func (c *Core) releaseLeavingSeats() {
	for len(c.leavingSeats) > 0 && !c.Full() {
		last := len(c.leavingSeats) - 1
		at := c.leavingSeats[last]
		c.leavingSeats = c.leavingSeats[:last]
		st := *c.seatAt(at)
		if item := c.catalog.ItemAt(st.item); st.flags&seatLeaving != 0 && item != nil && item.Product != "" && !item.ProtectsSeats() {
			st.flags = st.flags&^seatLeaving | seatReleased
			c.setSeat(at, st)
		}
	}
}

// disputedOldEffect is the first form of a [disputedEffect]. It adds the disputed uses to the record of the report.
type disputedOldEffect struct{ disputedEffect }

func (e *disputedOldEffect) read(r *reader) {
	e.disputedEffect = disputedEffect{project: r.u32(), item: r.u32(), n: r.u64(), record: r.u32()}
}

func (e *disputedOldEffect) apply(c *Core) {
	e.count(c)
	r := c.records.editRecord(e.record)
	r.count = uint32(min(uint64(r.count)+e.n, 1<<32-1))
}

// recordedDisputes are the undecided disputes from before the counting by module, which have only records.
func (c *Core) recordedDisputes(project, item uint32) (list []dayCount) {
	for _, rec := range c.DisputedReports(project, item) {
		if rec.Time <= c.countedFrom(countingFrom) {
			list = append(list, dayCount{rec.Slot / slotsPerDay, rec.Module, uint64(rec.Count)})
		}
	}
	return list
}

// exactLevel is the first level at which clusters wrote no [disputedOldEffect].
const exactLevel catalog.Level = 4

// exactSinceAt ignores the time of an agreement below exactLevel.
func exactSinceAt(level catalog.Level, since int64) int64 {
	if level < exactLevel {
		return 0
	}
	return since
}

// ExactSince is the unix second from which a cluster's records hold counted uses without the disputed ones. Later
// upgrades keep it. Before the first agreement, it is the next second.
func (c *Core) ExactSince() int64 { return cmp.Or(c.cluster.exactSince, c.Unix()+1) }

// exact says whether a record leaves out the disputed uses. On a single server, that holds from the first start that
// it has noted.
func (c *Core) exact(r *record) bool {
	if c.cluster.epoch != nil {
		return int64(r.time) >= c.ExactSince()
	}
	return len(c.starts) > 0 && int64(r.time) >= c.starts[0].Time
}

// countedOf leaves out the disputed uses that a record of an older release includes.
func (r *rejection) countedOf(rec *record) uint64 {
	n := uint64(rec.count)
	if !r.core.exact(rec) {
		d := r.core.Disputes(r.result.Scope)
		n = max(min(n, r.item.Ceiling), quota.Above(n, d.Open+d.Rejected))
	}
	return min(n, r.ofAllTime) // nor do such records say that all of it was disputed
}
