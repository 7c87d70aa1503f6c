package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"muster/internal/testing/proof"
	"muster/internal/web"
)

// customerTable writes a table of about this size, and returns its path.
func customerTable(t *testing.T, bytes int) string {
	table := []byte("name,organization,note\n")
	for i := 0; len(table) < bytes; i++ {
		table = fmt.Appendf(table, "Customer %d,C%d,%s\n", i, i, strings.Repeat("x", 990))
	}
	path := filepath.Join(t.TempDir(), "customers.csv")
	must(t, os.WriteFile(path, table, 0o600))
	return path
}

func importCommand(t *testing.T, data, table string) *exec.Cmd {
	self, err := os.Executable()
	must(t, err)
	c := exec.CommandContext(t.Context(), self, "customer", "import", table, "--yes", "--data", data)
	c.Env = append(os.Environ(), asProgram+"=1")
	return c
}

func TestParallelImports(t *testing.T) { // [OPS-6]
	proof.Slow(t)
	for protocol, flags := range map[string][]string{"HTTP/1.1": nil, "HTTP/2": {"--tls"}} {
		data, table := filepath.Join(t.TempDir(), "data"), customerTable(t, 900_000)
		startProcess(t, data, flags...)
		var imports sync.WaitGroup
		for range 14 {
			c := importCommand(t, data, table)
			imports.Go(func() {
				if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), "imported: ") {
					t.Errorf("%s: %v: %s", protocol, err, out)
				}
			})
		}
		imports.Wait()
	}
}

// stallUpload begins an upload, and leaves it unfinished until the connection is closed.
func (p *process) stallUpload(t *testing.T) net.Conn {
	const sent = 15 << 20 // more than the sockets buffer, so the server has begun to read
	c, err := net.Dial("tcp", strings.TrimPrefix(p.staff, "http://"))
	must(t, err)
	t.Cleanup(func() { c.Close() })
	_, err = fmt.Fprintf(c, "POST /api/v1/customer-import HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n"+
		"Content-Type: text/csv\r\nContent-Length: %d\r\n\r\n%s", p.token, sent+1, make([]byte, sent))
	must(t, err)
	return c
}

func TestCommandSaysWhyItWaits(t *testing.T) {
	proof.Slow(t)
	data := filepath.Join(t.TempDir(), "data")
	stalled := startProcess(t, data).stallUpload(t)
	c := importCommand(t, data, customerTable(t, 9<<20))
	stderr, err := c.StderrPipe()
	must(t, err)
	must(t, c.Start())
	notice, _ := bufio.NewReader(stderr).ReadString('\n')
	stalled.Close()
	rest, _ := io.ReadAll(stderr)
	if err := c.Wait(); err != nil || !strings.Contains(notice, "busy with uploads of yours; waiting") {
		t.Errorf("got %v after %q, want a notice and success", err, notice+string(rest))
	}
}

func TestShopWaitsForBusyServer(t *testing.T) {
	proof.Slow(t)
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("Python is not installed: the shop's script is not tested (Debian: apt-get install python3)")
	}
	p := startProcess(t, filepath.Join(t.TempDir(), "data"))
	c := exec.Command(python, "-B", "../../examples/shop/paid_order.py", "--refund", "A-1")
	c.Env = append(os.Environ(), "MUSTER_VENDOR_URL="+busyOnce(t, p.staff), "MUSTER_VENDOR_TOKEN="+p.token)
	out, _ := c.CombinedOutput()
	if want := "the server is busy; waiting\norder A-1: 0 licenses have"; !strings.HasPrefix(string(out), want) {
		t.Errorf("got %q, want %q", out, want)
	}
}

// busyOnce starts a proxy that refuses the first request, and returns its address.
func busyOnce(t *testing.T, server string) string {
	target, err := url.Parse(server)
	must(t, err)
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			web.Refuse(http.StatusServiceUnavailable, "busy", "the server is busy; try again").Write(w)
			return
		}
		httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}
