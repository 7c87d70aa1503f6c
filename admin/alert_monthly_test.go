package admin

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

// [PLAN-4] The report of the last month goes out by mail, once, also over a restart, and then that of each month.
func TestMonthlyReport(t *testing.T) {
	b := newBed(t)
	b.refused(localToken, "PUT", "/api/v1/alerts/monthly", jsonBody(`{"mail": true}`), http.StatusConflict, "no-mail")
	box := b.mailed()
	b.scans(b.imported(), 40)
	run := func() (mails []string) {
		t.Helper()
		if err := b.admin.alerting.reportMonth(t.Context()); err != nil {
			t.Fatal(err)
		}
		b.deliver()
		for len(box.mails) > 0 {
			mails = append(mails, strings.ReplaceAll(<-box.mails, "=\r\n", ""))
		}
		return mails
	}
	b.Time = time.Date(2026, 12, 1, 6, 0, 0, 0, time.UTC)
	if mails := run(); len(mails) != 0 {
		t.Errorf("it goes out before it is wanted: %s", mails)
	}
	b.call(localToken, "PUT", "/api/v1/alerts/monthly", jsonBody(`{"mail": true}`), ok, nil)
	if mails := run(); len(mails) != 1 || !strings.Contains(mails[0], "Subject: muster: report for November 2026") || !strings.Contains(mails[0], "DBR (1001/scan): 40 scans used, of a quota of 100 scans") {
		t.Errorf("%d emails: %s", len(mails), mails)
	}
	b.restarted()
	if mails := run(); len(mails) != 0 {
		t.Errorf("it goes out again: %s", mails)
	}
	if list := b.messages(); len(list) != 1 || list[0].Report != "2026-11" {
		t.Errorf("%+v", list)
	}
	b.Time = time.Date(2027, 1, 1, 0, 1, 0, 0, time.UTC)
	if mails := run(); len(mails) != 1 || !strings.Contains(mails[0], "report for December 2026") {
		t.Errorf("%d emails: %s", len(mails), mails)
	}
}
