package usage

import (
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/internal/itemwords"
	"muster/internal/quota"
	"muster/internal/words"
	"muster/license"
)

// reportRows makes the rows of a report.
type reportRows struct {
	Period
	report    *Report
	refused   *shortages
	byProject bool
	pairs     int // pairs of project and item read so far; see projectPairsMax
}

// begin is the first day of the period for an item, or of the one that lies so many periods back.
func (m *reportRows) begin(i *catalog.Item, back int) uint32 {
	if m.months == 0 {
		return dayAt(words.UnixTime(i.Start))
	}
	return dayAt(m.from.AddDate(0, -back*m.months, 0))
}

// read reads the history of an item. Its row is added after the reader's turn.
func (m *reportRows) read(r *Reader, i *catalog.Item) {
	first := m.begin(i, 2)
	if period := i.PeriodAt(max(m.from.Unix(), i.Start, 1)); period.From != 0 {
		first = min(first, engine.Day.At(period.From))
	}
	past, queue := r.past(i, first), r.waitsIn(i, m.begin(i, 0), dayAt(m.to))
	var seats *demand
	lately, tomorrow := r.today()-quotaNeededDays, r.today()+1
	if i.TakesSeats() && (m.refused.overQuota.refusedSince(i, lately) || m.refused.knownFrom(i, lately, tomorrow) != 0) {
		seats = r.demand(i, m.refused)
	}
	projects := m.readProjects(r, past)
	r.AfterTurn(func() { m.add(past, r.titles()(i), queue, seats, projects) })
}

func (m *reportRows) add(p *itemPast, title string, queue *Waits, seats *demand, projects []ProjectUse) {
	i := p.item
	row := ItemReport{
		Item: i.Name(), Description: i.Description, Product: i.Product, ChargeWay: i.ChargeWay.String(), Quota: i.Quota,
		LastDay: license.LastDay(i.Expiry), Expiry: words.UnixTime(i.Expiry), Every: i.Every.String(),
		Title: title, Sold: itemwords.Quantity(&i.Item),
	}
	m.addUse(&row, p)
	row.UsedText = row.Shown("used", itemwords.UseInPeriod(&i.Item, row.Used))
	row.setProjects(i, projects)
	row.Before, row.Earlier = m.usedBefore(&row, p, "before", 1), m.usedBefore(&row, p, "earlier", 2)
	m.addMostInPeriod(&row, p)
	m.addRefused(&row, p)
	if i.Usage.Waits.Load() > 0 && row.noteKnown("queue", p.known(m.begin(i, 0), dayAt(m.to))) {
		row.Queue = queue
	}
	row.addOutlook(p)
	gone := i.Removed || i.License.Archived
	if gone && row.Used == 0 && row.Refused == 0 && row.Known("used") {
		return
	}
	if !gone && !row.paceUnknown {
		var known bool
		row.Suggested, known = p.suggested(seats, row.runsOut)
		row.noteKnown("suggested", known)
	}
	m.report.Items = append(m.report.Items, row)
}

// noteKnown adds the field to NotKnown unless known is true. It returns known.
func (r *ItemReport) noteKnown(field string, known bool) bool {
	if !known {
		r.NotKnown = append(r.NotKnown, field)
	}
	return known
}

// addUse adds what was used, rejected and not reported.
func (m *reportRows) addUse(row *ItemReport, p *itemPast) {
	undated := quota.Above(p.ever.Rejected, sum(p.rejected.values))
	row.paceUnknown = undated > 0
	if m.months == 0 && p.item.ChargeWay.Metered() { // totals are always known
		row.Used, row.NotReported, row.Rejected = p.ever.Used(), p.ever.NotReported, p.ever.Rejected
		return
	}
	from, to := m.begin(p.item, 0), dayAt(m.to)
	row.Used, row.RejectedUndated = p.usedIn(from, to), undated
	if row.noteKnown("used", p.known(from, to)) {
		use := p.useIn(from, to)
		row.NotReported, row.Rejected = use.NotReported, use.Rejected
		return
	}
	row.noteKnown("notReported", p.ever.NotReported == 0)
	row.noteKnown("rejected", p.ever.Rejected == 0)
}

// usedBefore is the use so many periods back; nil if the item began later, or if the use is not known.
func (m *reportRows) usedBefore(row *ItemReport, p *itemPast, field string, back int) *uint64 {
	from, to := m.begin(p.item, back), m.begin(p.item, back-1)
	if m.months == 0 || p.item.Start >= int64(to)*calendar.DaySeconds || !row.noteKnown(field, p.known(from, to)) {
		return nil
	}
	return new(p.usedIn(from, to))
}

// addMostInPeriod adds the use of the busiest period of a quota that starts again.
func (m *reportRows) addMostInPeriod(row *ItemReport, p *itemPast) {
	if row.Every == "" {
		return
	}
	i, known := p.item, true
	for at := max(m.from.Unix(), i.Start, 1); at != 0 && at < m.to.Unix(); at = i.NextPeriod(at) {
		period := i.PeriodAt(at)
		from, to := engine.Day.At(max(period.From, 0)), engine.Day.At(period.To)
		row.MostInPeriod, known = max(row.MostInPeriod, p.usedIn(from, to)), known && p.known(from, to)
	}
	row.noteKnown("mostInPeriod", known)
}

func (m *reportRows) addRefused(row *ItemReport, p *itemPast) {
	from, to := dayAt(m.from), dayAt(m.to)
	row.Refused, row.overQuota = m.refused.all.devices(p.item, from, to), m.refused.overQuota.devices(p.item, from, to)
	if day := m.refused.knownFrom(p.item, from, to); day != 0 {
		row.RefusedSince = dayText(max(day, p.today()-HistoryDays))
	}
}

func (r *ItemReport) addOutlook(p *itemPast) {
	f := p.forecast()
	if f == nil || f.Method == "" && !f.BeforeExpiry { // there is not enough history
		return
	}
	r.setOutlook(p.item, f, p.today())
}

func (r *ItemReport) setOutlook(i *catalog.Item, f *Forecast, today uint32) {
	r.Outlook = f.Text
	// Seats that are all held already may be just enough: a device that finds none is counted as refused.
	r.runsOut = f.BeforeExpiry && (i.ChargeWay.Metered() || f.Day > dayText(today))
}
