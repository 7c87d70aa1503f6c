package admin

import (
	"context"
	"io"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"muster/engine"
	"muster/protocol"
)

const wantMetrics = `# HELP muster_alert_deliveries_pending Pending deliveries of alert messages.
# TYPE muster_alert_deliveries_pending gauge
muster_alert_deliveries_pending 0
# HELP muster_alert_deliveries_total Attempts to deliver alert messages since the process started, by channel and outcome (delivered, failed).
# TYPE muster_alert_deliveries_total counter
muster_alert_deliveries_total{channel="mail",outcome="delivered"} 0
muster_alert_deliveries_total{channel="mail",outcome="failed"} 0
muster_alert_deliveries_total{channel="webhook",outcome="delivered"} 0
muster_alert_deliveries_total{channel="webhook",outcome="failed"} 0
# HELP muster_alert_met Always 1: a threshold of usage alerts that is met, by rule, subject (item or project) and threshold (percent; days for expiry).
# TYPE muster_alert_met gauge
muster_alert_met{rule="uses",subject="1001/scan",threshold="60"} 1
# HELP muster_alerts_evaluated_timestamp_seconds When usage alerts were last evaluated; 0: not since the start.
# TYPE muster_alerts_evaluated_timestamp_seconds gauge
muster_alerts_evaluated_timestamp_seconds 1.7954352e+09
# HELP muster_backup_failed 1 while the scheduled backup has failed or is overdue, else 0.
# TYPE muster_backup_failed gauge
muster_backup_failed 0
# HELP muster_backup_interval_seconds The time between scheduled backups; 0: the schedule is off.
# TYPE muster_backup_interval_seconds gauge
muster_backup_interval_seconds 86400
# HELP muster_backup_last_timestamp_seconds When the last complete backup was made, by schedule, manually or as a download; 0: none is known.
# TYPE muster_backup_last_timestamp_seconds gauge
muster_backup_last_timestamp_seconds 0
# HELP muster_decisions_total Check-ins and reports decided since the process started, by project (empty: none) and code (0: granted or accepted). Prometheus gets a new series as 0 first, so that increase() sees its first event.
# TYPE muster_decisions_total counter
muster_decisions_total{code="0",project="2001-100001"} 2
muster_decisions_total{code="101",project=""} 2
muster_decisions_total{code="120",project="2001-100001"} 3
# HELP muster_item_disputed Scans or pages above the ceiling of a device, until the operator decides; only for scan and page items.
# TYPE muster_item_disputed gauge
muster_item_disputed{item="1001/scan"} 0
# HELP muster_item_end_timestamp_seconds When the item's grace ends: from then on devices get error 111.
# TYPE muster_item_end_timestamp_seconds gauge
muster_item_end_timestamp_seconds{item="1001/device-yearly"} 1.8309024e+09
muster_item_end_timestamp_seconds{item="1001/scan"} 1.8309024e+09
# HELP muster_item_expiry_timestamp_seconds When the item expires, before its grace.
# TYPE muster_item_expiry_timestamp_seconds gauge
muster_item_expiry_timestamp_seconds{item="1001/device-yearly"} 1.8302976e+09
muster_item_expiry_timestamp_seconds{item="1001/scan"} 1.8302976e+09
# HELP muster_item_info Always 1: the item's name, product and charge way.
# TYPE muster_item_info gauge
muster_item_info{charge_way="device-yearly",item="1001/device-yearly",item_name="DBR (1001/device-yearly)",product="DBR"} 1
muster_item_info{charge_way="scan",item="1001/scan",item_name="DBR (1001/scan)",product="DBR"} 1
# HELP muster_item_limit Quota plus tolerance. At this value, devices get error 120.
# TYPE muster_item_limit gauge
muster_item_limit{item="1001/device-yearly"} 110
muster_item_limit{item="1001/scan"} 105
# HELP muster_item_quota Quota of the item, in the unit of its charge way.
# TYPE muster_item_quota gauge
muster_item_quota{item="1001/device-yearly"} 100
muster_item_quota{item="1001/scan"} 100
# HELP muster_item_seats Seats, instances or tokens that are held; for scan and page items, devices with a valid grant.
# TYPE muster_item_seats gauge
muster_item_seats{item="1001/device-yearly"} 0
muster_item_seats{item="1001/scan"} 1
# HELP muster_item_used Scans or pages that are charged: uses + not reported - rejected.
# TYPE muster_item_used gauge
muster_item_used{item="1001/scan"} 62
# HELP muster_item_uses Scans or pages counted in the item's life; if its quota starts again, in the current period.
# TYPE muster_item_uses gauge
muster_item_uses{item="1001/device-yearly"} 0
muster_item_uses{item="1001/scan"} 62
# HELP muster_item_wait_seconds_total Total waiting time of the devices that have left the queue.
# TYPE muster_item_wait_seconds_total counter
muster_item_wait_seconds_total{item="1001/device-yearly"} 0
# HELP muster_item_waiting Devices in the queue for a seat; only for items with seats.
# TYPE muster_item_waiting gauge
muster_item_waiting{item="1001/device-yearly"} 0
# HELP muster_item_waits_given_up_total How often a device stopped waiting without a seat.
# TYPE muster_item_waits_given_up_total counter
muster_item_waits_given_up_total{item="1001/device-yearly"} 0
# HELP muster_item_waits_total How often a device began to wait for a seat.
# TYPE muster_item_waits_total counter
muster_item_waits_total{item="1001/device-yearly"} 0
# HELP muster_problems Health problems of the server, by kind. The command "status" says what to do.
# TYPE muster_problems gauge
muster_problems{kind="alerts"} 0
muster_problems{kind="backup"} 0
muster_problems{kind="certificate"} 0
muster_problems{kind="checkpoint"} 0
muster_problems{kind="clock"} 0
muster_problems{kind="cluster"} 0
muster_problems{kind="copy"} 0
muster_problems{kind="data-directory"} 0
muster_problems{kind="disk-low"} 0
muster_problems{kind="hardware-changed"} 0
muster_problems{kind="items-suspended"} 0
muster_problems{kind="memory"} 0
muster_problems{kind="open-project"} 0
muster_problems{kind="orders"} 0
muster_problems{kind="restored"} 0
muster_problems{kind="setting"} 0
muster_problems{kind="vendor"} 0
# HELP muster_project_info Always 1: the project's name.
# TYPE muster_project_info gauge
muster_project_info{project="2001-100001",project_name="DBR"} 1
# HELP muster_project_item_seats Seats of the item that devices hold through the project.
# TYPE muster_project_item_seats gauge
muster_project_item_seats{item="1001/device-yearly",project="2001-100001"} 0
muster_project_item_seats{item="1001/scan",project="2001-100001"} 1
# HELP muster_project_item_uses Scans or pages of the item that came through the project.
# TYPE muster_project_item_uses gauge
muster_project_item_uses{item="1001/device-yearly",project="2001-100001"} 0
muster_project_item_uses{item="1001/scan",project="2001-100001"} 62
# HELP muster_refusals_total Refusals of all projects since the process started, by code and its name. Each code has a series from the start.
# TYPE muster_refusals_total counter
muster_refusals_total{code="101",reason="no-such-project"} 2
muster_refusals_total{code="120",reason="limit-exceeded"} 3
`

func TestMetrics(t *testing.T) { // [STAT-3]
	b := newBed(t)
	b.scans(b.imported(), 62)
	if _, err := b.admin.alerting.checkAlerts(t.Context(), "test"); err != nil {
		t.Fatal(err)
	}
	err := b.Do(context.Background(), func(c *engine.Core) error {
		for range 3 {
			c.Deny(1, 120, netip.Addr{}, [16]byte{})
		}
		c.Deny(0, 101, netip.Addr{}, [16]byte{})
		c.Deny(77, 101, netip.Addr{}, [16]byte{}) // a project that the catalog does not have
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	answer := b.send(request(localToken, "GET", "/metrics", noBody))
	got, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	zeros := regexp.MustCompile(`muster_refusals_total.* 0\n`)
	if n, want := len(zeros.FindAll(got, -1)), len(protocol.RefusalNames())-2; n != want {
		t.Errorf("%d codes have 0 refusals, want %d", n, want)
	}
	if got = zeros.ReplaceAll(got, nil); string(got) != wantMetrics {
		t.Errorf("metrics:\n%s\nwant:\n%s", got, wantMetrics)
	}
}

// Who asks for OpenMetrics gets it.
func TestOpenMetrics(t *testing.T) {
	b := newBed(t)
	r := request(localToken, "GET", "/metrics", noBody)
	r.Header.Set("Accept", "application/openmetrics-text; version=1.0.0")
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	if got := w.Body.String(); !strings.HasPrefix(w.Header().Get("Content-Type"), "application/openmetrics-text") || !strings.HasSuffix(got, "# EOF\n") {
		t.Errorf("%s: %s", w.Header().Get("Content-Type"), got)
	}
}
