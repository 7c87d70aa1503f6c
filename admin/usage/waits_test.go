package usage

import (
	"testing"
	"time"
)

func TestWaitsForASeat(t *testing.T) { // [WAIT-1]
	s := newSite(t)
	s.buy("L", floating, "Quota: 1")
	holder, waiter := s.device(1), s.device(2)
	waiter.asks.Wait = 600
	for range 9 {
		holder.checkIn()
		waiter.checkIn()
		s.pass(10 * time.Second)
	}

	wantEqual(t, "place in the queue", s.lastRefused().QueuePosition, 1)
	holder.release()
	waiter.checkIn()

	report := s.report("2026-11")
	wantPrinted(t, "queue", report.Items[0].Queue,
		"devices waited for a seat 1 time, for 2 minutes together; up to 1 waited at a time, and 0 gave up")
	wantPart(t, "mail", report.Mail().Lines[0].Text, ", devices waited 1 time")
	wantEqual(t, "the queue in October", s.row("2026-10", "L").Queue, nil)
}
