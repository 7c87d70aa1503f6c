package web

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// budgetBed has a handler that reads the body, or reserves a place, and answers at the end of the test.
type budgetBed struct {
	Budget
	answer chan struct{}
}

func newBudgetBed() *budgetBed { return &budgetBed{answer: make(chan struct{})} }

// send returns where the request has got to: "served", "waits", or its refusal.
func (b *budgetBed) send(group, caller string, bodyBytes int) *atomic.Value {
	state := new(atomic.Value)
	state.Store("waits")
	inner := b.Track(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		NameCaller(r.Context(), group, caller)
		_, err := io.Copy(io.Discard, r.Body)
		for range 2 { // a page makes several requests
			if err == nil && bodyBytes == 0 {
				err = Reserve(r.Context())
			}
		}
		if err != nil {
			state.Store(err.Error())
			return
		}
		state.Store("served")
		<-b.answer
	}))
	go b.Track(inner).ServeHTTP(nil, httptest.NewRequest("POST", "/", strings.NewReader(strings.Repeat("x", bodyBytes))))
	synctest.Wait()
	return state
}

func (b *budgetBed) finish(t *testing.T) {
	close(b.answer)
	synctest.Wait()
	if len(b.shares) != 0 {
		t.Errorf("%d shares remain after the last answer", len(b.shares))
	}
}

func wantState(t *testing.T, what string, state *atomic.Value, want string) {
	t.Helper()
	if got := state.Load().(string); !strings.Contains(got, want) {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

func TestCostlyRequestsAreBounded(t *testing.T) { // [OPS-6]
	synctest.Test(t, func(t *testing.T) {
		b := newBudgetBed()
		for range callerCostlyMax {
			wantState(t, "a viewer's first requests", b.send("read", "ann", 0), "served")
		}
		further := b.send("read", "ann", 0)
		wantState(t, "her next one", further, "waits")
		wantState(t, "another viewer", b.send("read", "ben", 0), "served")
		third := b.send("read", "cem", 0)
		wantState(t, "a third viewer", third, "waits")
		wantState(t, "an admin", b.send("write", "dora", 0), "served")

		time.Sleep(costlyWait)
		synctest.Wait()
		wantState(t, "her next one later", further, "large requests of yours")
		wantState(t, "the third viewer later", third, "large requests of other callers")
		again := b.send("read", "cem", 0)
		b.finish(t)
		wantState(t, "a request that waited for a place", again, "served")
	})
}

func TestUploadsAreBounded(t *testing.T) { // [OPS-6]
	synctest.Test(t, func(t *testing.T) {
		b, large := newBudgetBed(), 16<<20
		wantState(t, "a first upload", b.send("", "ann", large), "served")
		wantState(t, "her second one", b.send("", "ann", large), "uploads of yours")
		wantState(t, "another caller's", b.send("", "ben", large), "served")
		wantState(t, "a third caller's", b.send("", "cem", large), "served")
		wantState(t, "a fourth caller's", b.send("", "dora", large), "uploads of other callers")
		wantState(t, "an owner's", b.send("owner", "eve", large), "served")
		wantState(t, "a small body", b.send("", "ann", bodyFree), "served")
		b.finish(t)
	})
}
