//go:build !quick

package main_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
	"muster/sdk/testserver"
)

// TestCodeForMacOS runs the C code for macOS on Linux, in the place of Linux's own: no test has a Mac.
func TestCodeForMacOS(t *testing.T) {
	proof.Long(t)
	if built == "" {
		t.Skip("the C library is built with gcc, on Linux")
	}
	library := t.TempDir()
	replace := map[string]string{"ask_linux.c": "ask_darwin.c", "fork_linux.c": "", "signals_linux.c": ""}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	overlay := filepath.Join(library, "overlay.json")
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-overlay", overlay, "-trimpath", "-tags", "netgo,osusergo,nethttpomithttp2",
		"-ldflags", "-s -w", "-buildmode", "c-shared", "-o", filepath.Join(library, "libmuster.so"))
	build.Env = append(os.Environ(), "CGO_ENABLED=1")
	if err := run(build); err != nil {
		t.Fatal(err)
	}
	s, link := startServer(t), []string{"-L", library, "-Wl,-rpath," + library, "-lmuster"}
	life := compile(t, []string{"gcc"}, "life", link...)
	play(t, s, life, "threads", directory(t), "2")
	play(t, s, compile(t, []string{"gcc"}, "forked", link...), directory(t))
	counted(t, s, 64*2+1)
}

// compile compiles a C program of the folder test with another compiler or library than program does.
func compile(t *testing.T, compiler []string, name string, link ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	args := append([]string{"-std=gnu11", "-pthread", "-I", ".", "-o", path, filepath.Join("test", name+".c")}, link...)
	if err := run(exec.Command(compiler[0], append(compiler[1:], args...)...)); err != nil {
		t.Fatal(err)
	}
	return path
}

func counted(t *testing.T, s *testserver.Server, want uint64) {
	t.Helper()
	if uses, err := s.Uses("scans"); err != nil || uses != want {
		t.Errorf("the server has counted %d, want %d; %v", uses, want, err)
	}
}
