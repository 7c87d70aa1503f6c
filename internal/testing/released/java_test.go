package released

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"muster/internal/testing/proof"
	"muster/license"
)

// Several Java processes have each sent one scan, and left another one. Today's Java SDK sends these, once and as the
// same device. In 0.3.0-pre2, each of 26 processes had its own credit. [SCAN-4]
func TestJavaSendsStoredUsage(t *testing.T) {
	proof.Long(t)
	java := javaDriver(t, todaysTree)
	withEach(t, "java.tar.gz", func(t *testing.T, r release) {
		s := serverOn(unpack(t, r.file("java.tar.gz")))
		s.start(t, shifted(t))
		want := 2 * s.scans(t)
		for run := 1; run <= 2; run++ {
			s.openSDK(t, java).do(t, "checkIn", "send", "release", "close")
			var list struct{ Devices []struct{} }
			s.port(t).asMachine(t).must(t, "GET", "devices", "", &list)
			if got := s.scans(t); got != want || got == 0 || len(list.Devices) != 1 {
				t.Errorf("after run %d the server has %d scans and %d devices, want %d and 1", run, got, len(list.Devices), want)
			}
		}
	})
}

// recordJava keeps a server together with the directory of a Java application.
func recordJava(t *testing.T, p programs, driver string, r release) {
	t.Helper()
	s := scanServer(t, p, license.Field{Name: "Credit", Value: "50"})
	running := make([]*sdkProcess, 3)
	for i := range running {
		running[i] = s.openSDK(t, driver)
		running[i].do(t, "checkIn", "add", "send")
	}
	for _, process := range running {
		process.do(t, "add", "close")
	}
	if got := s.scans(t); got != uint64(len(running)) {
		t.Fatalf("the server has %d scans, want %d", got, len(running))
	}
	check(t, s.Stop(time.Minute))
	pack(t, s.Dir, r.file("java.tar.gz"))
}

// javaDriver builds the Java SDK of a source tree, and returns the command line of its driver for sdk/conformance. It
// builds a copy, because other tests may run Maven at the same time.
func javaDriver(t *testing.T, tree string) string {
	t.Helper()
	for _, tool := range []string{"javac", "mvn"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("it needs a JDK and Maven")
		}
	}
	const script = `tar -c --exclude=target sdk/java internal/build/VERSION LICENSE.txt | tar -x -C "$0" &&
		"$0/sdk/java/driver.sh" "$0/driver"`
	build := exec.CommandContext(t.Context(), "sh", "-c", script, t.TempDir())
	build.Dir, build.Stderr = tree, os.Stderr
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
