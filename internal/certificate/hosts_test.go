package certificate

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"muster/internal/notices"
	"muster/internal/problems"
)

var someDay = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// startWith starts a port with its own certificate, in the current folder.
func startWith(t *testing.T, hosts ...string) (fingerprint string, list []problems.Lasting) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	c := Config{
		Cert: "c.pem", Key: "k.pem", Own: true, Hosts: hosts, Log: log, Notices: notices.New(log), Problems: &problems.Board{},
		Now: someDay.UnixNano,
	}
	_, fingerprint, err := c.TLS()
	if err != nil {
		t.Fatal(err)
	}
	return fingerprint, c.Problems.List()
}

func wantGoodFor(t *testing.T, hosts ...string) {
	t.Helper()
	pair, err := Load("c.pem", "k.pem")
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range hosts {
		if err := pair.Leaf.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}

func TestAddedHostGetsIntoTheCertificate(t *testing.T) {
	t.Chdir(t.TempDir())
	startWith(t, "first.test")
	hosts := []string{"first.test", "Second.test", "*.third.test", "192.0.2.7", "2001:db8::7", "$(UNSET)"}
	second, list := startWith(t, hosts...)
	wantGoodFor(t, "first.test", "second.test", "a.third.test", "192.0.2.7", "2001:db8::7")
	if len(list) > 0 {
		t.Errorf("problems: %v", list)
	}
	for _, hosts := range [][]string{hosts, {"first.test"}, hosts} {
		if again, _ := startWith(t, hosts...); again != second {
			t.Errorf("the certificate changed for %v, which it has", hosts)
		}
	}
}

// Up to 1.1.0, a certificate kept the hosts of the first start.
func TestUpgradeKeepsTheCertificate(t *testing.T) {
	t.Chdir(t.TempDir())
	trusted, _ := startWith(t, "first.test")
	if err := os.Remove(hostsFile("c.pem")); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		served, list := startWith(t, "first.test", "second.test")
		if served != trusted || len(list) != 1 || !strings.Contains(list[0].Text, "is not valid for second.test") {
			t.Errorf("the certificate is kept: %v; problems: %v", served == trusted, list)
		}
	}
	if _, err := Renew("c.pem", "k.pem", someDay); err != nil {
		t.Fatal(err)
	}
	wantGoodFor(t, "first.test", "second.test")
}
