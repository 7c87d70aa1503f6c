package front

import (
	"time"

	"muster/engine/session"
)

// readPause is the last time in which a loop did not read: it waited for a commit, and then for the beat. Requests wait
// in their sockets meanwhile. That is most of the answer time in a fleet, so the metrics have to include it.
type readPause struct{ began, ended time.Duration }

// promptRead is how soon after a pause a loop reads a request that was waiting, even on a new connection.
const promptRead = 500 * time.Microsecond

// begin returns the time at which the loop stops filling a batch.
func (p *readPause) begin() time.Duration {
	p.began = session.Monotonic()
	return p.began
}

func (p *readPause) end() { p.ended = session.Monotonic() }

// extend continues a pause that has just ended: the loop closes and accepts connections before it reads from new ones.
func (p *readPause) extend() {
	if now := session.Monotonic(); now-p.ended < promptRead {
		p.ended = now
	}
}

// earliestArrival is when a request that has just been read may have arrived.
func (p *readPause) earliestArrival() time.Duration {
	now := session.Monotonic()
	if now-p.ended < promptRead {
		return p.began
	}
	return now
}
