package usage

import (
	"testing"
	"time"

	"muster/engine"
	"muster/license"
)

// usedIn is what counts against the quota of the license L in the period of a moment.
func (s *site) usedIn(at time.Time) (used uint64) {
	item := s.item("L")
	s.read(func(r *Reader) { used = r.UseIn(item, item.PeriodAt(at.Unix())).Used() })
	return used
}

func TestUseInAPeriod(t *testing.T) { // [PER-1], [SOLD-3]
	s := newSite(t)
	s.buy("L", monthly)
	november := s.Time
	s.device(1).use(30)
	s.device(2).use(7)
	s.device(2).rejectAll()
	s.passDays(100)
	s.device(1).use(5)
	wantEqual(t, "in November", s.usedIn(november), 30)
	wantEqual(t, "in March", s.usedIn(s.Time), 5)
	s.buy("L")
	wantEqual(t, "without periods", s.usedIn(s.Time), 35)
}

func TestUsesOfADeviceLicenseCountInTheirOwnPeriod(t *testing.T) { // [PER-1], [ALONE-1]
	s := newSite(t)
	s.buy("L", monthly)
	december := s.Time.AddDate(0, 1, 0)
	s.do(func(c *engine.Core) error {
		_, err := c.IssueDeviceLicense(engine.DeviceLicense{
			Code: license.DeviceCode{Client: license.UUID{1}}, Project: 1, Item: 1, Uses: 40, Until: december.Unix(),
		})
		return err
	})
	wantEqual(t, "in November", s.usedIn(s.Time), 0)
	wantEqual(t, "in December", s.usedIn(december), 40)
}

func TestSeatsInUseAreFoundAfterTheClockWasSetBack(t *testing.T) {
	s := newSite(t)
	s.buy("L", floating)
	s.passDays(-60)
	s.do(func(c *engine.Core) error { return c.SetBack(s.Time.UnixNano()) })
	s.work(2)
	s.passDays(45)
	wantEqual(t, "the most in use in September", s.row("2026-09", "L").Used, 2)
}
