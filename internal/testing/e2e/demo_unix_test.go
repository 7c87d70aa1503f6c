//go:build unix

package e2e

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/internal/testing/proof"
	"muster/license"
)

// The demo goes on while connections to killed nodes break, which also raises SIGPIPE. It ends
// when its reader stops, with the server that it has started.
func TestDemoAndBrokenPipes(t *testing.T) {
	proof.Slow(t)
	for name, stops := range map[string]bool{"a broken connection": false, "a reader that stops": true} {
		t.Run(name, func(t *testing.T) {
			args := []string{"demo", "--devices", "20", "--rate", "100"}
			if !stops {
				args = append(args, "--duration", "3s")
			}
			cmd := exec.CommandContext(t.Context(), built(t), args...)
			out, err := cmd.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			text, said := bufio.NewReader(out), ""
			for !strings.HasPrefix(said, "process") {
				if said, err = text.ReadString('\n'); err != nil {
					t.Fatal(err)
				}
			}
			if stops {
				if err := out.Close(); err != nil {
					t.Fatal(err)
				}
			} else {
				if err := cmd.Process.Signal(syscall.SIGPIPE); err != nil {
					t.Fatal(err)
				}
				var rest strings.Builder
				if _, err := text.WriteTo(&rest); err != nil {
					t.Fatal(err)
				}
				if !strings.Contains(rest.String(), "requests/s") || !strings.Contains(rest.String(), "both sides agree") {
					t.Errorf("the demo ended early: %s", rest.String())
				}
				if strings.Contains(rest.String(), "\r") {
					t.Errorf("lines are written over each other in a pipe: %q", rest.String())
				}
			}
			if err := cmd.Wait(); err != nil && !stops {
				t.Error(err)
			}
			pid := strings.TrimSpace(strings.TrimPrefix(said, "process"))
			if exec.Command("kill", "-0", pid).Run() == nil {
				t.Errorf("the demo's server %s still runs", pid)
			}
		})
	}
}

// Ctrl-C while the devices of the demo check in is no fault.
func TestDemoStoppedEarly(t *testing.T) {
	proof.Slow(t)
	cmd := exec.CommandContext(t.Context(), built(t), "demo", "--devices", "100000")
	var faults strings.Builder
	cmd.Stderr = &faults
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, err = out.Read(make([]byte, 1))
	err = errors.Join(err, cmd.Process.Signal(syscall.SIGINT))
	rest, _ := io.ReadAll(out)
	if err = errors.Join(err, cmd.Wait()); err != nil || strings.Contains(faults.String(), "muster:") {
		t.Errorf("%v: %s%s", err, rest, &faults)
	}
}

// A visitor who frees a seat in the portal has done nothing wrong, although the counts differ then.
func TestDemoAllowsChanges(t *testing.T) {
	proof.Long(t)
	d := startDemo(t, "--devices", "20", "--rate", "0.01")
	var holders admin.SeatHolders
	d.get("items/100001/seats/seats", &holders)
	d.waitForStatus()
	if r := runAPI(t, "", "device", "free-seat", holders.Longest[0].Device.String(), "100001/seats", "--data", d.facts["data"]); r.code != 0 {
		t.Fatal(r.stderr)
	}
	if rest, err := d.interrupt(); err != nil || !strings.Contains(rest, "differs") || !strings.Contains(rest, "your changes") {
		t.Errorf("got %v, want a difference that is explained:\n%s", err, rest)
	}
}

// A new session password stops the scanners, and the demo goes on. A closed terminal ends it, with its server.
func TestDemoOutlivesItsScanners(t *testing.T) {
	proof.Long(t)
	d := startDemo(t, "--devices", "20")
	d.waitForStatus()
	if r := runAPI(t, "a new one", "project", "edit", "200001-100001", "--password", "-", "--yes", "--data", d.facts["data"]); r.code != 0 {
		t.Fatal(r.stderr)
	}
	for !strings.Contains(d.line(), "The portal stays open") {
	}
	followLink(t, d.facts["portal"])
	if err := errors.Join(d.cmd.Process.Signal(syscall.SIGHUP), d.cmd.Wait()); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(d.facts["data"]); err == nil || exec.Command("kill", "-0", d.facts["process"]).Run() == nil {
		t.Errorf("the demo has left its server or its data: %v", d.facts)
	}
}

// Use that the simulated devices don't know of is a difference, and the demo fails.
func TestDemoFindsDifference(t *testing.T) {
	proof.Long(t)
	d := startDemo(t, "--devices", "20")
	ring, key := &license.KeyRing{}, readFile(t, filepath.Join(filepath.Dir(d.facts["data"]), "vendor.pub"))
	public, err := license.ParsePublicKey([]byte(key))
	if err = errors.Join(err, ring.Add(public)); err != nil {
		t.Fatal(err)
	}
	own, err := client.New(client.Options{LicenseKey: d.facts["license key"], Vendor: ring})
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	if _, err := own.CheckIn(t.Context(), client.Use{Product: "DemoReader"}); err != nil {
		t.Fatal(err)
	}
	d.waitForStatus()
	if rest, err := d.interrupt(); err == nil || !strings.Contains(rest, "differs") || strings.Contains(rest, "both sides agree") {
		t.Errorf("got %v, want a failure with a difference:\n%s", err, rest)
	}
}

// The vendor has customers and a login link. Ctrl-C reaches all processes of the terminal, and the statement comes
// all the same.
func TestDemoWithVendor(t *testing.T) {
	proof.Long(t)
	builtVendor(t)
	d := startDemo(t, "--vendor", "--devices", "20")
	page := followLink(t, d.facts["vendor staff"])
	wantAll(t, "the vendor's customers", page("customers"), "This is a demo", "Riverside Logistics", "Alpine Freight")
	wantAll(t, "the vendor's usage", page("usage"), "Route Planner", "quota reached")
	wantAll(t, "the vendor's hosts", page("hosts"), "host1", "serving")
	wantNoBackups(t, page("settings/backup"))
	cookies, _ := cookiejar.New(nil)
	answer, err := (&http.Client{Jar: cookies}).Get(d.facts["buyer's page"])
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	buyer, _ := io.ReadAll(answer.Body)
	wantAll(t, "the buyer's page", string(buyer), "Maria Rossi", "Old desktop", "<strong>2</strong> of 2 devices in use")
	d.waitForStatus()
	rest, err := d.interrupt()
	if err != nil {
		t.Error(err)
	}
	wantAll(t, "the end", rest, "both sides agree", "the vendor reads", "Delivery notes     page")
}

// The demo prints the processes of its nodes, so a visitor may kill the leader before the demo does.
func TestDemoClusterLosesLeaderEarly(t *testing.T) {
	proof.Long(t)
	d := launchDemo(t, "--nodes", "3", "--devices", "20", "--duration", "3s") // it ends before its own first kill
	d.line()
	_, leader, _ := strings.Cut(strings.TrimSpace(d.line()), "process ")
	for !strings.Contains(d.line(), "have checked in") {
	}
	if err := exec.Command("kill", "-9", leader).Run(); err != nil {
		t.Fatal(err)
	}
	rest, _ := io.ReadAll(d.out)
	if err := d.cmd.Wait(); err != nil || !strings.Contains(string(rest), "both sides agree") {
		t.Errorf("got %v, want equal counts:\n%s", err, rest)
	}
}

// interrupt signals the demo's process group, as Ctrl-C does, and returns what the demo prints then.
func (d *runningDemo) interrupt() (string, error) {
	err := syscall.Kill(-d.cmd.Process.Pid, syscall.SIGINT)
	rest, _ := io.ReadAll(d.out)
	return string(rest), errors.Join(err, d.cmd.Wait())
}

func inOwnGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }
