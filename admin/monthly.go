package admin

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"muster/admin/alerts"
	"muster/engine"
	"muster/internal/web"
	"muster/license"
)

// The report of each month goes out by mail, to those who get alerts, if the operator wants that [PLAN-4]. A report
// counts as sent in the same edit that makes its message, so a restart neither repeats nor forgets it.

// MonthlyReport says whether the report of each month goes out by mail.
type MonthlyReport struct {
	Mail bool `json:"mail"`
}

func (a *alertAPI) setMonthly(r *http.Request, in MonthlyReport) (MonthlyReport, error) {
	if in.Mail {
		if err := a.allKnow(r.Context(), license.Release3, "reports by mail"); err != nil {
			return MonthlyReport{}, err
		}
	}
	_, err := a.editAlerts(r, "alerts.monthly", func(s *alertSettings, _ int64) error {
		if in.Mail && s.Mail == nil {
			return web.RefuseField(http.StatusConflict, "no-mail", "mail", "no mail server is set: reports go to those who get alerts by mail")
		}
		s.Monthly = in.Mail
		return nil
	})
	if err != nil {
		return MonthlyReport{}, err
	}
	return in, nil
}

// reportMonth makes the message with the report of the last month, once.
func (l *alerting) reportMonth(ctx context.Context) error {
	s, err := l.alertSettings(ctx)
	now := web.UnixTime(l.now())
	last := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC).AddDate(0, -1, 0)
	period := last.Format("2006-01")
	if err != nil || !s.Monthly || s.Mail == nil || s.Reported >= period {
		return err
	}
	cat, err := l.catalog()
	if err != nil {
		return err
	}
	report, err := (&reportAPI{l.shared}).make(ctx, cat, period)
	if err != nil {
		return err
	}
	m := newAlertMessage(l.now(), nil, []string{channelMail})
	m.Report = report.message(last)
	return l.store.Edit(ctx, func(c *engine.Core) error {
		settings, err := l.settings.In(c)
		if err != nil || len(settings) == 0 || !settings[0].V.Monthly || settings[0].V.Reported >= period {
			return err
		}
		before, err := l.messages.In(c)
		if err != nil {
			return err
		}
		settings[0].V.Reported = period
		if err := l.settings.Put(c, settings[0].ID, &settings[0].V); err != nil {
			return err
		}
		number, err := l.addMessage(c, before, m)
		if err != nil {
			return err
		}
		return l.audit.Record(c, alertsName, "alerts.message", strconv.Itoa(int(number)), nil, m.view(number))
	}, l.settings, l.messages)
}

// message is the report as a mail has it.
func (r *Report) message(month time.Time) *alerts.Report {
	m := &alerts.Report{Period: r.Period, Title: month.Format("January 2006")}
	for _, i := range r.Items[:min(len(r.Items), alerts.AlertsMax)] {
		text := fmt.Sprintf("%s: %s used", i.Item, web.Number(i.Used))
		if i.ChargeWay != "domain" {
			text = fmt.Sprintf("%s: %s of %s used", i.Item, web.Number(i.Used), web.Number(i.Quota))
		}
		if i.Before != nil {
			text += fmt.Sprintf(", %s the month before", web.Number(*i.Before))
		}
		m.Lines = append(m.Lines, alerts.ReportLine{Item: i.Item, Text: text, Advice: i.Advice})
	}
	m.More = len(r.Items) - len(m.Lines)
	return m
}
