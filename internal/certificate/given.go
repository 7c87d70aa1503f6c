package certificate

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"muster/internal/input"
)

// sealedError says that a private key is encrypted, and how its operator decrypts it.
type sealedError struct{ path string }

func (e *sealedError) Error() string {
	return fmt.Sprintf("the private key %s is encrypted with a passphrase, which the server can't ask for; write it without one into a file that only the server's user can read, and name that file: openssl pkey -in %[1]s -out NEW.key", e.path)
}

// chainMax is how many certificates of a file are tried as the server's own.
const chainMax = 20

// pairOf finds the certificate of a key, at any place of its chain.
func pairOf(cert, key []byte) (tls.Certificate, error) {
	pair, err := tls.X509KeyPair(cert, key)
	if err == nil {
		return pair, nil
	}
	chain, parseErr := input.Certificates(cert)
	if parseErr != nil {
		return pair, err
	}
	for _, leaf := range chain[:min(len(chain), chainMax)] {
		if pair, fault := tls.X509KeyPair(inOrder(leaf, chain), key); fault == nil {
			return pair, nil
		}
	}
	return pair, err
}

// inOrder is a chain as clients expect it: the server's certificate, then each time the issuer of the one before.
func inOrder(leaf *x509.Certificate, chain []*x509.Certificate) (text []byte) {
	rest := slices.Clone(chain)
	for next := leaf; next != nil; {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: next.Raw})...)
		rest = slices.DeleteFunc(rest, next.Equal)
		i := slices.IndexFunc(rest, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, next.RawIssuer) })
		if next = nil; i >= 0 {
			next = rest[i]
		}
	}
	return text
}

// Flaw says why clients may not trust the certificate of a port, and what to do. It is empty if no reason is known.
func Flaw(c *tls.Config, now time.Time) string {
	if c == nil || c.GetCertificate == nil {
		return ""
	}
	pair, err := c.GetCertificate(&tls.ClientHelloInfo{})
	if err != nil {
		return err.Error()
	}
	return cmp.Or(flawOfTime(pair.Leaf, now), flawOfChain(pair, now))
}

func flawOfTime(leaf *x509.Certificate, now time.Time) string {
	switch {
	case isOver(leaf, now):
		return "it ended on " + leaf.NotAfter.UTC().Format(time.DateOnly) + "; put a renewed one into its file"
	case now.Before(leaf.NotBefore):
		return "it begins on " + leaf.NotBefore.UTC().Format(time.DateOnly) + "; set this machine's clock, or wait"
	}
	return ""
}

func flawOfChain(pair *tls.Certificate, now time.Time) string {
	leaf := pair.Leaf
	if len(pair.Certificate) > 1 || bytes.Equal(leaf.RawIssuer, leaf.RawSubject) {
		return ""
	}
	if _, err := leaf.Verify(x509.VerifyOptions{CurrentTime: now}); err == nil {
		return ""
	}
	return fmt.Sprintf("its issuer's certificate is not in the file; put that of %q behind it, unless all clients trust that issuer", leaf.Issuer.String())
}

// checkGiven logs at the start what may keep clients from trusting the operator's certificate.
func (c *certificate) checkGiven(now time.Time) {
	c.warnGiven(now)
	if flaw := flawOfChain(c.loaded, now); flaw != "" {
		c.Log.Info("some clients may not trust the certificate of "+c.Port+": "+flaw, "file", c.Cert)
	}
}

// warnGiven warns when the operator's certificate is not valid, or ends soon.
func (c *certificate) warnGiven(now time.Time) {
	leaf := c.loaded.Leaf
	if flaw := flawOfTime(leaf, now); flaw != "" {
		c.Notices.Tell(slog.LevelWarn, "flaw of "+c.Cert, 1, "clients don't trust the certificate of "+c.Port+": "+flaw, "file", c.Cert)
	} else if c.endsSoon(now) {
		c.Notices.Tell(slog.LevelWarn, "end of "+c.Cert, 1, "the certificate of "+c.Port+" ends soon, and clients then refuse the connection: put a renewed one into its file", "file", c.Cert, "end", leaf.NotAfter)
	}
}
