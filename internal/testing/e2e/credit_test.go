package e2e

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/bench"
	"muster/internal/testing/proof"
	"muster/license"
)

// application is a process of an application: the driver of the Go SDK.
type application struct {
	t       *testing.T
	process *exec.Cmd
	in      io.Writer
	out     *bufio.Scanner
}

func startApplication(t *testing.T, program string) *application {
	t.Helper()
	a := &application{t: t, process: exec.Command(program)}
	in, err := a.process.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := a.process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	a.in, a.out = in, bufio.NewScanner(out)
	if err := a.process.Start(); err != nil {
		t.Fatal(err)
	}
	return a
}

// do sends a command to the application, and returns the code of its error, or "".
func (a *application) do(question map[string]any) (code string) {
	a.t.Helper()
	text, err := json.Marshal(question)
	if err != nil {
		a.t.Fatal(err)
	}
	if _, err := a.in.Write(append(text, '\n')); err != nil {
		a.t.Fatal(err)
	}
	var answer struct{ Error string }
	if !a.out.Scan() || json.Unmarshal(a.out.Bytes(), &answer) != nil {
		a.t.Fatalf("%v was answered %q", question["op"], a.out.Text())
	}
	return answer.Error
}

// A customer uses scans, deletes the application's directory before they are sent, and does so
// again. Without the term Credit that costs nothing; with it, he has what he paid for. [SCAN-4]
func TestDeletedUsage(t *testing.T) {
	proof.Slow(t)
	program := filepath.Join(t.TempDir(), "application")
	if out, err := exec.Command("go", "build", "-o", program, "muster/sdk/conformance/driver").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	for _, test := range []struct {
		credit             string
		used, notToBeFound int
	}{{"", 600, 600}, {"50", 100, 0}} {
		scans := item("scans", "scan", "100")
		if test.credit != "" {
			scans = append(scans, license.Field{Name: "Credit", Value: test.credit})
		}
		server, err := bench.StartServer(t.Context(), bench.ServerOptions{
			Binary: built(t), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Items: [][]license.Field{scans},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { server.Kill(); <-server.Ended() }()
		vendorKey, err := os.ReadFile(server.VendorKey())
		if err != nil {
			t.Fatal(err)
		}
		used := 0
		for range 6 {
			dir := filepath.Join(t.TempDir(), "scanner-data")
			a := startApplication(t, program)
			a.do(map[string]any{"op": "open", "directory": dir, "licenseKey": server.Key, "vendorKey": string(vendorKey), "product": "DBR", "version": 11})
			a.do(map[string]any{"op": "checkIn"})
			for range 10 {
				if a.do(map[string]any{"op": "add", "module": "QR", "count": 10}) == "" {
					used += 10
				}
			}
			if err := a.process.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = a.process.Wait() // it was killed
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		}
		counted, err := server.Counts(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		u := counted[0].Usage
		if lost := used - int(u.Uses+u.SetAside); used != test.used || lost != test.notToBeFound {
			t.Errorf("credit %q: %d scans were done, of which the server knows nothing of %d; want %d and %d", test.credit, used, lost, test.used, test.notToBeFound)
		}
	}
}
