package usage

import "testing"

func TestFailuresCountDevicesForADay(t *testing.T) { // [ALRT-4]
	s := newSite(t)
	failures := func() (refusedOf [2]uint64) {
		s.read(func(r *Reader) {
			m := r.Failures()[0]
			refusedOf = [2]uint64{m.Value, m.Of}
		})
		return refusedOf
	}
	s.buy("L", seats)
	s.work(5)
	s.work(5)
	wantEqual(t, "refused and all devices", failures(), [2]uint64{3, 5})
	s.passDays(1)
	wantEqual(t, "a day later", failures(), [2]uint64{})
}
