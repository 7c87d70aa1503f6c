package admin

import (
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/engine"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// wantUse compares the listed and the other uses of item S/a, and for a month their sum with the report.
func (b *bed) wantUse(period string, listed, others uint64) UseByDevice {
	b.t.Helper()
	use := answerOf[UseByDevice](b, "device-use?item=S/a&period="+period)
	var gotListed, gotOthers uint64
	for _, d := range use.Devices {
		gotListed += d.Uses
	}
	for _, o := range use.Others {
		gotOthers += o.Uses
	}
	if gotListed != listed || gotOthers != others || use.Total.Uses != listed+others {
		b.t.Errorf("%s: %d listed, %d others, %d in all; want %d and %d", period, gotListed, gotOthers, use.Total.Uses, listed, others)
	}
	if len(period) < len(time.DateOnly) && b.reportRow(period, "S/a").Used != listed+others {
		b.t.Errorf("%s: %d are billed, want %d", period, b.reportRow(period, "S/a").Used, listed+others)
	}
	return use
}

func (b *bed) scanner(project string, device int) *application {
	a := b.application(project, device, "DBR")
	a.checkIn(0)
	return a
}

func (a *application) rejectUse(in UseToReject) (answer RejectedUse) {
	a.b.t.Helper()
	data, _ := json.Marshal(in)
	a.b.call(localToken, "POST", "/api/v1/devices/"+uuidText(a.uuid)+"/reject-use", jsonBody("%s", data), ok, &answer)
	return answer
}

func TestUseByDeviceOfASite(t *testing.T) { // [STAT-6]
	s := playSite(t, 1, 10, 4)
	for _, period := range []string{"2026-11", "2026-11-30", "2026-12", "2026-12-01"} {
		got, uses := map[string]UseSums{}, uint64(0)
		for _, row := range answerOf[UseByDevice](s.bed, "device-use?period="+period).Devices {
			sum := got[row.Device]
			got[row.Device] = UseSums{
				Uses: sum.Uses + row.Uses, HeldSeconds: sum.HeldSeconds + row.HeldSeconds,
				WaitedSeconds: sum.WaitedSeconds + row.WaitedSeconds, Refusals: sum.Refusals + row.Refusals,
			}
		}
		for device, want := range s.truth[period[:7]] {
			uses += want.Uses
			if got[device] != *want {
				t.Fatalf("%s, device %s: got %+v, want %+v", period, device, got[device], *want)
			}
		}
		if use := s.wantUse(period, uses, 0); use.Incomplete != "" {
			t.Errorf("%s: %s", period, use.Incomplete)
		}
	}
	if got := answerOf[Statistics](s.bed, "statistics?measure=denials&item=L/a").Series; len(got) != 1 || got[0].Total != s.refusals() {
		t.Errorf("got %+v, want %d denials", got, s.refusals())
	}
	top := answerOf[UseByDevice](s.bed, "device-use?period=2026-Q4&item=S/a&limit=1")
	own := answerOf[UseByDevice](s.bed, "devices/"+top.Devices[0].Device+"/use")
	if want := uint64(21 * siteMachines); top.Devices[0].Uses != want || own.Total.Uses != want || top.More != siteMachines-1 {
		t.Errorf("got %+v and %+v, want the busiest device with %d uses", top, own.Total, want)
	}
}

func TestHeldTimeOfABorrowedSeat(t *testing.T) { // [STAT-6]
	b, terms := newBed(t), floatingSeats(1)
	terms["Borrow"] = "14d"
	a := b.application(b.purchase("L", "", terms), 1, "CAD")
	a.asks.BorrowUntil = uint64(b.Time.AddDate(0, 0, 12).Unix())
	a.checkIn(0) // on November 23, at noon
	wantHours := func(hours map[string]uint64) {
		t.Helper()
		for period, want := range hours {
			if got := answerOf[UseByDevice](b, "device-use?period="+period).Total.HeldSeconds; got != want*3600 {
				t.Errorf("%s: held for %d seconds, want %d hours", period, got, want)
			}
		}
	}
	b.Time = b.Time.AddDate(0, 0, 2)
	wantHours(map[string]uint64{"2026-11": 48, "2026-11-24": 24, "2026-11-25": 12, "2026-11-26": 0})
	a.send(protocol.KindRelease, nil)
	b.Time = b.Time.AddDate(0, 0, 20)
	wantHours(map[string]uint64{"2026-11": 48, "2026-11-25": 12, "2026-11-26": 0, "2026-12": 0})
}

func TestRejectAllUseOfABusyDay(t *testing.T) { // [STAT-6]
	b := newBed(t)
	project, noon := b.purchase("S", "", nil), b.Time
	wrong, right := b.scanner(project, 1), b.scanner(project, 2)
	for range 160 {
		b.Time = b.Time.Add(3 * time.Minute)
		wrong.use(1000)
		for range 49 {
			right.use(1)
		}
	}
	if answerOf[RecordList](b, "devices/"+uuidText(wrong.uuid)+"/history").KnownFrom == "" {
		t.Error("the history passes for complete")
	}
	midnight := noon.Add(-12 * time.Hour)
	for _, step := range []struct {
		in                  UseToReject
		rejected, remaining uint64
	}{
		{UseToReject{From: midnight, DryRun: true}, 160_000, 0},
		{UseToReject{From: midnight, To: noon.Add(time.Hour), DryRun: true}, 0, 160_000},
		{UseToReject{From: noon, To: b.Time}, 19_000, 141_000},
		{UseToReject{From: midnight, To: b.Time}, 140_000, 1000},
		{UseToReject{From: midnight}, 1000, 0},
	} {
		if got := wrong.rejectUse(step.in); got.Uses() != step.rejected || got.Remaining != step.remaining || got.KnownFrom != "" {
			t.Errorf("%+v: got %+v", step, got)
		}
	}
	b.refused(localToken, "POST", "/api/v1/devices/"+uuidText(wrong.uuid)+"/reject-use",
		jsonBody(`{"from": "2026-11-23T00:00:00Z"}`), http.StatusConflict, "conflict")
	b.wantUse("2026-11-23", 160*49, 0)
	b.wantUse("2026-11", 160*49, 0)
}

// A report of 10 uses in November and 1,000 in December is rejected once, by the day of its arrival.
func TestRejectLateReport(t *testing.T) { // [STAT-6]
	for name, c := range map[string]struct{ otherReports, daysLater int }{
		"with its record": {}, "without its record": {otherReports: 1100}, "after its first day has expired": {daysLater: 30},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t)
			project, november := b.purchase("S", "", nil), b.Time
			late, other := b.scanner(project, 1), b.scanner(project, 2)
			late.use(5000)
			arrival := time.Date(2026, 12, 5, 0, 0, 0, 0, time.UTC)
			b.Time = arrival
			late.report(lineAt(november, 10), lineAt(arrival.Add(-time.Hour), 1000))
			for range c.otherReports {
				other.use(0)
			}
			b.Time = b.Time.AddDate(0, 0, c.daysLater)
			if got := late.rejectUse(UseToReject{From: arrival.AddDate(0, 0, -2)}); got.Uses() != 1010 || got.Remaining != 0 {
				t.Errorf("got %+v, want 1,010 rejected", got)
			}
			b.wantUse("2026-11", 5000, 0)
			b.wantUse("2026-12", 0, 0)
		})
	}
}

func TestDisputesOfABusyDay(t *testing.T) { // [STAT-5]
	b := newBed(t)
	project := b.purchase("S", "", itemTerms{"SlotCeiling": "2000", "Modules": "1D, QR"})
	fast, other := b.scanner(project, 1), b.scanner(project, 2)
	slot := lineAt(b.Time, 0).Slot
	fast.report(protocol.Line{Slot: slot, Module: 1, Count: 2001}, protocol.Line{Slot: slot, Module: 2, Count: 500})
	if got := answerOf[RecordList](b, "projects/"+project+"/records/reports").Records[1]; got.Module != "" {
		t.Errorf("got %+v, want no module for a report with two", got)
	}
	for range 1100 {
		other.use(1)
	}
	if got := answerOf[RecordList](b, "items/S/a/disputed"); got.Unlisted != 501 {
		t.Errorf("got %+v, want 501 without a record", got)
	}
	if got := b.wantUse("2026-11", 3100, 0).Devices[0]; got.Disputed != 501 {
		t.Errorf("got %+v, want 501 disputed", got)
	}
	b.call(localToken, "POST", "/api/v1/items/S/a/disputed", jsonBody(`{"accept": true}`), ok, nil)
	if got := b.wantUse("2026-11", 3601, 0).Total; got.Disputed != 0 {
		t.Errorf("got %+v after the decision", got)
	}
	b.tableHas("statistics?days=1", "time,1D,(none),QR\n2026-11-23T00:00:00Z,2001,1100,500")
}

func TestUseBeyondTheLimits(t *testing.T) { // [STAT-6]
	b := newBed(t, func(c *engine.Config) { c.UseRowsMax, c.RefusedMax = 4, 3 })
	project := b.purchase("S", "", nil)
	b.purchase("L", project, floatingSeats(1))
	for n := range 50 {
		b.application(project, 100+n, "unknown").checkIn(0)
	}
	b.application(project, 0, "CAD").checkIn(0)
	var all []*application
	for n := range 4 {
		all = append(all, b.scanner(project, n))
		all[n].use(10)
	}
	if use := b.wantUse("2026-11", 30, 10); !strings.Contains(use.Incomplete, "limit of 4 rows") {
		t.Errorf("the reason is %q", use.Incomplete)
	}
	if got := answerOf[UseByDevice](b, "device-use").Total.Refusals; got != 50 {
		t.Errorf("got %d refusals, want 50", got)
	}
	b.scanner(project, 4).use(5)
	b.Time = b.Time.Add(time.Minute)
	all[0].use(7)
	b.tableHas("device-use?period=2026-11", "others,,S/a,,22,not known")
	all[0].rejectUse(UseToReject{From: b.Time})
	all[1].rejectUse(UseToReject{From: b.Time.AddDate(0, 0, -1)})
	all[3].rejectUse(UseToReject{From: b.Time.AddDate(0, 0, -1)})
	b.wantUse("2026-11", 13, 12) // the full day can't tell that the 7 were among the others

	b.Time = b.Time.AddDate(0, 1, 0)
	b.scanner(project, 5).use(9)
	if use := b.wantUse("2026-12", 9, 0); use.Incomplete != "" {
		t.Errorf("the next month is incomplete: %s", use.Incomplete)
	}
}

func TestRefusalWithoutADeviceLeavesUseComplete(t *testing.T) { // [STAT-5]
	b := newBed(t)
	b.scanner(b.purchase("S", "", nil), 1).use(1)
	b.deny(1)
	if got := answerOf[UseByDevice](b, "device-use"); got.Incomplete != "" || len(got.Others) != 1 || got.Total.Refusals != 1 {
		t.Errorf("got %+v, want it complete, with one refusal of others", got)
	}
}

func TestUseByDeviceExpires(t *testing.T) { // [STAT-6]
	b := newBed(t)
	a := b.scanner(b.purchase("S", "", nil), 1)
	for range 440 { // until 5 February 2028
		a.use(1)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	b.wantUse("2026-12", 0, 31)
	b.wantUse("2027-01", 31, 0)
	b.wantUse("2028-01-01", 0, 1)
	b.wantUse("2028-01-02", 1, 0)
	b.wantUse("term", 401, 39)
}

func TestUseByDeviceSwitchedOff(t *testing.T) { // [STAT-6]
	b := newBed(t)
	a := b.scanner(b.purchase("S", "", nil), 1)
	a.use(1)
	b.refused(localToken, "PUT", "/api/v1/server/device-use", jsonBody(`{}`), http.StatusUnprocessableEntity, "invalid")
	b.call(localToken, "PUT", "/api/v1/server/device-use", jsonBody(`{"enabled": false}`), ok, nil)
	a.use(2)
	if use := b.wantUse("2026-11", 0, 3); !strings.Contains(use.Incomplete, "switched off") {
		t.Errorf("the reason is %q", use.Incomplete)
	}
	b.Time = b.Time.Add(time.Hour)
	b.call(localToken, "PUT", "/api/v1/server/device-use", jsonBody(`{"enabled": true}`), ok, nil)
	a.use(4)
	b.wantUse("2026-11", 4, 3)
	a.rejectUse(UseToReject{From: b.Time.Add(-time.Hour), To: b.Time})
	b.wantUse("2026-11", 4, 0)
}

func TestSeatTimeCountsEachInstance(t *testing.T) { // [STAT-6]
	b, terms := newBed(t), floatingSeats(40)
	terms["ChargeWay"], terms["Deployment"] = "concurrent-instance", "server"
	a := b.application(b.purchase("L", "", terms), 1, "CAD")
	a.asks.Deployment = []byte("server")
	want := uint64(0)
	// A grant of 32 instances holds them until it ends, whatever another program of the device asks for [INST-4].
	for _, step := range []struct{ asked, held uint32 }{{8, 8}, {32, 32}, {4, 32}, {0, 0}, {2, 2}} {
		instances := step.asked
		a.asks.Instances = instances
		if instances == 0 {
			a.send(protocol.KindRelease, nil)
		} else {
			a.checkIn(0)
		}
		b.Time, want = b.Time.Add(100*time.Second), want+100*uint64(step.held)
		for _, period := range []string{"2026-11", "2026-11-23"} {
			if got := answerOf[UseByDevice](b, "device-use?period="+period).Devices[0]; got.HeldSeconds != want || got.Note != "" {
				t.Errorf("%s, after %d instances: got %+v, want %d seconds", period, instances, got, want)
			}
		}
	}
}

func TestSpreadsheetOfADeviceCanBeSummed(t *testing.T) { // [STAT-5]
	b := newBed(t)
	a := b.scanner(b.purchase("S", "", nil), 1)
	a.use(5)
	for query, want := range map[string]string{
		"format=spreadsheet": "2026-11", "format=spreadsheet&rows=days": "2026-11-23", "format=csv": "2026-11 2026-11-23",
	} {
		file, _ := io.ReadAll(b.send(request(localToken, "GET", "/api/v1/devices/"+uuidText(a.uuid)+"/use?"+query, noBody)).Body)
		periods := regexp.MustCompile(`2026-11(-23)?`).FindAllString(strings.ReplaceAll(string(file), "\x00", ""), -1)
		if got := strings.Join(periods, " "); got != want {
			t.Errorf("%s: got the periods %q, want %q", query, got, want)
		}
	}
}

func TestAlertComesBeforeUseByDeviceIsLost(t *testing.T) { // [SOLD-5]
	for product, devices := range map[string]int{"DBR": 8, "unknown": 4} {
		b := newBed(t, func(c *engine.Config) { c.UseRowsMax, c.RefusedMax = 10, 5 })
		project := b.purchase("S", "", nil)
		for n := range devices {
			if a := b.application(project, n, product); a.checkIn(0) {
				a.use(1)
			}
		}
		limits := answerOf[Server](b, "server").Limits
		at := slices.IndexFunc(limits, func(l Limit) bool { return l.Name == "device_use" })
		if !strings.Contains(limits[at].Warning, "others") || answerOf[UseByDevice](b, "device-use").Incomplete != "" {
			t.Errorf("%d devices ask for %s: got %+v, want a warning before any loss", devices, product, limits[at])
		}
	}
}

func TestUseByDeviceAfterAYearOfContainers(t *testing.T) { // [STAT-6]
	proof.Long(t)
	const perDay, bytesMax = 200, 100e6
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	before, b := heap(), newBed(t, func(c *engine.Config) { c.DevicesMax = 20_000_000 })
	project := b.purchase("L", "", floatingSeats(10))
	for n := range 365 * perDay {
		a := b.application(project, n, "CAD")
		a.uuid[3] = byte(n >> 16)
		a.checkIn(0)
		a.use(1)
		b.Time = b.Time.Add(100 * time.Second)
		a.send(protocol.KindRelease, nil)
		b.Time = b.Time.Add(24*time.Hour/perDay - 100*time.Second)
	}
	bytes := heap() - before
	t.Logf("the server takes %.0f MB", bytes/1e6)
	use := answerOf[UseByDevice](b, "device-use?period=2027-10&limit=1")
	if use.More+1 != 31*perDay || use.Total.HeldSeconds != 31*perDay*100 || use.Incomplete != "" || bytes > bytesMax {
		t.Errorf("got %+v in %.0f bytes, want all %d devices of October", use, bytes, 31*perDay)
	}
}
