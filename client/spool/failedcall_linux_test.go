package spool_test

import (
	"testing"

	"muster/internal/testing/faults"
	"muster/internal/testing/proof"
)

// TestFailedCalls fails one system call at a time of a process that adds and sends. It goes on
// or gives up. The server counts every use that the process was told is durable.
func TestFailedCalls(t *testing.T) {
	proof.Long(t)
	faults.Needed(t)
	calls := faults.Calls(proof.FirstSeed(t, 0), "in a device")
	var s *testServer
	for n := range proof.Rounds(faults.Some(calls, 60) / 3) {
		s = startServer()
		dir, l := t.TempDir(), ledger{}
		for round := range 3 {
			f := calls[(3*n+round)%len(calls)]
			l.runUnder(t, f.Under(), s, dir, 1<<round, 20)
			if l.runUnder(t, nil, s, dir, 8<<round, 3); t.Failed() {
				t.Fatal(f)
			}
		}
		sp := open(t, s, dir)
		mustSend(t, sp)
		if err := l.checkSum(s.uses(1)); err != nil {
			t.Error(err)
		}
		s.Close()
	}
}
