package certificate

import (
	"cmp"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/internal/input"
)

// Facts describe a certificate to people.
type Facts struct {
	Names       []string  `json:"names"`             // the host names and IP addresses that it is valid for
	Issuer      string    `json:"issuer"`            // who signed the certificate
	Expiry      time.Time `json:"expiry"`            // when the certificate ends
	Fingerprint string    `json:"fingerprint"`       // SHA-256, as browsers show it
	Warning     string    `json:"warning,omitempty"` // why clients may not trust it
}

// FactsOf describes the certificate with which a configuration of [Config.TLS] serves now, nil without one.
// name is the host for which it should be valid, "" for any.
func FactsOf(c *tls.Config, name string, now time.Time) *Facts {
	if c == nil {
		return nil
	}
	pair, err := c.GetCertificate(&tls.ClientHelloInfo{})
	if err != nil {
		return nil
	}
	leaf := pair.Leaf
	return &Facts{
		Names: namesOf(leaf), Issuer: cmp.Or(leaf.Issuer.CommonName, leaf.Issuer.String()), Expiry: leaf.NotAfter,
		Fingerprint: fingerprint(pair), Warning: cmp.Or(unfit(leaf, name, now), flawOfChain(pair, now)),
	}
}

func namesOf(leaf *x509.Certificate) []string {
	names := append([]string{}, leaf.DNSNames...)
	for _, ip := range leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// unfit says why browsers refuse a certificate for a host, whoever issued it. It is empty if they don't.
func unfit(leaf *x509.Certificate, name string, now time.Time) string {
	forServers := func(u x509.ExtKeyUsage) bool { return u == x509.ExtKeyUsageServerAuth || u == x509.ExtKeyUsageAny }
	switch key, isRSA := leaf.PublicKey.(*rsa.PublicKey); {
	case isOver(leaf, now):
		return "the certificate ended on " + leaf.NotAfter.UTC().Format(time.DateOnly) + "; get a renewed one"
	case now.Before(leaf.NotBefore):
		return "the certificate begins on " + leaf.NotBefore.UTC().Format(time.DateOnly) + "; wait until then"
	case name != "" && leaf.VerifyHostname(name) != nil:
		return fmt.Sprintf("the certificate is for %s, and the portal's name is %s; get one for that name",
			cmp.Or(strings.Join(namesOf(leaf), ", "), "no host"), name)
	case len(leaf.ExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, forServers):
		return "the certificate is not for servers; get one for server authentication"
	case leaf.PublicKeyAlgorithm == x509.Ed25519, isRSA && key.N.BitLen() < 2048:
		return "browsers refuse the certificate's kind of key; get one with ECDSA, or with RSA of 2048 bits or more"
	}
	return ""
}

// Checked checks a certificate with its chain and its private key for a host. The text has them in PEM form, in any
// order. The result is one file that serves as both Cert and Key of a [Config], so it can be replaced in one step.
func Checked(text []byte, name string, now time.Time) ([]byte, error) {
	pair, err := uploadedPair(text)
	if err != nil {
		return nil, err
	}
	if reason := unfit(pair.Leaf, name, now); reason != "" {
		return nil, errors.New(reason)
	}
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	file := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	for _, der := range pair.Certificate {
		file = append(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return file, err
}

func uploadedPair(data []byte) (pair tls.Certificate, err error) {
	found, err := input.PEM(data)
	if err != nil {
		return pair, err
	}
	text := []byte(found)
	if !strings.Contains(found, "CERTIFICATE-----") {
		return pair, errors.New("the certificate is missing; give a file with the line -----BEGIN CERTIFICATE-----")
	}
	if _, err := input.Certificates(text); err != nil {
		return pair, err
	}
	if !strings.Contains(found, "PRIVATE KEY-----") {
		return pair, errors.New("the private key is missing; give its file too")
	}
	if pair, err = pairOf(text, text); err != nil {
		return pair, errors.New("the private key does not belong to the certificate; " +
			"give the key with which the certificate was requested")
	}
	return pair, nil
}
