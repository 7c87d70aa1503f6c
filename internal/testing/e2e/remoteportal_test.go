package e2e

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"muster/admin"
	"muster/cmd/muster/program"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

// visit opens the portal as another PC does that resolves each name to an address, and trusts the server's certificate.
// It returns the certificate's fingerprint.
func visit(access admin.RemoteAccess, url, address string) (status int, fingerprint string, err error) {
	pem, _ := os.ReadFile(access.Certificate)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", address) },
	}
	answer, err := (&http.Client{Transport: transport}).Get(url)
	if err != nil {
		return 0, "", err
	}
	defer answer.Body.Close()
	sum := sha256.Sum256(answer.TLS.PeerCertificates[0].Raw)
	return answer.StatusCode, strings.ReplaceAll(fmt.Sprintf("% x", sum), " ", ":"), nil
}

func TestPortalFromAnotherPC(t *testing.T) {
	proof.Slow(t)
	c, address := newCLI(t), freeport.Must(t)
	open := func(name string) (access admin.RemoteAccess) {
		t.Helper()
		r := c.ok([]string{"portal", "open", name, "--listen", address, "--json"})
		if err := json.Unmarshal([]byte(r.stdout), &access); err != nil {
			t.Fatal(err)
		}
		return access
	}
	reached := func(access admin.RemoteAccess) {
		t.Helper()
		if status, fingerprint, err := visit(access, access.URL, address); status != http.StatusOK || fingerprint != access.Fingerprint {
			t.Fatalf("%+v: status %d, fingerprint %s, %v", access, status, fingerprint, err)
		}
	}
	c.ok(words("portal show"), "only at its admin address")
	for _, name := range []string{"two words", "example.com/portal", "0.0.0.0", "*.example"} {
		c.fails(program.ExitFailed, "is no host name", "portal", "open", name, "--listen", address)
	}
	c.fails(program.ExitFailed, "expected host:port", words("portal open example.com:70000")...)

	_, port, _ := net.SplitHostPort(address)
	c.ok(words("portal open first.example --listen localhost:" + port)) // the same address, written in another way
	reached(open("192.0.2.7"))
	access := open("HTTPS://Licenses.Brandt.example/")
	reached(access)
	if status, _, _ := visit(access, access.URL+"/api/v1/server", address); status != http.StatusUnauthorized {
		t.Errorf("the API without a token: %d", status)
	}
	c.fails(program.ExitFailed, "choose another port", "portal", "open", "other.example", "--listen", c.p.Plane.Address)
	reached(access)
	c.stop()
	c.start()
	reached(access)
	c.ok(words("portal show"), "https://licenses.brandt.example:", access.Fingerprint)
	c.ok(words("audit list"), "server.portal")

	// A port that is taken at the start keeps no device from being served.
	c.stop()
	taken, err := freeport.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	c.start()
	c.ok(words("portal show"), "could not be opened for licenses.brandt.example")
	taken.Close()
	if again := open("licenses.brandt.example"); again.Fingerprint != access.Fingerprint {
		t.Errorf("the same name has got another certificate")
	}

	c.ok(words("portal close"))
	for range 2 {
		if _, _, err := visit(access, access.URL, address); err == nil || !strings.Contains(err.Error(), "refused") {
			t.Fatalf("a closed portal: %v", err)
		}
		c.stop()
		c.start()
	}
}
