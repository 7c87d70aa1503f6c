package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"muster/admin"
	"muster/client"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
)

// proxyBlocks are the configurations for a proxy in docs/install/proxy-and-tls.md.
func proxyBlocks(t *testing.T, proxy string, want int) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/install/proxy-and-tls.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range regexp.MustCompile("(?s)```"+proxy+"\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, block[1])
	}
	if len(blocks) != want {
		t.Fatalf("%d configurations for %s in docs/install/proxy-and-tls.md, want %d", len(blocks), proxy, want)
	}
	return blocks
}

// startNginx runs a real nginx before a world, with the documented configuration.
func startNginx(w *world) (web, device string) {
	t := w.t
	path, err := exec.LookPath("nginx")
	if err != nil && os.Getenv("MUSTER_NGINX") == "required" {
		t.Fatal("no nginx is installed, and MUSTER_NGINX=required")
	}
	const module = "/usr/lib/nginx/modules/ngx_stream_module.so"
	if _, missing := os.Stat(module); missing != nil || err != nil {
		t.Skip("no nginx with its stream module is installed (Debian: apt-get install nginx libnginx-mod-stream)")
	}
	blocks := proxyBlocks(t, "nginx", 3)
	web, device = freeport.Must(t), freeport.Must(t)
	locations := strings.NewReplacer("http://127.0.0.1:48080", w.p.Plane.URL, "10.0.0.7:4880", w.p.HTTP.Addr().String()).Replace(blocks[0] + blocks[1])
	stream := strings.Replace(strings.Replace(blocks[2], "10.0.0.7:4808", w.p.Port.Addr().String(), 1), "listen 4808", "listen "+device, 1)
	dir := t.TempDir()
	config := fmt.Sprintf("load_module %s;\ndaemon off; master_process off; pid %[2]s/pid; error_log stderr error;\nevents {}\n"+
		"http { access_log off; client_body_temp_path %[2]s/a; proxy_temp_path %[2]s/b; fastcgi_temp_path %[2]s/c; uwsgi_temp_path %[2]s/d; scgi_temp_path %[2]s/e;\n"+
		"server { listen %[3]s;\n%[4]s}\n}\n%[5]s", module, dir, web, locations, stream)
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "-p", dir, "-e", "stderr", "-c", file)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	awaitPort(t, web)
	return web, device
}

// awaitPort waits until a program listens.
func awaitPort(t *testing.T, addr string) {
	t.Helper()
	proof.Until(t, "something listens on "+addr, func() bool {
		c, err := net.Dial("tcp", addr)
		return err == nil && c.Close() == nil
	})
}

// What docs/install/proxy-and-tls.md says works with Debian's nginx: the portal and API below a
// path, metrics that need a token, and devices by HTTP and by TCP.
func TestNginx(t *testing.T) {
	w := newHTTPWorld(t)
	key := w.importItems(terms("scans", "DBR", "scan", "100", 100))
	web, device := startNginx(w)
	token, err := readSecret(w.p.Path(admin.TokenFile))
	if err != nil {
		t.Fatal(err)
	}
	get := func(path, token string) (*http.Response, string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+web+"/dls"+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		if token != "" {
			r.Header.Set("Authorization", "Bearer "+token)
		}
		answer, err := noRedirects.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer, string(body)
	}
	if answer, _ := get("/", ""); answer.StatusCode != http.StatusSeeOther || answer.Header.Get("Location") != "./setup" {
		t.Errorf("the portal: %s, to %q", answer.Status, answer.Header.Get("Location"))
	}
	if answer, body := get("/setup", ""); answer.StatusCode != http.StatusOK || !strings.Contains(body, `<base href="./">`) {
		t.Errorf("a page: %s %s", answer.Status, body)
	}
	if answer, body := get("/api/v1/items", token); answer.StatusCode != http.StatusOK || !strings.Contains(body, "scans") {
		t.Errorf("the API: %s %s", answer.Status, body)
	}
	if answer, _ := get("/metrics", ""); answer.StatusCode != http.StatusUnauthorized {
		t.Errorf("metrics without a token: %s", answer.Status)
	}
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for _, by := range []license.Address{{Transport: "tcp", HostPort: device}, {Transport: "http", HostPort: web, Path: "/devices"}} {
		by.HandshakeKey = parsed.Addresses[0].HandshakeKey
		parsed.Addresses[0] = by
		c := w.client(parsed.String(), client.State{})
		if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11}); err != nil {
			t.Errorf("a device by the proxy, %s: %v", by.Transport, err)
		}
	}
}
