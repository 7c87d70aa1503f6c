package usage

import (
	"testing"

	"muster/engine/catalog"
)

func TestJointForecastLooksUntilTheSupplyChanges(t *testing.T) { // [STAT-8]
	for name, c := range map[string]struct{ second, lead, want string }{
		"a pack ends":    {"Quota: 5000; Expiry: 2028-12-31", "M", "lasts until item L/a ends on 28 Feb 2027"},
		"a renewal adds": {"Start: 2027-01-15", "L", "lasts until item M/a starts on 15 Jan 2027"},
	} {
		s := newSite(t)
		s.buy("L", "Expiry: 2027-02-28")
		s.buy("M", c.second)
		s.scanDaily(30, 10)
		var got *Forecast
		s.read(func(r *Reader) {
			lead := s.item(c.lead)
			r.JointForecast(lead, r.Covers([]*catalog.Item{lead})[0], func(f *Forecast) { got = f })
		})
		wantPart(t, name, got, c.want)
	}
}
