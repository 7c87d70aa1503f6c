package spool_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"muster/client/spool"
	"muster/license"
	"muster/sdk/testserver"
)

// solverPool is a pool in which only one device can hold the module CFD. The conformance suite tests more rules.
type solverPool struct {
	t      *testing.T
	server *testserver.Server
	key    string
}

func newSolverPool(t *testing.T) *solverPool {
	s := must(testserver.Start())
	t.Cleanup(func() { s.Close() })
	tokens := license.Field{Name: "Tokens", Value: "none=2, CFD=8"}
	return &solverPool{t, s, must(s.License(testserver.Item("pool", "Reader", "concurrent-instance", "12", tokens))).String()}
}

// device starts in a default directory of its own.
func (p *solverPool) device(options ...spool.Option) *spool.App {
	newUser(p.t)
	return startReader(p.t, p.server, p.key, options...)
}

func (p *solverPool) wantTokens(want uint64) {
	p.t.Helper()
	if got := must(p.server.Seats("pool")); got != want {
		p.t.Errorf("%d tokens are held, want %d", got, want)
	}
}

func TestFeaturesOfGoroutines(t *testing.T) { // [MOD-2]
	p := newSolverPool(t)
	app := p.device()
	var solving sync.WaitGroup
	for range 8 {
		solving.Go(func() {
			for range 5 {
				check(solve(t.Context(), app))
			}
		})
	}
	solving.Wait()
	p.wantTokens(2)
	wantUses(t, p.server, "pool", 40)
}

func TestCloseEndsWaitOfFeature(t *testing.T) {
	p := newSolverPool(t)
	must(p.device().Feature(t.Context(), "CFD"))
	app := p.device()
	var closing sync.WaitGroup
	closes := func(int) { closing.Go(func() { check(app.Close()) }) }
	_, err := app.Feature(context.Background(), "CFD", spool.WithWaitForSeat(time.Hour, closes))
	if !errors.Is(err, spool.ErrClosed) {
		t.Errorf("the wait ends with %v, want %v", err, spool.ErrClosed)
	}
	closing.Wait()
	p.wantTokens(10)
}

// Exit handlers count after the seat was given back. The next run sends that.
func TestCountAfterEnd(t *testing.T) { // [APP-11]
	p := newSolverPool(t)
	app := p.device(func(o *spool.StartOptions) { o.Manual = true })
	check(app.End(t.Context()))
	p.wantTokens(0)
	check(app.Add("", 2))
	check(app.Adder(time.Hour).Add("", 1))
	if app.Valid() {
		t.Error("the application is valid without its seat")
	}
	check(app.Close())
	wantUses(t, p.server, "pool", 3)
	p.wantTokens(0)
}
