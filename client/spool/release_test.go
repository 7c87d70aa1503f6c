package spool_test

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/files"
	"muster/protocol"
)

// job is a program that has checked in.
func (s *seller) job(t *testing.T, dir string, options ...spool.Option) *spool.Spool {
	sp := s.open(t, dir, options...)
	must(sp.CheckIn(t.Context()))
	return sp
}

func (s *seller) wantFree(t *testing.T, free bool) {
	t.Helper()
	d := must(client.Check(t.Context(), client.CheckOptions{LicenseKey: s.key}))
	if d.OK != free {
		t.Fatalf("want a free seat: %v; %s", free, d.Summary)
	}
}

// TestReleaseTogether: one of them gives the seat back, and a grant of the same second is valid. [SOLD-6]
func TestReleaseTogether(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	jobs := []*spool.Spool{s.open(t, dir), s.open(t, dir), s.open(t, dir)}
	for range 3 {
		for _, job := range jobs {
			must(job.CheckIn(t.Context()))
			check(job.Reason())
		}
		var all sync.WaitGroup
		for _, job := range jobs {
			all.Go(func() { check(job.Release(t.Context())) })
		}
		all.Wait()
		s.wantFree(t, true)
	}
}

// TestReleaseLeavesSeat to programs that have never checked in, also to one without a folder. [SOLD-6]
func TestReleaseLeavesSeat(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	jobs := []*spool.Spool{s.job(t, dir)}
	for range spool.FoldersMax + 1 {
		jobs = append(jobs, s.open(t, dir))
	}
	for _, job := range jobs {
		check(job.Reason())
		s.wantFree(t, false)
		check(job.Release(t.Context()))
	}
	s.wantFree(t, true)
	if s.open(t, dir).Valid() {
		t.Error("a later program is valid")
	}
}

// TestLateRelease: a release that arrives after the check-in of another program ends that grant too. [SOLD-6]
func TestLateRelease(t *testing.T) {
	s, dir, loses := oneSeat(t), t.TempDir(), true
	first := s.job(t, dir, s.through(t, func(r *protocol.Request, ask func() *protocol.Answer) error {
		if loses && r.Kind == protocol.KindRelease {
			return errLost
		}
		ask()
		return nil
	}))
	if err := first.Release(t.Context()); !errors.Is(err, errLost) {
		t.Fatalf("a lost release: %v", err)
	}
	second := s.job(t, dir)
	loses = false
	mustSend(t, first)
	s.wantFree(t, true)
	if second.Valid() {
		t.Error("valid on a seat that was given back")
	}
}

// TestUsageLeftBeforeRelease counts, and the server's word on the seat is no error. [SOLD-6]
func TestUsageLeftBeforeRelease(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	first, second := s.open(t, dir), s.open(t, dir)
	for _, sp := range []*spool.Spool{first, second} {
		must(sp.CheckIn(t.Context()))
	}
	check(second.Add("", 3))
	check(second.Close())
	check(first.Release(t.Context()))
	if err := first.Send(t.Context()); err != nil {
		t.Error(err)
	}
}

// turnDisk calls a function before a process takes its turn to talk to the server.
type turnDisk struct {
	files.OS
	beforeTurn func()
}

func (d *turnDisk) Lock(path string) (io.Closer, error) {
	if filepath.Base(path) == "turn" {
		d.beforeTurn()
	}
	return d.OS.Lock(path)
}

// openWithTurns opens the second program of a directory, and so many more that they take turns.
func (s *seller) openWithTurns(t *testing.T, dir string) (*spool.Spool, *turnDisk) {
	disk := &turnDisk{beforeTurn: func() {}}
	second := s.open(t, dir, func(o *spool.StartOptions) { o.Disk = disk })
	for range spool.FoldersMax - 2 {
		s.open(t, dir)
	}
	return second, disk
}

// TestLoanReturnedAtSend: a program that sends hears that its loan is gone, and no error blames the operator. Without
// a stream of its own it checks in for the report, which brings an ordinary seat. [SOLD-6]
func TestLoanReturnedAtSend(t *testing.T) {
	type kinds = []spool.EventKind
	for _, c := range []struct {
		returned  string
		hasStream bool
		want      kinds
	}{
		{"before the send", true, kinds{spool.Ended}},
		{"before the send", false, kinds{spool.Ended, spool.Renewed}},
		{"before its turn", true, kinds{spool.Ended}},
		{"before its turn", false, kinds{spool.Renewed}},
	} {
		t.Run(fmt.Sprint(c.returned, ", stream: ", c.hasStream), func(t *testing.T) {
			s, dir := oneSeat(t), t.TempDir()
			first := s.job(t, dir)
			giveBack := sync.OnceFunc(func() { check(first.Release(t.Context())) })
			second, disk := s.openWithTurns(t, dir)
			if c.hasStream {
				must(second.CheckIn(t.Context()))
			}
			must(first.Borrow(t.Context(), time.Now().Add(48*time.Hour)))
			if !second.Valid() || !second.Borrowed() {
				t.Fatalf("the second program has not taken over the loan: %+v", second.Grant())
			}
			check(second.Add("", 2))
			takeEvents(second)

			if c.returned == "before the send" {
				giveBack()
			}
			disk.beforeTurn = giveBack
			mustSend(t, second)
			if got := takeEvents(second); !slices.Equal(got, c.want) || second.Borrowed() || second.Unsent() > 0 {
				t.Errorf("the events are %v, want %v; borrowed: %v; unsent: %d", got, c.want, second.Borrowed(), second.Unsent())
			}
			s.wantFree(t, !second.Valid())
		})
	}
}

// TestLoanTakenAtSend: a program that takes over a loan while it sends hears of it once. [SOLD-6]
func TestLoanTakenAtSend(t *testing.T) {
	s, dir := oneSeat(t), t.TempDir()
	first := s.job(t, dir)
	second, disk := s.openWithTurns(t, dir)
	must(second.CheckIn(t.Context()))
	check(second.Add("", 2))
	takeEvents(second)

	disk.beforeTurn = sync.OnceFunc(func() { must(first.Borrow(t.Context(), time.Now().Add(48*time.Hour))) })
	mustSend(t, second)
	if got := takeEvents(second); !slices.Equal(got, []spool.EventKind{spool.Renewed}) || !second.Borrowed() {
		t.Errorf("the events are %v, want one renewal; borrowed: %v", got, second.Borrowed())
	}
}

// takeEvents returns the kinds of the events that wait.
func takeEvents(sp *spool.Spool) (kinds []spool.EventKind) {
	for range len(sp.Events()) {
		kinds = append(kinds, (<-sp.Events()).Kind)
	}
	return kinds
}
