package apiclients

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestGeneratedClients(t *testing.T) {
	dir := t.TempDir()
	run(t, "../../..", "go", "build", "-o", dir, "./cmd/muster", "./cmd/muster-vendor")
	urls := startServers(t, dir)
	copyProgram(t, dir)
	for i, name := range []string{"admin", "staff", "customer"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
		run(t, ".", "go", "tool", "oapi-codegen", "-generate", "types,client", "-package", name,
			"-o", filepath.Join(dir, name, "client.go"), urls[i]+"/api/v1/openapi.json")
	}
	got := run(t, dir, append([]string{"go", "run", "."}, urls...)...)
	if want := "Beta Ltd has Reader for 5 devices\n"; got != want {
		t.Errorf("the clients print %q, want %q", got, want)
	}
}

// startServers returns the addresses of the admin API, the staff's API and the customers' API.
func startServers(t *testing.T, dir string) []string {
	const anyPort = "127.0.0.1:0"
	must(t, os.WriteFile(filepath.Join(dir, "passphrase"), []byte("correct horse battery"), 0o600))
	banners := serve(t, dir, "muster", "--listen", anyPort, "--admin", anyPort,
		"--binding", "key", "--disk-floor", "0") +
		serve(t, dir, "muster-vendor", "--listen", anyPort, "--customers", anyPort,
			"--vendor", "Acme Inc", "--passphrase-file", "passphrase")
	return regexp.MustCompile(`http://[\d.:]+`).FindAllString(banners, 3)
}

// serve starts a server, and returns its output up to the word "ready".
func serve(t *testing.T, dir, program string, flags ...string) (banner string) {
	server := exec.CommandContext(t.Context(), filepath.Join(dir, program), append([]string{"serve"}, flags...)...)
	server.Dir, server.Stderr = dir, t.Output()
	out, err := server.StdoutPipe()
	must(t, err)
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test has killed it
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "ready" {
			return banner
		}
		banner += lines.Text() + "\n"
	}
	t.Fatalf("%s has ended: %s", program, banner)
	return ""
}

func copyProgram(t *testing.T, dir string) {
	for _, file := range []string{"go.mod", "go.sum", "testdata/main.go"} {
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, filepath.Base(file)), text, 0o600))
	}
}

func run(t *testing.T, dir string, line ...string) string {
	command := exec.CommandContext(t.Context(), line[0], line[1:]...)
	command.Dir, command.Env, command.Stderr = dir, append(os.Environ(), "CGO_ENABLED=0"), t.Output()
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v", strings.Join(line, " "), err)
	}
	return string(out)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
