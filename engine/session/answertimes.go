package session

import (
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/protocol"
)

// AnswerTimes has a histogram of seconds for each kind of request on one transport [OBS-1]. Any goroutine may use it.
// Pings and the answers "busy" and "not serving" wait for nothing, and are left out.
type AnswerTimes [requestKinds]decider.Histogram

// The kinds of requests, as indexes of [AnswerTimes].
const (
	CheckIns = iota
	Reports
	OtherRequests
	Handshakes
	requestKinds
)

func kindOf(r *protocol.Request) int {
	switch r.Kind {
	case protocol.KindReport, protocol.KindReportReceipt:
		return Reports
	case protocol.KindCheckIn:
		return CheckIns
	}
	return OtherRequests
}

var clockStart = time.Now()

// Monotonic is the clock of answer times. It costs half as much as [time.Now].
func Monotonic() time.Duration { return time.Since(clockStart) }

// Arrival is the span of [Monotonic] time in which the requests of a batch arrived.
type Arrival struct{ First, Last time.Duration }

// arrivalGroups bounds the cost of a large batch: it is counted in so many groups, each with one answer time.
const arrivalGroups = 16

// ObserveBatch counts requests that have just been answered. It assumes that they arrived at an even rate, which saves
// reading the clock for each one.
func (t *AnswerTimes) ObserveBatch(b *Batch) {
	a, n := b.Arrival, len(b.Decisions)
	longest := Monotonic() - a.First
	size := n/arrivalGroups + 1
	for first := 0; first < n; first += size {
		end := min(first+size, n)
		later := (a.Last - a.First) * time.Duration(first+end) / time.Duration(2*n)
		t.observeGroup(b.Decisions[first:end], longest-later)
	}
}

func (t *AnswerTimes) observeGroup(decisions []engine.Decision, took time.Duration) {
	var counts [requestKinds]uint64
	for i := range decisions {
		counts[kindOf(&decisions[i].Request)]++
	}
	for kind, n := range counts {
		if n > 0 {
			t[kind].ObserveMany(took.Seconds(), n)
		}
	}
}

// ObserveHandshake counts a handshake that has just been answered.
func (t *AnswerTimes) ObserveHandshake(arrived time.Duration) {
	t[Handshakes].Observe((Monotonic() - arrived).Seconds())
}
