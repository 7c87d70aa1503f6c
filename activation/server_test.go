package activation

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"muster/activation/api"
	"muster/internal/hashcost"
)

func init() { hashcost.Lower() }

// bed is a running server with something to sell.
type bed struct {
	*Server
	t     *testing.T
	token string
}

func testConfig(dir string) Config {
	return Config{
		Data: dir, Listen: "127.0.0.1:0", Customers: "127.0.0.1:0", Vendor: "Acme Inc", Passphrase: []byte("a passphrase"),
		Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}
}

// Who first forgot to name the vendor can set the server up all the same.
func TestSetupAfterFailedStart(t *testing.T) {
	c := testConfig(t.TempDir())
	c.Vendor = ""
	if _, err := Start(c); err == nil {
		t.Fatal("a server without a signing key has started")
	}
	c.Vendor = "Acme Inc"
	s, err := Start(c)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if s.SetupCode == "" {
		t.Error("there is no setup code after a first start that failed")
	}
}

// Links in mails have a scheme, also where --url has none.
func TestCustomerURL(t *testing.T) {
	for url, want := range map[string]string{
		"https://activate.example.com":      "https://activate.example.com/",
		"http://10.0.0.5:8080/licenses/":    "http://10.0.0.5:8080/licenses/",
		"activate.example.com":              "https://activate.example.com/",
		"activate.example.com:443/licenses": "https://activate.example.com:443/licenses/",
		"//activate.example.com":            "https://activate.example.com/",
	} {
		c := testConfig(t.TempDir())
		c.URL = url
		s, err := Start(c)
		if err != nil {
			t.Fatal(err)
		}
		if s.CustomerURL != want {
			t.Errorf("%s: links begin with %s, want %s", url, s.CustomerURL, want)
		}
		s.Close()
	}
}

// A backup whose download was killed is gone after the next start; other files stay.
func TestLeftBackup(t *testing.T) {
	c := testConfig(t.TempDir())
	s, err := Start(c)
	if err != nil {
		t.Fatal(err)
	}
	left, err := s.backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	left.Close()
	own := s.path("backup-2026-12-17.db")
	if err := errors.Join(os.WriteFile(own, nil, 0o600), s.Close()); err != nil {
		t.Fatal(err)
	}
	if s, err = Start(c); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := os.Stat(left.Name()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is there: %v", left.Name(), err)
	}
	if _, err := os.Stat(own); err != nil {
		t.Error(err)
	}
}

func newBed(t *testing.T) *bed {
	t.Helper()
	s, err := Start(testConfig(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	token, err := os.ReadFile(s.path(TokenFile))
	if err != nil {
		t.Fatal(err)
	}
	b := &bed{s, t, strings.TrimSpace(string(token))}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	b.call("PUT", "products/DBR", `{"name": "Barcode Reader", "modules": ["1D", "QR", "PDF417"], "versions": ["10", "11"]}`, nil)
	b.call("PUT", "templates/reader-pro", `{"description": "Readers, a year", "items": [{"ItemId": "readers", "Description": "Handheld readers", "Product": "DBR", "ChargeWay": "device-yearly", "Modules": ["1D", "QR"]}], "days": 365, "serversMax": 2, "movesMax": 2}`, nil)
	return b
}

// call makes a request of the staff's API, which has to succeed; in is JSON, or a usage statement.
func (b *bed) call(method, path, in string, out any) {
	b.t.Helper()
	r, err := http.NewRequest(method, b.StaffURL+"/api/v1/"+path, bytes.NewReader([]byte(in)))
	if err != nil {
		b.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+b.token)
	r.Header.Set("Content-Type", "application/json")
	if strings.HasPrefix(in, "UsageStatement:") {
		r.Header.Set("Content-Type", "text/plain")
	}
	if strings.HasSuffix(path, "-import") {
		r.Header.Set("Content-Type", "text/csv")
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		b.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= 300 {
		b.t.Fatalf("%s %s: %d %s %v", method, path, answer.StatusCode, body, err)
	}
	if out != nil {
		if err := json.Unmarshal(body, out); err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *bed) sold(customer string) (e api.Entitlement) {
	b.t.Helper()
	b.call("POST", "entitlements", `{"customer": {"name": "`+customer+`", "contacts": ["licenses@example.com"]}, "template": "reader-pro", "terms": {"Quota": 25}, "order": "A-1001", "line": "`+customer+`"}`, &e)
	return e
}
