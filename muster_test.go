package muster_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster"
	"muster/internal/testing/proof"
)

// The root package also embeds the changelog, and must not bring it or anything else into an application.
func TestApplicationIsNoLarger(t *testing.T) {
	proof.Slow(t)
	source, err := os.ReadFile("examples/function/main.go")
	if err != nil {
		t.Fatal(err)
	}
	direct := strings.NewReplacer(`"muster"`, `muster "muster/client/spool"`).Replace(string(source))
	got, want := build(t, string(source)), build(t, direct)
	const rounding = 3 * 4096 // the linker rounds each of three segments up to a page
	if len(got) > len(want)+rounding {
		t.Errorf("the application has %d bytes, want at most the %d that it has with client/spool", len(got), len(want))
	}
	if bytes.Contains(got, muster.Changelog[:200]) {
		t.Error("the application contains the changelog")
	}
}

func build(t *testing.T, source string) []byte {
	t.Helper()
	main, program := filepath.Join(t.TempDir(), "main.go"), filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(main, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("go", "build", "-o", program, main).CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	built, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d bytes", len(built))
	return built
}
