package e2e

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// jobHost is a machine on which scripts call "muster run" and "muster use".
type jobHost struct {
	t     *testing.T
	key   string
	state string // XDG_STATE_HOME
}

func newJobHost(t *testing.T, key string) *jobHost { return &jobHost{t, key, t.TempDir()} }

// jobTime ends a line that hangs.
const jobTime = 5 * time.Minute

// command is a line of the shell. It has no terminal.
func (h *jobHost) command(line string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), jobTime)
	h.t.Cleanup(cancel)
	c := exec.CommandContext(ctx, "sh", "-c", line)
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	c.WaitDelay = time.Minute // for children that keep the output open
	c.Env = append(os.Environ(), "PATH="+filepath.Dir(built(h.t))+":"+os.Getenv("PATH"),
		"MUSTER_LICENSE_KEY="+h.key, "XDG_STATE_HOME="+h.state)
	c.Dir, c.SysProcAttr = h.state, &syscall.SysProcAttr{Setsid: true}
	return c
}

// ends runs a line, and wants its exit code and a part of what it prints.
func (h *jobHost) ends(code int, prints, line string) {
	h.t.Helper()
	c := h.command(line)
	out, _ := c.CombinedOutput()
	if c.ProcessState.ExitCode() != code || !strings.Contains(string(out), prints) || prints == "" && len(out) > 0 {
		h.t.Errorf("$ %s\n%v: %s\nwant code %d and %q", line, c.ProcessState, out, code, prints)
	}
}

func (h *jobHost) seats() client.ItemSeats {
	h.t.Helper()
	list, err := client.Seats(h.t.Context(), client.SeatsOptions{LicenseKey: h.key})
	if err != nil {
		h.t.Fatal(err)
	}
	return list.Items[0]
}

func (h *jobHost) wantUsed(want uint64) {
	h.t.Helper()
	if got := h.seats().Used; got != want {
		h.t.Errorf("%d are used, want %d", got, want)
	}
}

// devices counts the directories of jobs.
func (h *jobHost) devices() int {
	found, _ := filepath.Glob(filepath.Join(h.state, "muster", "*_jobs-*", "*", "device"))
	return len(found)
}

// job is a line that runs in the background.
type job struct {
	*exec.Cmd
	in     io.WriteCloser
	out    *bufio.Scanner
	stderr logBuffer
}

// waitingProgram prints its process id, and ends with its input.
const waitingProgram = `sh -c 'echo $$; exec cat'`

func (h *jobHost) start(line string) *job {
	h.t.Helper()
	j := &job{Cmd: h.command("exec " + line)}
	stdin, in, err := os.Pipe() // Wait would close the pipes of Cmd
	if err != nil {
		h.t.Fatal(err)
	}
	defer stdin.Close()
	out, _ := j.StdoutPipe()
	j.Stdin, j.Stderr, j.in, j.out = stdin, &j.stderr, in, bufio.NewScanner(out)
	if err := j.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _, _ = j.Process.Kill(), in.Close() }) // it may have ended
	return j
}

// line is the next line that the program prints.
func (j *job) line() string {
	j.out.Scan()
	return j.out.Text()
}

// pid reads the process id of a waitingProgram; 0 if it did not start.
func (j *job) pid() int {
	pid, _ := strconv.Atoi(j.line())
	return pid
}

func (j *job) says(t *testing.T, text string) {
	t.Helper()
	proof.Until(t, "the job says "+text, func() bool { return strings.Contains(j.stderr.String(), text) })
}

// wantEnd waits for the job, and wants an end such as "exit status 3" or "signal: killed".
func (j *job) wantEnd(t *testing.T, want string) {
	t.Helper()
	_ = j.Wait() // its state says all
	if got := j.ProcessState.String(); got != want {
		t.Errorf("the job ends with %s, want %s: %s", got, want, &j.stderr)
	}
}

func isRunning(pid int) bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)) // a zombie has none
	return program != ""
}

func floatingSeats(quota string) []license.Field {
	return item("seats", "concurrent-device", quota, license.Field{Name: "OveruseBudget", Value: "0"})
}

func TestRunPassesThrough(t *testing.T) { // [TOOL-1]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	h.ends(0, "", "muster run -- true")
	h.ends(0, "", "muster run --wait 1d12h true")
	h.ends(0, "no #!", `echo 'echo "$1"' >script; chmod +x script; muster run ./script "no #!"`)
	h.ends(7, "", "muster run sh -c 'exit 7'")
	h.ends(0, "IN --wait", "echo IN | muster run sh -c 'echo $(cat) $0' --wait")
	h.ends(0, "three", "muster run sh -c 'echo three >&3' 3>&1")
	h.ends(0, "alive", "trap '' HUP INT; muster run sh -c 'kill -HUP $$; kill -INT $$; echo alive'")
	h.ends(0, "", `echo "Key: $MUSTER_LICENSE_KEY" >key; MUSTER_LICENSE_KEY= muster run --key key -- muster use 2`)
	for signal, end := range map[syscall.Signal]string{
		syscall.SIGTERM: "terminated", syscall.SIGINT: "interrupt", syscall.SIGUSR1: "user defined signal 1",
	} {
		j := h.start("muster run " + waitingProgram)
		j.pid()
		_ = j.Process.Signal(signal)
		j.wantEnd(t, "signal: "+end)
	}
	h.wantUsed(0)
	if n := h.devices(); n != 1 {
		t.Errorf("jobs that ran one after the other have made %d devices", n)
	}
}

func TestRunFailures(t *testing.T) { // [TOOL-1]
	proof.Slow(t)
	t.Parallel()
	w := newWorld(t)
	other := item("other", "scan", "5")
	other[1].Value = "OCR"
	h := newJobHost(t, w.importItems(floatingSeats("1"), other))
	stranger, err := license.GenerateKey("Other Inc", rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	word := func(key license.PrivateKey) string { return base64.StdEncoding.EncodeToString(key.Public().Key) }
	h.ends(127, "not found", "muster run no-such-program")
	h.ends(126, "permission denied", "touch plain; muster run ./plain")
	h.ends(126, "format error", `printf "\0" >binary; chmod +x binary; muster run --product DBR ./binary`)
	h.ends(125, "--user is empty", "muster run --user '' true")
	h.ends(125, "unknown flag", "muster run --nonsense true")
	h.ends(125, "expected", "muster run")
	h.ends(125, "the license key is missing", "MUSTER_LICENSE_KEY= muster run true")
	h.ends(125, "products DBR, OCR: choose one", "muster run true")
	h.ends(125, "no license for", "muster run --product CAD true")
	h.ends(125, "--vendor-key is empty", "muster run --product OCR --vendor-key '' true")
	h.ends(0, "", "muster run --product OCR true")
	h.ends(125, "not trusted", "muster run --product OCR --vendor-key "+word(stranger)+" true")
	for _, command := range []string{"run %s true", "use %s"} {
		h.ends(125, "not trusted", "muster "+fmt.Sprintf(command, "--product DBR --vendor-key "+word(stranger)))
		h.wantUsed(0)
	}
	h.ends(0, "", "muster run --product DBR --vendor-key "+word(w.vendor)+" true")
	inJob := "muster run --product DBR --vendor-key " + word(w.vendor) + " -- "
	h.ends(0, "", inJob+`sh -c 'test -n "$MUSTER_JOB_VENDOR_KEYS" && muster use'`)
	h.ends(125, "not trusted", inJob+"env MUSTER_JOB_VENDOR_KEYS="+word(stranger)+" muster use")

	holder := h.start("muster run --product DBR " + waitingProgram)
	holder.pid()
	h.ends(124, "error 120", "muster run --product DBR --wait 0s true")
	h.ends(124, "at position 1 of the queue", "muster run --product DBR --wait 1s true")
	waiter := h.start("muster run --product DBR true")
	waiter.says(t, "waiting for a seat")
	_ = waiter.Process.Signal(syscall.SIGTERM)
	waiter.wantEnd(t, "signal: terminated")
}

// TestRunAtTerminal: Ctrl-C arrives once, from the terminal.
func TestRunAtTerminal(t *testing.T) { // [TOOL-1]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	keyboard, terminal := proof.Terminal(t)
	const program = `trap "echo INT" INT; trap "echo USR1; exit" USR1; echo $$; while :; do read x; done`
	j := &job{Cmd: h.command("exec muster run sh -c '" + program + "'")}
	j.Stdin, j.Stderr, j.SysProcAttr.Setctty = terminal, &j.stderr, true
	out, _ := j.StdoutPipe()
	if err := j.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = j.Process.Kill(), j.Wait() }()
	j.out = bufio.NewScanner(out)
	j.pid()
	_ = j.Process.Signal(syscall.SIGSTOP) // so that the program does not take two signals for one
	fmt.Fprint(keyboard, "\x03")
	first := j.line()
	_, _ = j.Process.Signal(syscall.SIGCONT), j.Process.Signal(syscall.SIGUSR1)
	if got := first + " " + j.line(); got != "INT USR1" {
		t.Errorf("the program got the signals %s, want INT USR1", got)
	}
}

// TestRunKilled: the program ends with "muster run". The next job takes over its seat once no child runs.
func TestRunKilled(t *testing.T) { // [TOOL-1]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	j := h.start(`muster run sh -c 'echo $$; ` + strings.ReplaceAll(waitingProgram, "'", `'\''`) + `; true'`)
	program, child := j.pid(), j.pid()
	_ = j.Process.Kill()
	proof.Until(t, "the program ends", func() bool { return !isRunning(program) })
	h.ends(124, "error 120", "muster run --wait 0s true")
	j.in.Close()
	proof.Until(t, "its child ends", func() bool { return !isRunning(child) })
	j.wantEnd(t, "signal: killed")
	h.ends(0, "", "muster run --wait 0s true")
	h.wantUsed(0)
}

func TestRunLosesLicense(t *testing.T) { // [TOOL-1]
	proof.Slow(t)
	t.Parallel()
	runTogether(t, []string{"revoke", "away"}, func(t *testing.T, step string) {
		r := rehearse(t, "--model=floating", "--grant=3s")
		h := newJobHost(t, r.key)
		stops, keeps := h.start("muster run "+waitingProgram), h.start("muster run --keep-running "+waitingProgram)
		stops.pid()
		keeps.pid()
		r.step(step)
		stops.says(t, "the program was ended, because its license is lost")
		stops.wantEnd(t, "exit status 123")
		keeps.says(t, "the program goes on without a license")
		r.step("renew")
		keeps.in.Close()
		keeps.wantEnd(t, "exit status 0")
	})
}

func TestUseRefusesMoreThanTheRest(t *testing.T) { // [TOOL-1] [FILE-7]
	t.Parallel()
	h := newJobHost(t, rehearse(t, "--quota=100").key)
	h.ends(0, "", "muster use 98")
	h.ends(124, "the rest of the quota is 2", "muster use 3")
	h.ends(0, "", "muster use 2")
	h.ends(124, "used up", "muster use")
	h.wantUsed(100)
}

func TestUse(t *testing.T) { // [TOOL-1]
	t.Parallel()
	r := rehearse(t, "--quota=100", "--modules=QR,1D", "--grant=1h")
	h := newJobHost(t, r.key)
	h.ends(125, "COUNT", "muster use many")
	h.ends(124, "the rest of the quota is 100", "muster use 5000")
	h.ends(0, "", "muster use")
	h.ends(125, "module", "muster use --module OCR")
	h.ends(0, "", "muster run -- muster use 4 --module QR")
	h.wantUsed(5)

	var calls sync.WaitGroup
	for range 40 {
		calls.Go(func() {
			if out, err := h.command("muster use 2").CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
	calls.Wait()
	h.ends(0, "", "muster use 5")
	h.wantUsed(90)

	r.step("away")
	h.ends(0, "usage is kept on disk", "muster use 4 --module QR")
	h.ends(0, "usage is kept on disk", "muster use 6 --module 1D")
	r.step("back")
	h.ends(124, "used up", "muster use")
	h.wantUsed(100)
	r.step("revoke")
	h.ends(125, "muster: ", "muster use")
	if got, want := r.step("status"), "revoked, 100 of 100 uses"; got != want {
		t.Errorf("status is %q, want %q", got, want)
	}
}

// TestUseInJob: with the only seat taken by the job, "muster use" has to be the job's device.
func TestUseInJob(t *testing.T) { // [TOOL-1]
	t.Parallel()
	h := newJobHost(t, newWorld(t).importItems(floatingSeats("1")))
	h.ends(0, "1 of 1 in use", "muster run sh -c 'muster use 2 && muster seats'")
	h.ends(0, "", "muster use")
	h.wantUsed(0)
}
