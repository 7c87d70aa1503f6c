package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"muster/internal/testing/proof"
)

// startScript runs a script as a job. "sh solver" prints its process id, and ends with the job's input.
func (h *jobHost) startScript(script string) *job {
	h.t.Helper()
	for name, text := range map[string]string{"script": "exec 9<&0; " + script, "solver": "echo $$; exec cat <&9"} {
		if err := os.WriteFile(filepath.Join(h.state, name), []byte(text), 0o600); err != nil {
			h.t.Fatal(err)
		}
	}
	return h.start("muster run sh script")
}

func TestRunEndsChildren(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	for _, c := range []struct {
		script string
		signal syscall.Signal
		end    string
	}{
		{"trap 'exit 143' TERM; sh solver & wait", syscall.SIGTERM, "exit status 143"},
		{"trap 'exit 143' TERM; sh solver; true", syscall.SIGTERM, "exit status 143"},
		{"(setsid sh solver &); cat", syscall.SIGTERM, "signal: terminated"},
		{"sh solver; true", syscall.SIGUSR1, "signal: user defined signal 1"},
	} {
		j := h.startScript(c.script)
		child := j.pid()
		_ = j.Process.Signal(c.signal)
		proof.Until(t, "the child ends in "+c.script, func() bool { return child != 0 && !isRunning(child) })
		j.wantEnd(t, c.end)
	}
	h.wantUsed(0)
}

func TestRunHoldsSeatUntilChildIsKilled(t *testing.T) { // [SEAT-5]
	proof.Slow(t)
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	j := h.startScript("(trap '' TERM; exec sh solver); true")
	child := j.pid()
	_ = j.Process.Signal(syscall.SIGTERM)
	proof.Until(t, "the seat is free", func() bool { return h.seats().Used == 0 })
	if isRunning(child) {
		t.Fatal("the child runs without a seat")
	}
	j.wantEnd(t, "signal: terminated")
}

func TestRunLeavesDaemons(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	j := h.startScript("sh solver 2>&- &")
	daemon := j.pid()
	j.wantEnd(t, "exit status 0")
	if !isRunning(daemon) || !strings.Contains(j.stderr.String(), "go on without a seat") {
		t.Errorf("want a running daemon and a warning, got %t and %q", isRunning(daemon), &j.stderr)
	}
}

// childrenOf counts the children of a process, with zombies.
func childrenOf(parent int) (n int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, path := range paths {
		status, _ := os.ReadFile(path)
		n += strings.Count(string(status), fmt.Sprintf("\nPPid:\t%d\n", parent))
	}
	return n
}

// ownChildren are those that "muster run" starts: the program, and the witness of signals.
const ownChildren = 2

func TestRunCollectsOrphans(t *testing.T) { // [SEAT-5]
	t.Parallel()
	j := newJobHost(t, newWorld(t).importItems(floatingSeats("1"))).startScript("(sh solver &); cat")
	orphan := j.pid()
	proof.Until(t, "the job adopts the orphan", func() bool { return childrenOf(j.Process.Pid) == ownChildren+1 })
	_ = syscall.Kill(orphan, syscall.SIGKILL)
	proof.Until(t, "the zombie is gone", func() bool { return childrenOf(j.Process.Pid) == ownChildren })
}

func TestRunPassesGroupSignalOnce(t *testing.T) { // [SEAT-5]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	j := h.startScript(`trap "echo USR1" USR1; trap "echo USR2; exit" USR2; echo $$; while :; do sleep 0.1; done`)
	j.pid()
	proof.Until(t, "the witness runs", func() bool { return childrenOf(j.Process.Pid) == ownChildren })
	_ = j.Process.Signal(syscall.SIGSTOP) // so that the program does not take two signals for one
	_ = syscall.Kill(-j.Process.Pid, syscall.SIGUSR1)
	first := j.line()
	_, _ = j.Process.Signal(syscall.SIGCONT), j.Process.Signal(syscall.SIGUSR2)
	if got := first + " " + j.line(); got != "USR1 USR2" {
		t.Errorf("the program got the signals %s, want USR1 USR2", got)
	}
	_ = j.Wait() // its files are removed next
}
