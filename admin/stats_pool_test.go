package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/engine"
	"muster/protocol"
)

// work lets some devices ask for a floating seat. Those that get one report a use.
func (b *bed) work(project string, first, devices int) {
	for n := range devices {
		if a := b.application(project, first+n, "CAD"); a.checkIn(0) {
			a.use(1)
		}
	}
}

func (b *bed) editProject(project, change string) {
	b.t.Helper()
	b.call(localToken, "PATCH", "/api/v1/projects/"+project, jsonBody("%s", change), ok, nil)
}

func TestDemandOfRegroupedItems(t *testing.T) { // [STAT-7]
	b := newBed(t)
	lab, office := b.purchase("L", "", floatingSeats(5)), b.purchase("N", "", floatingSeats(5))
	b.purchase("M", lab, floatingSeats(5))
	b.work(lab, 0, 8)
	b.work(office, 10, 4)
	b.Time = b.Time.AddDate(0, 0, 1)
	for _, step := range []struct {
		lab, office string
		needed      uint64 // of M's pool
	}{
		{`"L/a", "M/a"`, `"N/a"`, 8},
		{`"L/a", "M/a"`, `"M/a", "N/a"`, 3},
		{`"L/a", "M/a", "N/a"`, `"L/a", "M/a", "N/a"`, 12},
		{`"M/a"`, `"N/a"`, 8}, // it has to serve the devices of L too
	} {
		b.editProject(lab, `{"items": [`+step.lab+`]}`)
		b.editProject(office, `{"items": [`+step.office+`]}`)
		b.wantNeeded("M/a", step.needed)
	}
}

func TestDemandOfAPoolWithAnOveruseBudget(t *testing.T) { // [STAT-7]
	b, withBudget := newBed(t), floatingSeats(5)
	delete(withBudget, "OveruseBudget")
	project := b.purchase("L", "", floatingSeats(5))
	b.purchase("M", project, withBudget)
	b.work(project, 0, 12)
	b.wantNeeded("L/a", 12)
	if got := b.reportRow("2026-11", "L/a").Fallback; got != "M/a" {
		t.Errorf("the report names %q as the item with room, want M/a", got)
	}
}

func TestCapInAPoolIsNoReasonToBuy(t *testing.T) { // [STAT-8]
	for _, capped := range []string{"L/a", "M/a"} {
		b := newBed(t)
		project := b.purchase("L", "", floatingSeats(5))
		b.purchase("M", project, floatingSeats(5))
		b.editProject(project, `{"shares": [{"item": "`+capped+`", "cap": 2}]}`)
		b.work(project, 0, 9)
		b.wantNeeded("L/a", 9)
		if got := b.reportRow("2026-11", "L/a").Advice; !strings.Contains(got, "check the shares") {
			t.Errorf("with a cap on %s, the advice is %q", capped, got)
		}
	}
}

func TestReleaseOfASupersededSeat(t *testing.T) { // [STAT-7]
	b := newBed(t)
	project := b.purchase("L", "", itemTerms{"ChargeWay": "device-yearly", "Expiry": "2026-11-22"})
	moved, _ := b.scanner(project, 1), b.scanner(project, 2)
	old := moved.last.Item
	b.purchase("M", project, itemTerms{"ChargeWay": "device-yearly"})
	moved.checkIn(0)
	moved.last.Item = old
	moved.send(protocol.KindRelease, nil)
	b.scanner(project, 3)
	b.wantNeeded("M/a", 3)
}

func TestNumbersAfterAWrongClock(t *testing.T) { // [STAT-5]
	b := newBed(t)
	terms := floatingSeats(32)
	terms["ChargeWay"], terms["Deployment"] = "concurrent-instance", "server"
	project := b.purchase("L", "", terms)
	application := func(n int) *application {
		a := b.application(project, n, "CAD")
		a.asks.Deployment, a.asks.Instances = []byte("server"), 32
		return a
	}
	a := application(1)
	a.checkIn(0)
	right := b.Time.Add(time.Minute)
	b.Time = right
	a.send(protocol.KindRelease, nil)

	b.Time = right.AddDate(0, 0, 3)
	for n := range 4 {
		application(2 + n).checkIn(0)
	}
	if err := b.Do(t.Context(), func(c *engine.Core) error { return c.SetBack(right.UnixNano()) }); err != nil {
		t.Fatal(err)
	}
	b.Time = right.Add(2 * time.Hour)
	a.checkIn(0)
	b.wantNeeded("L/a", 32)
	if got := answerOf[UseByDevice](b, "device-use").Total.HeldSeconds; got != 32*60 {
		t.Errorf("the seats were held for %d seconds, want %d", got, 32*60)
	}
}

// class starts some devices together. They wait for a seat, and work for a time.
func class(first, devices, seconds int) (runs []run) {
	for n := range devices {
		runs = append(runs, run{device: first + n, start: 8*3600 + n, length: seconds, patience: 3600})
	}
	return runs
}

func (b *bed) secondProject(name, item string) string {
	var p Project
	b.call(localToken, "POST", "/api/v1/projects", jsonBody(`{"name": %q}`, name), created, &p)
	b.editProject(p.ID, `{"items": ["`+item+`"]}`)
	return p.ID
}

func TestWaitForTwoItemsCountsOnce(t *testing.T) { // [STAT-5]
	b := newBed(t)
	project := b.purchase("L", "", floatingSeats(5))
	b.purchase("M", project, floatingSeats(5))
	b.play(project, append(class(0, 14, 600), run{device: 20, start: 8*3600 + 20, patience: 30}))
	var all Waits
	for _, row := range answerOf[Report](b, "report?period=2026-11").Items {
		if q := row.Queue; q != nil {
			all = Waits{Waits: all.Waits + q.Waits, GivenUp: all.GivenUp + q.GivenUp, Seconds: all.Seconds + q.Seconds}
		}
		if got, want := row.NeededText(), "at least 15 were needed at a time, on 2 items together"; got != "" && got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if want := (Waits{Waits: 5, GivenUp: 1, Seconds: answerOf[UseByDevice](b, "device-use").Total.WaitedSeconds}); all != want {
		t.Errorf("the items add up to %+v, want %+v", all, want)
	}
}

func TestAdviceNamesAnItemThatTheRefusedCanUse(t *testing.T) { // [STAT-7]
	b := newBed(t)
	physics := b.purchase("L", "", floatingSeats(10))
	chemistry := b.secondProject("Chemistry", "L/a")
	b.purchase("M", physics, floatingSeats(5))
	b.editProject(physics, `{"items": ["L/a", "M/a"]}`)
	b.work(physics, 0, 12)
	b.work(chemistry, 20, 6)
	shared, own := b.reportRow("2026-11", "L/a"), b.reportRow("2026-11", "M/a")
	if !strings.Contains(shared.Advice, "6 devices found no room") || own.Advice != "nothing to do" {
		t.Errorf("got %q for the shared item, and %q for that of one project", shared.Advice, own.Advice)
	}
}

func TestShareOfAProjectIsItsSeatTime(t *testing.T) { // [STAT-6]
	b := newBed(t)
	office := b.purchase("L", "", floatingSeats(12))
	teaching := b.secondProject("Teaching", "L/a")
	pupils := class(10, 12, 600)
	for n := range pupils {
		pupils[n].start += 11 * 3600
	}
	b.play(office, class(0, 3, 10*3600))
	b.play(teaching, pupils)
	shares := func() (text string) {
		for _, p := range answerOf[Report](b, "report?period=2026-11&byProject=true").Items[0].Projects {
			text += fmt.Sprintf("%s: %d s, %s. ", p.Name, p.HeldSeconds, p.ShareText())
		}
		return text
	}
	if got, want := shares(), "L: 108000 s, 94 %. Teaching: 7200 s, 6 %. "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	b.call(localToken, "PUT", "/api/v1/server/device-use", jsonBody(`{"enabled": false}`), ok, nil)
	if got, want := shares(), "Teaching: 0 s, not known. L: 0 s, not known. "; got != want {
		t.Errorf("without the use by device: got %q, want %q", got, want)
	}
}
