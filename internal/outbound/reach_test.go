package outbound

import (
	"bytes"
	"context"
	"net"
	"strings"
	"testing"
	"time"
)

var metadataAddresses = []string{
	"169.254.169.254", "169.254.170.2", "fe80::1%eth0", "::ffff:169.254.169.254", "64:ff9b::a9fe:a9fe",
	"100.100.100.200", "168.63.129.16", "192.0.0.192", "fd00:ec2::254", "fd20:ce::254",
}

// No message goes to an address at which a cloud gives out credentials, unless the
// operator of the server allows it.
func TestReach(t *testing.T) {
	for _, address := range metadataAddresses {
		hostPort := net.JoinHostPort(address, "80")
		if _, err := (Reach{Flag: "--alert-link-local"}).dialer().DialContext(t.Context(), "tcp", hostPort); err == nil || !strings.Contains(err.Error(), "--alert-link-local") {
			t.Errorf("%s: %v", address, err)
		}
		if err := (Reach{LinkLocal: true}).check(address); err != nil {
			t.Errorf("%s, allowed: %v", address, err)
		}
	}
	for _, address := range []string{"127.0.0.1", "::1", "10.0.0.5", "192.168.1.1", "fd00::1", "100.100.100.201", "mail.example.com"} {
		if err := (Reach{}).check(address); err != nil {
			t.Error(err)
		}
	}
	hook := Webhook{URL: "http://169.254.169.254/latest/meta-data", Secret: hookSecret}
	if err := hook.Send(t.Context(), "1", nil, time.Now(), Reach{}); err == nil || !strings.Contains(err.Error(), "to which no messages go") {
		t.Errorf("webhook: %v", err)
	}
	for _, mode := range []TLSMode{StartTLS, TLS, NoTLS} {
		mail := Mail{Host: "169.254.169.254", TLS: mode, From: "a@example.com", To: "b@example.com"}
		if err := send(t, mail, letter()); err == nil || !strings.Contains(err.Error(), "to which no messages go") {
			t.Errorf("email, %s: %v", mode, err)
		}
	}
}

// A name that is resolved to such an address is refused too.
func TestReachAfterResolving(t *testing.T) {
	dns, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer dns.Close()
	go answerDNS(dns, []byte{169, 254, 169, 254})
	dialer := Reach{}.dialer()
	dialer.Resolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "udp", dns.LocalAddr().String())
	}}
	if _, err := dialer.DialContext(t.Context(), "tcp4", "innocent.example.com.:80"); err == nil || !strings.Contains(err.Error(), "169.254.169.254 is a link-local or metadata address") {
		t.Error(err)
	}
}

// answerDNS answers every question (RFC 1035, section 4) with one IPv4 address.
func answerDNS(dns net.PacketConn, address []byte) {
	query := make([]byte, 512)
	for {
		n, from, err := dns.ReadFrom(query)
		if err != nil {
			return // closed
		}
		question := query[12:n]
		question = question[:bytes.IndexByte(question, 0)+5]
		answer := append(bytes.Clone(query[:2]), 0x84, 0, 0, 1, 0, 1, 0, 0, 0, 0)
		answer = append(append(answer, question...), 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4)
		_, _ = dns.WriteTo(append(answer, address...), from)
	}
}
