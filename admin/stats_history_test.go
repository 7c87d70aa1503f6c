package admin

import (
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"muster/engine"
	"muster/license"
)

// withOneSeat imports license 1001 with a single seat, gives that to device 1, and refuses device 2.
func (b *bed) withOneSeat() (project string) {
	var imported ImportResult
	b.call(localToken, "POST", "/api/v1/license-files", text(b.licenseText("1001", "2001", func(f *license.File) {
		f.Items[1].Quota, f.Items[1].Tolerance = 1, 0
	})), http.StatusCreated, &imported)
	b.seated(imported.Project, 1)
	b.device(imported.Project, yearly(2))
	return imported.Project
}

func answerOf[T any](b *bed, path string) (answer T) {
	b.t.Helper()
	b.call(localToken, "GET", "/api/v1/"+path, noBody, ok, &answer)
	return answer
}

func (b *bed) tableHas(path, want string) {
	b.t.Helper()
	got, err := io.ReadAll(b.send(request(localToken, "GET", "/api/v1/"+path+"&format=csv", noBody)).Body)
	if err != nil || !strings.Contains(string(got), want) {
		b.t.Errorf("%s: got %.500s, %v; want %q", path, got, err, want)
	}
}

// deny counts denials for another reason than room.
func (b *bed) deny(times int) {
	_ = b.Do(b.t.Context(), func(c *engine.Core) error {
		for range times {
			c.Deny(1, 102, netip.Addr{}, [16]byte{})
		}
		return nil
	})
}

func TestRefusalsOutlastTheirRecords(t *testing.T) { // [SOLD-5]
	for name, days := range map[string][]int{"busy day": {1100}, "full table": {0, 1000, 1000, 1000}} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t, func(c *engine.Config) { c.RecordsMax = 16 })
			b.withOneSeat()
			if row := answerOf[Report](b, "report?period=2026-11").Items[1]; row.Refused != 1 || row.Suggested != 2 {
				t.Fatalf("got %+v, want 1 refused and 2 suggested", row)
			}
			for _, denials := range days {
				b.deny(denials)
				b.Time = b.Time.AddDate(0, 0, 1)
			}
			row := answerOf[Report](b, "report?period=2026-11").Items[1]
			if row.RefusedText() != "1" || row.Suggested != 2 {
				t.Errorf("got %+v, want 1 refused and 2 suggested", row)
			}
			b.wantNeeded("1001/device-yearly", 2)
			if list := answerOf[RefusedDevices](b, "refused-devices"); len(list.Devices) != 1 || list.KnownFrom != "" {
				t.Errorf("got %+v, want the refused device", list)
			}
		})
	}
}

// Without use by device, only records can be rejected. The report stays exact while they are lost.
func TestLostReports(t *testing.T) { // [SOLD-5]
	b := newBed(t, func(c *engine.Config) { c.RecordsMax = 16 })
	project := b.withOneSeat()
	b.call(localToken, "PUT", "/api/v1/server/device-use", jsonBody(`{"enabled": false}`), ok, nil)
	for range 20 {
		b.scans(project, 1)
		b.Time = b.Time.AddDate(0, 0, 1)
	}
	if row := answerOf[Report](b, "report?period=2026-11").Items[1]; row.RefusedText() != "1" || row.Suggested != 2 {
		t.Errorf("got %+v, want 1 refused and 2 suggested", row)
	}
	device := "devices/" + uuidText(b.lastReport.UUID)
	for _, path := range []string{device + "/history", "projects/" + project + "/records/reports?day=2026-11-23"} {
		if answerOf[RecordList](b, path).KnownFrom == "" {
			t.Errorf("%s does not say that records are lost", path)
		}
	}
	reject := "/api/v1/" + device + "/reject-use"
	firstDay := jsonBody(`{"from": "2026-11-23T00:00:00Z", "to": "2026-11-24T00:00:00Z"}`)
	p := b.refused(localToken, "POST", reject, firstDay, http.StatusConflict, "conflict")
	var rejected RejectedUse
	b.call(localToken, "POST", reject, jsonBody(`{"from": "2026-11-23T00:00:00Z"}`), ok, &rejected)
	if rejected.KnownFrom == "" || !strings.Contains(p.Detail, RecordsNote(rejected.KnownFrom)) {
		t.Errorf("got %+v and %q, want the first complete day in both", rejected, p.Detail)
	}
}

func TestLostDays(t *testing.T) { // [SOLD-5]
	b := newBed(t, func(c *engine.Config) { c.CountersMax = 16 })
	b.scans(b.imported(), 7)
	if s := answerOf[Statistics](b, "statistics?grain=hour&days=500"); s.NotKnown != nil {
		t.Errorf("got %v, want no gap before the server began", s.NotKnown)
	}
	b.Time = b.Time.AddDate(3, 0, 0)
	for range 20 {
		b.Time = b.Time.AddDate(0, 0, 6)
		b.deny(1)
	}
	report := answerOf[Report](b, "report?period=2026-11")
	if row := report.Items[0]; row.Known("used") || row.Before != nil {
		t.Errorf("got %+v, want the use not known", row)
	}
	if line := report.Mail().Lines[0].Text; !strings.Contains(line, "the use is not known") {
		t.Errorf("the email says %q", line)
	}
	if row := answerOf[Report](b, "report?period=term").Items[0]; row.Used != 7 || !row.Known("used") {
		t.Errorf("got %+v, want the total of 7", row)
	}
	b.tableHas("report?period=2026-11", "scan,100,not known,not known,")
	b.tableHas("statistics?days=all", "2026-11-23T00:00:00Z,not known")
	b.tableHas("statistics?days=all", "2027-01-01T00:00:00Z,0")
	b.tableHas("statistics?days=all&accumulated=true", "2027-01-01T00:00:00Z,not known")
}

func TestAlertOfLimit(t *testing.T) { // [SOLD-5]
	b, h := newBed(t, func(c *engine.Config) { c.DevicesMax = 10 }), newHook(t)
	b.hooked(h)
	project := b.imported()
	for n := range byte(8) {
		if c := b.check(); len(c.Alerts) > 0 {
			t.Fatalf("with %d of 10 devices: %+v", n, c)
		}
		b.seated(project, n)
	}
	c := b.check()
	if len(c.Alerts) != 1 || !strings.Contains(c.Alerts[0].Advice, "devices-max") || len(h.events) != 1 {
		t.Fatalf("got %+v and %d webhooks, want one alert that names the setting", c, len(h.events))
	}
	for _, l := range answerOf[Server](b, "server").Limits {
		if (l.Warning != "") != (l.Name == "devices") {
			t.Errorf("got %+v, want a warning for devices alone", l)
		}
	}
	for _, m := range limitMeasures(b.Core) {
		m.Value = m.Of
		if m.LimitWarning() == "" {
			t.Errorf("the limit %s has no words", m.Subject)
		}
	}
}
