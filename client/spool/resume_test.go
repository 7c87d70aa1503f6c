package spool_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/protocol"
)

func (s *seller) wantUses(t *testing.T, want uint64) {
	t.Helper()
	if uses := must(s.Uses("sold")); uses != want {
		t.Fatalf("%d uses, want %d", uses, want)
	}
}

func addAndSend(t *testing.T, sp *spool.Spool, count uint32) {
	t.Helper()
	check(sp.Add("", count))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := sp.Send(ctx); err != nil {
		t.Fatal(err)
	}
}

// loseResume sends a report that a revision recalls. The answer that resumes the stream is lost, and a late copy of the
// report arrives.
func (s *seller) loseResume(t *testing.T, dir string) {
	var lateCopy func() *protocol.Answer
	sp := s.open(t, dir, s.through(t, func(r *protocol.Request, ask func() *protocol.Answer) error {
		a := ask()
		if r.Kind == protocol.KindReport {
			lateCopy = ask
		} else if a.Kind == protocol.KindGranted {
			return errLost
		}
		return nil
	}))
	check(sp.Add("", 1))
	if err := sp.Send(t.Context()); !errors.Is(err, errLost) {
		t.Fatalf("got %v, want a lost answer", err)
	}
	check(sp.Close())
	lateCopy()
}

// TestLateCopyOfRecalledReport counts once, and makes no clone of the device. [CLI-3] [SOLD-4]
func TestLateCopyOfRecalledReport(t *testing.T) {
	proof.Slow(t)
	for name, meanwhile := range map[string]func(*seller) error{
		"at once":         func(*seller) error { return nil },
		"after a restart": func(s *seller) error { return s.Restart() },
		"after the grant": func(s *seller) error { return s.Step(10 * 24 * time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			s, dir := sell(t, "scan", "100"), t.TempDir()
			check(s.job(t, dir).Close())
			for n := range uint32(3) {
				s.revise(2+n, "Values", fmt.Sprint("A=", n))
				s.loseResume(t, dir)
				s.wantUses(t, uint64(n+1))
				check(meanwhile(s))
				sp := s.open(t, dir)
				mustSend(t, sp)
				s.wantUses(t, uint64(n+1))
				if got := sp.Grant().Revision; got != 2+n {
					t.Fatalf("revision %d, want %d", got, 2+n)
				}
				check(sp.Close())
			}
		})
	}
}

// TestRestoredAfterRecall: a backup that is one or more reports behind loses no use. [CLI-5] [SOLD-4]
func TestRestoredAfterRecall(t *testing.T) {
	for before := range uint64(3) {
		s, dir := sell(t, "scan", "100"), t.TempDir()
		check(s.job(t, dir).Close())
		backup := copyOf(t, dir)
		sp := s.open(t, dir)
		for range before {
			addAndSend(t, sp, 1)
		}
		s.revise(2, "Values", "A=1")
		addAndSend(t, sp, 1)
		check(sp.Close())
		restored := s.open(t, backup)
		addAndSend(t, restored, 10)
		must(restored.CheckIn(t.Context()))
		s.wantUses(t, before+11)
	}
}

// TestRestoredWhileRecalled: the backup's next number is the stream's last. [CLI-5] [SOLD-4]
func TestRestoredWhileRecalled(t *testing.T) {
	s, dir := sell(t, "scan", "100"), t.TempDir()
	check(s.job(t, dir).Close())
	backup := copyOf(t, dir)
	sp := s.open(t, dir, s.through(t, func(_ *protocol.Request, ask func() *protocol.Answer) error {
		if ask().Kind == protocol.KindNoStream {
			return errLost
		}
		return nil
	}))
	addAndSend(t, sp, 1)
	s.revise(2, "Values", "A=1")
	check(sp.Add("", 1))
	if err := sp.Send(t.Context()); !errors.Is(err, errLost) {
		t.Fatalf("got %v, want a lost answer", err)
	}
	addAndSend(t, s.open(t, backup), 10)
	s.wantUses(t, 11)
}
