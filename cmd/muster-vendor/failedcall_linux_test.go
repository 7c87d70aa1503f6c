package main

import (
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/activation/store"
	"muster/internal/testing/faults"
	"muster/internal/testing/proof"
)

// TestFailedCalls fails one system call at a time of a server under orders. It goes on, or it
// ends, and everything that it promised is there.
func TestFailedCalls(t *testing.T) {
	proof.Long(t)
	faults.Needed(t)
	calls := faults.Calls(proof.FirstSeed(t, 0), "under orders", "at the stop")
	dir := filepath.Join(t.TempDir(), "data")
	to := &promised{files: map[string]string{}, sold: map[string]string{}}
	failed, rounds := 0, 0
	for n := range proof.Rounds(faults.Some(calls, *kills)) {
		rounds++
		p := startProcess(t, dir)
		if n == 0 {
			p.stock(t)
		}
		f, shops := calls[n%len(calls)], sync.WaitGroup{}
		for shop := range 4 {
			shops.Go(func() { p.buy(to, shop) })
		}
		detach, err := f.Attach(p.Process.Pid)
		if err != nil {
			t.Fatal(err)
		}
		if f.Moment == "under orders" {
			<-time.After(300 * time.Millisecond) // any moment will do
		}
		p.stopTraced(t)
		shops.Wait()
		if detach() {
			failed++
		}
		if to.kept(t, filepath.Join(dir, store.File)); t.Failed() {
			t.Fatal(f)
		}
	}
	t.Logf("%d of %d calls failed; %d licenses and %d license files are there", failed, len(calls), len(to.sold), len(to.files))
	if failed == 0 && rounds >= 30 { // some calls are rare, and a slow machine makes few rounds
		t.Error("no call has failed")
	}
}

// stopTraced ends the server, with an error or without.
func (p *process) stopTraced(t *testing.T) {
	defer faults.RepeatSIGTERM(p.Process.Pid)()
	hangs := time.AfterFunc(90*time.Second, func() { _ = p.Process.Signal(syscall.SIGQUIT) })
	_ = p.Process.Signal(syscall.SIGTERM)
	_ = p.Wait()
	if !hangs.Stop() {
		t.Error("the server does not end; its goroutines are printed above")
	}
}
