package decider

import (
	"slices"
	"testing"
)

func TestHistogram(t *testing.T) {
	h := Histogram{shift: -1 - lowestSeconds}
	for _, v := range []float64{0.1, 0.5, 0.75, 2, 3, 1e6} {
		h.Observe(v)
	}
	lowest, counts, sum := h.Snapshot()
	want := make([]uint64, histogramBuckets)
	want[0], want[1], want[2], want[3], want[len(want)-1] = 2, 1, 1, 1, 1
	if lowest != -1 || !slices.Equal(counts, want) || sum != 1_000_006.35 {
		t.Errorf("lowest %d counts %v sum %v", lowest, counts, sum)
	}
}
