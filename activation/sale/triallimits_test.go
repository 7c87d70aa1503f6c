package sale

import (
	"strconv"
	"testing"
	"time"

	"muster/activation/store"
)

// requestTrial counts a visitor's request.
func (s *shop) requestTrial(offer TrialOffer, address, source string) error {
	return s.Store.Write(s.t.Context(), func(tx *store.Tx) error {
		return s.CountTrialRequest(tx, &TrialRequest{offer, address + "@example.org", source})
	})
}

// [SALE-6]
func TestTrialRequestsAreLimitedFor24Hours(t *testing.T) {
	s := newShop(t)
	offer := s.offer(12)
	for _, c := range []struct {
		limit   int
		request func(n string) error
		want    string
	}{
		{3, func(n string) error { return s.requestTrial(offer, "maria+"+n, n) }, "was entered several times"},
		{10, func(n string) error { return s.requestTrial(offer, n, "one network") }, "your network has asked"},
		{12, func(n string) error { return s.requestTrial(offer, n, n) }, "today's trials are all taken"},
	} {
		s.pass(1)
		for n := range c.limit {
			s.must(c.request(strconv.Itoa(n)))
		}
		wantRefusal(t, spaced("request", c.limit+1), c.request("more"), c.want)
	}
	s.want("emails to the staff", s.mails(Entitlement{}), "server.warning staff")
}

func TestTrialRequestsAreKeptOnlyWhileTheyCount(t *testing.T) {
	s := newShop(t)
	offer, now := s.offer(12), s.now
	for _, hours := range []time.Duration{-25, -23, 25} { // the last one by a wrong clock
		s.now = now.Add(hours * time.Hour)
		s.must(s.requestTrial(offer, "maria", "home"))
	}
	s.write(func(tx *store.Tx) error { return ForgetTrialRequests(tx, now.Unix()) })
	s.want("their ages in hours", s.column("SELECT (? - at) / 3600 FROM trial_requests", now.Unix()), "23")
}
