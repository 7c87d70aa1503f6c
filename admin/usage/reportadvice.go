package usage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/engine/catalog"
	"muster/internal/forecast"
	"muster/internal/itemwords"
	"muster/internal/words"
)

// advise adds the advice to the rows of a report. It judges together the items that serve the same requests [STAT-8].
func (r *Reader) advise(report *Report, p Period) {
	var items []*catalog.Item
	a := adviser{cat: r.cat, rows: map[uint32]*ItemReport{}, from: report.From, now: report.Made}
	for n := range report.Items {
		if i, ok := r.cat.ItemByName(report.Items[n].Item); ok && !i.Removed && !i.License.Archived {
			items = append(items, i)
			a.rows[i.Ordinal] = &report.Items[n]
		}
	}
	covers := r.Covers(items)
	a.addMissingRows(r, p, covers)
	for n, cover := range covers {
		i, row := items[n], a.rows[items[n].Ordinal]
		if cover.Supply != nil && remaining(i) > 0 {
			row.Outlook = ""
		}
		if cover.Fallback != nil {
			row.Fallback = cover.Fallback.Name()
		}
		row.runsOut = row.runsOut && cover.Supply == nil
		r.JointForecast(i, cover, func(f *Forecast) { row.setOutlook(i, f, r.today()) })
		r.AfterTurn(func() { row.Advice = a.advice(i, cover) })
	}
}

// adviser makes the advice of a report.
type adviser struct {
	cat  *catalog.Catalog
	rows map[uint32]*ItemReport // by item ordinal
	from time.Time              // the start of the period
	now  time.Time
}

// addMissingRows reads the items of the supplies that a page or a filter has left out of the report.
func (a *adviser) addMissingRows(r *Reader, p Period, covers []catalog.Cover) {
	for _, cover := range covers {
		for _, i := range cmp.Or(cover.Supply, &catalog.Supply{}).Counted {
			if a.rows[i.Ordinal] != nil {
				continue
			}
			other := reportRows{report: &Report{}, Period: p}
			other.read(r, i)
			r.EndTurn()
			if len(other.report.Items) > 0 {
				other.report.Items[0].addKinds(r)
				a.rows[i.Ordinal] = &other.report.Items[0]
			}
		}
	}
}

// advice is what an operator can do next about an item: about its quota, and about its renewal.
func (a *adviser) advice(i *catalog.Item, cover catalog.Cover) string {
	successor := successorText(cover)
	switch {
	case i.Revoked:
		return clauses("the vendor has revoked it: ask why, or archive its license", successor)
	case a.now.Unix() >= i.Expiry && cover.Renewed():
		return "nothing to do: " + successor
	case a.now.Unix() >= i.Expiry:
		return clauses("it has expired: renew it, or archive its license", successor)
	}
	shortage := a.quotaAdvice(i, cover)
	switch {
	case !renewalIsDue(i, a.now):
		return cmp.Or(shortage, a.rows[i.Ordinal].otherAdvice(i))
	case cover.Renewed():
		return clauses(cmp.Or(shortage, "nothing to do"), successor)
	}
	return clauses(shortage, "renew it by "+itemwords.LastDay(i.Expiry), successor)
}

// clauses joins the texts that are not empty.
func clauses(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "; ")
}

// quotaAdvice names a shortage once for a supply, in the row of its lead. The other rows refer to that row.
func (a *adviser) quotaAdvice(i *catalog.Item, cover catalog.Cover) string {
	supply := supplyOf(i, cover)
	usedUp := i.ChargeWay.Metered() && remaining(i) == 0
	switch {
	case usedUp && cover.Fallback != nil && (!leads(i, cover) || supply.Left() == 0):
		return "it is used up, and " + itemwords.TakesOver(cover.Fallback.Name())
	case !leads(i, cover):
		return "see item " + supply.Lead.Name() + ", which serves the same devices"
	}
	return a.total(supply).shortage(supply, horizonOf(i, cover, a.now.Unix()), a.now)
}

// total is the row of a supply's lead, with the demand of all its items. It leaves out the refusals if a purchase or
// a revision since the start of the period has made the supply large enough.
func (a *adviser) total(s *catalog.Supply) *ItemReport {
	total := *a.rows[s.Lead.Ordinal]
	for _, i := range s.Counted {
		switch row := a.rows[i.Ordinal]; {
		case row == nil || i.Ordinal == s.Lead.Ordinal:
		case a.servesDevicesOf(s.Lead, i):
			total.Suggested += row.Suggested
			total.Needed = max(total.Needed, row.Needed)
			if row.Refused > total.Refused {
				total.countedOn = " here or on item " + row.Item
			}
			total.Refused, total.overQuota = max(total.Refused, row.Refused), max(total.overQuota, row.overQuota)
		default: // its shortage is advised in its own row
			total.Suggested += min(row.Suggested, i.Quota)
		}
	}
	isNew := func(i *catalog.Item) bool { return max(i.Start, i.License.Imported) > a.from.Unix() }
	fits := s.Left() > 0
	if s.Lead.TakesSeats() {
		fits = total.Known("suggested") && max(total.Needed, total.Suggested) <= sumOfQuotas(s.Counted)
	}
	if (len(s.Items) > 1 || total.Revised) && fits && slices.ContainsFunc(s.Counted, isNew) {
		total.Refused, total.overQuota = total.Refused-total.overQuota, 0
	}
	return &total
}

// servesDevicesOf reports whether all devices of another item can use an item.
func (a *adviser) servesDevicesOf(i, other *catalog.Item) bool {
	lacks := func(project uint32) bool {
		_, has := slices.BinarySearch(a.cat.ItemProjects(i), project)
		return !has
	}
	return i.Covers(other) && !slices.ContainsFunc(a.cat.ItemProjects(other), lacks)
}

// shortage is the advice for a supply that is too small, or will be before its horizon; "" for others.
func (r *ItemReport) shortage(s *catalog.Supply, h horizon, now time.Time) string {
	i := s.Lead
	metered, unused := i.ChargeWay.Metered(), s.Left()
	yearsLeft := float64(h.at-now.Unix()) / (365 * 24 * time.Hour).Seconds()
	const freeOrOrder = "free seats that are not used, or ask for a larger quota"
	switch {
	case metered && unused == 0 && s.Used < s.Quota:
		return "the rest is set aside for devices: wait for their reports, or ask the vendor for a larger quota"
	case metered && unused == 0 && i.NextPeriod(now.Unix()) != 0:
		return "it is used up for this " + r.Every + ": wait until it starts again, or ask the vendor for a larger quota"
	case metered && unused == 0:
		return "it is used up: ask the vendor for a larger quota"
	case metered && r.overQuota > 0:
		return "the quota was used up for " + r.devices(r.overQuota) + r.countedOn + ": ask for a larger quota"
	case r.overQuota > 0:
		return r.devices(r.overQuota) + " found no room" + r.countedOn + ": " + freeOrOrder
	case metered && r.Every == "" && r.Outlook == "" && float64(r.Suggested)*yearsLeft > float64(unused):
		return "at the pace of the first weeks, the quota will be used up before the license ends: plan to order more"
	case r.runsOut:
		return "order more before it is used up"
	case r.Refused > 0:
		return "a project's cap or reserve refused " + r.devices(r.Refused) + r.countedOn + ": check the shares"
	case r.Known("used") && itemwords.HasBudget(&i.Item) && r.Used > i.Quota:
		return "up to " + words.Number(r.Used) + " were in use at a time: " +
			"the overuse budget covers what is above the quota; see how much is left"
	case i.TakesSeats() && r.Suggested > sumOfQuotas(s.Counted):
		return fmt.Sprintf("%s were needed at a time since %s: %s",
			r.SuggestedKind.Of(r.Suggested), words.Date(dayText(r.suggestedSince)), freeOrOrder)
	}
	return ""
}

// otherAdvice is for an item without a shortage, and without a renewal that is due.
func (r *ItemReport) otherAdvice(i *catalog.Item) string {
	needed := max(r.Used, r.Needed, r.Suggested)
	switch {
	case r.RefusedSince != "" && r.Known("used"):
		return "devices found no room before " + words.Date(r.RefusedSince) +
			", but it is not known whether on this item: ask its users before you order"
	case !r.Known("used") || !r.Known("suggested"):
		return "a part of its history is not known: ask its users before you order"
	case r.SuggestedKind == forecast.AtLeast || r.SuggestedKind == forecast.Estimate: // no upper bound is known
	case i.TakesSeats() && !i.Perpetual() && r.Used > 0 && needed*10 < i.Quota*7:
		return fmt.Sprintf("at most %s of %s were needed: a smaller quota may do at the next renewal",
			words.Number(needed), words.Number(i.Quota))
	}
	return "nothing to do"
}

// devices is a number of refused devices in words.
func (r *ItemReport) devices(n int) string {
	text := words.Plural(n, "device", "devices")
	if r.RefusedSince != "" {
		return "at least " + text
	}
	return text
}
