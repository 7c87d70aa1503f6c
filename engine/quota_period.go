package engine

import (
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/license"
)

// Quotas that start again [PER-1]. What counts against such a quota is the sum of the days of its period, and what is set
// aside. So a late report counts in the period of its use, and a new period needs no effect: the sums are derived.

// account is what is taken from a quota of scans or pages, in all projects or through one.
type account struct {
	life, inPeriod quota.Use
	setAside       uint64 // for devices [SCAN-4]
}

// use is what counts in a period; the zero value is the item's life.
func (a *account) use(period days) quota.Use {
	if period.next != 0 {
		return a.inPeriod
	}
	return a.life
}

func (a *account) taken(period days) uint64 { return a.use(period).Used() + a.setAside }

// loadCredits takes over a row of spanCredit.
func (a *account) loadCredits(v *[counterValues]uint64) {
	a.setAside, a.life.NotReported, a.life.Rejected = v[creditSetAside], v[creditNotReported], v[creditWithdrawn]
}

// sumFor is the sum that a measure adds to; nil if it is none of them.
func sumFor(u *quota.Use, m Measure) *uint64 {
	switch m {
	case Uses:
		return &u.Counted
	case NotReported:
		return &u.NotReported
	case Rejected:
		return &u.Rejected
	}
	return nil
}

// days is a period in days since 1970: from the first one up to, but without, the next. The zero value is no period.
type days struct{ first, next uint32 }

func daysOf(p license.QuotaPeriod) days { return days{Day.At(p.From), Day.At(p.To)} }

func (d days) has(day uint32) bool { return d.first <= day && day < d.next }

// addToPeriod follows a series of a share, to which n is added on a day.
func (sh *share) addToPeriod(m Measure, day uint32, n uint64) {
	if sh.of.period.has(day) {
		*sumFor(&sh.inPeriod, m) += n
		*sumFor(&sh.of.inPeriod, m) += n
	} else if n != 0 && day >= sh.of.period.next {
		sh.of.nothingLater = false
	}
}

// turnPeriods sums up the items whose period has changed: by a new month, or by a revision of their license.
func (c *Core) turnPeriods() {
	before := c.periodsOf
	c.periodsOf = periodsMark{c.catalog, daysOf(license.EveryMonth.PeriodAt(0, c.now))}
	sameMonth := before.month == c.periodsOf.month
	for n, item := range c.catalog.Items {
		same := before.catalog != nil && before.catalog.ItemAt(uint32(n)) == item
		if item == nil || same && (sameMonth || item.Every == 0) {
			continue
		}
		c.turnPeriod(c.shares.itemState(item.Ordinal), daysOf(item.PeriodAt(c.now)))
	}
}

func (c *Core) turnPeriod(st *itemState, period days) {
	if period == st.period {
		return
	}
	empty := st.nothingLater && period.first >= st.period.next
	st.period, st.inPeriod, st.nothingLater = period, quota.Use{}, period.has(c.day())
	c.shares.touch(st)
	for _, sh := range st.shares {
		sh.inPeriod = quota.Use{}
		c.shares.changed(sh)
	}
	if empty {
		return
	}
	for _, row := range c.counters.keys.totals[Scope{Item: st.ordinal}] {
		switch k := c.counter(row).key; {
		case k.project == 0:
		case k.span == spanTotal:
			c.sumPeriod(k, Uses)
		case k.span == spanCredit:
			c.sumPeriod(k, NotReported)
			c.sumPeriod(k, Rejected)
		}
	}
}

// periodsMark is what the periods of items depend on.
type periodsMark struct {
	catalog *catalog.Catalog
	month   days // every period begins with one
}

// followPeriods calls turnPeriods if a period may have changed.
func (c *Core) followPeriods() {
	if c.periodsOf.catalog != c.catalog || !c.periodsOf.month.has(c.day()) {
		c.turnPeriods()
	}
}

// sumPeriod adds the days of a measure that belong to a total's key.
func (c *Core) sumPeriod(total counterKey, m Measure) {
	sh := c.shares.share(total.item, total.project)
	end := (c.counters.keys.aged[tierDays].newest() + 1) * counterValues
	if !sh.of.nothingLater { // otherwise the later days have to confirm it
		end = min(end, sh.of.period.next)
	}
	for day := sh.of.period.first / counterValues * counterValues; day < end; day += counterValues {
		k, _ := seriesKey(total.project, total.item, total.module, m, Day, day)
		for i, n := range c.counters.valuesOf(k) {
			sh.addToPeriod(m, day+uint32(i), n)
		}
	}
	c.shares.changed(sh)
}

// countOnDay dates uses that were rejected, or not reported. A negative n takes some back, but no more than the day
// has: older releases did not date them all.
func (c *Core) countOnDay(project, item uint32, m Measure, day uint32, n int64) {
	if n == 0 {
		return
	}
	k, at := seriesKey(project, item, 0, m, Day, day)
	if n = max(n, -int64(c.counters.value(k, int(at)))); n != 0 {
		c.count(k, at, uint64(n))
	}
}
