package e2e

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/faults"
	"muster/internal/testing/proof"
	"muster/license"
)

var callsSeed = flag.Uint64("seed", 0, "which order TestFailedCalls takes; with a budget of time, 0 is another one each time")

// TestFailedCalls fails one system call at a time of a real server. It goes on, or it ends
// with an error and the next start is whole: everything that it acknowledged is there, once.
// Checkpoints go on all the time, so calls fail in them too.
func TestFailedCalls(t *testing.T) {
	proof.Long(t)
	faults.Needed(t)
	calls := faults.Calls(proof.FirstSeed(t, *callsSeed), "under load", "during a backup", "at the stop", "at the start")
	w := &failingWorld{t: t, o: crashServer(t, t.TempDir())}
	w.o.Stderr, w.o.Binary = &w.stderr, builtWith(t, "manycheckpoints")
	w.begin()
	ended, injected, rounds := 0, 0, 0
	for n := range proof.Rounds(faults.Some(calls, max(*crashCycles, 12))) {
		rounds++
		f := calls[n%len(calls)]
		w.says()
		w.said = ""
		happened, goesOn := w.fail(f)
		if happened {
			injected++
		}
		fmt.Printf("%v: it has happened: %v, the server goes on: %v\n", f, happened, goesOn)
		if !goesOn {
			ended++
		}
		if t.Failed() {
			t.Fatalf("%v\n%s", f, w.says())
		}
	}
	w.fleet.Close()
	t.Logf("%d of %d calls failed, the server ended %d times; %d scans: 0 lost, 0 double", injected, len(calls), ended, w.fleet.Told.Reports.Load())
	if injected == 0 && rounds >= 30 { // some calls are rare, and a slow machine makes few rounds
		t.Error("no call has failed")
	}
}

// TestErrorsThatPass fails calls of the device port whose errors pass, as their manual pages say. The server goes
// on, and has counted it.
func TestErrorsThatPass(t *testing.T) {
	proof.Long(t)
	faults.Needed(t)
	w := &failingWorld{t: t, o: crashServer(t, t.TempDir())}
	w.o.Stderr = &w.stderr
	w.begin()
	process := w.server.PID()
	for _, x := range []struct {
		call   faults.Call
		metric string
	}{
		{faults.Call{Name: "accept4", Errno: "ENFILE", Nth: 1, Moment: "under load"}, "muster_connections_failed_total"},
		{faults.Call{Name: "epoll_ctl", Errno: "ENOMEM", Nth: 1, Moment: "under load"}, ""}, // of a connection that begins, or of one that has ended
		{faults.Call{Name: "recvmmsg", Errno: "ENOMEM", Nth: 1, Moment: "under load"}, "muster_datagrams_failed_total"},
	} {
		before, err := w.server.Metrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		happened, goesOn := w.fail(x.call)
		after, err := w.server.Metrics(t.Context())
		if !happened || !goesOn || err != nil || w.server.PID() != process || x.metric != "" && after[x.metric] <= before[x.metric] {
			t.Fatalf("%v: it has happened: %v, the server goes on: %v, %v; %s was %v and is %v\n%s", x.call, happened, goesOn, err, x.metric, before[x.metric], after[x.metric], w.says())
		}
	}
	w.fleet.Close()
}

// failingWorld is a server whose calls fail, and a fleet with a ledger of what it was told.
type failingWorld struct {
	t      *testing.T
	o      bench.ServerOptions
	server *bench.Server
	fleet  *bench.Fleet
	stderr lockedBuffer
	said   string // since the last call failed
}

// says is what the server has said since the last call failed.
func (w *failingWorld) says() string {
	w.said += w.stderr.take()
	return w.said
}

func (w *failingWorld) begin() {
	var err error
	if w.server, err = bench.StartServer(w.t.Context(), w.o); err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { w.server.Kill() })
	if w.fleet, err = bench.NewFleet(w.t.Context(), w.server.Key, crashLoad()); err != nil {
		w.t.Fatal(err)
	}
	if err := w.fleet.CheckIn(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	if err := w.load(); err != nil { // the first call may fail at a start
		w.t.Fatal(err)
	}
}

// load has the fleet report for a moment.
func (w *failingWorld) load() error {
	load, cancel := context.WithTimeout(w.t.Context(), 300*time.Millisecond)
	defer cancel()
	return w.fleet.Run(load)
}

// fail has a call fail and compares the counts afterwards. It reports whether the call was
// made at all, and whether the server went on.
func (w *failingWorld) fail(f faults.Call) (happened, goesOn bool) {
	if f.Moment == "at the start" {
		w.start(f)
	} else {
		happened = w.during(f)
	}
	if _, err := w.server.Counts(w.t.Context()); err == nil {
		goesOn = true
	} else if !w.again() {
		return happened, false
	}
	w.mustBeWhole()
	return happened, goesOn
}

// again starts a server that has ended, or is about to.
func (w *failingWorld) again() bool {
	select {
	case <-w.server.Ended():
	case <-time.After(time.Minute):
		w.t.Error("the server does not answer any more, and does not end")
		return false
	}
	if err := w.server.Restart(w.o); err != nil {
		w.t.Errorf("the next start: %v", err)
		return false
	}
	return true
}

// during has a call fail while the server runs.
func (w *failingWorld) during(f faults.Call) (happened bool) {
	detach, err := f.Attach(w.server.PID())
	if err != nil {
		w.t.Error(err)
		return false
	}
	_ = w.load() // an error: the server has ended, or closed the connection
	switch f.Moment {
	case "under load":
		_ = w.fleet.Reconnect(w.t.Context())
		w.datagram()
		answered, cancel := context.WithTimeout(w.t.Context(), 100*time.Millisecond) // by then, the server has made the calls for both
		defer cancel()
		_ = w.fleet.Run(answered)
	case "during a backup":
		file := filepath.Join(w.t.TempDir(), "muster.tar.zst")
		said, err := exec.Command(w.o.Binary, "backup", file, "--data", w.server.DataDir()).CombinedOutput()
		if err == nil {
			restore := exec.Command(w.o.Binary, "restore", file, "--data", file+".restored", "--vendor-key", w.server.VendorKey())
			if said, err := restore.CombinedOutput(); err != nil {
				w.t.Errorf("a backup that was called complete: %s", said)
			}
		} else if len(said) == 0 {
			w.t.Errorf("the backup fails without a word: %v", err)
		}
	case "at the stop":
		defer faults.RepeatSIGTERM(w.server.PID())()
		w.stop()
	}
	return detach()
}

// datagram sends the device port one that means nothing, for a call that reads it.
func (w *failingWorld) datagram() {
	key, err := license.ParseLicenseKey(w.server.Key)
	if err != nil {
		w.t.Fatal(err)
	}
	c, err := net.Dial("udp", key.Addresses[0].HostPort)
	if err != nil {
		w.t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte("nothing")); err != nil {
		w.t.Error(err)
	}
}

// stop ends the server. It may fail, but not hang, and not without a word.
func (w *failingWorld) stop() {
	err := w.server.Stop(90 * time.Second)
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		w.t.Error(err)
	}
	if err != nil && w.says() == "" {
		w.t.Errorf("the server ended with %v, and says nothing", err)
	}
}

// start starts the server with a call that fails.
func (w *failingWorld) start(f faults.Call) {
	w.stop()
	o := w.o
	o.Under = f.Under()
	err := w.server.Restart(o)
	if err != nil && w.says() == "" {
		w.t.Errorf("the server does not start, and says nothing: %v", err)
	}
	if err == nil {
		w.server.Kill() // strace, which has started it, ends with it
	}
}

// lockedBuffer keeps what a process says while it runs.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

// take empties it.
func (l *lockedBuffer) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.b.Reset()
	return l.b.String()
}

// mustBeWhole compares what the server counts with the ledger, and goes on with the fleet.
func (w *failingWorld) mustBeWhole() {
	told, counted, seats := sums(w.t, w.fleet, w.server)
	if open := uint64(w.fleet.Outstanding()); counted < told || counted > told+open || told == 0 {
		w.t.Errorf("%d scans counted, %d were acknowledged and %d requests are open", counted, told, open)
	}
	if seats != crashDevices {
		w.t.Errorf("%d seats held, want %d", seats, crashDevices)
	}
	if err := w.fleet.Reconnect(w.t.Context()); err != nil {
		w.t.Error(err)
	}
}
