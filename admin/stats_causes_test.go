package admin

import (
	"strings"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

func TestCapIsNamedAndSellsNoSeat(t *testing.T) { // [SOLD-2]
	b := newBed(t)
	project := b.imported()
	capped := jsonBody(`{"name": "Lab", "shares": [{"item": "1001/device-yearly", "cap": 3}]}`)
	b.call(localToken, "PATCH", projects+"/"+project, capped, ok, nil)
	for n := range byte(4) {
		b.device(project, yearly(n+1))
	}
	var refused RefusedDevices
	b.call(localToken, "GET", "/api/v1/refused-devices", noBody, ok, &refused)
	if d := refused.Devices[0]; d.Cause != "cap" || d.CauseText != "Lab has reached its cap of 3" {
		t.Errorf("the cause is %q, %q; want the cap of Lab", d.Cause, d.CauseText)
	}
	var report Report
	b.call(localToken, "GET", "/api/v1/report?period=2026-11", noBody, ok, &report)
	if r := report.Items[1]; r.Suggested != 3 || r.Refused != 1 || !strings.Contains(r.Advice, "cap") {
		t.Errorf("%d suggested, %d refused, %q; want 3, 1 and advice about the cap", r.Suggested, r.Refused, r.Advice)
	}
}

func TestServedWaiterCountsOnce(t *testing.T) { // [PLAN-2] [SOLD-3]
	b := newBed(t)
	project := b.importedWith(func(_, seats *license.Item) {
		seats.ChargeWay, seats.Quota, seats.OveruseBudget = license.ConcurrentDevice, 1, 0
	})
	ask := func(job byte) protocol.Answer {
		b.Time = b.Time.Add(2 * time.Second)
		r := yearly(job)
		r.CheckIn.ChargeWay, r.CheckIn.Wait = uint8(license.ConcurrentDevice), 600
		return b.device(project, r)
	}
	held := ask(1)
	for job := byte(2); job <= 8; job++ { // each waits for the one before
		if a := ask(job); a.Code != protocol.LimitExceeded {
			t.Fatalf("job %d got %v, want it to wait", job, a.Code)
		}
		b.device(project, protocol.Request{
			Kind: protocol.KindRelease, ID: 2, UUID: yearly(job - 1).UUID, Tag: 2,
			Stream: held.Stream, Token: held.Token, Seq: held.Seq + 1, Item: held.Item,
		})
		if held = ask(job); held.Kind != protocol.KindGranted {
			t.Fatalf("job %d got %v", job, held.Code)
		}
	}
	var report Report
	b.call(localToken, "GET", "/api/v1/report?period=2026-11", noBody, ok, &report)
	if r := report.Items[1]; r.Used != 1 || r.Suggested != 2 {
		t.Errorf("%d used and %d suggested, want 1 and 2", r.Used, r.Suggested)
	}
}
