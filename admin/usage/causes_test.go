package usage

import (
	"testing"

	"muster/engine/catalog"
)

func TestReasonOfARefusal(t *testing.T) { // [SOLD-2]
	reserveElsewhere := func(s *site) {
		s.edit("shop", catalog.ProjectEdit{Items: []uint32{1}, Shares: []catalog.Share{{Item: 1, Reserve: 1}}})
	}
	for want, prepare := range map[string]func(*site){
		"limit exceeded (the item's quota leaves no room)":                      idle,
		"limit exceeded (lab has reached its cap of 1)":                         func(s *site) { s.capAt("L", 1) },
		"limit exceeded (the rest of the quota is reserved for other projects)": reserveElsewhere,
		"product mismatch": func(s *site) { s.buy("L", seats, "Product: Q") },
	} {
		s := newSite(t)
		s.buy("L", seats)
		prepare(s)
		s.work(3)
		wantEqual(t, "reason", s.lastRefused().Reason(), want)
	}
}

func TestRaisedCapIsNotNamedAsTheCause(t *testing.T) { // [SOLD-2]
	s := newSite(t)
	s.buy("L", seats)
	s.capAt("L", 1)
	s.work(2)
	s.capAt("L", 2)
	got := s.lastRefused()
	wantEqual(t, "cause", got.CauseText, "the project's cap left no room")
	wantEqual(t, "capped", got.Capped(), true)
}
