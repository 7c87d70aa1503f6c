package admin

import (
	"strings"
	"testing"
	"time"

	"muster/admin/admintest"
	"muster/admin/alerts"
	"muster/engine"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

func (b *bed) reportRow(period, item string) ItemReport {
	b.t.Helper()
	return answerOf[Report](b, "report?period="+period+"&item="+item).Items[0]
}

func (b *bed) wantNeeded(item string, want uint64) {
	b.t.Helper()
	if got := answerOf[Item](b, "items/"+item).QuotaNeeded; got == nil || got.Incomplete || got.Steps[0].Quota != want {
		b.t.Errorf("item %s: got %+v, want %d seats", item, got, want)
	}
}

// followAdvice plays a site with too few seats, then with the advised ones, and then with one fewer.
func followAdvice(t *testing.T, seed uint64) {
	s, advised := playSite(t, seed, 5+seed%20, seed%3*4), uint64(0)
	for _, row := range answerOf[Report](s.bed, "report?period=2026-11").Items {
		if row.Product == "CAD" {
			advised += row.Suggested
			s.wantNeeded(row.Item, s.most)
		}
	}
	if n := playSite(t, seed, advised, 0).refusals(); n > 0 {
		t.Fatalf("seed %d: %d refusals with the advised %d seats; %d were needed", seed, n, advised, s.most)
	}
	if playSite(t, seed, advised-1, 0).refusals() == 0 {
		t.Errorf("seed %d: %d seats are advised, but one fewer is enough", seed, advised)
	}
}

func TestAdvisedSeats(t *testing.T) { // [STAT-7]
	followAdvice(t, 101)
}

func TestAdvisedSeatsOfManySites(t *testing.T) { // [STAT-7]
	proof.Long(t)
	for seed := range uint64(100) {
		followAdvice(t, seed)
	}
}

func TestWaitCountsForItsWholeTime(t *testing.T) { // [STAT-7]
	b := newBed(t)
	project := b.purchase("L", "", floatingSeats(1))
	holder, waiter := b.application(project, 1, "CAD"), b.application(project, 2, "CAD")
	for second := 0; second < 3*3600; second += 10 {
		holder.checkIn(0)
		if second < 3500 {
			waiter.checkIn(10)
		}
		if second == 600 && answerOf[UseByDevice](b, "device-use").Total.WaitedSeconds != 600 {
			t.Error("a wait that goes on is missing from the use by device")
		}
		b.Time = b.Time.Add(10 * time.Second)
	}
	const want = "about 2 were needed at a time (the need may be higher or lower); " +
		"with 1, more were needed for about 60 minutes"
	if got := answerOf[Item](b, "items/L/a").QuotaNeeded.Text; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// At a renewal, a device holds a seat on both items for a while.
func TestRenewalDoesNotDoubleTheDemand(t *testing.T) { // [STAT-7]
	b := newBed(t)
	project := b.purchase("L", "", itemTerms{"ChargeWay": "device-yearly", "Quota": "5", "Expiry": "2026-11-22"})
	for n := range 5 {
		b.application(project, n, "DBR").checkIn(0) // in the grace
	}
	b.purchase("M", project, itemTerms{"ChargeWay": "device-yearly", "Quota": "5"})
	for n := range 3 {
		b.application(project, n, "DBR").checkIn(0)
	}
	b.wantNeeded("M/a", 5)
	if old, renewed := b.reportRow("term", "L/a"), b.reportRow("term", "M/a"); old.Suggested != 0 || renewed.Suggested != 5 {
		t.Errorf("%d and %d seats are suggested, want 0 and 5", old.Suggested, renewed.Suggested)
	}
}

// The operator follows the advice, with an equal item or with one that has more versions.
func TestNoSecondOrderAfterAPurchase(t *testing.T) { // [STAT-8]
	for _, versions := range []string{"3", "3, 4"} {
		b, first, second := newBed(t), floatingSeats(2), floatingSeats(3)
		first["Versions"], second["Versions"] = "3", versions
		project := b.purchase("L", "", first)
		work := func(devices int) ItemReport {
			for n := range devices {
				b.application(project, n, "CAD").checkIn(0)
			}
			return b.reportRow("2026-11", "L/a")
		}
		work(5)
		b.Time = b.Time.AddDate(0, 0, 1)
		b.purchase("M", project, second)
		for devices := 5; devices <= 6; devices++ {
			older, newer := work(devices), b.reportRow("2026-11", "M/a")
			orders := strings.Contains(older.Advice+newer.Advice, "larger quota")
			if int(older.Suggested+newer.Suggested) != devices || orders != (devices > 5) {
				t.Errorf("versions %s, %d devices: got %d + %d seats, %q and %q",
					versions, devices, older.Suggested, newer.Suggested, older.Advice, newer.Advice)
			}
		}
	}
}

func TestRefusedDevicesCountOncePerPeriod(t *testing.T) { // [STAT-5]
	b := newBed(t)
	project := b.purchase("L", "", floatingSeats(0))
	for _, devices := range [][]int{{1, 2, 1}, {2, 3}, {1}} { // November, December and January
		for _, n := range devices {
			b.application(project, n, "CAD").checkIn(0)
		}
		b.Time = b.Time.AddDate(0, 1, 0)
	}
	b.Time = b.Time.AddDate(2, 0, 0)
	for period, want := range map[string]string{"2026-11": "2", "2026-12": "2", "2026-Q4": "3", "2027": "1", "term": "3"} {
		if row := b.reportRow(period, "L/a"); row.RefusedText() != want {
			t.Errorf("%s: %s refused, want %s", period, row.RefusedText(), want)
		}
	}
	if got := answerOf[Totals](b, "totals?item=L/a").Denials; len(got) != 1 || got[0].Total != 6 {
		t.Errorf("got %+v, want 6 denials", got)
	}
}

func TestNumbersFromBeforeTheUpgrade(t *testing.T) { // [STAT-5]
	// The day before, two devices have asked each of two projects. L has one floating seat, and M has five.
	b := bedOf(t, admintest.Upgraded(t, "two-projects"))
	b.tags = 100
	const short, ample = "2001-100001", "2001-100002"
	work := func() {
		for n := range 2 {
			b.application(short, n, "CAD").checkIn(0)
			b.application(ample, n, "CAD").checkIn(0)
		}
	}
	b.application(ample, 0, "CAD").checkIn(0)

	b.wantNeeded("M/a", 2)
	if row := b.reportRow("2026-11", "L/a"); row.RefusedText() != "1" || row.Known("suggested") {
		t.Errorf("got %+v, want the recorded device and no suggestion", row)
	}
	if got := answerOf[Item](b, "items/L/a").QuotaNeeded; !got.Incomplete || !strings.Contains(got.Method, "upgrade") {
		t.Errorf("got %+v, want the upgrade as the reason", got)
	}
	if got := answerOf[RefusedDevices](b, "refused-devices").Devices; len(got) != 1 || got[0].AskedText != "" {
		t.Errorf("got %+v, want the device that the older release refused", got)
	}
	if answerOf[Totals](b, "totals?item=L/a").DenialsFrom.IsZero() {
		t.Error("the item's denials of all time pass for complete")
	}
	b.tableHas("statistics?measure=denials&item=L/a", "2026-11-23T00:00:00Z,not known")
	b.tableHas("device-use?period=2026-11", "not known before 24 Nov 2026")

	b.Time = b.Time.AddDate(0, 0, 31)
	work()
	b.wantNeeded("L/a", 2)
}

func TestTooManyRefusedDevices(t *testing.T) { // [STAT-5]
	b := newBed(t, func(c *engine.Config) { c.RefusedMax = 4 })
	project := b.purchase("L", "", floatingSeats(1))
	for n := range 10 {
		b.application(project, n, "CAD").checkIn(0)
	}
	if row := b.reportRow("2026-11", "L/a"); row.RefusedText() != "about 9" || row.Known("suggested") {
		t.Errorf("got %+v, want about 9 refused and no suggestion", row)
	}
	if list := answerOf[RefusedDevices](b, "refused-devices?limit=3"); list.KnownFrom == "" || list.More != 1 {
		t.Errorf("got %+v, want it incomplete, with one more", list)
	}
}

func TestRetriesPushNoDeviceOut(t *testing.T) { // [STAT-5]
	b := newBed(t)
	project, first := b.purchase("L", "", floatingSeats(0)), b.Time
	b.purchase("S", project, nil)
	stuck := b.application(project, 1, "CAD")
	for range 30 {
		stuck.checkIn(0)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	b.application(project, 2, "CAD").checkIn(0)
	b.Time = b.Time.Add(time.Minute)
	for range 1100 {
		stuck.checkIn(0)
	}
	b.application(project, 2, "DBR").checkIn(0) // another product is served
	list := answerOf[RefusedDevices](b, "refused-devices")
	if len(list.Devices) != 2 || !list.Devices[0].Since.Equal(first) || list.Devices[0].Times != 1130 || list.KnownFrom != "" {
		t.Errorf("got %+v, want two devices, the first with 1,130 refusals since %v", list, first)
	}
	b.tableHas("projects/"+project+"/records/denials?limit=2000", "only the latest")
}

func TestRefusalSaysWhatWasAsked(t *testing.T) {
	b := newBed(t)
	project := b.purchase("L", "", itemTerms{"Versions": "2, 3", "Modules": "QR"})
	long := strings.Repeat("ä", 30)
	for want, change := range map[string]func(*protocol.CheckIn){
		"asked for version 4; licensed: 2, 3":              func(in *protocol.CheckIn) { in.Version = 4 },
		"sent no version; licensed: 2, 3":                  func(in *protocol.CheckIn) { in.Version = 0 },
		"asked for modules “OCR”; licensed: QR":            func(in *protocol.CheckIn) { in.Modules = [][]byte{[]byte("OCR")} },
		"asked for product “a���b”; licensed: DBR":         func(in *protocol.CheckIn) { in.Product = []byte("a\x1b\xff\u202eb") },
		"asked for product “" + long + "…”; licensed: DBR": func(in *protocol.CheckIn) { in.Product = []byte(long + long) },
	} {
		a := b.application(project, 1, "DBR")
		change(&a.asks)
		a.checkIn(0)
		if got := answerOf[RefusedDevices](b, "refused-devices").Devices[0].AskedText; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	b.application(project, 1, "DBR").checkIn(0)
	if got := answerOf[RefusedDevices](b, "refused-devices").Devices; len(got) > 0 {
		t.Errorf("got %+v after the device was served", got)
	}
}

func TestPastShortageIsNoReasonToOrderFewer(t *testing.T) { // [STAT-7]
	b := newBed(t)
	project := b.importedWith(func(_, seats *license.Item) {
		seats.ChargeWay, seats.Quota, seats.Tolerance, seats.ActiveTime, seats.OfflineFor = license.Server, 1, 0, 900, 0
	})
	for n := range 3 {
		a := b.application(project, n, "DBR")
		a.asks.ChargeWay = uint8(license.Server)
		a.checkIn(0)
	}
	b.Time = b.Time.AddDate(0, 2, 0)
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Revision, f.Items[1] = 2, b.Catalog().Items[2].Item
		f.Items[1].Quota = 3
	})), ok, nil)
	if row := b.reportRow("2026-11", "1001/device-yearly"); row.Needed != 3 || row.Advice != "nothing to do" {
		t.Errorf("%d were needed, and the advice is %q; want 3, and nothing to do", row.Needed, row.Advice)
	}
}

func TestPastMonthAfterARevision(t *testing.T) { // [STAT-5]
	b := newBed(t)
	b.withOneSeat()
	b.Time = b.Time.AddDate(0, 0, 10)
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Revision, f.Items[1].Quota = 2, 2
	})), ok, nil)
	report := answerOf[Report](b, "report?period=2026-11")
	if row := report.Items[1]; row.UsedText != "up to 1 in use" || strings.Contains(row.Advice, "larger quota") {
		t.Errorf("got %q and %q, want neither today's quota nor a second order", row.UsedText, row.Advice)
	}
	mail := (&alerts.Message{Report: report.Mail()}).Letter()
	if report.LateUntil != "2026-12-30" || !strings.Contains(mail.Plain, "days late") || !strings.Contains(mail.HTML, "days late") {
		t.Errorf("late reports can come until %q, and the email says %q", report.LateUntil, mail.Plain)
	}
}
