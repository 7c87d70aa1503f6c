package spool_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

func openAs(t *testing.T, s *testServer, dir, user string) *spool.Spool {
	t.Helper()
	sp := must(spool.Open(spool.Options{Dir: dir, LicenseKey: s.Key, Vendor: s.Ring, Use: scan, User: user}))
	t.Cleanup(func() { sp.Close() })
	return sp
}

// More users than a directory has folders each keep a grant and a credit, and one Send brings the usage of all.
// [USER-1]
func TestManyUsersWithCredits(t *testing.T) {
	proof.Slow(t)
	s := startServer(license.Field{Name: "Credit", Value: "20"})
	defer s.Close()
	const users = 30
	dir := t.TempDir()
	for n := range users {
		sp := openAs(t, s, dir, fmt.Sprint("user ", n))
		must(sp.CheckIn(context.Background()))
		mustAdd(t, sp, 3)
		check(sp.Close())
	}
	for n := range users {
		sp := openAs(t, s, dir, fmt.Sprint("user ", n))
		if left, _ := sp.Left(); !sp.Valid() || left != 17 {
			t.Errorf("user %d has %d uses left, want 17: %v", n, left, sp.Reason())
		}
		check(sp.Close())
	}
	mustSend(t, openAs(t, s, dir, ""))
	mustSend(t, openAs(t, s, dir, "user 0"))
	if got := s.uses(1); got != 3*users {
		t.Errorf("the server has counted %d, want %d", got, 3*users)
	}
}

// Send skips another user's unanswered check-in, which would take a seat.
func TestCheckInOfAnotherUserIsNotSent(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	away := func(context.Context, *protocol.Request) (*protocol.Answer, error) { return nil, client.ErrNoAnswer }
	bob := must(spool.Open(spool.Options{
		Dir: dir, LicenseKey: s.Key, Vendor: s.Ring, Use: scan, User: "bob", Exchange: away,
	}))
	if _, err := bob.CheckIn(context.Background()); !errors.Is(err, client.ErrNoAnswer) {
		t.Fatal(err)
	}
	check(bob.Close())
	mustSend(t, openAs(t, s, dir, "anna"))
	if n := s.streams(); n != 0 {
		t.Errorf("the server has given %d streams, want none", n)
	}
}

// A running program writes the device's files back too, so that the user's machine stays the same.
func TestDeletedDirectoryOfUser(t *testing.T) {
	s := startServer()
	defer s.Close()
	dir := t.TempDir()
	anna := openAs(t, s, dir, "anna")
	must(anna.CheckIn(context.Background()))
	mustAdd(t, anna, 1)
	check(os.RemoveAll(dir))
	mustAdd(t, anna, 2)
	check(anna.Close())
	next := openAs(t, s, dir, "anna")
	if !next.Valid() || next.DeviceCode() != anna.DeviceCode() {
		t.Errorf("the next run is device %v, want %v: %v", next.DeviceCode(), anna.DeviceCode(), next.Reason())
	}
	mustSend(t, next)
	if got := s.uses(1); got != 3 {
		t.Errorf("the server has counted %d, want 3", got)
	}
}
