package admin

import (
	"testing"
	"time"

	"muster/admin/admintest"
	"muster/license"
)

// TestUnusedSeats: who holds seats, unused the longest first, and freeing them together
// within what the license allows.
func TestUnusedSeats(t *testing.T) { // [PLAN-3] [DEV-4]
	b := newBed(t)
	project := b.imported() // 100 seats: ten may be freed in 30 days
	const item = "/api/v1/items/1001/device-yearly"
	day := 24 * time.Hour
	for n := range byte(16) {
		b.seated(project, n)
		if n == 11 {
			b.Time = b.Time.Add(70 * day)
		}
	}
	b.Time = b.Time.Add(35 * day)
	b.seated(project, 99)
	show := func() (s SeatHolders) {
		t.Helper()
		b.call(localToken, "GET", item+"/seats?limit=13", noBody, ok, &s)
		return s
	}
	s := show()
	if s.Held != 17 || s.ByUse || s.Unused[0].Seats != 16 || s.Unused[1].Seats != 12 || s.Unused[2].Seats != 12 || len(s.Longest) != 13 || s.FreeLeft != 10 || !s.FreeNext.IsZero() {
		t.Errorf("before: %+v", s)
	}
	if first, last := s.Longest[0], s.Longest[12]; first.Device != (license.UUID{0: 0xAB}) || !first.LastSeen.Equal(admintest.Noon) || last.Device[15] != 12 {
		t.Errorf("first %+v, last %+v", first, last)
	}
	free := func(days string) (freed FreedSeats) {
		t.Helper()
		b.call(localToken, "POST", item+"/free-seats", jsonBody(`{"unusedDays": %s}`, days), ok, &freed)
		return freed
	}
	if got := free("200"); got != (FreedSeats{}) {
		t.Errorf("none is unused for 200 days: %+v", got)
	}
	if got := free("60"); got != (FreedSeats{Freed: 10, Left: 2}) {
		t.Errorf("freed %+v", got)
	}
	if s := show(); s.Held != 7 || s.FreeLeft != 0 || !s.FreeNext.Equal(b.Time.Truncate(day).Add(30*day)) || s.Longest[0].Device[15] != 10 {
		t.Errorf("after: %+v", s)
	}
	b.Time = b.Time.Add(30 * day)
	if got := free("60"); got != (FreedSeats{Freed: 6}) {
		t.Errorf("a month later %+v", got)
	}
	b.refused(localToken, "POST", item+"/free-seats", jsonBody(`{}`), 422, "invalid")
	b.refused(localToken, "GET", "/api/v1/items/1001/scan/seats", noBody, 409, "no-seats")
	b.refused(localToken, "GET", "/api/v1/items/1001/none/seats", noBody, 404, "not-found")
	b.refused(localToken, "POST", item+"/free-seats", jsonBody(`{"unusedDays": 150000000000000}`), 422, "invalid")
	b.refused(b.token("read"), "POST", item+"/free-seats", jsonBody(`{"unusedDays": 60}`), 403, "forbidden")
}

func TestFreeingUnusedSeatsTwice(t *testing.T) { // [SEAT-1]
	b := newBed(t)
	project := b.imported()
	b.seated(project, 0)
	b.Time = b.Time.Add(35 * 24 * time.Hour)
	b.seated(project, 1)
	share := jsonBody(`{"shares": [{"item": "1001/device-yearly", "cap": 1}]}`)
	b.call(localToken, "PATCH", "/api/v1/projects/"+project, share, ok, nil)
	for _, want := range []FreedSeats{{Freed: 1, Deferred: 1}, {}} {
		var got FreedSeats
		b.call(localToken, "POST", "/api/v1/items/1001/device-yearly/free-seats", jsonBody(`{"unusedDays": 30}`), ok, &got)
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
