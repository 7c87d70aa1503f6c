package reference

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/activation"
	"muster/admin"
	"muster/internal/freeport"
	"muster/internal/hashcost"
	"muster/license"
	"muster/server"
)

func init() { hashcost.Lower() }

// servers are a license server and an activation server, both new, with their default data directories in dir.
type servers struct {
	dir                     string
	license                 *server.Server
	admin, staff, customers port
}

// port is the address of an API, without a slash at its end.
type port struct{ url, token string }

func startServers(t *testing.T) *servers {
	s := &servers{dir: t.TempDir()}
	s.startLicenseServer(t)
	s.startActivationServer(t)
	return s
}

func (s *servers) startLicenseServer(t *testing.T) {
	c := server.Default()
	c.Data, c.Trusted, c.Binding = filepath.Join(s.dir, "muster-data"), &license.KeyRing{}, license.BindKey
	c.Listen, c.Admin, c.Loops, c.DiskFloor, c.Log = freeport.Must(t), "127.0.0.1:0", 1, 0, server.Silent()
	started, err := server.Open(c)
	must(t, err)
	t.Cleanup(func() { must(t, started.Close()) })
	s.license, s.admin = started, port{started.Plane.URL, readText(t, c.Data, admin.TokenFile)}
}

func (s *servers) startActivationServer(t *testing.T) {
	c := activation.Config{
		Data: filepath.Join(s.dir, "muster-vendor-data"), Listen: "127.0.0.1:0", Customers: "127.0.0.1:0",
		Vendor: "Example Inc", Passphrase: []byte("correct horse battery"), Now: time.Now, Log: server.Silent(),
	}
	started, err := activation.Start(c)
	must(t, err)
	t.Cleanup(func() { must(t, started.Close()) })
	s.staff = port{started.StaffURL, readText(t, c.Data, activation.TokenFile)}
	s.customers = port{url: strings.TrimSuffix(started.CustomerURL, "/")}
}

func readText(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return strings.TrimSpace(string(text))
}

func (p port) get(t *testing.T, path string) string { return p.call(t, "GET", path, "") }

func (p port) call(t *testing.T, method, path, body string) string {
	r, err := http.NewRequestWithContext(t.Context(), method, p.url+path, strings.NewReader(body))
	must(t, err)
	r.Header.Set("Authorization", "Bearer "+p.token)
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	must(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= 300 {
		t.Fatalf("%s %s: %s, %v: %s", method, path, answer.Status, err, text)
	}
	return string(text)
}

func TestReference(t *testing.T) {
	s := startServers(t)
	metricsPage(t, s).check(t, "metrics")
	tablesPage(t, s).check(t, "tables")
}
