//go:build unix

package e2e

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

// The link that the demo prints logs in to its portal.
func TestDemoPrintsLoginLink(t *testing.T) {
	cmd := exec.Command(built(t), "demo", "--devices", "20", "--rate", "100")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = out.Close(), cmd.Wait() }() // the demo ends with its reader
	lines := bufio.NewScanner(out)
	for lines.Scan() && lines.Text() != "" && !strings.HasPrefix(lines.Text(), "portal") {
	}
	page, link, found := strings.Cut(strings.TrimSpace(strings.TrimPrefix(lines.Text(), "portal")), "?link=")
	if !found {
		t.Fatal("the demo prints no link")
	}
	answer, err := noRedirects.PostForm(page, url.Values{"link": {link}})
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusSeeOther || len(answer.Cookies()) == 0 {
		t.Errorf("the link gives status %d and %d cookies", answer.StatusCode, len(answer.Cookies()))
	}
}

// The demo goes on while connections to killed nodes break, which also raises SIGPIPE. It ends
// when its reader stops, with the server that it has started.
func TestDemoAndBrokenPipes(t *testing.T) {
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
