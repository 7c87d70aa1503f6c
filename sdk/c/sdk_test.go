// Package c_test installs the C and C++ SDK and builds its examples as an application does:
// with pkg-config and with CMake.
package c_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/testserver"
)

func run(t *testing.T, dir, command string, args ...string) string {
	t.Helper()
	c := exec.Command(command, args...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", c.Args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// need skips a test unless all commands are there.
func need(t *testing.T, commands ...string) {
	t.Helper()
	for _, name := range commands {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%v: install it to test the C and C++ SDK", err)
		}
	}
}

// TestExamples builds each example in each way, and runs it in a directory of its own.
func TestExamples(t *testing.T) {
	proof.Long(t)
	need(t, "gcc", "g++", "pkg-config", "cmake", "make")
	prefix, examples := t.TempDir(), t.TempDir()
	run(t, ".", "./install.sh", prefix)
	t.Setenv("PKG_CONFIG_PATH", filepath.Join(prefix, "lib/pkgconfig"))
	t.Setenv("LD_LIBRARY_PATH", filepath.Join(prefix, "lib"))

	sources := filepath.Join(prefix, "share/doc/muster/examples")
	flags := strings.Fields(run(t, ".", "pkg-config", "--cflags", "--libs", "muster"))
	strict := []string{"-Wall", "-Wextra", "-Wpedantic", "-Werror", "-o"}
	run(t, examples, "gcc", append(append(strict, "by-pkg-config", sources+"/reader.c"), flags...)...)
	run(t, examples, "g++", append(append(strict, "by-pkg-config-cpp", "-std=c++17", sources+"/reader.cpp"), flags...)...)
	run(t, "test", "g++", append(append(strict, examples+"/check", "-std=c++17", "check.cpp"), flags...)...)
	camera := append(strict, examples+"/camera", "-std=c++17", "-fno-exceptions", "-pthread", sources+"/camera.cpp")
	run(t, examples, "g++", append(camera, flags...)...)
	run(t, examples, "gcc", append(append(strict, "travel", sources+"/travel.c"), flags...)...)
	run(t, examples, "g++", append(append(strict, "travel-cpp", "-std=c++17", sources+"/travel.cpp"), flags...)...)
	run(t, examples, "gcc", append(append(strict, "solver", sources+"/solver.c"), flags...)...)
	run(t, examples, "g++", append(append(strict, "solver-cpp", "-std=c++17", sources+"/solver.cpp"), flags...)...)
	run(t, examples, "cmake", "-S", sources, "-B", "by-cmake", "-DCMAKE_PREFIX_PATH="+prefix)
	run(t, examples, "cmake", "--build", "by-cmake")

	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	t.Setenv("LICENSE_KEY", s.LicenseKey())
	if got, want := run(t, examples, examples+"/check"), "1,,0,1;0,project,106,1;"; got != want {
		t.Errorf("muster::check finds %q, want %q", got, want)
	}
	programs := []string{"by-pkg-config", "by-pkg-config-cpp", "by-cmake/reader", "by-cmake/reader-cpp", "by-cmake/reader-static"}
	for i, program := range programs {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "vendor.key.pub"), []byte(s.VendorKey), 0o600); err != nil {
			t.Fatal(err)
		}
		out := run(t, dir, filepath.Join(examples, program), fmt.Sprint(i+1))
		if want := fmt.Sprintf("licensed by 1001/scans\n%d scans counted", i+1); out != want {
			t.Errorf("%s said %q, want %q", program, out, want)
		}
	}
	t.Setenv("VENDOR_KEY", s.VendorKey)
	if out := run(t, t.TempDir(), examples+"/camera", "a", "a", "b"); out != "new: a\nnew: b" {
		t.Errorf("camera said %q", out)
	}
	if uses, err := s.Uses("scans"); err != nil || uses != 1+2+3+4+5+3+2 {
		t.Errorf("the server has counted %d; %v", uses, err)
	}
	travel(t, examples+"/travel")
	travel(t, examples+"/travel-cpp")
	solve(t, s, examples+"/solver", examples+"/solver-cpp")
}

// solve runs the programs of examples/solver, each as a new device that needs the whole token pool.
func solve(t *testing.T, s *testserver.Server, programs ...string) {
	pool := testserver.Item("pool", "Cad", "concurrent-instance", "10", license.Field{Name: "Tokens", Value: "none=2, CFD=8"})
	t.Setenv("LICENSE_KEY", must(s.License(pool)).String())
	t.Setenv("VENDOR_KEY", s.VendorKey)
	for _, program := range programs {
		t.Setenv("XDG_STATE_HOME", t.TempDir())
		if out := run(t, ".", program); out != "solving" {
			t.Errorf("%s said %q", program, out)
		}
	}
}
