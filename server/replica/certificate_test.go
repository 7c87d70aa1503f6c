package replica_test

import (
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/internal/certificate"
	"muster/internal/notices"
	"muster/internal/testing/proof"
	"muster/server"
)

// A single server whose certificate can't be read does not start. A node of a cluster does, for the others need it; it
// says what is wrong, and uses the certificate as soon as it can be read. [HA-11]
func TestNodeWithoutItsCertificate(t *testing.T) {
	t.Parallel()
	m := newMember(t, "a")
	m.start()
	proof.Until(t, "the single server serves", serves(m))
	m.end()
	dir := t.TempDir()
	with := m.config
	with.HTTP, with.HTTPCert, with.HTTPKey = "127.0.0.1:0", filepath.Join(dir, "c.pem"), filepath.Join(dir, "k.pem")
	if _, err := server.Open(with); err == nil || !strings.Contains(err.Error(), "files in PEM form that belong together") {
		t.Fatalf("a single server starts without its certificate: %v", err)
	}
	m.start()
	if err := m.begin(); err != nil {
		t.Fatal(err)
	}
	proof.Until(t, "it serves as a cluster of one", func() bool { return m.node().Replica != nil && serves(m)() })
	m.end()
	m.config = with
	m.start()
	proof.Until(t, "it serves without its certificate", serves(m))
	warns := func() bool {
		return strings.Contains(strings.Join(plane(m).Status(t.Context()).Problems, "\n"), "node a: no client can connect to the devices' HTTP port")
	}
	if !warns() {
		t.Errorf("problems %q", plane(m).Status(t.Context()).Problems)
	}
	own := certificate.Config{Cert: with.HTTPCert, Key: with.HTTPKey, Own: true, Now: func() int64 { return time.Now().UnixNano() }, Log: with.Log, Notices: notices.New(with.Log)}
	if _, _, err := own.TLS(); err != nil { // it makes the files
		t.Fatal(err)
	}
	proof.Until(t, "devices can connect by HTTPS", func() bool {
		c, err := tls.Dial("tcp", m.node().HTTP.Addr().String(), &tls.Config{InsecureSkipVerify: true})
		return err == nil && c.Close() == nil
	})
	if warns() {
		t.Error("it still warns")
	}
}
