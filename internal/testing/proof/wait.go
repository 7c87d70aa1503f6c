package proof

import (
	"context"
	"testing"
	"time"
)

// Tests that can run in simulated time use testing/synctest. These functions are for the others, which wait for a
// process, a socket or a disk.

const (
	waitMax     = time.Minute // unless the context has a deadline
	intervalMax = 20 * time.Millisecond
)

// Eventually calls f until it returns true, and reports whether it did before ctx ended. It waits between two calls
// at least as long as the last one took, so a costly f leaves time for what it waits for.
func Eventually(ctx context.Context, f func() bool) bool {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, waitMax)
		defer cancel()
	}
	for interval := time.Millisecond; ; interval = min(2*interval, intervalMax) {
		began := time.Now()
		if f() {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(max(interval, time.Since(began))):
		}
	}
}

// Until waits until f returns true, and ends the test if it does not within a minute.
func Until(t testing.TB, what string, f func() bool) {
	t.Helper()
	if !Eventually(context.Background(), f) {
		t.Fatalf("%s: not within a minute", what)
	}
}

// Stays shows that something does not happen: it ends the test if f returns false within d.
func Stays(t testing.TB, what string, d time.Duration, f func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	if Eventually(ctx, func() bool { return !f() }) || !f() {
		t.Fatalf("%s: not any more", what)
	}
}

// NextSecond returns in a later second of the wall clock, for records that have whole seconds.
func NextSecond() {
	began := time.Now().Unix()
	Eventually(context.Background(), func() bool { return time.Now().Unix() > began })
}
