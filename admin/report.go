package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/quota"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// reportAPI is what was used in a period, and what follows from it [PLAN-4].
type reportAPI struct{ *shared }

func (a *reportAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/report", Needs: access.ScopeRead, Handler: rest.Plain(a.showReport, Report{}),
			Query: []string{"period", "format"},
			Summary: "Report what was used in a month, a quarter, a year or the terms of the licenses, and what " +
				"follows from it"},
	}
}

// Report is what was used of each item in a period.
type Report struct {
	Period string       `json:"period"`        // 2026-11, 2026-Q4, 2026 or term
	From   time.Time    `json:"from,omitzero"` // first day; missing: each item since its start
	To     time.Time    `json:"to"`            // last day
	Made   time.Time    `json:"made"`
	Items  []ItemReport `json:"items"`
	Method string       `json:"method"` // how the numbers were made [PLAN-6]
}

// ItemReport is what was used of an item.
type ItemReport struct {
	Item        string  `json:"item"` // LicenseId/ItemId
	Description string  `json:"description,omitempty"`
	Product     string  `json:"product"`
	ChargeWay   string  `json:"chargeWay"`
	Quota       uint64  `json:"quota"`
	Used        uint64  `json:"used"`             // charged scans or pages, or the most in use at a time
	Before      *uint64 `json:"before,omitempty"` // the same of the period before
	Refused     int     `json:"refused"`          // devices that found no room, as far as it is known
	LastDay     string  `json:"lastDay"`
	Outlook     string  `json:"outlook,omitempty"` // when it runs out, as it looks today
	Advice      string  `json:"advice"`            // what to do next
	// RefusedSince is the first day of which Refused is known; missing: it is known of the whole period.
	RefusedSince string `json:"refusedSince,omitempty"`
	// Rejected are the scans or pages of the period that an operator has rejected. RejectedUndated were rejected with an older
	// release, which kept no day: only the report "term" leaves them out of Used.
	Rejected        uint64 `json:"rejected,omitempty"`
	RejectedUndated uint64 `json:"rejectedUndated,omitempty"`
	// NotReported is the part of Used that was set aside for devices and never reported [SCAN-4].
	NotReported uint64 `json:"notReported,omitempty"`
	// Suggested is the quota to order next, by recent use, whatever the period; missing if that is not known.
	Suggested uint64 `json:"suggested,omitempty"`

	// Every is month or year if the quota starts again. MostInPeriod is then the use of the busiest such period that the
	// report touches, also on days outside of the report [PER-1].
	Every        string `json:"every,omitempty"`
	MostInPeriod uint64 `json:"mostInPeriod,omitempty"`
	Queue        *Waits `json:"queue,omitempty"` // missing if no device waited for a seat [WAIT-1]

	short       int  // those of Refused for which the quota was too small
	runsOut     bool // before the license ends
	paceUnknown bool // the days have rejected use in them
}

// UsedBefore is Before, 0 if it is missing.
func (r *ItemReport) UsedBefore() uint64 {
	if r.Before == nil {
		return 0
	}
	return *r.Before
}

// RefusedText is Refused, and whether there may be more.
func (r *ItemReport) RefusedText() string {
	switch {
	case r.RefusedSince == "":
		return web.Number(r.Refused)
	case r.Refused == 0:
		return "not known"
	}
	return "at least " + web.Number(r.Refused)
}

// renewSoon is how long before the end of a license it is time to renew it.
const renewSoon = 60 * 24 * time.Hour

func (a *reportAPI) showReport(w http.ResponseWriter, r *http.Request) error {
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	report, err := a.make(r.Context(), cat, r.URL.Query().Get("period"))
	if err != nil {
		return err
	}
	return web.WriteTable(w, r, report, "muster-report-"+report.Period, true, report.rows)
}

// make is the report of a period.
func (a *reportAPI) make(ctx context.Context, cat *catalog.Catalog, period string) (*Report, error) {
	now := web.UnixTime(a.now())
	from, to, months, err := reportPeriod(period, now)
	if err != nil {
		return nil, err
	}
	report := &Report{
		Period: period, From: from, To: to.AddDate(0, 0, -1), Made: now, Items: []ItemReport{},
		Method: fmt.Sprintf("Days are those of UTC, as for quotas. Scans and pages are added up, with those "+
			"that were not reported and without rejected ones; of other items it is the most "+
			"that was in use at the same time. Which devices were refused is known for %d days. %s",
			historyDays, suggestedMethod),
	}
	if period == "" {
		report.Period = from.Format("2006-01")
	}
	refused, short, err := a.refusedIn(ctx, cat, from, to)
	if err != nil {
		return nil, err
	}
	today := now.Truncate(24 * time.Hour)
	_, refusedLately, err := a.refusedIn(ctx, cat, today.AddDate(0, 0, -quotaNeededDays), today.AddDate(0, 0, 1))
	if err != nil {
		return nil, err
	}
	since := today.AddDate(0, 0, -historyDays)
	forgotten, err := a.forgottenIn(ctx, cat, from, web.UnixTime(min(to.Unix(), since.Unix())))
	if err != nil {
		return nil, err
	}
	for _, item := range cat.Items {
		if item == nil || item.Product == "" || item.Start >= to.Unix() {
			continue
		}
		row, err := a.itemReport(ctx, item, from, to, months)
		if err != nil {
			return nil, err
		}
		row.Refused, row.short = len(refused[item.Ordinal]), len(short[item.Ordinal])
		gone := item.Removed || item.License.Archived
		if gone && row.Used == 0 && row.Refused == 0 {
			continue
		}
		if slices.ContainsFunc(cat.ItemProjects(item), func(project uint32) bool { return forgotten[project] }) {
			row.RefusedSince = since.Format(time.DateOnly)
		}
		if !gone && !row.paceUnknown {
			if row.Suggested, err = a.suggested(ctx, cat, item, len(refusedLately[item.Ordinal]) > 0, row.runsOut); err != nil {
				return nil, err
			}
		}
		if !gone {
			row.Advice = row.advice(item, now)
		}
		report.Items = append(report.Items, row)
	}
	return report, nil
}

func (r *Report) rows(row func(...string)) {
	row("item", "description", "product", "charge way", "quota", "used", "before", "refused", "last day", "outlook", "advice",
		"quota per", "most in a period", "waits", "seconds waited", "rejected", "suggested quota")
	for _, i := range r.Items {
		before, suggested, queue := "", "", cmp.Or(i.Queue, &Waits{})
		if i.Suggested > 0 {
			suggested = strconv.FormatUint(i.Suggested, 10)
		}
		if i.Before != nil {
			before = strconv.FormatUint(*i.Before, 10)
		}
		row(i.Item, i.Description, i.Product, i.ChargeWay, strconv.FormatUint(i.Quota, 10), strconv.FormatUint(i.Used, 10), before, i.RefusedText(), i.LastDay, i.Outlook, i.Advice,
			i.Every, strconv.FormatUint(i.MostInPeriod, 10), strconv.FormatUint(queue.Waits, 10), strconv.FormatUint(queue.Seconds, 10),
			strconv.FormatUint(i.Rejected, 10), suggested)
	}
}

// reportPeriod is what a period covers, the end excluded, and how many months it has. "" is
// the last whole month; of the terms of licenses the begin is missing.
func reportPeriod(text string, now time.Time) (from, to time.Time, months int, err error) {
	tomorrow := now.Truncate(24*time.Hour).AddDate(0, 0, 1)
	if text == "term" {
		return time.Time{}, tomorrow, 0, nil
	}
	year, quarter := 0, 0
	months = 1
	if text == "" {
		to = time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
		return to.AddDate(0, -1, 0), to, 1, nil
	}
	if from, err = time.Parse("2006-01", text); err != nil {
		if from, err = time.Parse("2006", text); err == nil {
			months = 12
		} else if n, scanErr := fmt.Sscanf(strings.ToUpper(text), "%4d-Q%1d", &year, &quarter); scanErr == nil && n == 2 && len(text) == 7 && quarter >= 1 && quarter <= 4 {
			from, months, err = time.Date(year, time.Month(3*quarter-2), 1, 0, 0, 0, 0, time.UTC), 3, nil
		}
	}
	if err != nil || from.Year() < 1971 || !from.Before(tomorrow) {
		return from, to, 0, web.BadParameter("period", text, "a month such as 2026-11, a quarter such as 2026-Q4, a year, or term; none to come")
	}
	if to = from.AddDate(0, months, 0); to.After(tomorrow) {
		to = tomorrow
	}
	return from, to, months, nil
}

func (a *reportAPI) itemReport(ctx context.Context, i *catalog.Item, from, to time.Time, months int) (row ItemReport, err error) {
	row = ItemReport{Item: i.Name(), Description: i.Description, Product: i.Product, ChargeWay: i.ChargeWay.String(), Quota: i.Quota, LastDay: LastDay(web.UnixTime(i.Expiry))}
	if months == 0 {
		from = web.UnixTime(i.Start).Truncate(24 * time.Hour)
	}
	if row.Used, err = a.usedIn(ctx, i, from, to); err != nil {
		return row, err
	}
	if err := a.addParts(ctx, &row, i, from, to, months == 0); err != nil {
		return row, err
	}
	if months > 0 && web.UnixTime(i.Start).Before(from) {
		used, err := a.usedIn(ctx, i, from.AddDate(0, -months, 0), from)
		if err != nil {
			return row, err
		}
		row.Before = &used
	}
	if row.Queue, err = a.waitsIn(ctx, i, from, to); err != nil {
		return row, err
	}
	if row.Every = i.Every.String(); row.Every != "" {
		if row.MostInPeriod, err = a.mostInPeriod(ctx, i, from, to); err != nil {
			return row, err
		}
	}
	forecast, err := a.forecastOf(ctx, i)
	if forecast != nil && (forecast.Method != "" || forecast.BeforeExpiry) { // else there is not enough history
		row.Outlook = forecast.Text
		// Seats that are all held already may be just enough: a device that finds none is counted as refused.
		row.runsOut = forecast.BeforeExpiry && (i.ChargeWay.Metered() || forecast.Day > web.UnixTime(a.now()).Format(time.DateOnly))
	}
	return row, err
}

// mostInPeriod is the use of the busiest period of an item's quota between two days.
func (a *reportAPI) mostInPeriod(ctx context.Context, i *catalog.Item, from, to time.Time) (most uint64, err error) {
	for at := max(from.Unix(), i.Start, 1); at != 0 && at < to.Unix(); at = i.NextPeriod(at) {
		p := i.PeriodAt(at)
		used, err := a.usedIn(ctx, i, web.UnixTime(p.From), web.UnixTime(p.To))
		if err != nil {
			return 0, err
		}
		most = max(most, used)
	}
	return most, nil
}

// usedIn is what is charged to an item between two days, or the most at a time.
func (a *reportAPI) usedIn(ctx context.Context, i *catalog.Item, from, to time.Time) (uint64, error) {
	if !i.ChargeWay.Metered() {
		daily, err := a.dailyIn(ctx, i, engine.Concurrency, from, to)
		return slices.Max(append(daily, 0)), err
	}
	use, err := a.useIn(ctx, i, from, to)
	return use.Used(), err
}

func (a *reportAPI) sumIn(ctx context.Context, i *catalog.Item, m engine.Measure, from, to time.Time) (uint64, error) {
	daily, err := a.dailyIn(ctx, i, m, from, to)
	return sum(daily), err
}

// addParts says in a row what was rejected or not reported. wholeTerm: its period has all days of the item.
func (a *reportAPI) addParts(
	ctx context.Context, row *ItemReport, i *catalog.Item, from, to time.Time, wholeTerm bool,
) error {
	ever, err := a.useEver(ctx, i)
	if err != nil {
		return err
	}
	if wholeTerm && i.ChargeWay.Metered() {
		row.Used, row.NotReported, row.Rejected = ever.Used(), ever.NotReported, ever.Rejected
	}
	if ever.NotReported+ever.Rejected == 0 {
		return nil
	}
	dated, err := a.sumIn(ctx, i, engine.Rejected, time.Time{}, web.UnixTime(a.now()).AddDate(0, 0, 2))
	row.paceUnknown = ever.Rejected > dated
	if err != nil || wholeTerm {
		return err
	}
	use, err := a.useIn(ctx, i, from, to)
	row.NotReported, row.Rejected, row.RejectedUndated = use.NotReported, use.Rejected, quota.Above(ever.Rejected, dated)
	return err
}

// refusedIn are the devices that found no room on items between two days. short leaves out those that only a cap or
// a reserve refused.
func (a *shared) refusedIn(
	ctx context.Context, cat *catalog.Catalog, from, to time.Time,
) (refused, short devicesBy, err error) {
	refused, short = devicesBy{}, devicesBy{}
	var projects []uint32
	first := uint32(max(from.Unix(), a.now()-historyDays*86400) / 86400)
	for project := range catalog.All(cat.Projects) {
		projects = append(projects, project.Ordinal)
	}
	err = a.noRoom(ctx, projects, first, uint32(to.Unix()/86400)-1, func(rec *engine.Record) {
		refused.add(rec.Item, rec.UUID)
		if !byShare(rec) {
			short.add(rec.Item, rec.UUID)
		}
	})
	return refused, short, err
}

// forgottenIn are the projects that refused devices for lack of room between two days, by counters: they last longer
// than the records of which device it was, and for which item.
func (a *shared) forgottenIn(ctx context.Context, cat *catalog.Catalog, from, to time.Time) (map[uint32]bool, error) {
	projects := map[uint32]bool{}
	first, last := engine.Day.At(max(from.Unix(), beginning(cat, a.now()))), engine.Day.At(to.Unix())-1
	if first > last {
		return projects, nil
	}
	for project := range catalog.All(cat.Projects) {
		lines, err := a.series(ctx, span{measure: engine.Denials, grain: engine.Day, scope: engine.Scope{Project: project.Ordinal}, first: first, last: last})
		if err != nil {
			return nil, err
		}
		for _, line := range lines {
			if line.Code == engine.NoRoom && slices.Max(line.Values) > 0 {
				projects[project.Ordinal] = true
			}
		}
	}
	return projects, nil
}

// advice is what an operator can do next about an item.
func (r *ItemReport) advice(i *catalog.Item, now time.Time) string {
	left := web.UnixTime(i.Expiry).Sub(now)
	metered := i.ChargeWay.Metered()
	unused := leftOf(i)
	switch {
	case i.Revoked:
		return "the vendor has revoked it: ask why, or archive its license"
	case left <= 0:
		return "it has expired: renew it, or archive its license"
	case restIsSetAside(i):
		return "the rest is set aside for devices: wait for their reports, or ask the vendor for a larger quota"
	case metered && unused == 0 && i.NextPeriod(now.Unix()) != 0:
		return "it is used up for this " + r.Every + ": wait until it starts again, or ask the vendor for a larger quota"
	case metered && unused == 0:
		return "it is used up: ask the vendor for a larger quota"
	case r.short > 0:
		return fmt.Sprintf("%s found no room: free seats that are not used, or ask for a larger quota",
			web.Plural(r.short, "device", "devices"))
	case metered && r.Every == "" && r.Outlook == "" && float64(r.Suggested)*left.Hours()/(365*24) > float64(unused):
		return "at the pace of the first weeks, the quota will not last until " + r.LastDay + ": plan to order more"
	case r.runsOut && left < renewSoon:
		return "order more before it is used up, and renew it before " + r.LastDay
	case r.runsOut:
		return "order more before it is used up"
	case r.Refused > 0:
		return "a project's cap or reserve refused " + web.Plural(r.Refused, "device", "devices") + ": check the shares"
	case i.ChargeWay.BySlot() && i.OveruseSlots() > 0 && r.Used > i.Quota:
		return fmt.Sprintf("up to %s were in use at a time: the item's budget of overuse pays for what is above the quota; see how much is left", web.Number(r.Used))
	case i.TakesSeats() && r.Suggested > i.Quota:
		return fmt.Sprintf("%s were needed in the last %d days: free seats that are not used, or ask for a larger quota", web.Number(r.Suggested), quotaNeededDays)
	case left < renewSoon:
		return "renew it before " + r.LastDay
	case r.RefusedSince != "":
		return fmt.Sprintf("devices found no room before %s, but it is no longer known whether on this item: ask its users before you order", r.RefusedSince)
	case i.TakesSeats() && !i.Perpetual() && r.Used > 0 && max(r.Used, r.Suggested)*10 < i.Quota*7:
		return fmt.Sprintf("at most %s of %s were needed: a smaller quota may do at the next renewal", web.Number(max(r.Used, r.Suggested)), web.Number(i.Quota))
	}
	return "nothing to do"
}
