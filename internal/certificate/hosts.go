package certificate

import (
	"crypto/x509"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"

	"muster/internal/files"
	"muster/internal/input"
)

// A server's own certificate is issued again when the operator adds a host. A file beside it has the hosts of the last
// start. Without that file, the certificate stays as it is: an upgrade alone must not lock out clients that trust a copy.

func hostsFile(cert string) string { return cert + ".hosts" }

// lastHosts reads that file.
func lastHosts(cert string) (hosts []string, known bool, err error) {
	text, err := os.ReadFile(hostsFile(cert))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	return strings.Fields(string(text)), err == nil, err
}

// gainedHost says whether a certificate lacks a host that is new since the last start.
func (o *ownCertificate) gainedHost(leaf *x509.Certificate) (bool, error) {
	last, known, err := lastHosts(o.cert)
	isNew := func(host string) bool { return !slices.Contains(last, host) }
	return known && slices.ContainsFunc(o.lacking(leaf), isNew), err
}

func (o *ownCertificate) noteHosts() error {
	hosts := certifiable(o.hosts)
	if last, known, _ := lastHosts(o.cert); known && slices.Equal(last, hosts) {
		return nil
	}
	return files.Replace(files.OS{}, hostsFile(o.cert), []byte(strings.Join(hosts, "\n")+"\n"))
}

// lacking lists the hosts for which a certificate is not good.
func (o *ownCertificate) lacking(leaf *x509.Certificate) []string {
	return slices.DeleteFunc(certifiable(o.hosts), func(host string) bool { return leaf.VerifyHostname(host) == nil })
}

// certifiable are the names and addresses among hosts, sorted. What a certificate can't name is left out.
func certifiable(hosts []string) (list []string) {
	for _, host := range hosts {
		if ip := net.ParseIP(strings.Trim(host, "[]")); ip != nil {
			list = append(list, ip.String())
		} else if name := input.HostName(host); name != "" {
			list = append(list, name)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
