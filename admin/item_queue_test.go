package admin

import (
	"io"
	"strings"
	"testing"
	"time"

	"muster/license"
	"muster/protocol"
)

// metrics is what Prometheus gets.
func (b *bed) metrics() string {
	b.t.Helper()
	text, err := io.ReadAll(b.send(request(localToken, "GET", "/metrics", noBody)).Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return string(text)
}

func TestQueueIsShown(t *testing.T) { // [WAIT-1]
	b := newBed(t)
	project := b.importedWith(func(_, seats *license.Item) { seats.Quota = 1 })
	b.seated(project, 1)
	for _, n := range []byte{3, 2} {
		r := yearly(n)
		r.CheckIn.Wait = 600
		b.device(project, r)
	}
	var queue Queue
	b.call(localToken, "GET", "/api/v1/items/1001/device-yearly/queue", noBody, ok, &queue)
	if queue.Waiting != 2 || len(queue.Devices) != 2 || queue.Devices[0].Device != yearly(3).UUID || queue.Devices[1].Position != 2 {
		t.Errorf("the queue is %+v", queue)
	}
	var refused RefusedDevices
	b.call(localToken, "GET", "/api/v1/refused-devices", noBody, ok, &refused)
	if len(refused.Devices) != 2 || refused.Devices[0].QueuePosition+refused.Devices[1].QueuePosition != 3 {
		t.Errorf("refused devices: %+v", refused)
	}
	if want := `muster_item_waiting{item="1001/device-yearly"} 2`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}

	b.Time = b.Time.Add(time.Minute) // both have stopped asking
	b.device(project, yearly(4))
	var report Report
	b.call(localToken, "GET", "/api/v1/report?period=2026-11", noBody, ok, &report)
	if got, want := report.Items[1].Queue, (Waits{Waits: 2, GivenUp: 2, Seconds: 10, LongestQueue: 2}); got == nil || *got != want || report.Items[0].Queue != nil {
		t.Errorf("the report has %+v, want %+v", got, want)
	}
	if want := `muster_item_waits_given_up_total{item="1001/device-yearly"} 2`; !strings.Contains(b.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
}

func TestBorrowingIsShownAndCanBeForbidden(t *testing.T) { // [BORROW-1]
	b := newBed(t)
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Items[1].ChargeWay, f.Items[1].Borrow, f.Items[1].ActiveTime = license.Server, 14*86400, 900
	})), created, &imported)
	until := b.Time.Add(72 * time.Hour)
	borrow := func(n byte) protocol.Answer {
		r := yearly(n)
		r.CheckIn.ChargeWay, r.CheckIn.BorrowUntil = uint8(license.Server), uint64(until.Unix())
		return b.device(imported.Project, r)
	}
	if a := borrow(1); a.Kind != protocol.KindGranted {
		t.Fatalf("answered %v", a.Code)
	}
	var found DevicePage
	b.call(localToken, "GET", "/api/v1/devices?state=offline", noBody, ok, &found)
	if len(found.Devices) != 1 || !found.Devices[0].Seats[0].BorrowedUntil.Equal(until) {
		t.Errorf("borrowed seats: %+v", found)
	}
	b.call(localToken, "PATCH", "/api/v1/projects/"+imported.Project, jsonBody(`{"borrowing": false}`), ok, nil)
	if a := borrow(2); a.Code != protocol.BorrowForbidden {
		t.Errorf("answered %v", a.Code)
	}
}
