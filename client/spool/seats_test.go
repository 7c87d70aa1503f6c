package spool_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster"
	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

// seller is a server with a license of one item for the product Reader.
type seller struct {
	*testserver.Server
	key string
}

// sell starts one. terms are names, each followed by its value.
func sell(t *testing.T, way, quota string, terms ...string) *seller {
	t.Helper()
	s := must(testserver.Start())
	t.Cleanup(func() { s.Close() })
	var fields []license.Field
	for i := 0; i < len(terms); i += 2 {
		fields = append(fields, license.Field{Name: terms[i], Value: terms[i+1]})
	}
	return &seller{s, must(s.License(testserver.Item("sold", "Reader", way, quota, fields...))).String()}
}

func oneSeat(t *testing.T) *seller {
	return sell(t, "concurrent-device", "1", "OveruseBudget", "0", "Borrow", "14d")
}

func (s *seller) open(t *testing.T, dir string, options ...spool.Option) *spool.Spool {
	t.Helper()
	o := spool.StartOptions{Options: spool.Options{
		Dir: dir, LicenseKey: s.key, Vendor: must(spool.VendorKeys(s.VendorKey)),
		Use: client.Use{Product: "Reader", Version: 3},
	}}
	for _, option := range options {
		option(&o)
	}
	sp := must(spool.Open(o.Options))
	t.Cleanup(func() { sp.Close() })
	return sp
}

func (s *seller) holder(t *testing.T) *spool.Spool {
	sp := s.open(t, t.TempDir())
	must(sp.CheckIn(t.Context()))
	return sp
}

// through is an option that passes all requests to the server by way of a function, which calls ask.
func (s *seller) through(t *testing.T, f func(r *protocol.Request, ask func() *protocol.Answer) error) spool.Option {
	conn := must(client.Dial(t.Context(), must(license.ParseLicenseKey(s.key)), protocol.UUID{}, client.Ticket{}))
	t.Cleanup(func() { conn.Close() })
	exchange := func(_ context.Context, r *protocol.Request) (answer *protocol.Answer, err error) {
		err = f(r, func() *protocol.Answer {
			check(conn.Write(r))
			check(conn.Read(func(a *protocol.Answer) {
				answer = &protocol.Answer{}
				must(protocol.DecodeAnswer(protocol.AppendAnswer(nil, a), answer)) // a copy of its bytes
			}))
			return answer
		})
		return answer, err
	}
	return func(o *spool.StartOptions) { o.Exchange = exchange }
}

var errLost = &net.OpError{Op: "read", Err: errors.New("the answer was lost")}

// TestStartWaits: Start returns with the seat, although requests fail meanwhile. [WAIT-1]
func TestStartWaits(t *testing.T) {
	proof.Slow(t)
	s := oneSeat(t)
	newUser(t)
	holder, failed := s.holder(t), map[uint8]bool{}
	flaky := s.through(t, func(r *protocol.Request, ask func() *protocol.Answer) error {
		placed := r.Kind == protocol.KindWait || r.CheckIn != nil && len(r.CheckIn.Place) > 0
		if ask(); placed && !failed[r.Kind] {
			failed[r.Kind] = true
			return errLost
		}
		return nil
	})
	app := startReader(t, s.Server, s.key, flaky, spool.WithWait(time.Minute), func(o *spool.StartOptions) {
		o.Manual = true
	}, spool.WithWaitForSeat(time.Hour, func(int) { check(holder.Release(t.Context())) }))
	if !app.Valid() || len(failed) != 2 {
		t.Errorf("%v after failures of %v", app.Reason(), failed)
	}
}

// TestWaitIsEnded: by its context, and by Close. Other calls go on meanwhile.
func TestWaitIsEnded(t *testing.T) {
	s := oneSeat(t)
	s.holder(t)
	sp := s.open(t, t.TempDir())
	ctx, cancel := context.WithCancel(t.Context())
	_, err := sp.WaitForSeat(ctx, client.Wait{For: time.Hour, Position: func(int) {
		mustSend(t, sp)
		cancel()
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("after a cancellation: %v", err)
	}
	_, err = sp.WaitForSeat(t.Context(), client.Wait{For: time.Hour, Position: func(int) { check(sp.Close()) }})
	if !errors.Is(err, spool.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// TestBorrowedOffline: the grant is renewed only at its end, and a server that is away is no problem. [BORROW-1]
func TestBorrowedOffline(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	older, sp := s.open(t, dir, unplugged), s.open(t, dir)
	check(travel(t.Context(), &muster.App{Spool: sp}))
	end := time.Unix(sp.Grant().ActiveUntil, 0)
	if at := sp.RenewAt(); at.Before(end.Add(-5*time.Minute)) || !at.Before(end) {
		t.Errorf("a grant until %v is renewed at %v", end, at)
	}
	check(older.Close()) // so the next run gets a folder without a grant
	var tried atomic.Bool
	app := startReader(t, s.Server, s.key, func(o *spool.StartOptions) {
		o.Dir, o.Problem = dir, func(err error) { t.Errorf("a problem: %v", err) }
		o.Exchange = func(context.Context, *protocol.Request) (*protocol.Answer, error) {
			tried.Store(true)
			return nil, errLost
		}
		o.Manual = true
	})
	check(app.Add("", 1))
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	app.Run(ctx, func(err error) { t.Errorf("a problem: %v", err) })
	if err := app.Release(t.Context()); err == nil || !app.Valid() || !sp.Valid() || !tried.Load() {
		t.Errorf("a release offline: %v; then %v and %v", err, app.Reason(), sp.Reason())
	}
	check(app.Close())
}

// TestBorrowAfterLostAnswer: an earlier check-in that is sent again does not stand for the one that borrows, and one
// that failed to borrow is not sent again as such.
func TestBorrowAfterLostAnswer(t *testing.T) {
	s, loses, borrows := oneSeat(t), false, 0
	sp := s.open(t, t.TempDir(), s.through(t, func(r *protocol.Request, ask func() *protocol.Answer) error {
		if r.CheckIn != nil && r.CheckIn.BorrowUntil != 0 {
			borrows++
		}
		if ask(); loses {
			return errLost
		}
		return nil
	}))
	ctx, until := t.Context(), time.Now().Add(48*time.Hour)
	must(sp.CheckIn(ctx))
	loses = true
	_, _ = sp.CheckIn(ctx)
	loses = false
	if g := must(sp.Borrow(ctx, until)); g.ActiveUntil != until.Unix() {
		t.Errorf("borrowed until %d, want %d", g.ActiveUntil, until.Unix())
	}
	loses = true
	_, _ = sp.Borrow(ctx, until.Add(time.Hour))
	loses, borrows = false, 0
	if mustSend(t, sp); borrows != 0 {
		t.Error("Send has borrowed a seat")
	}
	if _, err := sp.Borrow(ctx, time.Time{}); !errors.Is(err, client.ErrUse) {
		t.Errorf("until a time that is over: %v", err)
	}
}

// TestBorrowBriefly: also for less than an ordinary grant lasts.
func TestBorrowBriefly(t *testing.T) {
	for _, s := range []*seller{oneSeat(t), sell(t, "server", "1", "Borrow", "14d")} {
		until := time.Now().Add(time.Minute)
		if g, err := s.open(t, t.TempDir()).Borrow(t.Context(), until); err != nil || g.ActiveUntil < until.Unix() {
			t.Errorf("%+v, %v", g, err)
		}
	}
}

// TestLoanEnds: the renewal of one process takes no grant from another, and a release leaves none for the next run.
func TestLoanEnds(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	sp, beside := s.open(t, dir), s.open(t, dir)
	must(sp.Borrow(t.Context(), time.Now().Add(time.Hour)))
	valid := beside.Valid()
	check(s.Step(58 * time.Minute))
	if g := must(sp.CheckIn(t.Context())); g.Flags&license.GrantBorrowed != 0 || !valid || !beside.Valid() {
		t.Errorf("renewed by %+v; the other process was valid: %v, and now: %v", g, valid, beside.Reason())
	}
	check(sp.Release(t.Context()))
	check(sp.Close())
	if s.open(t, dir).Valid() || beside.Valid() {
		t.Error("valid after the release")
	}
}

// TestRemaining counts what all processes of the directory have not sent, also where they share a credit. [VAL-1]
func TestRemaining(t *testing.T) {
	for _, terms := range [][]string{{"Values", "MaxCores=16"}, {"Values", "MaxCores=16", "Credit", "20"}} {
		s, dir := sell(t, "scan", "100", terms...), t.TempDir()
		a := s.open(t, dir)
		must(a.CheckIn(t.Context()))
		b := s.open(t, dir)
		must(b.CheckIn(t.Context()))
		check(errors.Join(a.Add("", 3), b.Add("", 4)))
		for _, sender := range []*spool.Spool{a, b, a} {
			if uses, known := a.Remaining(); uses != 93 || !known || limitCores(b) != "16" {
				t.Errorf("with %v, %d uses remain: %v", terms, uses, known)
			}
			mustSend(t, sender)
		}
	}
}

// TestLaterRelease: offline, Start says why, and the earlier release still finds its grant. [OWN-1]
func TestLaterRelease(t *testing.T) {
	s := sell(t, "scan", "100", "UpdatesUntil", "2026-06-30")
	newUser(t)
	check(startReader(t, s.Server, s.key, spool.WithReleased("2026-06-30")).Close())
	start := func(day string) error {
		_, err := spool.Start(s.key, s.VendorKey, "Reader", spool.WithVersion(3), spool.WithReleased(day),
			func(o *spool.StartOptions) {
				o.Exchange = func(context.Context, *protocol.Request) (*protocol.Answer, error) {
					return nil, client.ErrNoAnswer
				}
			})
		return err
	}
	for range 2 {
		if err := start("2026-07-01"); client.CodeOf(err) != protocol.UpdatesEnded {
			t.Errorf("a later release: %v", err)
		}
	}
	if err := start("1 July"); !errors.Is(err, client.ErrUse) || !strings.Contains(err.Error(), "2027-03-01") {
		t.Errorf("no day: %v", err)
	}
	startReader(t, s.Server, s.key, spool.WithReleased("2026-06-30"), unplugged)
}

// A client that waits for its seats queues for a lost one, and a release takes it out of the queue. [WAIT-1]
func TestQueueAgainUntilRelease(t *testing.T) {
	proof.Slow(t)
	s := sell(t, "server", "1", "Tolerance", "0")
	app := startReader(t, s.Server, s.key, in(t.TempDir()), spool.WithWaitForSeat(time.Minute, nil))
	check(s.Step(time.Hour))
	holder := s.holder(t)
	check(app.Add("", 1))
	_ = app.Send(t.Context()) // which brings the server's time
	for event := range app.Events() {
		if event.Kind == spool.Queued && event.Position == 1 {
			break
		}
	}
	check(errors.Join(app.Release(t.Context()), holder.Release(t.Context()), s.Step(time.Minute)))
	s.holder(t)
	if app.Valid() {
		t.Error("after its release, the application has taken the seat")
	}
}
