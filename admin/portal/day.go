package portal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/web/pages"
	"muster/internal/words"
)

// dayPage is one day of a project, an item or all of them [STAT-1].
type dayPage struct {
	Day            string    // as 2026-11-24
	Zone           string    // whose day
	From, To       time.Time // when it begins and ends
	Before, After  string    // the days beside it; After is "" for today
	Asked          statisticsQuery
	Uses           *pages.Chart
	Hours          []hourRow
	Columns        []string
	Concurrency    *pages.Chart
	Devices        useTable
	Reports        []admin.Record
	Authorizations []admin.Record
	Denials        []admin.Record
	Exports        []dayExport
	Partly         bool   // of some projects only: there are too many
	NotKnown       bool   // some hours are
	KnownFrom      string // see [admin.RecordList]
}

type hourRow struct {
	Hour   string
	Values []uint64
	Known  bool
}

// dayExport is where records of a project are had as a table, by days of UTC.
type dayExport struct{ Project, Kind, Day, Query string }

const (
	dayProjects = 20  // of which single records are read
	dayRecords  = 100 // that are shown of each kind
	dayDevices  = 25
)

func showDay(x *pageRequest) error {
	q := x.R.URL.Query()
	zone := x.Zone
	from, err := time.ParseInLocation(time.DateOnly, cmp.Or(q.Get("day"), dayIn(zone, x.Now().Unix())), zone)
	if err != nil {
		return pages.Problem(400, "bad-parameter", "day", "A day is written as 2026-11-24.")
	}
	data := dayPage{Asked: statisticsQueryOf(q), Zone: zone.String(), Day: from.Format(time.DateOnly), From: from, To: from.AddDate(0, 0, 1)}
	data.Before = data.From.AddDate(0, 0, -1).Format(time.DateOnly)
	if data.To.Before(x.Now()) {
		data.After = data.To.Format(time.DateOnly)
	}
	if err := data.hours(x); err != nil {
		return err
	}
	if err := data.records(x); err != nil {
		return err
	}
	data.Devices, err = x.useTable("statistics/day", data.dayOfUTC(), dayDevices,
		"period", data.Day, "project", data.Asked.Project, "item", data.Asked.Item)
	if err != nil {
		return err
	}
	return x.Show("day", "Statistics of "+data.Day, &data)
}

// dayOfUTC describes the day by which the use of devices is counted.
func (d *dayPage) dayOfUTC() string {
	start := time.Date(d.From.Year(), d.From.Month(), d.From.Day(), 0, 0, 0, 0, time.UTC)
	if start.Equal(d.From) {
		return words.Day(start) + ", UTC"
	}
	return words.Day(start) + ", UTC: from " + words.Minute(start.In(d.From.Location())) + " in " + d.Zone
}

// hours reads what was counted by the hour.
func (d *dayPage) hours(x *pageRequest) error {
	ask := func(measure, grain string, s *admin.Statistics) error {
		return x.api.Get("statistics"+pages.Query("measure", measure, "grain", grain, "project", d.Asked.Project, "item", d.Asked.Item, "from", d.Day, "to", d.Day, "zone", d.Zone), s)
	}
	var uses, concurrency admin.Statistics
	if err := ask("uses", "hour", &uses); err != nil {
		return err
	}
	d.Uses, d.NotKnown = x.chartOf(&uses), uses.NotKnown != nil
	for i := range uses.Series {
		d.Columns = append(d.Columns, uses.Label(&uses.Series[i], x.nameOf))
	}
	for t := range uses.Times {
		row := hourRow{Hour: time.Unix(uses.Times[t], 0).In(d.From.Location()).Format("15:04"), Known: uses.Known(t)}
		for i := range uses.Series {
			row.Values = append(row.Values, uses.Series[i].Values[t])
		}
		if sum(row.Values) > 0 || !row.Known {
			d.Hours = append(d.Hours, row)
		}
	}
	if d.Asked.Project == "" && d.Asked.Item == "" {
		return nil // concurrency is counted for one of them
	}
	if err := ask("concurrency", "hour", &concurrency); err != nil {
		return err
	}
	d.Concurrency = x.chartOf(&concurrency)
	return nil
}

// records reads the latest reports, check-ins and refusals, which are kept by
// project.
func (d *dayPage) records(x *pageRequest) error {
	projects, err := d.projects(x)
	if err != nil {
		return err
	}
	d.Partly = len(projects) > dayProjects
	for _, id := range projects[:min(len(projects), dayProjects)] {
		for kind, list := range map[string]*[]admin.Record{"reports": &d.Reports, "authorizations": &d.Authorizations, "denials": &d.Denials} {
			for _, day := range d.keptUnder() {
				if err := d.readRecords(x, id, kind, day, list); err != nil {
					return err
				}
			}
		}
	}
	slices.SortFunc(d.Exports, func(a, b dayExport) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), -cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Day, b.Day))
	})
	for _, list := range []*[]admin.Record{&d.Reports, &d.Authorizations, &d.Denials} {
		slices.SortStableFunc(*list, func(a, b admin.Record) int { return b.Time.Compare(a.Time) })
		*list = (*list)[:min(len(*list), dayRecords)]
	}
	return nil
}

// keptUnder are the days of UTC under which records of this day are kept.
func (d *dayPage) keptUnder() []string {
	return slices.Compact([]string{dayIn(time.UTC, d.From.Unix()), dayIn(time.UTC, d.To.Unix()-1)})
}

// readRecords reads the records of a project on this day.
func (d *dayPage) readRecords(x *pageRequest, project, kind, day string, list *[]admin.Record) error {
	limit := "100"
	if len(d.keptUnder()) > 1 {
		limit = "2000" // a part belongs to another day
	}
	path := pages.At("projects", project, "records", kind)
	query := pages.Query("day", day, "item", d.Asked.Item, "limit", limit)
	answer, err := pages.GetLong[*admin.RecordList](&x.api, path+query)
	if err != nil {
		return err
	}
	d.KnownFrom = max(d.KnownFrom, answer.KnownFrom)
	ofDay := slices.DeleteFunc(answer.Records, func(r admin.Record) bool { return r.Time.Before(d.From) || !r.Time.Before(d.To) })
	*list = append(*list, ofDay...)
	if len(ofDay) > 0 {
		d.Exports = append(d.Exports, dayExport{project, kind, day, path + pages.Query("day", day, "item", d.Asked.Item, "limit", "2000", "format", "spreadsheet")})
	}
	return nil
}

// projects are the ids of those that the page is about.
func (d *dayPage) projects(x *pageRequest) (ids []string, err error) {
	if d.Asked.Project != "" {
		return []string{d.Asked.Project}, nil
	}
	if d.Asked.Item != "" {
		var item admin.Item
		err := x.api.Get(itemPath(d.Asked.Item), &item)
		return item.Projects, err
	}
	projects, err := x.projects()
	for _, p := range projects {
		ids = append(ids, p.ID)
	}
	return ids, err
}

// recordTable is a table of single records; Kinds: of several kinds, of one device.
type recordTable struct {
	*pages.Page
	ID, Title string
	Records   []admin.Record
	Kinds     bool
}

func recordsOf(page *pages.Page, title string, list []admin.Record) recordTable {
	return recordTable{Page: page, ID: "records-" + strings.ToLower(title), Title: title, Records: list, Kinds: title == "History"}
}

// dayIn is the day of a moment in a zone.
func dayIn(zone *time.Location, unix int64) string {
	return time.Unix(unix, 0).In(zone).Format(time.DateOnly)
}
