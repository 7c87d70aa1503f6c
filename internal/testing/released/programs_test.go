package released

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/bench"
	"muster/license"
)

// programs are those of a release, or today's.
type programs struct{ dir string }

func (p programs) path(name string) string { return filepath.Join(p.dir, name) }

// run runs a program and returns its output and exit code.
func (p programs) run(t *testing.T, dir, program string, args ...string) (out []byte, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), p.path(program), args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s %s: %v", program, strings.Join(args, " "), err)
	}
	if len(out) == 0 {
		out = stderr.Bytes()
	}
	return out, cmd.ProcessState.ExitCode()
}

func (p programs) must(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	out, code := p.run(t, dir, program, args...)
	if code != 0 {
		t.Fatalf("%s %s: exit code %d: %s", program, strings.Join(args, " "), code, out)
	}
	return strings.TrimSpace(string(out))
}

// server is one that runs, with how to ask it.
type server struct {
	*bench.Server
	programs
}

// firstProject has the first license of each server in these tests.
const firstProject = "200001-100001"

func (s *server) port(t *testing.T) port {
	return port{s.URL, filepath.Join(s.DataDir(), "local.token")}
}

// port is an HTTP API, with the file of its machine's token.
type port struct{ url, token string }

// vendorOf issues the license of every charge way with a release's own tools.
func vendorOf(t *testing.T, p programs, dir string) *bench.Vendor {
	t.Helper()
	ways, err := filepath.Abs(filepath.Join("testdata", "recorder", "ways.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	p.must(t, dir, "muster-vendor", "keygen", "--vendor", "Acme Inc", "--out", "vendor.key")
	p.must(t, dir, "muster-vendor", "draft", "--key", "vendor.key", "--license-id", "100001", "--organization", "200001", "--bindings", "key", "--from", ways, "-o", "draft.lic")
	public, err := license.ParsePublicKey(read(t, filepath.Join(dir, "vendor.key.pub")))
	if err != nil {
		t.Fatal(err)
	}
	return &bench.Vendor{Public: public, Issue: func(_ context.Context, uuid license.UUID) ([]byte, error) {
		p.must(t, dir, "muster-vendor", "activate", "--key", "vendor.key", "--uuid", uuid.String(), "draft.lic", "-o", "license.lic")
		return os.ReadFile(filepath.Join(dir, "license.lic"))
	}}
}

// get asks the admin API.
func (p port) get(t *testing.T, path string) (status int, body []byte) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(read(t, p.token))))
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(answer.Body); err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, body
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func readJSON[T any](t *testing.T, path string) (v T) {
	t.Helper()
	if err := json.Unmarshal(read(t, path), &v); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return v
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644)); err != nil {
		t.Fatal(err)
	}
}

func writeJSON(t *testing.T, path string, v any) {
	t.Helper()
	data, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, append(data, '\n'))
}
