package e2e

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"testing"

	"muster/admin"
	"muster/internal/testing/browsertest"
	"muster/server"
)

// browser is a real browser on the portal of a world.
type browser struct{ *browsertest.Browser }

func newBrowser(t *testing.T, w *world) *browser {
	t.Helper()
	return &browser{browsertest.New(t, ownKey(t, w), w.p.Plane.URL)}
}

// ownKey is the hash of the key in the certificate that a server made for itself,
// by which a browser trusts this one and no other; "" without TLS.
func ownKey(t *testing.T, w *world) string {
	t.Helper()
	if !w.config.AdminTLS {
		return ""
	}
	pair, err := tls.LoadX509KeyPair(w.p.Path(admin.CertFile), w.p.Path(server.CertKeyFile))
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(pair.Leaf.RawSubjectPublicKeyInfo)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// logIn logs in with an account.
func (b *browser) logIn(name, password string) {
	b.T.Helper()
	b.Open("login")
	b.Fill("#login-name", name)
	b.Fill("#login-password", password)
	b.Click("form[action=login] button")
	b.Holds(`document.querySelector(".shell")`)
}
