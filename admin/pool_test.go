package admin

import (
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
	project := b.purchase("L", "", floatingSeats(1))
	a := b.application(project, 1, "CAD")
	a.checkIn(0)
	right := b.Time.Add(time.Minute)
	b.Time = right
	a.send(protocol.KindRelease, nil)

	b.Time = right.AddDate(0, 0, 3)
	b.work(project, 1, 4)
	if err := b.Do(t.Context(), func(c *engine.Core) error { return c.SetBack(right.UnixNano()) }); err != nil {
		t.Fatal(err)
	}
	b.Time = right.Add(2 * time.Hour)
	a.checkIn(0)
	b.wantNeeded("L/a", 1)
	if got := answerOf[UseByDevice](b, "device-use").Total.HeldSeconds; got != 60 {
		t.Errorf("the seat was held for %d seconds, want 60", got)
	}
}
