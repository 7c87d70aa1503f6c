package front

import (
	"testing"
	"testing/synctest"
	"time"

	"muster/engine/session"
)

// A request that is read right after a pause has waited in its socket. One that comes later has not. [OBS-1]
func TestEarliestArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p readPause
		began := p.begin()
		time.Sleep(8 * time.Millisecond)
		p.end()
		if got := p.earliestArrival(); got != began {
			t.Errorf("right after the pause: got %v, want its start, %v", got, began)
		}
		for range 10 {
			time.Sleep(promptRead / 2)
			p.extend()
		}
		if got := p.earliestArrival(); got != began {
			t.Errorf("after ten accepts: got %v, want the start of the pause, %v", got, began)
		}
		time.Sleep(promptRead)
		p.extend()
		if got, want := p.earliestArrival(), session.Monotonic(); got != want {
			t.Errorf("later: got %v, want the time of the read, %v", got, want)
		}
	})
}
