package portal

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"muster/admin"
	"muster/internal/web"
	"muster/internal/web/pages"
)

func (p *Portal) reportRoutes() []route {
	return []route{{pattern: "GET /report", handle: showReport}}
}

// reportPage is what was used in a period, and the periods that can be chosen.
type reportPage struct {
	admin.Report
	Periods []reportPeriod
	Later   bool // this is not the first page
}

type reportPeriod struct{ Value, Text string }

// reportRows is how many items a page of the report covers.
const reportRows = 200

func showReport(x *pageRequest) error {
	q := x.R.URL.Query()
	data := reportPage{Later: q.Get("after") != ""}
	query := pages.Query("period", q.Get("period"), "after", q.Get("after"), "limit", fmt.Sprint(reportRows))
	if err := x.api.Get("report"+query, &data.Report); err != nil {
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

func (p *Portal) statementRoutes() []route {
	return []route{
		{pattern: "GET /statements", handle: showStatements},
		{pattern: "POST /statements", handle: exportStatement},
	}
}

func showStatements(x *pageRequest) error {
	var data admin.StatementList
	if err := x.api.Get("statements", &data); err != nil {
		return err
	}
	return x.Show("statements", "Statements", &data)
}

// exportStatement makes a usage statement, which the browser saves as a file [LEDG-2].
func exportStatement(x *pageRequest) error {
	return x.submit("export", showStatements, func() error {
		text, err := x.api.Send(pages.Message{Method: http.MethodPost, Path: "statements" + pages.Query("vendor", x.R.PostForm.Get("vendor"))}, nil)
		if err != nil {
			return err
		}
		x.W.Header().Set("Content-Disposition", text.Header().Get("Content-Disposition"))
		return web.WriteText(x.W, http.StatusOK, text.Body())
	})
}

// setZone sets the time zone in which this account sees times.
func setZone(x *pageRequest) error {
	return x.submit("zone", showSecurity, func() error {
		var set admin.Zone
		if err := x.api.Change(http.MethodPut, "session/zone", admin.Zone{Zone: x.R.PostForm.Get("zone")}, &set); err != nil {
			return err
		}
		return x.Done("security", "You see times of "+strings.ReplaceAll(set.Zone, "_", " ")+" now. Quotas and what is billed go by UTC, as before.")
	})
}

// dayIn is the day of a moment in a zone.
func dayIn(zone *time.Location, unix int64) string {
	return time.Unix(unix, 0).In(zone).Format(time.DateOnly)
}
