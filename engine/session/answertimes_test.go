package session

import (
	"maps"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/protocol"
)

// filled are the buckets of a histogram that are not empty, by their upper bounds in seconds.
func filled(h *decider.Histogram) map[float64]uint64 {
	lowest, counts, _ := h.Snapshot()
	buckets := map[float64]uint64{}
	for i, n := range counts {
		if n > 0 {
			buckets[math.Ldexp(1, lowest+i)] = n
		}
	}
	return buckets
}

func batchOf(n int, kinds ...uint8) *Batch {
	b := &Batch{Decisions: make([]engine.Decision, n)}
	for i := range b.Decisions {
		b.Decisions[i].Request.Kind = kinds[i%len(kinds)]
	}
	return b
}

func TestAnswerTimesOfABatch(t *testing.T) { // [OBS-1]
	synctest.Test(t, func(t *testing.T) {
		var times AnswerTimes
		b := batchOf(8, protocol.KindReport, protocol.KindCheckIn, protocol.KindReportReceipt, protocol.KindRelease)
		b.Arrival = Arrival{Monotonic() - 8*time.Second, Monotonic()} // so they took 7.5 s, 6.5 s … 0.5 s
		times.ObserveBatch(b)
		for kind, want := range map[int]map[float64]uint64{
			Reports: {8: 2, 4: 1, 2: 1}, CheckIns: {8: 1, 4: 1}, OtherRequests: {8: 1, 0.5: 1}, Handshakes: {},
		} {
			if got := filled(&times[kind]); !maps.Equal(got, want) {
				t.Errorf("kind %d: got %v, want %v", kind, got, want)
			}
		}
	})
}

func TestAnswerTimesCountEachRequestWithoutAllocation(t *testing.T) {
	for _, n := range []int{0, 1, arrivalGroups, arrivalGroups + 1, 4099} {
		var times AnswerTimes
		b := batchOf(n, protocol.KindReport)
		if allocations := testing.AllocsPerRun(1, func() { times.ObserveBatch(b) }); allocations != 0 {
			t.Errorf("%d requests: %v allocations", n, allocations)
		}
		counted := 0
		for _, count := range filled(&times[Reports]) {
			counted += int(count)
		}
		if counted != 2*n { // AllocsPerRun has one more run to warm up
			t.Errorf("two batches of %d requests were counted as %d", n, counted)
		}
	}
}

func BenchmarkAnswerTimes(b *testing.B) {
	var times AnswerTimes
	batch := batchOf(4, protocol.KindReport)
	for b.Loop() {
		batch.Arrival = Arrival{Monotonic() - 8*time.Millisecond, Monotonic()}
		times.ObserveBatch(batch)
	}
}
