//go:build linux

// Package faults has single system calls of a real process fail, by strace. It is for
// tests: what a program has acknowledged is there afterwards, whether it goes on or ends.
package faults

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// errors are system calls with the errors that their manual pages list for a disk, a
// network or a machine in trouble.
var errors = map[string][]string{
	"openat":      {"EMFILE", "ENFILE", "ENOMEM", "ENOSPC", "EACCES", "EIO"},
	"pwrite64":    {"EIO", "ENOSPC", "EDQUOT"},
	"write":       {"EIO", "ENOSPC"},
	"fsync":       {"EIO", "ENOSPC", "EDQUOT"},
	"fdatasync":   {"EIO", "ENOSPC", "EDQUOT"},
	"msync":       {"EIO", "EBUSY"},
	"mmap":        {"ENOMEM", "ENFILE", "EAGAIN"},
	"renameat":    {"EIO", "ENOSPC", "EACCES"},
	"unlinkat":    {"EIO", "EACCES", "EBUSY"},
	"ftruncate":   {"EIO", "EINTR", "EFBIG"},
	"accept4":     {"ENFILE", "EMFILE", "ENOBUFS", "ENOMEM", "EPROTO", "EPERM", "ECONNABORTED"},
	"epoll_ctl":   {"ENOMEM", "ENOSPC"},
	"epoll_pwait": {"EINTR"},
	"socket":      {"ENFILE", "ENOBUFS", "ENOMEM"},
	"recvmmsg":    {"ENOMEM"},
	"sendmmsg":    {"ENOMEM", "ENOBUFS"},
}

// Of SQLite, which does not ask for files relative to a directory. ARM has none of these calls.
func init() {
	if runtime.GOARCH == "amd64" {
		errors["open"], errors["unlink"] = errors["openat"], errors["unlinkat"]
	}
}

// Call is a system call that fails once.
type Call struct {
	Name, Errno string
	Nth         int    // which call of its thread
	Moment      string // of the program's life, as the test calls it
}

func (c Call) String() string {
	return fmt.Sprintf("%s of call %d of %s, %s", c.Errno, c.Nth, c.Name, c.Moment)
}

// Calls are all combinations, in an order that the seed says.
func Calls(seed uint64, moments ...string) (all []Call) {
	for _, moment := range moments {
		for _, name := range slices.Sorted(maps.Keys(errors)) {
			for _, errno := range errors[name] {
				for _, nth := range []int{1, 2, 3, 5, 8, 13, 21} {
					all = append(all, Call{name, errno, nth, moment})
				}
			}
		}
	}
	r := rand.New(rand.NewPCG(seed, 0))
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// Some is how many of the calls a test has fail: few of them, or all with MUSTER_FAULTS=all, as in "make faults".
func Some(calls []Call, few int) int {
	if os.Getenv("MUSTER_FAULTS") == "all" {
		return len(calls)
	}
	return few
}

// Needed skips a test where strace can't trace.
func Needed(t testing.TB) {
	t.Helper()
	if err := exec.Command("strace", "-o", os.DevNull, "true").Run(); err != nil {
		t.Skipf("strace (the Debian package) can't trace here: %v", err)
	}
}

// Under is a command that runs another one with the call failing from its start on. Threads
// are counted one by one, so it may fail in several.
func (c Call) Under() []string {
	return append([]string{"strace", "-f", "-D", "--seccomp-bpf", "-o", os.DevNull}, c.options()...)
}

func (c Call) options() []string {
	return []string{"-e", "trace=" + c.Name, "-e", fmt.Sprintf("inject=%s:error=%s:when=%d", c.Name, c.Errno, c.Nth)}
}

// Attach makes the call fail once in a running process. detach ends that, and reports
// whether a call has failed.
func (c Call) Attach(pid int) (detach func() bool, err error) {
	attached, end := context.WithCancel(context.Background())
	strace := exec.CommandContext(attached, "strace", append([]string{"-f", "-p", fmt.Sprint(pid)}, c.options()...)...)
	// strace 6.1 can wait forever when it detaches from a process that is just ending, and that process stays
	// a zombie meanwhile. The kernel detaches a tracer that was killed (ptrace(2)).
	strace.Cancel = func() error { return strace.Process.Signal(syscall.SIGTERM) }
	strace.WaitDelay = 5 * time.Second
	says, err := strace.StderrPipe()
	if err == nil {
		err = strace.Start()
	}
	if err != nil {
		end()
		return nil, err
	}
	said := bufio.NewReader(says)
	if line, err := said.ReadString('\n'); err != nil || !strings.Contains(line, "attached") {
		end()
		return nil, fmt.Errorf("strace: %s %w", line, err)
	}
	ended := make(chan bool)
	go func() {
		failed := false
		for {
			line, err := said.ReadString('\n')
			if strings.Contains(line, "(INJECTED)") && !failed {
				failed = true
				end() // before another thread comes to its own
			}
			if err != nil {
				_, _ = io.Copy(io.Discard, said)
				_ = strace.Wait()
				ended <- failed
				return
			}
		}
	}()
	return func() bool {
		end()
		return <-ended
	}, nil
}

// RepeatSIGTERM sends a process that signal every ten seconds, until stop is called. It is for a process that was just
// told to end: strace loses a signal that arrives while it detaches.
func RepeatSIGTERM(pid int) (stop func()) {
	p, _ := os.FindProcess(pid) // never fails on Linux, and keeps the number from meaning another process
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer p.Release()
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(10 * time.Second):
				_ = p.Signal(syscall.SIGTERM)
			}
		}
	}()
	return stop
}
