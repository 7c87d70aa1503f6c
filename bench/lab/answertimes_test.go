package lab

import (
	"math"
	"testing"

	"muster/bench"
)

func TestCompareBuckets(t *testing.T) {
	before := bench.AnswerTimes{0.25: 0, 0.5: 0, 1: 500, math.Inf(1): 500}
	after := bench.AnswerTimes{0.25: 49, 0.5: 50, 1: 600, math.Inf(1): 600}
	for micros, want := range map[float64]string{
		250_000: "up to 500.0 ms (the load tool's bucket +1)",
		250_001: "up to 500.0 ms (the load tool's bucket)",
		900_000: "up to 500.0 ms (the load tool's bucket -1)",
	} {
		if got := compareBuckets(after.BoundSince(before, 0.5), micros); got != want {
			t.Errorf("%v µs: got %q, want %q", micros, got, want)
		}
	}
}
