package portal

import (
	"cmp"
	"net/url"
	"slices"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/internal/words"
	"muster/license"
)

func (p *Portal) statisticRoutes() []route {
	return []route{
		{pattern: "GET /statistics", handle: showStatistics},
		{pattern: "GET /statistics/day", handle: showDay},
	}
}

// statisticsQuery holds the parameters of a statistic, under the names of the form.
type statisticsQuery struct {
	Measure       string // uses, devices, concurrency, tokens, authorizations, denials
	Project, Item string
	Days          string // 7, 30, 90, all, range
	From, To      string // days, of a range
	Accumulated   bool
	Zone          string // whose days; "" is UTC
	Chosen        string // the project that was chosen because the measure needs one
}

// statisticsPage is a measure over days [STAT-1].
type statisticsPage struct {
	Asked    statisticsQuery
	Projects []admin.Project
	Items    []itemRow
	Unlisted bool // some uses have no module
	NotKnown bool // some days are
	Tiles    []tile
	Chart    *pages.Chart
	Columns  []string
	Rows     []statisticRow // newest first
	Totals   []uint64       // of the columns; nil where adding up means nothing
	Export   string         // query of the same numbers from the API
	Problem  string         // why there are none
}

type tile struct{ Name, Value, More string }

type statisticRow struct {
	Day    string
	Values []uint64
	Known  bool
}

// accumulates says whether a measure can be added up over days: devices are, as
// those that came for the first time.
func accumulates(measure string) bool { return measure != "concurrency" && measure != "tokens" }

// byZone says whether a measure is had by days of any zone: distinct devices are counted
// by days of UTC.
func byZone(measure string) bool { return measure != "devices" }

// NeedsProject reports whether the measure is only counted by project or item, and no item is selected.
func (a statisticsQuery) NeedsProject() bool {
	return a.Item == "" && (a.Measure == "devices" || a.Measure == "concurrency")
}

func statisticsQueryOf(q url.Values) statisticsQuery {
	a := statisticsQuery{
		Measure: cmp.Or(q.Get("measure"), "uses"), Project: q.Get("project"), Item: q.Get("item"),
		Days: cmp.Or(q.Get("days"), "30"), From: q.Get("from"), To: q.Get("to"),
	}
	if q.Get("chosen") == a.Project { // the page chose it, and does so again while it needs one
		a.Project = ""
	}
	a.Accumulated = q.Get("accumulated") == "true" && accumulates(a.Measure)
	return a
}

// query is what the API is asked, for a measure of it.
func (a *statisticsQuery) query(measure string) string {
	pairs := []string{"measure", measure, "project", a.Project, "item", a.Item}
	if byZone(a.Measure) {
		pairs = append(pairs, "zone", a.Zone)
	}
	if a.Days == "range" {
		pairs = append(pairs, "from", a.From, "to", a.To)
	} else {
		pairs = append(pairs, "days", a.Days)
	}
	if a.Accumulated {
		pairs = append(pairs, "accumulated", "true")
	}
	return "statistics" + pages.Query(pairs...)
}

func showStatistics(x *pageRequest) error {
	data := statisticsPage{Asked: statisticsQueryOf(x.R.URL.Query())}
	data.Asked.Zone = x.Zone.String()
	var err error
	if data.Projects, err = x.projects(); err != nil {
		return err
	}
	if data.Items, err = x.items(); err != nil {
		return err
	}
	data.scope()
	if len(data.Projects) == 0 {
		return x.Show("statistics", "Statistics", &data)
	}
	s, err := data.read(x)
	hoursLost := err == nil && s.NotKnown != nil && s.Zone != "UTC"
	if p := pages.ProblemIn(err); hoursLost || p != nil && p.Field == "zone" { // days of UTC are kept longer
		data.Asked.Zone = "UTC"
		s, err = data.read(x)
	}
	if p := pages.ProblemIn(err); p != nil { // what was asked for in the address can't be had
		data.Problem = p.Detail
		return x.Show("statistics", "Statistics", &data)
	}
	if err != nil {
		return err
	}
	data.fill(x, s)
	if err := data.tiles(x, s); err != nil {
		return err
	}
	return x.Show("statistics", "Statistics", &data)
}

// scope chooses a project where the measure needs one and none is given.
func (d *statisticsPage) scope() {
	a := &d.Asked
	if a.Measure == "tokens" && !d.HasTokens() { // another item or a project was selected
		a.Measure = "concurrency"
	}
	if a.Project == "" && a.NeedsProject() && len(d.Projects) > 0 {
		a.Project = d.Projects[max(slices.IndexFunc(d.Projects, func(p admin.Project) bool { return p.Default }), 0)].ID
		a.Chosen = a.Project
	}
}

// HasTokens reports whether a token pool is selected as a whole.
func (d *statisticsPage) HasTokens() bool {
	isPool := func(item itemRow) bool { return item.Name == d.Asked.Item && item.Tokens != nil }
	return d.Asked.Project == "" && slices.ContainsFunc(d.Items, isPool)
}

// Accumulates reports whether the measure can be added up over days.
func (a statisticsQuery) Accumulates() bool { return accumulates(a.Measure) }

// Narrowed names the project that was chosen, "" if it is not the only one.
func (d *statisticsPage) Narrowed() string {
	i := slices.IndexFunc(d.Projects, func(p admin.Project) bool { return p.ID == d.Asked.Project && p.ID == d.Asked.Chosen })
	if i < 0 || len(d.Projects) == 1 {
		return ""
	}
	return d.Projects[i].Name
}

// read asks for the numbers; devices are those of each day and the new ones.
func (d *statisticsPage) read(x *pageRequest) (*admin.Statistics, error) {
	measure := d.Asked.Measure
	if measure == "devices" && d.Asked.Accumulated {
		measure = "new-devices"
	}
	d.Export = d.Asked.query(measure)
	var s admin.Statistics
	if err := x.api.Get(d.Export, &s); err != nil || measure != "devices" {
		return &s, err
	}
	var fresh admin.Statistics
	if err := x.api.Get(d.Asked.query("new-devices"), &fresh); err != nil {
		return nil, err
	}
	s.Series = append(s.Series, fresh.Series...)
	return &s, nil
}

// fill makes the chart and the table of the same numbers.
func (d *statisticsPage) fill(x *pageRequest, s *admin.Statistics) {
	zone := s.Location()
	d.Chart, d.NotKnown = x.chartOf(s), s.NotKnown != nil
	d.Unlisted = s.HasUnlistedModules()
	if d.Chart != nil && s.Measure == "devices" {
		d.Chart.Kind = "line"
	}
	if d.Chart != nil && s.Measure == "concurrency" {
		d.Chart.Quota = d.quota()
	}
	adds := (s.Measure == "uses" || s.Measure == "authorizations" || s.Measure == "denials") && !s.Accumulated
	for i := range s.Series {
		d.Columns = append(d.Columns, s.Label(&s.Series[i], x.nameOf))
		if adds {
			d.Totals = append(d.Totals, s.Series[i].Total)
		}
	}
	if adds && len(s.Series) > 1 {
		d.Columns = append(d.Columns, "All")
		d.Totals = append(d.Totals, sum(d.Totals))
	}
	for t := len(s.Times) - 1; t >= 0; t-- {
		row := statisticRow{Day: dayIn(zone, s.Times[t]), Known: s.Known(t)}
		for i := range s.Series {
			row.Values = append(row.Values, s.Series[i].Values[t])
		}
		if adds && len(s.Series) > 1 {
			row.Values = append(row.Values, sum(row.Values))
		}
		d.Rows = append(d.Rows, row)
	}
}

// CountsReporters says whether the chart leaves out devices that reported no use.
func (d *statisticsPage) CountsReporters() bool {
	return d.Asked.Measure == "devices" && !d.Asked.Accumulated
}

// Concurrency is the address of the concurrent use in the same period, project and item.
func (d *statisticsPage) Concurrency() string {
	a := &d.Asked
	return "statistics" + pages.Query("measure", "concurrency", "project", a.Project, "item", a.Item,
		"days", a.Days, "from", a.From, "to", a.To)
}

// DaysOf names the time zone of the days.
func (d *statisticsPage) DaysOf() string {
	if !byZone(d.Asked.Measure) {
		return "UTC"
	}
	return d.Asked.Zone
}

// quota is that of the item that is asked about, 0 if it has none to compare with.
func (d *statisticsPage) quota() uint64 {
	for i := range d.Items {
		if item := &d.Items[i]; item.Name == d.Asked.Item && !item.Way().Metered() && item.Way() != license.Domain {
			return item.Quota
		}
	}
	return 0
}

// tiles are the numbers that people look for first.
func (d *statisticsPage) tiles(x *pageRequest, s *admin.Statistics) error {
	var ever admin.Totals
	if err := x.api.Get("totals"+pages.Query("project", d.Asked.Project, "item", d.Asked.Item), &ever); err != nil {
		return err
	}
	add := func(name, value, more string) { d.Tiles = append(d.Tiles, tile{name, value, more}) }
	allOf := func(list []admin.DataTotal) (n uint64) {
		for _, t := range list {
			n += t.Total
		}
		return n
	}
	highest, when := peak(s)
	most, total := words.Number(highest), words.Number(d.total(s))
	if s.NotKnown != nil {
		most, when, total = admin.NotKnown, "", admin.NotKnown
	}
	switch d.Asked.Measure {
	case "uses":
		add("In this period", total, "")
		if err := d.notCharged(x, s); err != nil {
			return err
		}
		add("Busiest day", most, when)
		add("All time", words.Number(allOf(ever.Uses)), "since the first import")
	case "devices":
		name := "Most devices reporting in a day"
		if d.Asked.Accumulated {
			name = "Most new devices in a day"
		}
		add(name, most, when)
		add("Checked in, all time", words.Number(ever.Devices), "")
	case "concurrency":
		add("Peak in this period", most, when)
		if quota := d.quota(); quota > 0 {
			add("Quota", words.Number(quota), "")
		}
		if ever.OveruseSlots > 0 {
			add("Overuse units used", words.Number(ever.OveruseSlots), "all time")
		}
	case "tokens":
		add("Most for one module", most, when)
		add("Quota", words.Number(d.quota()), "")
	case "authorizations":
		add("In this period", total, "")
		add("All time", words.Number(ever.Authorizations), "")
	case "denials":
		add("In this period", total, "")
		if ever.DenialsFrom.IsZero() {
			add("All time", words.Number(allOf(ever.Denials)), "")
		} else {
			add("Since "+words.Day(ever.DenialsFrom), words.Number(allOf(ever.Denials)), "not counted by item before")
		}
	}
	return nil
}

// notCharged adds tiles for the uses of the period that draw no quota: rejected ones, and those of items that are
// charged otherwise. Uses that were not reported get a tile too.
func (d *statisticsPage) notCharged(x *pageRequest, s *admin.Statistics) error {
	asked := d.Asked
	asked.Zone, asked.Accumulated = "UTC", false
	for _, part := range []struct{ measure, name, more string }{
		{"rejected", "Rejected", "by days of UTC; the report leaves them out"},
		{"not-reported", "Not reported", "by days of UTC; the report adds them"},
	} {
		var days admin.Statistics
		if err := x.api.Get(asked.query(part.measure), &days); err != nil {
			return err
		}
		if n := d.total(&days); n > 0 && days.NotKnown == nil {
			d.Tiles = append(d.Tiles, tile{part.name, words.Number(n), part.more})
		}
	}
	if n := s.Unmetered; n > 0 && s.NotKnown == nil {
		d.Tiles = append(d.Tiles, tile{"Not metered", words.Number(n), "their items count no uses"})
	}
	return nil
}

// total is the sum over the period.
func (d *statisticsPage) total(s *admin.Statistics) (n uint64) {
	for i := range s.Series {
		n += s.Series[i].Total
	}
	return n
}

// peak is the highest sum of an interval, and its day; of concurrent use the highest of one item. Accumulated numbers are
// taken apart again.
func peak(s *admin.Statistics) (most uint64, when string) {
	zone := s.Location()
	for t := range s.Times {
		var n uint64
		for i := range s.Series {
			if s.Measure == "devices" && i > 0 { // new devices are among the devices
				break
			}
			if s.IsPeak() { // of one item or module, or of several that have their own peaks
				n = max(n, s.Series[i].Values[t])
				continue
			}
			n += s.Series[i].Values[t]
			if s.Accumulated && t > 0 {
				n -= s.Series[i].Values[t-1]
			}
		}
		if n > most {
			most, when = n, words.Date(dayIn(zone, s.Times[t]))
		}
	}
	return most, when
}

// chartOf draws a statistic, nil if there is nothing to draw. All pages show its lines in the same order.
func (x *pageRequest) chartOf(s *admin.Statistics) *pages.Chart {
	c := &pages.Chart{Kind: "bars", Grain: s.Grain, Zone: s.Zone, Times: s.Times}
	if s.Accumulated || s.IsPeak() {
		c.Kind = "line"
	}
	for i := range s.Times {
		if !s.Known(i) {
			c.NotKnown = append(c.NotKnown, i)
		}
	}
	byNumber := func(a, b admin.DataLine) int { return cmp.Compare(a.Number, b.Number) }
	for _, line := range slices.SortedStableFunc(slices.Values(s.Series), byNumber) {
		if line.Total > 0 || c.NotKnown != nil {
			c.Add(s.Label(&line, x.nameOf), line.Number, line.Values)
		}
	}
	if len(c.Series) == 0 {
		return nil
	}
	return c
}
