package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/cmd/muster/program"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/server"
)

// selfSigned makes a certificate for loopback and some hosts.
func selfSigned(t *testing.T, certPath, keyPath string, hosts ...string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		DNSNames: hosts,
	}
	if len(hosts) == 0 {
		template.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for path, block := range map[string]*pem.Block{certPath: {Type: "CERTIFICATE", Bytes: der}, keyPath: {Type: "PRIVATE KEY", Bytes: private}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// readSecret reads a file with a secret of a server.
func readSecret(path string) (string, error) {
	data, err := os.ReadFile(path)
	return strings.TrimSpace(string(data)), err
}

// The admin plane under TLS. Only the CLI on the same machine trusts the server's own
// certificate. The operator's certificate is read again when it changes.
func TestAdminTLS(t *testing.T) { // [OPS-2]
	proof.Slow(t)
	c := newCLI(t)
	c.stop()
	c.config.AdminTLS = true
	c.start()
	if !strings.HasPrefix(c.p.Plane.URL, "https://127.0.0.1:") {
		t.Fatalf("url %s", c.p.Plane.URL)
	}
	c.ok(words("status"), "serving")
	token := c.p.Path(admin.TokenFile)
	secret, err := readSecret(token)
	if err != nil {
		t.Fatal(err)
	}
	failsAPI(t, program.ExitFailed, "is not trusted", "status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret))
	c.ok([]string{"status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret), "--ca", c.p.Path(admin.CertFile)}, "serving")
	other := filepath.Join(t.TempDir(), "other.crt")
	selfSigned(t, other, other+".key")
	failsAPI(t, program.ExitFailed, "is not trusted", "status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret), "--ca", other)
	failsAPI(t, program.ExitUsage, "there is no certificate in it", "status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret), "--ca", token)
	c.logged(`level=WARN msg="a client of the admin port could not agree on TLS; let it trust the certificate.*bad certificate`)
	first := c.p.Fingerprint
	c.stop()
	c.start()
	if c.p.Fingerprint != first || len(first) != 95 {
		t.Errorf("the fingerprint after a restart: %s, before: %s", c.p.Fingerprint, first)
	}

	// Renewed, and for people elsewhere with a copy of the one before still trusted.
	copied := filepath.Join(t.TempDir(), "admin.crt")
	text, err := os.ReadFile(c.p.Path(admin.CertFile))
	if err == nil {
		err = os.WriteFile(copied, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.stop()
	c.config.Now = func() int64 { return time.Now().AddDate(2, 0, 1).UnixNano() }
	c.start()
	if c.p.Fingerprint == first {
		t.Error("the certificate was not renewed")
	}
	c.ok(words("status"), "serving")
	c.ok([]string{"status", "--url", c.p.Plane.URL, "--token", secretFile(t, secret), "--ca", copied}, "serving")

	// The operator's own files.
	c.stop()
	dir := t.TempDir()
	c.config.AdminCert, c.config.AdminKey = filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	renew := func() {
		t.Helper()
		selfSigned(t, c.config.AdminCert, c.config.AdminKey, "licenses.example.com")
	}
	renew()
	c.start()
	shown := func() string {
		t.Helper()
		conn, err := tls.Dial("tcp", strings.TrimPrefix(c.p.Plane.URL, "https://"), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		sum := sha256.Sum256(conn.ConnectionState().PeerCertificates[0].Raw)
		return strings.ReplaceAll(fmt.Sprintf("% x", sum), " ", ":")
	}
	c.ok(words("status"), "serving") // though the certificate has another name than this machine
	before := shown()
	if before != c.p.Fingerprint || before == first {
		t.Errorf("certificate %s, announced %s", before, c.p.Fingerprint)
	}
	if err := os.WriteFile(c.config.AdminKey, []byte("half written"), 0o600); err != nil {
		t.Fatal(err)
	}
	proof.Until(t, "the log tells of the certificate that is half written", func() bool {
		if shown() != before {
			t.Fatal("a certificate that is half written is used")
		}
		return strings.Contains(c.log.String(), "can't be read; the one before stays in use: put files")
	})
	renew()
	proof.Until(t, "the renewed certificate is used", func() bool { return shown() != before })
}

func TestAdminTLSFaults(t *testing.T) {
	w := newWorld(t)
	w.stop()
	w.config.AdminCert, w.config.AdminKey = filepath.Join(t.TempDir(), "none.crt"), filepath.Join(w.config.Data, admin.TokenFile)
	if _, err := freeport.Retry(server.Open, w.config); err == nil || !strings.Contains(err.Error(), "none.crt") {
		t.Errorf("a certificate that is not there: %v", err)
	}
	w.config.AdminCert, w.config.AdminKey = "", ""
	w.start()
}
