package outbound

import (
	"net"
	"strconv"
	"strings"
)

// SplitHost takes the mail server as providers write it, such as "mail.example.com:2525" or
// "smtps://mail.example.com". A port in it replaces m.Port, which forms fill in from earlier settings.
// A host that is no such address stays, for [Mail.Check] to refuse.
func (m *Mail) SplitHost() {
	host := strings.TrimSpace(m.Host)
	if scheme, rest, found := strings.Cut(host, "://"); found && m.takeScheme(scheme) {
		host = strings.TrimSuffix(rest, "/")
	}
	name, digits, err := net.SplitHostPort(host)
	if port, fault := strconv.ParseUint(digits, 10, 16); err == nil && fault == nil && port > 0 {
		host, m.Port = name, int(port)
	}
	if ip := strings.Trim(host, "[]"); net.ParseIP(ip) != nil {
		host = ip
	}
	m.Host = host
}

// takeScheme reports whether a scheme is one of mail servers, and switches to TLS if it demands that.
func (m *Mail) takeScheme(scheme string) bool {
	switch strings.ToLower(scheme) {
	case "smtp", "submission", "tls": // mail libraries disagree on whether the last one means STARTTLS
		return true
	case "smtps", "ssl":
		if m.Port == UsualPorts[m.TLS] {
			m.Port = 0
		}
		m.TLS = TLS
		return true
	}
	return false
}

func (m *Mail) checkHost() error {
	switch {
	case strings.Contains(m.Host, "@"): // it may have a password
		return NewFault("host", "give the mail server alone, and the user and the password in their own fields")
	case net.ParseIP(m.Host) == nil && (m.Host == "" || strings.ContainsFunc(m.Host, notInHost) || len(m.Host) > 253):
		return NewFault("host", "%q: expected the name or the IP address of a mail server, "+
			"such as mail.example.com or mail.example.com:2525", m.Host)
	}
	return nil
}

func notInHost(r rune) bool {
	return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_", r)
}
