package proof

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestEventually(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		after := func(d time.Duration) func() bool {
			end := time.Now().Add(d)
			return func() bool { return time.Now().After(end) }
		}
		if !Eventually(t.Context(), after(waitMax/2)) || Eventually(t.Context(), after(2*waitMax)) {
			t.Error("without a deadline it does not wait for waitMax")
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*waitMax)
		defer cancel()
		if !Eventually(ctx, after(2*waitMax)) || Eventually(ctx, after(2*waitMax)) {
			t.Error("it does not wait until the deadline")
		}
	})
}
