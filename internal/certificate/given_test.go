package certificate

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/internal/notices"
)

// authority is a certificate with its key, which signs others.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue makes a certificate that is good for 90 days from a time on; without an authority it signs itself.
func (a *authority) issue(t *testing.T, name string, from time.Time) *authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(from.Unix()), Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: from.AddDate(0, 0, 90),
		IsCA: true, BasicConstraintsValid: true, DNSNames: []string{"licenses.example.com"},
	}
	by := a
	if by == nil {
		by = &authority{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, by.cert, key.Public(), by.key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &authority{cert, key}
}

func (a *authority) pem() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw}))
}

func (a *authority) keyPEM(t *testing.T) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(a.key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// The operator's certificate is served with its chain in whatever order the file has it. What keeps clients from trusting
// it is logged at the start, and a key that can't be read is refused with the way out.
func TestGivenCertificate(t *testing.T) {
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	root := (*authority)(nil).issue(t, "root", now)
	between := root.issue(t, "between", now)
	leaf, old := between.issue(t, "leaf", now), between.issue(t, "old", now.AddDate(-1, 0, 0))
	aging, early := between.issue(t, "aging", now.AddDate(0, 0, -80)), between.issue(t, "early", now.AddDate(0, 0, 5))
	key := leaf.keyPEM(t)
	for name, c := range map[string]struct{ cert, key, refused, logged string }{
		"in order":           {leaf.pem() + between.pem(), key, "", ""},
		"issuer first":       {between.pem() + leaf.pem(), key, "", ""},
		"from the root down": {root.pem() + between.pem() + leaf.pem(), key, "", ""},
		"from an email": {
			"> " + strings.ReplaceAll(leaf.pem()+between.pem(), "\n", "\n> "), key, "at the start of their lines", "",
		},
		"DER":                {string(leaf.cert.Raw) + string(between.cert.Raw), key, "", ""},
		"without its issuer": {leaf.pem(), key, "", `put that of \"CN=between\" behind it`},
		"ended":              {old.pem() + between.pem(), old.keyPEM(t), "", "it ended on 2026-03-01; put a renewed one"},
		"ends soon":          {aging.pem() + between.pem(), aging.keyPEM(t), "", "ends soon"},
		"not yet good":       {early.pem() + between.pem(), early.keyPEM(t), "", "it begins on 2026-12-06"},
		"key of another":     {leaf.pem() + between.pem(), old.keyPEM(t), "belong together", ""},
		"encrypted":          {leaf.pem(), "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----\n", "openssl pkey -in ", ""},
		"encrypted, older":   {leaf.pem(), "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nMAA=\n-----END RSA PRIVATE KEY-----\n", "openssl pkey -in ", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			log := slog.New(slog.NewTextHandler(&out, nil))
			dir := t.TempDir()
			config := Config{Cert: filepath.Join(dir, "c.pem"), Key: filepath.Join(dir, "k.pem"), Port: "the admin API", Now: now.UnixNano, Log: log, Notices: notices.New(log)}
			for path, text := range map[string]string{config.Cert: c.cert, config.Key: c.key} {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			secure, _, err := config.TLS()
			if c.refused != "" {
				if err == nil || !strings.Contains(err.Error(), c.refused) {
					t.Errorf("%v, want %q", err, c.refused)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if (out.Len() > 0) != (c.logged != "") || !strings.Contains(out.String(), c.logged) {
				t.Errorf("log %q, want %q", out.String(), c.logged)
			}
			shown, err := secure.GetCertificate(nil)
			if err != nil || !bytes.Equal(shown.Leaf.RawIssuer, between.cert.RawSubject) || len(shown.Certificate) > 1 && !bytes.Equal(shown.Certificate[1], between.cert.Raw) {
				t.Errorf("%v: the chain is not in order", err)
			}
		})
	}
}

// Where others need the server, it starts without a certificate that can't be read, and uses it as soon as it can.
func TestLateCertificate(t *testing.T) {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	given := (*authority)(nil).issue(t, "licenses", time.Now())
	config := Config{Cert: filepath.Join(dir, "c.pem"), Key: filepath.Join(dir, "k.pem"), Port: "the devices' HTTP port", Late: true, Now: func() int64 { return time.Now().UnixNano() }, Log: log, Notices: notices.New(log)}
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(config.Cert, given.pem())
	late, _, err := config.TLS()
	if err != nil {
		t.Fatal(err)
	}
	without, _, err := config.TLS()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := without.GetCertificate(nil); err == nil || !strings.Contains(err.Error(), "no client can connect to the devices' HTTP port") || !strings.Contains(err.Error(), config.Key) {
		t.Errorf("without its key: %v", err)
	}
	write(config.Key, given.keyPEM(t))
	if shown, err := late.GetCertificate(nil); err != nil || !shown.Leaf.Equal(given.cert) {
		t.Errorf("with its key: %v", err)
	}
}
