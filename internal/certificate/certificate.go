// Package certificate serves HTTP ports under TLS: with a certificate of the operator's,
// which may be replaced while the server runs, or with one that the server makes for
// itself and renews. Ask [Config.TLS].
package certificate

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/internal/files"
	"muster/internal/input"
	"muster/internal/notices"
	"muster/internal/problems"
)

// Config says which certificate a port is served with.
type Config struct {
	Cert, Key string // files in PEM form
	// Own makes them when they are not there, and again when they end: for a server that
	// its operator gave no certificate.
	Own    bool
	Hosts  []string // names under which an own certificate is good, beside this machine's
	Listen string   // host:port of the port
	Port   string   // what is served, in messages, such as "the admin API"
	Renew  string   // how an own certificate is renewed before it ends, in messages
	// Late makes the port refuse connections until the operator's certificate can be read, instead of failing
	// the start.
	Late bool
	// UploadPage is the portal's page where the certificate was uploaded, "" if it was not.
	UploadPage string

	Now      func() int64 // unix nanoseconds
	Log      *slog.Logger
	Notices  *notices.Log
	Problems *problems.Board // gets those of the certificate; may be nil
}

// TLS is the configuration of a port, and the fingerprint of its certificate as browsers
// show it.
func (c Config) TLS() (*tls.Config, string, error) {
	kept := &certificate{Config: c}
	if c.Own {
		kept.own = &ownCertificate{cert: c.Cert, key: c.Key, hosts: c.Hosts, listen: c.Listen}
		if err := kept.own.renew(time.Unix(0, c.Now())); err != nil {
			return nil, "", fmt.Errorf("certificate of %s: %w", c.Port, err)
		}
		if err := kept.own.noteHosts(); err != nil {
			return nil, "", fmt.Errorf("certificate of %s: %w", c.Port, err)
		}
	}
	secure := &tls.Config{GetCertificate: kept.get, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	err := kept.open()
	if err != nil && !c.Late {
		return nil, "", err
	}
	if c.Problems != nil {
		defer c.Problems.Watch(kept.problems)
	}
	if err != nil {
		kept.miss(err)
		c.Log.Error(kept.missing.Error())
		return secure, "", nil
	}
	if !c.Own {
		kept.checkGiven(time.Unix(0, c.Now()))
	}
	return secure, fingerprint(kept.loaded), nil
}

// certificate is read again when its files have changed: a renewed one is used without a
// restart.
type certificate struct {
	Config
	own *ownCertificate // nil: the operator's

	mu      sync.Mutex
	loaded  *tls.Certificate
	missing error        // why there is none yet
	unread  error        // why the changed files can't be read
	stamp   [2]time.Time // of the files when they were read
	looked  time.Time
}

// certLook is how long the files are not looked at again.
const certLook = time.Second

// open reads the certificate; its faults are reported at the start.
func (c *certificate) open() error {
	loaded, err := Load(c.Cert, c.Key)
	if errors.As(err, new(*sealedError)) || errors.Is(err, input.ErrKeyAsPath) {
		return err
	} else if err != nil {
		return fmt.Errorf("certificate %s: %w; it and its private key are files in PEM form that belong together", c.Cert, err)
	}
	c.loaded, c.stamp, c.looked = &loaded, c.stamps(), time.Now()
	return nil
}

// load reads a certificate and its key, in any form that [input.PEM] takes.
// Load reads a certificate with its chain, and its key.
func Load(cert, key string) (tls.Certificate, error) {
	certText, certErr := readPEM(cert)
	keyText, keyErr := readPEM(key)
	if errors.Is(keyErr, input.ErrSealed) {
		return tls.Certificate{}, &sealedError{key}
	}
	if err := cmp.Or(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return pairOf(certText, keyText)
}

func readPEM(path string) ([]byte, error) {
	data, err := input.File(path, input.PEMMax)
	if err != nil {
		return nil, err
	}
	text, err := input.PEM(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return []byte(text), nil
}

func (c *certificate) stamps() (stamp [2]time.Time) {
	for i, path := range []string{c.Cert, c.Key} {
		if info, err := os.Stat(path); err == nil {
			stamp[i] = info.ModTime()
		}
	}
	return stamp
}

// get is for tls.Config. A changed pair that can't be read, because it is half
// written say, leaves the one before in use.
func (c *certificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.looked) < certLook {
		return c.loaded, c.missing
	}
	c.looked = time.Now()
	if c.missing != nil {
		c.miss(c.open())
		return c.loaded, c.missing
	}
	if now := time.Unix(0, c.Now()); c.own != nil {
		c.keepOwn(now)
	} else {
		defer c.warnGiven(now)
	}
	stamp := c.stamps()
	if stamp == c.stamp {
		c.unread = nil
		return c.loaded, nil
	}
	loaded, err := Load(c.Cert, c.Key)
	c.unread = err
	if err != nil {
		c.Notices.Tell(slog.LevelWarn, "certificate of "+c.Port, 1, "the changed certificate of "+c.Port+" can't be read; the one before stays in use: put files in PEM form that belong together", "error", err)
		return c.loaded, nil
	}
	c.loaded, c.stamp = &loaded, stamp
	c.Log.Info(c.Port+" has a new certificate", "fingerprint", fingerprint(&loaded))
	return c.loaded, nil
}

// miss notes why the certificate can't be read, nil if it could be.
func (c *certificate) miss(err error) {
	if c.missing = nil; err != nil {
		c.missing = fmt.Errorf("no client can connect to %s until its certificate can be read: %w", c.Port, err)
		return
	}
	c.Log.Info(c.Port+" has its certificate now", "fingerprint", fingerprint(c.loaded))
}

// keepOwn renews a certificate of the server's own that has ended, and warns before.
func (c *certificate) keepOwn(now time.Time) {
	end := c.loaded.Leaf.NotAfter
	if isOver(c.loaded.Leaf, now) {
		if err := c.own.renew(now); err != nil {
			c.Notices.Tell(slog.LevelWarn, "renewal", 1, "the certificate of "+c.Port+" can't be renewed; see that the data directory can be written", "error", err)
		}
	} else if c.endsSoon(now) {
		c.Notices.Tell(slog.LevelWarn, "certificate end", 1, "the certificate of "+c.Port+" ends soon, and clients that trust a copy of it then need the new one: "+c.Renew+" at a time that suits you", "file", c.Cert, "end", end)
	}
}

// Fingerprint is that of the certificate with which a configuration of [Config.TLS] serves now, or "" without one.
func Fingerprint(c *tls.Config) string {
	if c == nil {
		return ""
	}
	pair, err := c.GetCertificate(&tls.ClientHelloInfo{})
	if err != nil {
		return ""
	}
	return fingerprint(pair)
}

// fingerprint is the SHA-256 of a certificate as browsers show it.
func fingerprint(c *tls.Certificate) string {
	sum := sha256.Sum256(c.Certificate[0])
	text := ""
	for i, b := range sum {
		if i > 0 {
			text += ":"
		}
		text += hex.EncodeToString([]byte{b})
	}
	return text
}

// A certificate of the server's own is good for ownLife, and its operator is warned from
// ownWarned before its end on.
const (
	ownLife   = 2 * 365 * 24 * time.Hour
	ownWarned = 30 * 24 * time.Hour
)

// ownCertificate is the certificate that a server makes for itself. It vouches for
// this server alone. The key stays when it is renewed, so clients that have pinned it, such as the CLI,
// go on trusting.
type ownCertificate struct {
	cert, key string   // files
	hosts     []string // names under which the API is reached
	listen    string   // host:port
	addresses []net.IP // further ones
}

// renew makes the certificate if there is none, if it is over at a time, or for a new host. Not before:
// clients trust copies of it.
func (o *ownCertificate) renew(now time.Time) error {
	pair, err := Load(o.cert, o.key)
	if errors.Is(err, fs.ErrNotExist) {
		key, err := o.formerKey()
		if err != nil {
			return err
		}
		return o.make(key, now)
	}
	if err != nil {
		return fmt.Errorf("%w; remove %s and %s to have new ones made", err, o.cert, o.key)
	}
	if gained, err := o.gainedHost(pair.Leaf); !gained && !isOver(pair.Leaf, now) {
		return err
	}
	return o.make(pair.PrivateKey.(crypto.Signer), now) // as all keys that a certificate can have
}

// formerKey is the key of a certificate that was removed to have a new one, else a new key.
func (o *ownCertificate) formerKey() (crypto.Signer, error) {
	text, err := os.ReadFile(o.key)
	if errors.Is(err, fs.ErrNotExist) {
		return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s is no key in PEM: remove it, and clients have to trust a new one", o.key)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: remove it, and clients have to trust a new one", o.key, err)
	}
	return key.(crypto.Signer), nil // as all keys that a certificate can have
}

func isOver(leaf *x509.Certificate, now time.Time) bool { return !now.Before(leaf.NotAfter) }

// Renew replaces a certificate that a server made for itself before it ends, for the same
// names and those of the server's last start, with the same key, and returns the fingerprint of the new one. A server that
// runs uses it within seconds.
func Renew(cert, key string, now time.Time) (string, error) {
	pair, err := Load(cert, key)
	if err != nil {
		return "", err
	}
	old := pair.Leaf
	if old.Issuer.CommonName != ownName || old.CheckSignature(old.SignatureAlgorithm, old.RawTBSCertificate, old.Signature) != nil {
		return "", fmt.Errorf("%s is not a certificate that the server made for itself; renew it where it comes from", cert)
	}
	hosts, _, err := lastHosts(cert)
	if err != nil {
		return "", err
	}
	own := &ownCertificate{cert: cert, key: key, hosts: append(hosts, old.DNSNames...), addresses: old.IPAddresses}
	next, err := own.issue(pair.PrivateKey.(crypto.Signer), now)
	if err == nil {
		err = overwrite(cert, next)
	}
	if err != nil {
		return "", err
	}
	pair, err = Load(cert, key)
	if err != nil {
		return "", err
	}
	return fingerprint(&pair), nil
}

// overwrite writes into the file that is there: it stays the server's, whoever runs this. That
// takes no new room on the disk, and what is left of a longer text ends behind it.
func overwrite(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err == nil {
		err = errors.Join(f.Truncate(int64(len(text))), f.Sync())
	}
	return errors.Join(err, f.Close())
}

// ownName is whom certificates of a server's own name.
const ownName = "muster"

// make writes a certificate and its key.
func (o *ownCertificate) make(key crypto.Signer, now time.Time) error {
	cert, err := o.issue(key, now)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	err = files.Replace(files.OS{}, o.key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	if err != nil {
		return err
	}
	return files.Replace(files.OS{}, o.cert, cert)
}

// issue is a certificate in PEM form for loopback names, this machine's name and
// addresses, and the names under which the API is reached.
func (o *ownCertificate) issue(key crypto.Signer, now time.Time) ([]byte, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, err
	}
	machine, _ := os.Hostname() // without it, the certificate is good for the other names
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: ownName}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(ownLife),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, BasicConstraintsValid: true,
		IPAddresses: append(ownAddresses(o.listen), o.addresses...),
	}
	for _, host := range certifiable(append([]string{"localhost", machine}, o.hosts...)) {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	slices.SortFunc(template.IPAddresses, func(a, b net.IP) int { return bytes.Compare(a.To16(), b.To16()) })
	template.IPAddresses = slices.CompactFunc(template.IPAddresses, net.IP.Equal)
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), err
}

// ownAddresses are loopback, where the API listens, and this machine's addresses.
func ownAddresses(listen string) []net.IP {
	list := []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	if host, _, err := net.SplitHostPort(listen); err == nil {
		if ip := net.ParseIP(host); ip != nil && !ip.IsUnspecified() {
			list = append(list, ip)
		}
	}
	addresses, _ := net.InterfaceAddrs() // without them it is good for loopback
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			list = append(list, n.IP)
		}
	}
	return list
}

// Tell writes the path of the operator's certificate to a file, by which the command line on the same machine knows the
// server. Without one there is no such file.
func Tell(file, cert string) error {
	if cert == "" {
		if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	path, err := filepath.Abs(cert)
	if err != nil {
		return err
	}
	return files.Replace(files.OS{}, file, []byte(path+"\n"))
}
