package spool_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
	"muster/sdk/testserver"
)

func (s *seller) revise(revision uint32, name, value string) {
	item := testserver.Item("sold", "Reader", "scan", "100", license.Field{Name: name, Value: value})
	check(s.Revise("3001", revision, item))
}

// TestRevisionInOtherFolder: the next run finds it, also when it adds a credit or takes that away. [SOLD-4]
func TestRevisionInOtherFolder(t *testing.T) {
	s, dir := sell(t, "scan", "100"), t.TempDir()
	sp := s.job(t, dir)
	check(s.job(t, dir).Close())
	for i, term := range [][]string{{"Values", "A=1"}, {"Credit", "20"}, {"Values", "A=2"}} {
		want := uint32(2 + i)
		s.revise(want, term[0], term[1])
		check(sp.Add("", 1))
		mustSend(t, sp)
		next := s.open(t, dir, unplugged)
		if sp.Grant().Revision != want || next.Grant().Revision != want {
			t.Fatalf("revisions %d and %d, want %d", sp.Grant().Revision, next.Grant().Revision, want)
		}
		check(errors.Join(sp.Reason(), next.Reason(), next.Close()))
	}
}

// TestRevocationEndsAllGrants of the directory, and the sums of an adder still count. [SOLD-4]
func TestRevocationEndsAllGrants(t *testing.T) {
	s, dir := sell(t, "scan", "100"), t.TempDir()
	sp := s.job(t, dir)
	check(s.job(t, dir).Close())
	adder := sp.Adder(time.Hour)
	check(errors.Join(sp.Add("", 1), adder.Add("", 2)))
	s.revise(2, "Revoked", "true")
	if err := sp.Send(t.Context()); client.CodeOf(err) != protocol.SeatFreed {
		t.Errorf("the report: %v", err)
	}
	for _, reason := range []error{sp.Reason(), s.open(t, dir, unplugged).Reason()} {
		if !strings.Contains(fmt.Sprint(reason), "a new revision") {
			t.Errorf("the reason is %v", reason)
		}
	}
	_ = sp.Finish(t.Context()) // refused again, and counted
	if uses := must(s.Uses("sold")); uses != 3 {
		t.Errorf("%d uses, want 3", uses)
	}
}

// TestCauseIsShown by the event and by a check. [SOLD-2]
func TestCauseIsShown(t *testing.T) {
	const want = "the project has reached its cap of 1"
	s := sell(t, "device-yearly", "10", "Tolerance", "0")
	check(s.Cap(must(license.ParseLicenseKey(s.key)).ProjectID, "sold", 1))
	s.holder(t)
	sp := s.open(t, t.TempDir())
	_, err := sp.CheckIn(t.Context())
	check(sp.Close())
	d := must(client.Check(t.Context(), client.CheckOptions{LicenseKey: s.key}))
	for _, text := range []string{fmt.Sprint(err), (<-sp.Events()).Text, d.Summary} {
		if !strings.Contains(text, want) {
			t.Errorf("got %q, want %q", text, want)
		}
	}
}
