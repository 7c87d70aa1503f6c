package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// rehearsal is a running "muster rehearse".
type rehearsal struct {
	t              *testing.T
	process        *exec.Cmd
	in             io.WriteCloser
	out            *bufio.Scanner
	temp           string // its TMPDIR
	key, vendorKey string
}

func rehearse(t *testing.T, flags ...string) *rehearsal {
	t.Helper()
	r := &rehearsal{t: t, temp: t.TempDir(), process: exec.Command(built(t), append([]string{"rehearse"}, flags...)...)}
	r.process.Env, r.process.Stderr = append(os.Environ(), "TMPDIR="+r.temp), os.Stderr
	r.in, _ = r.process.StdinPipe()
	out, _ := r.process.StdoutPipe()
	if err := r.process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.process.Process.Kill(), r.process.Wait() }) // it may have ended
	r.out = bufio.NewScanner(out)
	r.key, r.vendorKey = r.line("license key"), r.line("vendor key")
	r.line("ready")
	return r
}

// line reads up to a line with a beginning, and returns its rest.
func (r *rehearsal) line(begins string) string {
	r.t.Helper()
	for r.out.Scan() {
		if rest, found := strings.CutPrefix(r.out.Text(), begins); found {
			return strings.TrimSpace(rest)
		}
	}
	r.t.Fatalf("the rehearsal has ended without a line %q", begins)
	return ""
}

// step types a step, and returns its answer.
func (r *rehearsal) step(name string) string {
	r.t.Helper()
	fmt.Fprintln(r.in, name)
	return r.line(name + ":")
}

// settle types a step, and waits until no stored grant hides it.
func (r *rehearsal) settle(name string) {
	r.t.Helper()
	r.step(name)
	r.line("All earlier grants are over")
}

// runTogether runs a subtest for each name, all at once: they mostly wait.
func runTogether(t *testing.T, names []string, test func(t *testing.T, name string)) {
	var all sync.WaitGroup
	for _, name := range names {
		all.Go(func() { t.Run(name, func(t *testing.T) { test(t, name) }) })
	}
	all.Wait()
}

// start runs an application for a moment, and returns its problems.
func (r *rehearsal) start(dir string) (problems string, err error) {
	var said logBuffer
	app, err := spool.Start(r.key, r.vendorKey, "Reader", func(o *spool.StartOptions) {
		o.Dir, o.Problem = dir, func(err error) { fmt.Fprintln(&said, err) }
	})
	if err == nil {
		err = app.Add("QR", 3)
		_ = app.Close() // which reports its problems
	}
	return said.String(), err
}

// TestRehearsalSteps: under each way of counting, each step reaches a program that starts with a stored grant.
func TestRehearsalSteps(t *testing.T) { // [TOOL-4]
	proof.Slow(t)
	t.Parallel()
	codes := map[string]protocol.Code{
		"full": protocol.LimitExceeded, "revoke": protocol.InvalidItem, "expire": protocol.Expired,
	}
	flags := []string{"--model=pay-per-use", "--model=floating", "--model=named-user", "--charge-way=server"}
	runTogether(t, flags, func(t *testing.T, flag string) {
		r, dir := rehearse(t, flag, "--grant=2s"), t.TempDir()
		for _, step := range []string{"full", "revoke", "expire"} {
			r.step("renew")
			if said, err := r.start(dir); err != nil || said != "" {
				t.Fatalf("before %s: %v, problems %q", step, err, said)
			}
			r.step("away")
			r.settle(step)
			if _, err := r.start(dir); client.CodeOf(err) != codes[step] {
				t.Errorf("after %s: %v, want code %d", step, err, codes[step])
			}
		}
		r.step("grace")
		if said, err := r.start(dir); err != nil || !strings.Contains(said, "last day of grace") {
			t.Errorf("in the grace: %v, problems %q", err, said)
		}
	})
}

func TestRehearsalMakesNoBackups(t *testing.T) { // [ACT-7]
	proof.Slow(t)
	data, _ := filepath.Glob(filepath.Join(rehearse(t).temp, "*", "data"))
	if len(data) != 1 {
		t.Fatalf("the rehearsal has the data directories %q", data)
	}
	wantAll(t, "the schedule", mustMuster(t, "backups", "list", "--json", "--data", data[0]), `"every": "off"`)
}

// TestSecondRehearsal: the directory of an earlier rehearsal, with its grant and unsent usage, does no harm.
func TestSecondRehearsal(t *testing.T) { // [TOOL-4]
	proof.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	for range 2 {
		r := rehearse(t, "--grant=1h")
		for _, next := range []string{"away", "back"} {
			if _, err := r.start(dir); err != nil { // the second time, the usage stays on disk
				t.Fatal(err)
			}
			r.step(next)
		}
		if got, want := r.step("status"), "active, 3 of 10000 uses"; got != want {
			t.Errorf("status is %q, want %q", got, want)
		}
	}
}

// TestRehearsalEnds: it serves on when its input is closed, and leaves no files behind.
func TestRehearsalEnds(t *testing.T) { // [TOOL-4]
	proof.Slow(t)
	t.Parallel()
	for name, end := range map[string]func(*rehearsal){
		"quit": func(r *rehearsal) {
			fmt.Fprint(r.in, "\nnonsense\n")
			r.line(`"nonsense" is no step`)
			fmt.Fprint(r.in, " Quit\r\n")
		},
		"signal": func(r *rehearsal) {
			r.in.Close()
			proof.Stays(t, "the server answers", 300*time.Millisecond, func() bool {
				_, err := client.Seats(t.Context(), client.SeatsOptions{LicenseKey: r.key})
				return err == nil
			})
			_ = r.process.Process.Signal(syscall.SIGTERM)
		},
	} {
		r := rehearse(t)
		end(r)
		err := r.process.Wait()
		if left, _ := os.ReadDir(r.temp); err != nil || len(left) > 0 {
			t.Errorf("after %s: %v, and the files %v", name, err, left)
		}
	}
}

func TestRehearsalFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--model lease":                      "is not a license model",
		"--model floating --charge-way scan": "a floating license is charged by",
		"--charge-way domain":                "choose another one",
		"--product a/b":                      "is not a product code",
		"--grant 0s":                         "--grant is from",
		"--http 127.0.0.1":                   "no address with a port",
	} {
		c := exec.Command(built(t), append([]string{"rehearse"}, words(flags)...)...)
		c.Stdin = strings.NewReader("quit\n")
		if out, _ := c.CombinedOutput(); c.ProcessState.ExitCode() != 2 || !bytes.Contains(out, []byte(want)) {
			t.Errorf("%s: %v, %s; want code 2 and %q", flags, c.ProcessState, out, want)
		}
	}
}
