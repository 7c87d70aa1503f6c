//go:build !manycheckpoints

package decider

import (
	"testing"
	"time"
)

// A large state is written no faster than a small one, so that a busy server keeps its CPU for the devices.
func TestLargeStateTakesLonger(t *testing.T) {
	for bytes, want := range map[int64]time.Duration{
		0: 30 * time.Second, 160 << 20: 30 * time.Second, 640 << 20: 2 * time.Minute, 64 << 30: 150 * time.Second,
	} {
		if got := spreadOf(bytes); got != want {
			t.Errorf("%d MiB: %v, want %v", bytes>>20, got, want)
		}
	}
}
