package ledger

import (
	"cmp"
	"fmt"
	"time"

	"muster/internal/calendar"
	"muster/internal/quota"
	"muster/license"
)

// PeriodUse is what was used in one period of a quota that starts again [PER-1].
type PeriodUse struct {
	license.QuotaPeriod
	Uses uint64
}

// Periods are those of an item's quota for which the statement has days, the present one first. An item without
// periods has none.
func (i *Item) Periods() (list []PeriodUse) {
	if i.Every == 0 {
		return nil
	}
	first := i.Period / calendar.DaySeconds
	for _, u := range i.Uses {
		first = max(i.Period/calendar.DaySeconds-DaysMax, min(first, u.First))
	}
	for _, d := range i.NotReportedDays {
		first = max(i.Period/calendar.DaySeconds-DaysMax, min(first, d.Day))
	}
	list = append(list, i.presentPeriod())
	for p := list[0].QuotaPeriod; p.From > first*calendar.DaySeconds; {
		p = i.Every.PeriodAt(i.Period, p.From-1)
		list = append(list, PeriodUse{p, i.UsedIn(p.From/calendar.DaySeconds, p.To/calendar.DaySeconds)})
	}
	return list
}

func (i *Item) presentPeriod() PeriodUse {
	p := i.Every.PeriodAt(i.Period, i.Period)
	p.To = max(p.To, i.PeriodEnd)
	return PeriodUse{p, cmp.Or(i.PeriodUsed, i.UsedIn(p.From/calendar.DaySeconds, p.To/calendar.DaySeconds))}
}

// UsedIn returns the scans or pages that are charged from one day until the day before another [SOLD-3]. Days are
// counted from 1970-01-01.
func (i *Item) UsedIn(first, end int64) uint64 {
	use := quota.Use{NotReported: sumIn(i.NotReportedDays, first, end), Rejected: sumIn(i.WithdrawnDays, first, end)}
	for _, u := range i.Uses {
		for day := max(u.First, first); day < min(u.First+int64(len(u.Days)), end) && !u.Peak; day++ {
			use.Counted += u.Days[day-u.First]
		}
	}
	return use.Used()
}

func sumIn(days []DayCount, first, end int64) (sum uint64) {
	for _, d := range days {
		if first <= d.Day && d.Day < end {
			sum += d.Count
		}
	}
	return sum
}

// Use is what was taken from a quota of scans or pages in the item's whole life.
func (t Totals) Use() quota.Use {
	return quota.Use{Counted: t.Uses, NotReported: t.NotReported, Rejected: t.Withdrawn}
}

// aboveQuota names the use above the quota: of each period, if it starts again.
func (i *Item) aboveQuota(gaps Gaps) (list []Finding) {
	if used := i.Used(); used > i.Quota && i.Every == 0 {
		list = append(list, Finding{KindAboveQuota, false, fmt.Sprintf("Item %s: %d used, %d licensed.", i.Name, used, i.Quota)})
	}
	for _, p := range i.Periods() {
		if p.Uses > i.Quota {
			list = append(list, Finding{KindAboveQuota, false, fmt.Sprintf("Item %s: %d used in the %s from %s, %d licensed.",
				i.Name, p.Uses, i.Every, time.Unix(p.From, 0).UTC().Format(time.DateOnly), i.Quota)})
			if gaps.Overlap(p.From, p.To) {
				list[len(list)-1].Text += " Some of its days are not known."
			}
		}
	}
	return list
}
