package e2e

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/client"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
	"muster/server"
)

// proxyHost is where HAProxy connects from, so that a device's own address is another.
const proxyHost = "127.0.0.5"

// runHAProxy runs a real HAProxy that listens at addr.
func runHAProxy(t *testing.T, addr, config string) {
	t.Helper()
	path, err := exec.LookPath("haproxy")
	if err != nil && os.Getenv("MUSTER_HAPROXY") == "required" {
		t.Fatal("no haproxy is installed, and MUSTER_HAPROXY=required")
	}
	if err != nil {
		t.Skip("no haproxy is installed (Debian: apt-get install haproxy)")
	}
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "-db", "-f", file)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	awaitPort(t, addr)
}

// startHAProxy has HAProxy forward the device port, with the configuration of
// docs/install/proxy-and-tls.md but for the header that it sends.
func startHAProxy(w *world, header string) (device string) {
	config := proxyBlocks(w.t, "haproxy", 2)[1]
	if !strings.Contains(config, " send-proxy-v2 ") {
		w.t.Fatal("docs/install/proxy-and-tls.md sends no header")
	}
	device = freeport.Must(w.t)
	runHAProxy(w.t, device, strings.NewReplacer(":4808\n", device+"\n", "10.0.0.7:4808", w.p.Port.Addr().String()+" source "+proxyHost, "send-proxy-v2", header).Replace(config))
	return device
}

// What docs/install/proxy-and-tls.md says of HAProxy works with Debian's: the server knows devices
// by their own addresses, and takes a proxy's word alone.
func TestHAProxy(t *testing.T) {
	proof.Slow(t)
	w := newWorld(t)
	w.stop()
	w.config.Guards.ProxiedFrom = []netip.Prefix{netip.MustParsePrefix(proxyHost + "/32")}
	w.start()
	key := w.importItems(item("scans", "scan", "100", license.Field{Name: "Networks", Value: "127.0.0.1/32"}))
	parsed, err := license.ParseLicenseKey(key)
	if err != nil {
		t.Fatal(err)
	}
	checkIn := func(addr string) error {
		parsed.Addresses[0].HostPort = addr
		_, err := w.client(parsed.String(), client.State{}).CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11})
		return err
	}
	front := w.p.Port.Addr().String()
	if err := checkIn(front); err != nil {
		t.Errorf("a device that comes straight: %v", err)
	}
	if err := checkIn(startHAProxy(w, "send-proxy-v2")); err != nil {
		t.Errorf("a device behind the proxy: %v", err)
	}
	for _, header := range []string{"send-proxy", ""} {
		before := w.p.Service.Stats.Malformed.Load()
		parsed.Addresses[0].HostPort = startHAProxy(w, header)
		if c, err := client.Dial(t.Context(), parsed, protocol.UUID{}, client.Ticket{}); err == nil {
			c.Close()
			t.Errorf("a proxy with the header %q is served", header)
		}
		if w.p.Service.Stats.Malformed.Load() == before {
			t.Errorf("the header %q is not counted as malformed", header)
		}
	}
	header := append([]byte("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c"), 127, 0, 0, 1, 127, 0, 0, 1, 0, 1, 0, 2)
	if back := exchangeRaw(t, front, header); len(back) > 0 && string(back) != string(protocol.AppendReject(nil, protocol.RejectMalformed)) {
		t.Errorf("a header of somebody who is no proxy is answered %x", back)
	}

	// Unless the proxy is named it needs no header, and stands for its devices.
	w.stop()
	w.config.Guards.ProxiedFrom = nil
	w.start()
	var refused *client.Error
	if err := checkIn(startHAProxy(w, "")); !errors.As(err, &refused) || refused.Code != protocol.Expired {
		t.Errorf("a device whose address is the proxy's: %v, want 111", err)
	}
}

// Pages post by HTTPS to HAProxy, and the server knows them by their own addresses: with the
// setting for that port, and without it by that of the device port. [WEB-1]
func TestHAProxyForPages(t *testing.T) {
	proof.Slow(t)
	proxy := []netip.Prefix{netip.MustParsePrefix(proxyHost + "/32")}
	t.Run("http-proxied-from", func(t *testing.T) { postByHAProxy(t, func(c *server.Config) { c.HTTPProxies = proxy }) })
	t.Run("proxied-from", func(t *testing.T) { postByHAProxy(t, func(c *server.Config) { c.Guards.ProxiedFrom = proxy }) })
}

func postByHAProxy(t *testing.T, trust func(*server.Config)) {
	w := newWorld(t)
	w.stop()
	w.config.HTTP = "127.0.0.1:0"
	trust(&w.config)
	w.start()
	key, err := license.ParseLicenseKey(w.importItems(item("scans", "scan", "100", license.Field{Name: "Networks", Value: "127.0.0.1/32"})))
	if err != nil {
		t.Fatal(err)
	}
	secure := httptest.NewTLSServer(nil) // for its certificate
	defer secure.Close()
	private, err := x509.MarshalPKCS8PrivateKey(secure.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := filepath.Join(t.TempDir(), "certificate.pem")
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	if err := os.WriteFile(certificate, text, 0o600); err != nil {
		t.Fatal(err)
	}
	addr := freeport.Must(t)
	runHAProxy(t, addr, strings.NewReplacer(":443 ", addr+" ", "/etc/haproxy/licenses.pem", certificate, "10.0.0.7:4880", w.p.HTTP.Addr().String()+" source "+proxyHost).Replace(proxyBlocks(t, "haproxy", 2)[0]))
	key.Addresses[0].Transport, key.Addresses[0].HostPort = "https", addr
	c, err := client.New(client.Options{LicenseKey: key.String(), Vendor: w.ring, HTTP: secure.Client()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.CheckIn(t.Context(), client.Use{Product: "DBR", Version: 11}); err != nil {
		t.Error(err)
	}
}
