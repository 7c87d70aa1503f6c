package ledger

import (
	"fmt"
	"time"

	"muster/license"
)

// PeriodUse is what was reported in one period of a quota that starts again [PER-1].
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
	first := i.Period / daySeconds
	for _, u := range i.Uses {
		first = max(i.Period/daySeconds-DaysMax, min(first, u.First))
	}
	for p := i.Every.PeriodAt(i.Period, i.Period); p.To > first*daySeconds; p = i.Every.PeriodAt(i.Period, p.From-1) {
		list = append(list, PeriodUse{p, i.usesIn(p)})
	}
	return list
}

func (i *Item) usesIn(p license.QuotaPeriod) (uses uint64) {
	for _, u := range i.Uses {
		for day := max(u.First, p.From/daySeconds); day < min(u.First+int64(len(u.Days)), p.To/daySeconds) && !u.Peak; day++ {
			uses += u.Days[day-u.First]
		}
	}
	return uses
}

// aboveQuota names the use above the quota: of each period, if it starts again.
func (i *Item) aboveQuota() (list []Finding) {
	if used := i.Used(); used > i.Quota && i.Every == 0 {
		list = append(list, Finding{KindAboveQuota, false, fmt.Sprintf("Item %s: %d used, %d licensed.", i.Name, used, i.Quota)})
	}
	for _, p := range i.Periods() {
		if p.Uses > i.Quota {
			list = append(list, Finding{KindAboveQuota, false, fmt.Sprintf("Item %s: %d used in the %s from %s, %d licensed.",
				i.Name, p.Uses, i.Every, time.Unix(p.From, 0).UTC().Format(time.DateOnly), i.Quota)})
		}
	}
	return list
}
