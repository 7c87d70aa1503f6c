package usage

import (
	"testing"
	"time"

	"muster/engine"
	"muster/engine/catalog"
)

// dayRecords lists today's records of the project lab.
func (s *site) dayRecords(kind engine.RecordKind, item uint32, limit int) (list RecordList) {
	s.read(func(r *Reader) { list = r.DayRecords(s.project("lab"), kind, dayAt(s.Time), item, limit) })
	return list
}

func TestRecordsOfADevice(t *testing.T) { // [STAT-1], [STAT-4]
	s := newSite(t)
	s.buy("L", "Modules: QR; Quota: 10")
	d := s.device(1)
	d.useModule(1, 20)
	s.work(2)
	s.pass(time.Minute)
	var list RecordList
	s.read(func(r *Reader) { list = r.DeviceRecords(d.uuid(), []*catalog.Project{s.project("lab")}, 7) })
	of := "|acme-lab|" + d.id() + "|L/a|"
	wantEqual(t, "table", table(list.Rows), ""+
		"2026-11-23T12:00:00Z|report"+of+"2026-11-23T12:00:00Z|20|QR|||||complete\n"+
		"2026-11-23T12:00:00Z|authorization"+of+"|0||||||complete\n"+
		"2026-11-23T12:00:00Z|denial"+of+"|0||120|limit exceeded||quota|complete")
}

func TestRecordsOfADay(t *testing.T) { // [STAT-1], [STAT-5]
	s := newSite(t)
	s.buy("L")
	s.buy("M", "Product: Q")
	s.device(3).asks.Product = []byte("Q")
	s.work(3)
	s.device(2).rejectAll()
	list := s.dayRecords(engine.ReportRecords, s.item("L").Ordinal, 1)
	if r := list.Records[0]; r.Device != s.device(2).id() || r.State != "rejected" || list.More != 1 {
		t.Errorf("got %+v, want the rejected report of device 2, and one more", list)
	}

	s.denyHandshakes(1)
	wantEqual(t, "the device of a handshake", s.dayRecords(engine.DenialRecords, 0, 1).Records[0].Device, "")
	wantEqual(t, "known from", s.dayRecords(engine.DenialRecords, 0, 1).KnownFrom, "")
	s.denyHandshakes(1100)
	wantEqual(t, "known from, after many denials", s.dayRecords(engine.DenialRecords, 0, 1).KnownFrom, "2026-11-24")
}

func TestDisputedReports(t *testing.T) { // [SCAN-3]
	s := newSite(t)
	s.buy("L", "SlotCeiling: 10")
	s.device(1).use(30)
	s.passDays(HistoryDays + 5)
	s.device(1).use(15)
	s.device(2).use(10)
	var list RecordList
	s.read(func(r *Reader) { list = r.Disputed(s.item("L")) })
	if got := list.Records; len(got) != 1 || got[0].Count != 5 || got[0].State != "disputed" {
		t.Errorf("got %+v, want one record of 5 disputed scans", got)
	}
	wantEqual(t, "disputed scans without a record", list.Unlisted, 20)
}
