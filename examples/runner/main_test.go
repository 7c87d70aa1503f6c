//go:build unix

package main

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"muster/license"
	"muster/sdk/testserver"
)

// TestMain is the program itself in a child process.
func TestMain(m *testing.M) {
	if os.Getenv("AS_RUNNER") != "" {
		main()
	}
	os.Exit(m.Run())
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// job is a runner whose job says "running", and ends with the code that it reads.
type job struct {
	*exec.Cmd
	t      *testing.T
	input  io.Writer
	output *bufio.Reader
}

func startJob(t *testing.T, keys []string, wait string) *job {
	c := exec.CommandContext(t.Context(), os.Args[0], "-product", "Compiler", "-version", "3", "-dir", t.TempDir(),
		"-wait", wait, "sh", "-c", `echo running; read code; exit "$code"`)
	c.Env = append(keys, "AS_RUNNER=1", "PATH="+os.Getenv("PATH"))
	j := &job{c, t, must(c.StdinPipe()), bufio.NewReader(must(c.StdoutPipe()))}
	c.Stderr = c.Stdout
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	return j
}

func (j *job) says(want string) {
	j.t.Helper()
	if line, err := j.output.ReadString('\n'); !strings.Contains(line, want) {
		j.t.Fatalf("the runner says %q, want %q; %v", line, want, err)
	}
}

func (j *job) ends(want int) {
	j.t.Helper()
	if err := j.Wait(); j.ProcessState.ExitCode() != want {
		j.t.Errorf("the runner ends with %v, want the code %d", err, want)
	}
}

// TestJobsTakeTurns: three jobs and one seat. [WAIT-1]
func TestJobsTakeTurns(t *testing.T) {
	s := must(testserver.Start())
	defer s.Close()
	strict := license.Field{Name: "OveruseBudget", Value: "0"}
	key := must(s.License(testserver.Item("ci", "Compiler", "concurrent-device", "1", strict)))
	keys := []string{"LICENSE_KEY=" + key.String(), "VENDOR_KEY=" + s.VendorKey}
	first := startJob(t, keys, "10m")
	first.says("running")
	second := startJob(t, keys, "10m")
	second.says("position 1 in the queue")
	impatient := startJob(t, keys, "1s")
	impatient.says("position 2 in the queue")
	impatient.says("no seat came free within 1 s")
	impatient.ends(exitNoSeat)

	must(io.WriteString(first.input, "3\n"))
	first.ends(3)
	second.says("running")
	if err := second.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	second.says("the job was ended")
	second.ends(1)
	last := startJob(t, keys, "10m") // the signal has freed the seat
	must(io.WriteString(last.input, "0\n"))
	last.ends(0)
}
