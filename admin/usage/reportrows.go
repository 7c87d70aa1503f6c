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
	f := itemFacts{past: r.past(i, first), queue: r.waitsIn(i, m.begin(i, 0), dayAt(m.to))}
	if i.TakesSeats() {
		f.seats = r.demand(i, dayAt(m.from))
	} else if i.ChargeWay.Metered() {
		f.uses = r.usesNeed(f.past)
	}
	f.refused, f.projects = r.shortages(i, m.Period, f.seats), m.readProjects(r, f.past)
	if i.IsTokenPool() {
		f.tokens = r.mostTokens(i, m.begin(i, 0), dayAt(m.to))
	}
	r.AfterTurn(func() { m.add(f, r.titles()(i)) })
}

// mostTokens is the peak of each module of a token pool, from one day until the day before another.
func (r *Reader) mostTokens(i *catalog.Item, from, to uint32) map[string]uint64 {
	most, last := map[string]uint64{}, min(to-1, r.today())
	if from > last {
		return nil
	}
	days := span{scope: engine.Scope{Item: i.Ordinal}, measure: engine.Tokens, grain: engine.Day, first: from, last: last}
	for _, line := range r.series(days) {
		if peak := highest(line.Values); peak > 0 {
			most[moduleName(r.cat, line.Module)] = peak
		}
	}
	return most
}

// itemFacts are what is read of an item for its row.
type itemFacts struct {
	past     *itemPast
	queue    *Waits
	refused  shortages
	seats    *demand
	uses     *usesNeed
	projects []ProjectUse
	tokens   map[string]uint64
}

func (m *reportRows) add(f itemFacts, title string) {
	p, i := f.past, f.past.item
	row := ItemReport{
		Item: i.Name(), Description: i.Description, Product: i.Product, ChargeWay: i.ChargeWay.String(), Quota: i.Quota,
		LastDay: license.LastDay(i.Expiry), Expiry: words.UnixTime(i.Expiry), Every: i.Every.String(),
		Title: title, Sold: itemwords.Quantity(&i.Item),
		Revised: i.License.File.Revision > 1 && i.License.Imported > m.from.Unix(),
	}
	m.addUse(&row, p)
	row.UsedText = row.Shown("used", row.useText(i, row.Used))
	row.setProjects(i, f.projects)
	if row.Known("used") {
		row.Tokens = f.tokens
	}
	row.Before, row.Earlier = m.usedBefore(&row, p, "before", 1), m.usedBefore(&row, p, "earlier", 2)
	m.addMostInPeriod(&row, p)
	row.addRefused(f.refused)
	if i.Usage.Waits.Load() > 0 && row.noteKnown("queue", p.known(m.begin(i, 0), dayAt(m.to))) {
		row.Queue = f.queue
	}
	row.addOutlook(p)
	gone := i.Removed || i.License.Archived
	if gone && row.Used == 0 && row.Refused == 0 && row.Known("used") {
		return
	}
	if !gone && !row.paceUnknown {
		row.suggest(f, dayAt(m.from))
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

func (r *ItemReport) addRefused(s shortages) {
	r.Refused, r.overQuota, r.RefusedSince = int(s.Devices), int(s.OverQuota), dayText(s.knownFrom)
	r.needed = s.needed
	r.noteKnown("refused", !s.Repeats)
}

// addKinds completes the numbers that are peaks.
func (r *ItemReport) addKinds(rd *Reader) {
	if r.needed != nil {
		r.Needed, r.NeededKind = r.needed.seats, rd.kindOf(r.needed)
	}
	if r.suggested != nil {
		r.SuggestedKind = rd.kindOf(r.suggested)
	}
}

// useText describes a use in the period. It names the quota only if that was the same all the time.
func (r *ItemReport) useText(i *catalog.Item, used uint64) string {
	if r.Revised && i.TakesSeats() {
		return "up to " + words.Number(used) + " in use"
	}
	return itemwords.UseInPeriod(&i.Item, used)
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
