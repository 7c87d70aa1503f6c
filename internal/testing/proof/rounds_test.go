package proof

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRounds(t *testing.T) {
	for _, c := range []struct {
		budget      string
		count, want int
	}{{"", 3, 3}, {"10s", 3, 5}, {"1s", 3, 1}} {
		t.Setenv(timeVariable, c.budget)
		synctest.Test(t, func(t *testing.T) {
			got := 0
			for n := range Rounds(c.count) {
				if n != got {
					t.Fatalf("round %d has number %d", got, n)
				}
				got++
				time.Sleep(2 * time.Second) // simulated time
			}
			if got != c.want {
				t.Errorf("budget %q: %d rounds, want %d", c.budget, got, c.want)
			}
		})
	}
}

func TestSpread(t *testing.T) {
	for _, c := range []struct {
		budget      string
		count, want int
	}{{"", 100, 100}, {"", 0, 0}, {"40s", 1000, 10}, {"40s", 2, 2}, {"2h", 997, 997}} {
		t.Setenv(timeVariable, c.budget)
		synctest.Test(t, func(t *testing.T) {
			seen, tenths := map[int]bool{}, map[int]bool{}
			for n := range Spread(c.count, 2) {
				if n < 0 || n >= c.count || seen[n] {
					t.Fatalf("%d of %d, seen before: %v", n, c.count, seen[n])
				}
				seen[n], tenths[n*10/c.count] = true, true
				time.Sleep(2 * time.Second) // simulated time
			}
			if len(seen) != c.want || c.want >= 10 && len(tenths) < 7 {
				t.Errorf("budget %q: %d of %d, from %d tenths; want %d", c.budget, len(seen), c.count, len(tenths), c.want)
			}
		})
	}
}
