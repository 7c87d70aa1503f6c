package released

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/testing/testclock"
	"muster/license"
)

// apiCaller sends JSON to an API: with a token, or else with the cookies of its client.
type apiCaller struct {
	url, token string
	client     *http.Client
}

// asMachine calls an API with the machine's own token.
func (p port) asMachine(t *testing.T) apiCaller {
	t.Helper()
	return apiCaller{p.url, strings.TrimSpace(string(read(t, p.token))), http.DefaultClient}
}

// try makes a request below /api/v1.
func (c apiCaller) try(t *testing.T, method, path, body string) (status int, answer []byte) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, c.url+"/api/v1/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := c.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if answer, err = io.ReadAll(response.Body); err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, answer
}

// must makes a request that has to succeed, and decodes the answer unless out is nil.
func (c apiCaller) must(t *testing.T, method, path, body string, out any) {
	t.Helper()
	status, answer := c.try(t, method, path, body)
	if status >= 300 {
		t.Fatalf("%s %s: status %d, want success: %s", method, path, status, answer)
	}
	if out == nil {
		return
	}
	if err := json.Unmarshal(answer, out); err != nil {
		t.Fatalf("%s %s: %v in %s", method, path, err, answer)
	}
}

// stderrOf runs a command line that has to succeed, and returns its standard error.
func (p programs) stderrOf(t *testing.T, dir, line string) string {
	t.Helper()
	words := strings.Fields(line)
	cmd := exec.CommandContext(t.Context(), p.path(words[0]), words[1:]...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v: %s", line, err, &stderr)
	}
	return stderr.String()
}

// scanServer starts a server with the item 100001/scan of the product "scan", which also has the given terms.
func scanServer(t *testing.T, p programs, terms ...license.Field) *server {
	t.Helper()
	item := append([]license.Field{
		{Name: "ItemId", Value: "scan"}, {Name: "Product", Value: "scan"}, {Name: "ChargeWay", Value: "scan"},
		{Name: "Quota", Value: "5000"}, {Name: "Start", Value: "2026-01-01"}, {Name: "Expiry", Value: testclock.FarDay},
		{Name: "Modules", Value: "QR"},
	}, terms...)
	return itemServer(t, p, item)
}

// itemServer starts a server with a license of one item.
func itemServer(t *testing.T, p programs, item []license.Field) *server {
	t.Helper()
	started, err := bench.StartServer(t.Context(), bench.ServerOptions{
		Binary: p.path("muster"), Dir: t.TempDir(), CPU: -1, Stderr: os.Stderr, Items: [][]license.Field{item},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(started.Kill)
	return &server{Server: started, programs: p}
}
