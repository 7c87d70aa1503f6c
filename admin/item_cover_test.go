package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin/alerts"
	"muster/internal/calendar"
	"muster/license"
)

// withTwoItems imports the items 1001/a and 1001/b with equal terms, after an edit. It returns their project.
func (b *bed) withTwoItems(way license.ChargeWay, quota uint64, edit func(first, second *license.Item)) string {
	b.hooked(newHook(b.t))
	return b.importedWith(func(first, second *license.Item) {
		if way != license.Scan {
			*first = *second
		}
		if way.BySlot() {
			first.OveruseBudget = 0
		}
		first.ID, first.ChargeWay, first.Quota = "a", way, quota
		*second = *first
		second.ID = "b"
		if edit != nil {
			edit(first, second)
		}
	})
}

// wantNewAlerts compares the beginnings of a rule's new alerts.
func (b *bed) wantNewAlerts(rule alerts.Rule, want ...string) {
	b.t.Helper()
	var got []string
	for _, a := range b.check().Alerts {
		if a.Rule == rule {
			got = append(got, a.Subject+": "+a.Now)
		}
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		b.t.Errorf("alerts %q, want %q", got, want)
	}
}

// wantAdvice compares the beginnings of the advice for each item.
func (b *bed) wantAdvice(want ...string) (report Report) {
	b.t.Helper()
	b.call(localToken, "GET", "/api/v1/report?period=term", noBody, ok, &report)
	var got []string
	for _, row := range report.Items {
		got = append(got, row.Advice)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		b.t.Errorf("advice %q, want %q", got, want)
	}
	return report
}

// wantRunsOut checks the labels and values of the forecasts in the metrics.
func (b *bed) wantRunsOut(want ...string) {
	b.t.Helper()
	var got []string
	for line := range strings.SplitSeq(b.metrics(), "\n") {
		if sample, found := strings.CutPrefix(line, "muster_item_runs_out_timestamp_seconds"); found {
			got = append(got, sample)
		}
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("the metrics have the forecasts %q, want %q", got, want)
	}
}

func (b *bed) scanDaily(project string, days int, count uint32) {
	for range days {
		b.scans(project, count)
		b.Time = b.Time.Add(24 * time.Hour)
	}
}

func TestSecondPack(t *testing.T) { // [STAT-8]
	b := newBed(t)
	project := b.withTwoItems(license.Scan, 100, nil)
	b.scanDaily(project, 1, 100)
	b.wantNewAlerts(alerts.Uses)
	b.wantAdvice("it is used up, and item 1001/b takes over", "nothing to do")
	b.scanDaily(project, 1, 100)
	b.wantNewAlerts(alerts.Uses, "1001/b: 200 of 200 scans used across 2 items")
	b.wantAdvice("see item 1001/b", "it is used up: ask the vendor")
}

func TestTwoPacksRunOutTogether(t *testing.T) { // [STAT-8] [PLAN-1]
	b := newBed(t)
	project := b.withTwoItems(license.Scan, 100, func(_, second *license.Item) { second.Quota = 60 })
	b.scanDaily(project, 40, 2)
	b.wantNewAlerts(alerts.RunsOut)
	b.wantAdvice("see item 1001/b", "order more before it is used up")
	var list ItemList
	b.call(localToken, "GET", "/api/v1/items", noBody, ok, &list)
	own, joint := list.Items[0].Forecast, list.Items[1].JointForecast
	if own == nil || joint == nil || joint.Day <= own.Day {
		t.Errorf("forecast of the first pack %+v, of both %+v; want a later day for both", own, joint)
	}
	day, _ := time.Parse(time.DateOnly, joint.Day)
	b.wantRunsOut(fmt.Sprintf(`{item="1001/b"} %g`, float64(day.Unix())))
	b.scanDaily(project, 15, 2) // the second pack has only five days of history
	b.wantNewAlerts(alerts.RunsOut, "1001/b: 10 of 60 scans used; at this pace")
}

func TestRenewalStartsBeforePackRunsOut(t *testing.T) { // [STAT-8] [PLAN-1]
	b := newBed(t)
	project := b.withTwoItems(license.Scan, 100, func(first, second *license.Item) {
		second.Start, second.Expiry = b.Time.Unix()+44*calendar.DaySeconds, first.Expiry+90*calendar.DaySeconds
	})
	b.scanDaily(project, 40, 2)
	b.wantNewAlerts(alerts.RunsOut)
	b.wantAdvice("nothing to do")
	b.wantRunsOut()
}

func TestTwoPurchasesOfFloatingSeats(t *testing.T) { // [STAT-8]
	b := newBed(t)
	project := b.withTwoItems(license.ConcurrentDevice, 2, nil)
	checkIn := func(devices ...byte) {
		for _, n := range devices {
			r := yearly(n)
			r.CheckIn.ChargeWay = uint8(license.ConcurrentDevice)
			b.device(project, r)
		}
	}
	checkIn(1, 2, 3)
	b.wantNewAlerts(alerts.Floating)
	if want := `muster_item_supply_used_ratio{item="1001/a"} 0.75`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
	checkIn(4, 5)
	b.Time = b.Time.Add(2 * time.Hour)
	b.wantNewAlerts(alerts.Floating, "1001/b: up to 4 of 4 in use across 2 items")
	b.wantAdvice("see item 1001/b", "1 device found no room")
}

func TestImportedRenewal(t *testing.T) { // [STAT-8] [ALRT-5]
	renewedWith := func(quota uint64) *bed {
		b := newBed(t)
		b.withTwoItems(license.DeviceYearly, 10, func(first, second *license.Item) {
			first.Expiry = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).Unix()
			second.Start, second.Quota = first.Expiry, quota
		})
		return b
	}
	b := renewedWith(10)
	b.wantNewAlerts(alerts.Expiry)
	if due := b.wantAdvice("nothing to do; item 1001/b renews it").Renewals; len(due) > 0 {
		t.Errorf("renewals %+v, want none", due)
	}
	if want := `muster_item_renewed{item="1001/a"} 1`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}

	b = renewedWith(9)
	const smaller = "30 Nov 2026; item 1001/b lasts longer, but does not replace it in full"
	b.wantNewAlerts(alerts.Expiry, "1001/a: ends in less than 30 days; its last day is "+smaller)
	b.wantAdvice("renew it by " + smaller)
}
