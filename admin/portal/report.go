package portal

import (
	"fmt"
	"time"

	"muster/admin"
	"muster/internal/web/pages"
)

func (p *Portal) reportRoutes() []route {
	return []route{{pattern: "GET /report", handle: showReport}}
}

// reportPage is what was used in a period, and the periods that can be chosen.
type reportPage struct {
	admin.Report
	Periods []reportPeriod
	Query   string // of this report
}

type reportPeriod struct{ Value, Text string }

func showReport(x *pageRequest) error {
	data := reportPage{Query: pages.Query("period", x.R.URL.Query().Get("period"))}
	if err := x.api.Get("report"+data.Query, &data.Report); err != nil {
		return err
	}
	month := time.Date(x.Now().Year(), x.Now().Month(), 1, 0, 0, 0, 0, time.UTC)
	for back := range 12 {
		m := month.AddDate(0, -back, 0)
		data.Periods = append(data.Periods, reportPeriod{m.Format("2006-01"), m.Format("January 2006")})
	}
	for back := range 4 {
		m := month.AddDate(0, -3*back, 0)
		quarter := fmt.Sprintf("%d-Q%d", m.Year(), (int(m.Month())+2)/3)
		data.Periods = append(data.Periods, reportPeriod{quarter, quarter[5:] + " " + quarter[:4]})
	}
	for back := range 2 {
		year := fmt.Sprint(month.Year() - back)
		data.Periods = append(data.Periods, reportPeriod{year, year})
	}
	data.Periods = append(data.Periods, reportPeriod{"term", "since each license began"})
	return x.Show("report", "Report", &data)
}
