package released

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
)

// With the Java SDK of 0.3.0-pre2, each process had its own credit. Today's sends the usage of all, once. [SCAN-4]
func TestJavaSendsUsageOfAllCredits(t *testing.T) {
	proof.Long(t)
	java, native := javaDriver(t), nativeDriver(t, license.Release3)
	s := scanServer(t, todays(t), license.Field{Name: "Credit", Value: "50"})
	const processes = 26 // 24 get a folder of their own, and the others share one
	var running []*sdkProcess
	for range processes {
		old := s.openSDK(t, native)
		old.do(t, "checkIn", "add", "send")
		running = append(running, old)
	}
	for _, old := range running {
		old.do(t, "add", "close")
	}
	if got := s.scans(t); got != processes {
		t.Fatalf("before the upgrade the server has %d scans, want %d", got, processes)
	}
	for run := 1; run <= 2; run++ {
		s.openSDK(t, java).do(t, "checkIn", "send", "release", "close")
		if got := s.scans(t); got != 2*processes {
			t.Errorf("after run %d the server has %d scans, want %d", run, got, 2*processes)
		}
	}
}

// nativeDriver builds the code of a release's native library, which wrote all files of its Java SDK, as a driver of
// sdk/conformance. It returns the command line.
func nativeDriver(t *testing.T, r license.Release) string {
	t.Helper()
	tree, dir := t.TempDir(), t.TempDir()
	if err := export(commitOf(r), tree); err != nil {
		t.Skip(err)
	}
	if err := buildIn(dir, tree, "-trimpath", "./sdk/conformance/driver"); err != nil {
		t.Fatal(err)
	}
	return "'" + filepath.Join(dir, "driver") + "'"
}

// javaDriver builds today's Java SDK, and returns the command line of its driver. It builds a copy, because other tests
// may run Maven at the same time.
func javaDriver(t *testing.T) string {
	t.Helper()
	for _, tool := range []string{"javac", "mvn"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("it needs a JDK and Maven")
		}
	}
	const script = `tar -c --exclude=target sdk/java internal/build/VERSION LICENSE.txt | tar -x -C "$0" &&
		"$0/sdk/java/driver.sh" "$0/driver"`
	build := exec.CommandContext(t.Context(), "sh", "-c", script, t.TempDir())
	build.Dir, build.Stderr = todaysTree, os.Stderr
	line, err := build.Output()
	if err != nil {
		t.Fatalf("building the Java SDK: %v", err)
	}
	return string(line)
}

// sdkProcess is a running driver.
type sdkProcess struct {
	questions io.Writer
	answers   *json.Decoder
}

// openSDK starts a driver for the time of the test. All drivers of a server share one directory.
func (s *server) openSDK(t *testing.T, line string) *sdkProcess {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "exec "+line)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	p := &sdkProcess{in, json.NewDecoder(out)}
	p.ask(t, map[string]any{
		"op": "open", "directory": filepath.Join(s.Dir, "device"), "licenseKey": s.Key,
		"vendorKey": string(read(t, s.VendorKey())), "product": "scan", "chargeWay": "scan", "modules": "QR",
	})
	return p
}

// do runs operations of the driver; "add" counts one scan.
func (p *sdkProcess) do(t *testing.T, operations ...string) {
	t.Helper()
	for _, op := range operations {
		p.ask(t, map[string]any{"op": op, "module": "QR", "count": 1})
	}
}

func (p *sdkProcess) ask(t *testing.T, question map[string]any) {
	t.Helper()
	if err := json.NewEncoder(p.questions).Encode(question); err != nil {
		t.Fatal(err)
	}
	var answer map[string]any
	if err := p.answers.Decode(&answer); err != nil || answer["error"] != nil {
		t.Fatalf("%s: got %v, %v; want success", question["op"], answer, err)
	}
}
