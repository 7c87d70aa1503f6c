//go:build !quick

// These tests build the library as it is shipped, and C programs that use it with a real
// server.
package main_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"muster/internal/testing/proof"
	"muster/license"
	"muster/sdk/native"
	"muster/sdk/testserver"
)

// built is the directory with the library, "" where it can't be built.
var built string

func TestMain(m *testing.M) {
	code := 1
	if err := build(); err != nil {
		fmt.Fprintln(os.Stderr, err)
	} else {
		code = m.Run()
	}
	os.RemoveAll(built)
	os.Exit(code)
}

func build() (err error) {
	if _, err := exec.LookPath("gcc"); err != nil || runtime.GOOS != "linux" {
		return nil
	}
	if built, err = os.MkdirTemp("", "libmuster-"); err != nil {
		return err
	}
	return run(exec.Command("./build.sh", built))
}

func run(c *exec.Cmd) error {
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", c.Args, err, out)
	}
	return nil
}

// program compiles a C program of the folder test.
func program(t *testing.T, name string) string {
	t.Helper()
	if built == "" {
		t.Skip("the C library is built with gcc, on Linux")
	}
	path := filepath.Join(t.TempDir(), name)
	err := run(exec.Command("gcc", "-std=gnu11", "-Wall", "-Wextra", "-Werror", "-pthread", "-I", built, "-o", path,
		filepath.Join("test", name+".c"), "-L", built, "-Wl,-rpath,"+built, "-lmuster"))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func startServer(t *testing.T) *testserver.Server {
	t.Helper()
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// play runs a program against a server.
func play(t *testing.T, s *testserver.Server, program string, args ...string) {
	t.Helper()
	out, err := command(t, s, program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	t.Logf("%s", out)
}

func command(t *testing.T, s *testserver.Server, program string, args ...string) *exec.Cmd {
	t.Helper()
	c := exec.Command(program, args...)
	c.Env = append(os.Environ(), "LICENSE_KEY="+s.LicenseKey(), "VENDOR_KEY="+s.VendorKey, "GOGC=") // its memory is measured
	// The library twice: a file of another name and inode.
	second := filepath.Join(t.TempDir(), "second.so")
	if err := run(exec.Command("cp", "-L", filepath.Join(built, "libmuster.so"), second)); err != nil {
		t.Fatal(err)
	}
	c.Env = append(c.Env, "SECOND_LIBRARY="+second, "NEWER_LICENSE_KEY="+strings.Replace(s.LicenseKey(), "muster1", "muster2", 1))
	return c
}

func TestBadInput(t *testing.T) {
	input, s := program(t, "input"), startServer(t)
	play(t, s, input, filepath.Join(t.TempDir(), "Zähler"))
}

// TestGuest runs the cases of test/life.c: what the server counts is what they added.
func TestGuest(t *testing.T) {
	life := program(t, "life")
	for _, test := range []struct {
		name          string
		number, quick int
		counted       func(n int) int
	}{
		{"threads", 50, 4, func(n int) int { return 64 * n }},
		{"openings", 10000, 500, func(int) int { return 0 }},
		{"forks", 1, 1, func(int) int { return 20 + 20 + 10 }},
		{"leave", 7, 7, func(n int) int { return n }},
		{"twice", 20, 5, func(n int) int { return 2 * n }},
		{"signals-before", 50, 10, func(int) int { return 0 }},
		{"defaults", 1, 1, func(int) int { return 0 }},
		{"alarms", 200, 50, func(n int) int { return n }},
		{"signals-after", 50, 10, func(int) int { return 0 }},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, n := startServer(t), test.number
			if testing.Short() {
				n = test.quick
			}
			dir := directory(t)
			play(t, s, life, test.name, dir, strconv.Itoa(n))
			play(t, s, life, "cost", dir, "1") // the next run sends what one has left
			uses, err := s.Uses("scans")
			if want := test.counted(n) + 1; err != nil || int(uses) != want {
				t.Errorf("the server has counted %d, want %d; %v", uses, want, err)
			}
		})
	}
}

// TestStartClient: exit sends what the clients of a process have counted, also after a fork. [SDK-9]
func TestStartClient(t *testing.T) {
	s := startServer(t)
	play(t, s, program(t, "life"), "starts", directory(t), "3")
	if uses, err := s.Uses("scans"); err != nil || uses != 4*3 {
		t.Errorf("the server has counted %d; %v", uses, err)
	}
}

// TestAdders: threads add while the sums are written again and again, a child is forked, and the program exits.
func TestAdders(t *testing.T) {
	s, dir := startServer(t), directory(t)
	play(t, s, program(t, "adders"), dir)
	play(t, s, program(t, "life"), "cost", dir, "1") // the next run sends what one has left
	if uses, err := s.Uses("scans"); err != nil || uses != 8*500_000+300+2+7+1 {
		t.Errorf("the server has counted %d; %v", uses, err)
	}
}

// TestWaits: a wait for a seat ends by another thread, with its client, and with its time.
func TestWaits(t *testing.T) {
	s, strict := startServer(t), license.Field{Name: "OveruseBudget", Value: "0"}
	key, err := s.License(testserver.Item("one", "Kiosk", "concurrent-device", "1", strict))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("KIOSK_KEY", key.String())
	play(t, s, program(t, "waits"), directory(t), directory(t))
}

// TestDeath: a host without handlers ends by its signals, as it would without the library.
func TestDeath(t *testing.T) {
	life, s := program(t, "life"), startServer(t)
	for _, signal := range []syscall.Signal{syscall.SIGPIPE, syscall.SIGSEGV, syscall.SIGTERM, syscall.SIGABRT} {
		err := command(t, s, life, "die", directory(t), strconv.Itoa(int(signal))).Run()
		var exit *exec.ExitError
		if !errors.As(err, &exit) || exit.Sys().(syscall.WaitStatus).Signal() != signal {
			t.Errorf("%v: %v", signal, err)
		}
	}
}

// TestStops: a host that stops its threads by signals, wherever they are, can go on.
func TestStops(t *testing.T) {
	play(t, startServer(t), program(t, "life"), "stops", directory(t), "300")
}

// directory is one in memory where there is one: these cases are not about the disk.
func directory(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "muster-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// TestHeader holds the codes of muster.h and api.c against those of package native.
func TestHeader(t *testing.T) {
	header, err := os.ReadFile("muster.h")
	if err != nil {
		t.Fatal(err)
	}
	said := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^  MUSTER_([A-Z0-9_]+) = (\d+)`).FindAllStringSubmatch(string(header), -1) {
		if !strings.HasPrefix(m[1], "EVENT_") {
			said[m[2]] = m[1]
		}
	}
	api, err := os.ReadFile("api.c")
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range native.Codes() {
		if name := said[strconv.Itoa(int(code))]; name != code.Name() {
			t.Errorf("muster.h calls %d %q, package native %q", code, name, code.Name())
		}
		if !strings.Contains(string(api), "NAME("+code.Name()+")") {
			t.Errorf("muster_code_name does not know %s", code.Name())
		}
	}
	if len(said) != len(native.Codes()) {
		t.Errorf("muster.h has %d codes, package native %d", len(said), len(native.Codes()))
	}
}

// TestShipped: nothing but muster_* can be seen in the library, and it runs on old systems.
func TestShipped(t *testing.T) {
	proof.Long(t)
	if built == "" {
		t.Skip("the C library is built with gcc, on Linux")
	}
	for _, file := range []string{"libmuster.so", "libmuster.a"} {
		out, err := exec.Command("nm", "--defined-only", "--extern-only", map[bool]string{true: "--dynamic", false: "--no-sort"}[file == "libmuster.so"], filepath.Join(built, file)).Output()
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range strings.Split(strings.TrimSpace(string(out)), "\n") {
			if f := strings.Fields(line); len(f) == 3 && f[1] != "C" && !strings.HasPrefix(f[2], "muster_") {
				t.Errorf("%s shows %s", file, f[2])
			}
		}
	}
}

// TestOtherPlatforms builds the library for machines other than this one.
func TestOtherPlatforms(t *testing.T) {
	proof.Long(t)
	for platform, other := range map[string]struct{ compiler, nm, file string }{
		"linux/arm64":   {"aarch64-linux-gnu-gcc", "aarch64-linux-gnu-nm", "libmuster.so.1"},
		"windows/amd64": {"x86_64-w64-mingw32-gcc", "x86_64-w64-mingw32-nm", "libmuster.dll.a"},
	} {
		t.Run(platform, func(t *testing.T) {
			if _, err := exec.LookPath(other.compiler); err != nil {
				t.Skipf("%v: Debian has it in gcc-aarch64-linux-gnu and gcc-mingw-w64-x86-64", err)
			}
			out := t.TempDir()
			if err := run(exec.Command("./build.sh", out, platform)); err != nil {
				t.Fatal(err)
			}
			args := []string{filepath.Join(out, other.file)}
			if strings.HasPrefix(platform, "linux") {
				args = append(args, "--dynamic")
			}
			symbols, err := exec.Command(other.nm, args...).Output()
			if err != nil || !strings.Contains(string(symbols), " T muster_open") {
				t.Errorf("%s does not show muster_open: %v", other.file, err)
			}
			if platform == "linux/arm64" {
				emulate(t, out, other.compiler)
			}
		})
	}
}

// emulate runs a program with the library for ARM.
func emulate(t *testing.T, library, compiler string) {
	const emulator = "qemu-aarch64"
	if _, err := exec.LookPath(emulator); err != nil {
		t.Skipf("%v: Debian has it in qemu-user", err)
	}
	life := filepath.Join(t.TempDir(), "life")
	if err := run(exec.Command(compiler, "-std=gnu11", "-pthread", "-I", library, "-o", life, "test/life.c", "-L", library, "-lmuster")); err != nil {
		t.Fatal(err)
	}
	s := startServer(t)
	play(t, s, emulator, "-L", "/usr/aarch64-linux-gnu", "-E", "LD_LIBRARY_PATH="+library, life, "cost", directory(t), "5")
	if uses, err := s.Uses("scans"); err != nil || uses != 5 {
		t.Errorf("the server has counted %d; %v", uses, err)
	}
}
