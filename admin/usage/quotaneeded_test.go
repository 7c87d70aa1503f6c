package usage

import (
	"testing"
	"time"
)

func (s *site) quotaNeeded(id string) (needed *QuotaNeeded) {
	s.read(func(r *Reader) { r.QuotaNeeded(s.item(id), func(q *QuotaNeeded) { needed = q }) })
	return needed
}

func TestQuotaNeeded(t *testing.T) { // [PLAN-2]
	for terms, want := range map[string]string{
		concurrent:          "3 would have been enough for all; with 1, more were needed for 3 minutes",
		"ChargeWay: server": "3 would have been enough for all; with 1, more were needed for 60 minutes",
	} {
		s := newSite(t)
		s.buy("L", terms)
		wantEqual(t, "without use", s.quotaNeeded("L"), nil)
		s.work(3)
		for range 40 {
			s.pass(3 * time.Minute)
			s.work(1)
		}
		wantEqual(t, terms, s.quotaNeeded("L").Text, want)
	}
}

func TestDevicesThatTakeTurnsNeedOneSeat(t *testing.T) { // [STAT-7]
	s := newSite(t)
	s.buy("L", floating)
	s.work(2)
	s.device(1).release()
	s.device(2).release()
	for range 40 {
		s.pass(3 * time.Minute)
		for _, d := range []*device{s.device(1), s.device(2)} {
			d.use(1)
			d.release()
		}
	}
	wantEqual(t, "text", s.quotaNeeded("L").Text,
		"2 would have been enough for all; with 1, more were needed for 3 minutes")
}

func TestQuotaNeededNamesTheOtherItemsOfThePool(t *testing.T) { // [STAT-8]
	s := newSite(t)
	s.buy("L", seats)
	s.work(1)
	for _, c := range []struct{ id, want string }{
		{"M", "together with M/a"},
		{"N", "together with N/a and M/a"},
		{"O", "together with O/a, N/a and M/a"},
		{"P", "together with 4 other items"},
	} {
		s.buy(c.id, seats)
		wantPart(t, "text", s.quotaNeeded("L").Text, "1 would have been enough for all, "+c.want)
	}
}

func TestMinutesText(t *testing.T) {
	for minutes, want := range map[int]string{
		119: "119 minutes", 150: "3 hours", 47 * 60: "47 hours", 60 * 60: "3 days",
	} {
		wantEqual(t, "text", minutesText(minutes), want)
	}
}
