package decider

import (
	"math"
	"sync/atomic"
)

// Histogram counts observations in buckets whose upper bounds are powers of two, so that it is a classic and a native
// histogram (schema 0) at once. Any goroutine may use it. The zero value has buckets for seconds.
type Histogram struct {
	shift  int // exponent of the first bound, less lowestSeconds
	counts [histogramBuckets]atomic.Uint64
	sum    atomic.Uint64 // bits of a float64
}

// histogramBuckets are the buckets with a bound, and the one above them.
const histogramBuckets = 20

// Exponents of the first bounds.
const (
	lowestRequests = 0   // 1 request, up to 2^18
	lowestSeconds  = -15 // 31 µs, up to 8 s
)

func (h *Histogram) lowest() int { return lowestSeconds + h.shift }

// Observe counts one value.
func (h *Histogram) Observe(v float64) { h.ObserveMany(v, 1) }

// ObserveMany counts a value n times.
func (h *Histogram) ObserveMany(v float64, n uint64) {
	h.counts[h.bucket(v)].Add(n)
	for {
		old := h.sum.Load()
		if h.sum.CompareAndSwap(old, math.Float64bits(math.Float64frombits(old)+v*float64(n))) {
			return
		}
	}
}

func (h *Histogram) bucket(v float64) (i int) {
	for bound := math.Ldexp(1, h.lowest()); i < histogramBuckets-1 && v > bound; bound *= 2 {
		i++
	}
	return i
}

// Snapshot returns the exponent of the first bound, the number of observations in
// each bucket (the last one has no bound), and their sum.
func (h *Histogram) Snapshot() (lowest int, counts []uint64, sum float64) {
	counts = make([]uint64, histogramBuckets)
	for i := range counts {
		counts[i] = h.counts[i].Load()
	}
	return h.lowest(), counts, math.Float64frombits(h.sum.Load())
}
