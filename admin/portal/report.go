package portal

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"muster/admin"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/license"
)

func (p *Portal) reportRoutes() []route {
	return []route{
		{pattern: "GET /report", handle: showReport},
		{pattern: "POST /report/company", handle: setCompany},
		{pattern: "POST /report/device-use", handle: switchDeviceUse},
	}
}

// reportPage is what was used in a period, and the periods that can be chosen.
type reportPage struct {
	admin.Report
	Periods   []reportPeriod
	Later     bool // this is not the first page
	Due       cut[renewalRow]
	Charts    []itemChart
	ByProject cut[projectUseRow]
	ByDevice  useTable // on the first page
	Counting  admin.DeviceUseSetting
}

type reportPeriod struct{ Value, Text string }

type renewalRow struct {
	admin.Renewal
	Badge badge
}

// itemChart is the use of an item by day.
type itemChart struct {
	Title, Of string
	Chart     *pages.Chart
}

type projectUseRow struct {
	admin.ProjectUse
	Item *admin.ItemReport
}

const (
	reportRows    = 200 // items on a page of the report, and rows of its other tables
	reportCharts  = 4
	reportDevices = 20
)

func showReport(x *pageRequest) error {
	q := x.R.URL.Query()
	data := reportPage{Later: q.Get("after") != "", Periods: reportPeriods(x.Now())}
	err := data.read(x, q.Get("period"))
	if err == nil && q.Get("period") == "" && !data.hasUse() { // a new server has no last month
		err = data.read(x, data.Periods[0].Value)
	}
	if err != nil {
		return err
	}
	data.Due, data.ByProject = firstOf(reportRows, renewalRows(data.Renewals)), firstOf(reportRows, data.projectRows())
	if err := data.draw(x); err != nil {
		return err
	}
	if err := data.readDevices(x); err != nil {
		return err
	}
	x.Place = "report"
	return x.Show("report", "Report, "+data.Title, &data)
}

func (d *reportPage) read(x *pageRequest, period string) error {
	d.Report = admin.Report{}
	query := pages.Query("period", period, "byProject", "true", "after", x.R.URL.Query().Get("after"),
		"limit", fmt.Sprint(reportRows))
	return x.api.Get("report"+query, &d.Report)
}

func (d *reportPage) readDevices(x *pageRequest) (err error) {
	if err := x.api.Get("server/device-use", &d.Counting); err != nil || d.Later {
		return err
	}
	d.ByDevice, err = x.useTable("report", d.Title, reportDevices, "period", d.Period)
	return err
}

func (d *reportPage) hasUse() bool {
	return d.Next != 0 || slices.ContainsFunc(d.Items, func(i admin.ItemReport) bool {
		return i.Used > 0 || i.Refused > 0 || !i.Known("used")
	})
}

// reportPeriods are the months, quarters and years up to now, the present month first.
func reportPeriods(now time.Time) (list []reportPeriod) {
	month := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	for back := range 12 {
		m := month.AddDate(0, -back, 0)
		list = append(list, reportPeriod{m.Format("2006-01"), m.Format("January 2006")})
	}
	for back := range 4 {
		m := month.AddDate(0, -3*back, 0)
		quarter := fmt.Sprintf("%d-Q%d", m.Year(), (int(m.Month())+2)/3)
		list = append(list, reportPeriod{quarter, quarter[5:] + " " + quarter[:4]})
	}
	for back := range 2 {
		year := fmt.Sprint(month.Year() - back)
		list = append(list, reportPeriod{year, year})
	}
	return append(list, reportPeriod{"term", "since each license began"})
}

func renewalRows(due []admin.Renewal) (rows []renewalRow) {
	for _, r := range due {
		row := renewalRow{r, badge{itemwords.Bad, r.State}}
		if r.State == itemwords.Active {
			row.Badge = badge{itemwords.Near, "ends soon"}
		}
		rows = append(rows, row)
	}
	return rows
}

// reportTone is the color of an item's bar: it says how near the period came to the quota.
func reportTone(i admin.ItemReport) string {
	percent := cmp.Or(i.MostInPeriod, i.Used) * 100 / max(i.Quota, 1)
	return itemwords.Gauge{Serves: true, Percent: percent, Covered: i.Fallback != "" && i.Refused == 0}.Tone()
}

func (d *reportPage) projectRows() (rows []projectUseRow) {
	for i := range d.Items {
		for _, use := range d.Items[i].Projects {
			rows = append(rows, projectUseRow{use, &d.Items[i]})
		}
	}
	slices.SortStableFunc(rows, func(a, b projectUseRow) int { return cmp.Compare(a.Name, b.Name) })
	return rows
}

// draw reads the days of the items that used the largest part of their quota.
func (d *reportPage) draw(x *pageRequest) error {
	items := slices.DeleteFunc(slices.Clone(d.Items), func(i admin.ItemReport) bool { return i.Used == 0 })
	share := func(i admin.ItemReport) float64 { return float64(i.Used) / float64(max(i.Quota, 1)) }
	slices.SortStableFunc(items, func(a, b admin.ItemReport) int { return -cmp.Compare(share(a), share(b)) })
	for _, i := range items[:min(len(items), reportCharts)] {
		chart, err := d.chartOf(x, &i)
		if err != nil {
			return err
		}
		if chart.Chart != nil {
			d.Charts = append(d.Charts, chart)
		}
	}
	return nil
}

func (d *reportPage) chartOf(x *pageRequest, i *admin.ItemReport) (itemChart, error) {
	c, measure := itemChart{Title: i.Title, Of: "most in use at a time"}, "concurrency"
	way, _ := license.ParseChargeWay(i.ChargeWay)
	if way.Metered() {
		c.Of, measure = i.ChargeWay+"s by day", "uses"
	}
	days := []string{"days", "all"}
	if !d.From.IsZero() {
		days = []string{"from", d.From.Format(time.DateOnly), "to", d.To.Format(time.DateOnly)}
	}
	var s admin.Statistics
	if err := x.api.Get("statistics"+pages.Query(append(days, "measure", measure, "item", i.Item)...), &s); err != nil {
		return c, err
	}
	c.Chart = x.chartOf(&s)
	if c.Chart != nil && !way.Metered() && !i.Revised {
		c.Chart.Quota = i.Quota
	}
	return c, nil
}

func setCompany(x *pageRequest) error {
	return x.submit("company", showReport, func() error {
		in := admin.Company{Name: x.R.PostForm.Get("name")}
		if err := x.api.Change(http.MethodPut, "server/company", in, nil); err != nil {
			return err
		}
		return x.Done("report"+pages.Query("period", x.R.PostForm.Get("period")), "The company name is saved.")
	})
}
