package usage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/engine"
	"muster/engine/catalog"
)

func (s *site) refused(scope engine.Scope, search string, limit int) (list RefusedDevices) {
	s.read(func(r *Reader) { list = r.Refused(scope, search, limit) })
	return list
}

// allRefused lists the refused devices of all projects.
func (s *site) allRefused() RefusedDevices { return s.refused(engine.Scope{}, "", 100) }

func (s *site) lastRefused() RefusedDevice {
	s.t.Helper()
	list := s.allRefused().Devices
	if len(list) == 0 {
		s.t.Fatal("got no refused device, want one")
	}
	return list[0]
}

// series describes each device by its number and its refusals, such as "03×2".
func series(list RefusedDevices) string {
	var texts []string
	for _, d := range list.Devices {
		texts = append(texts, fmt.Sprintf("%.2s×%d", d.Device, d.Times))
	}
	return strings.Join(texts, " ")
}

func TestRefusedDevices(t *testing.T) { // [STAT-4]
	s := newSite(t)
	s.buy("L", seats)
	s.edit("lab", catalog.ProjectEdit{DeviceLabels: new(true)})
	s.device(4).asks.Label = []byte("Gate")
	s.work(4)
	s.pass(time.Minute)
	s.work(3)
	s.pass(time.Minute)
	s.deviceIn("shop", 5).checkIn()
	wantEqual(t, "the newest first", series(s.allRefused()), "05×1 03×2 04×1")
	wantEqual(t, "of a project", series(s.refused(engine.Scope{Project: 2}, "", 9)), "05×1")
	wantEqual(t, "of an item", series(s.refused(engine.Scope{Item: 1}, "", 9)), "03×2 04×1")
	wantEqual(t, "by label", series(s.refused(engine.Scope{}, " gAT", 9)), "04×1")
	wantEqual(t, "by UUID", series(s.refused(engine.Scope{}, s.device(3).id(), 9)), "03×2")

	first := s.refused(engine.Scope{Item: 1}, "", 1)
	wantEqual(t, "beyond the limit", first.More, 1)
	wantEqual(t, "table", table(first.Rows), s.device(3).id()+"||acme-lab|L/a|120|limit exceeded|"+
		"2026-11-23T12:00:00Z|2026-11-23T12:01:00Z|2|quota|asked for product “P”|only the latest")

	s.buy("L", seats, "Quota: 3")
	s.work(3)
	wantEqual(t, "after one was served", series(s.allRefused()), "05×1 04×1")
	s.passDays(engine.RefusalDays)
	wantEqual(t, "a week later", series(s.allRefused()), "")
}

func TestRefusalsOfAnOlderReleaseComeFromRecords(t *testing.T) { // [STAT-5]
	s := upgradedSite(t, "raised-quota") // four devices ask twice for two seats; the third one gets a further seat
	list := s.allRefused()
	wantEqual(t, "devices", series(list), "04×2")
	wantEqual(t, "the request, which was not kept", list.Devices[0].AskedText, "")
	wantEqual(t, "known from", list.KnownFrom, "")
	s.work(4)
	wantEqual(t, "after another refusal", series(s.allRefused()), "04×1")
}

func TestLostRecordsMatterOnlyBeforeTheUpgrade(t *testing.T) { // [SOLD-5]
	s := upgradedSite(t, "refused-handshakes") // 1,100 of them
	wantEqual(t, "in that project", s.allRefused().KnownFrom, "2026-11-24")
	wantEqual(t, "in another project", s.refused(engine.Scope{Project: s.project("shop").Ordinal}, "", 9).KnownFrom, "")
	s.passDays(engine.RefusalDays)
	s.denyHandshakes(1100)
	wantEqual(t, "a week later", s.allRefused().KnownFrom, "")
}

func TestUpgradeAtMidnightLeavesTheWholeDayKnown(t *testing.T) { // [SOLD-5]
	s := upgradedSite(t, "midnight") // one device is served at midnight
	s.denyHandshakes(1100)
	s.passDays(engine.RefusalDays - 1)
	wantEqual(t, "known from", s.allRefused().KnownFrom, "")
}

func TestContactShowsThatADeviceWasServedIfRecordsAreLost(t *testing.T) { // [SOLD-5]
	s := upgradedSite(t, "lost-check-ins") // as raised-quota with one round, then 1,100 check-ins of one device
	wantEqual(t, "devices", series(s.allRefused()), "04×1")
}
