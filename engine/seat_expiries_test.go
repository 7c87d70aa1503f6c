package engine

import (
	mathrand "math/rand/v2"
	"testing"
)

// TestExpiriesAgainstAList checks the ring and the map against a plain list. [DEV-2]
func TestExpiriesAgainstAList(t *testing.T) {
	for seed := range uint64(50) {
		r := mathrand.New(mathrand.NewPCG(seed, 2))
		var x expiries
		now := uint32(1_700_000_000)
		x.advance(now)
		var ends []uint32
		for range seed % 2 * 2 * fewSeats { // enough for a ring
			ends = append(ends, now+1+r.Uint32N(2000))
			x.add(ends[len(ends)-1], 1)
		}
		for range 3000 {
			switch r.IntN(6) {
			case 0:
				now += r.Uint32N([]uint32{2, 300, 5000}[r.IntN(3)])
				x.advance(now)
			case 1, 2:
				end := now + r.Uint32N([]uint32{2, 900, 2000, 400_000}[r.IntN(4)])
				x.add(end, 1)
				ends = append(ends, end)
			default:
				if len(ends) > 0 { // refresh one, as a report does
					i := r.IntN(len(ends))
					to := now + 1000
					x.add(ends[i], -1)
					x.add(to, 1)
					ends[i] = to
				}
			}
			held := uint64(0)
			for _, end := range ends {
				if end > now {
					held++
				}
			}
			if x.held != held {
				t.Fatalf("seed %d: %d held at %d, want %d", seed, x.held, now, held)
			}
		}
	}
}
