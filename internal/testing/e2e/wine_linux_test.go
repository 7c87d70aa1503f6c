package e2e

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
	"muster/license"
)

// wine is a Windows without Windows, with a muster.exe.
type wine struct {
	t      *testing.T
	prefix string
	exe    string
}

// processPrng is what Go asks Windows for randomness, and Wine 8 does not have.
const processPrng = `#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, size); }
`

func newWine(t *testing.T) *wine {
	t.Helper()
	proof.Long(t)
	for _, tool := range []string{"wine", "wineserver", "x86_64-w64-mingw32-gcc", "makensis"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed: it is in one of the Debian packages wine, wine64, gcc-mingw-w64-x86-64 and nsis", tool)
		}
	}
	w := &wine{t: t, prefix: filepath.Join(t.TempDir(), "wine")}
	for name, value := range map[string]string{
		"WINEPREFIX": w.prefix, "WINEDEBUG": "-all", "WINEARCH": "win64", "DISPLAY": "",
		"WINEDLLOVERRIDES": "mscoree,mshtml=;bcryptprimitives=n",
	} {
		t.Setenv(name, value)
	}
	t.Cleanup(func() { _ = exec.Command("wineserver", "-k", "-w").Run() })
	w.fixAddresses()
	w.must("wine", "wineboot", "--init")
	w.must("wineserver", "-w") // until all of that is written
	w.stayOn()
	source := filepath.Join(t.TempDir(), "prng.c")
	if err := os.WriteFile(source, []byte(processPrng), 0o600); err != nil {
		t.Fatal(err)
	}
	w.must("x86_64-w64-mingw32-gcc", "-shared", "-o", filepath.Join(w.prefix, "drive_c/windows/system32/bcryptprimitives.dll"), source, "-ladvapi32")
	w.exe = filepath.Join(w.prefix, "drive_c", "muster.exe")
	build := exec.Command("go", "build", "-o", w.exe, "muster/cmd/muster")
	build.Env = append(os.Environ(), "GOOS=windows", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return w
}

// fixAddresses makes the command "wine" run without address space randomization, if the system allows that.
// Debian's Wine has no preloader: a process fails to start when its heap covers the shared user data of Windows.
func (w *wine) fixAddresses() {
	w.t.Helper()
	if exec.Command("setarch", "-R", "true").Run() != nil {
		return
	}
	dir := w.t.TempDir()
	const script = "#!/bin/sh\nPATH=$PATH_OF_WINE exec setarch -R wine \"$@\"\n"
	if err := os.WriteFile(filepath.Join(dir, "wine"), []byte(script), 0o700); err != nil {
		w.t.Fatal(err)
	}
	w.t.Setenv("PATH_OF_WINE", os.Getenv("PATH"))
	w.t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// in returns the same Wine for a subtest, so that a failure ends only that subtest.
func (w *wine) in(t *testing.T) *wine { return &wine{t: t, prefix: w.prefix, exe: w.exe} }

func (w *wine) must(name string, args ...string) string {
	w.t.Helper()
	// A file, not a pipe: the service that an installer starts keeps it open.
	file, err := os.Create(filepath.Join(w.t.TempDir(), "out"))
	if err != nil {
		w.t.Fatal(err)
	}
	defer file.Close()
	cmd := exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = file, file
	err = cmd.Run()
	out, readErr := os.ReadFile(file.Name())
	if err = errors.Join(err, readErr); err != nil {
		w.t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return strings.ReplaceAll(string(out), "\r\n", "\n")
}

// muster runs the program and expects that it prints what an expression says.
func (w *wine) muster(want string, args ...string) string {
	w.t.Helper()
	out := w.must("wine", append([]string{w.exe}, args...)...)
	if !regexp.MustCompile(want).MatchString(out) {
		w.t.Errorf("muster %s printed %q, want %q", strings.Join(args, " "), out, want)
	}
	return out
}

// stayOn keeps Windows running: it shuts down with the last program that is no service.
func (w *wine) stayOn() {
	w.t.Helper()
	idle := exec.Command("wine", "cmd")
	in, err := idle.StdinPipe()
	if err == nil {
		err = idle.Start()
	}
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = errors.Join(in.Close(), idle.Wait()) })
}

// TestWindows runs the program for Windows [PKG-1].
func TestWindows(t *testing.T) {
	proof.Long(t)
	w := newWine(t)
	t.Run("packages", w.testPackages)
	t.Run("service", w.testService)
	t.Run("installer", w.testInstaller)
	t.Run("kill -9", w.testKillNine) // the last: it ends all that runs in Wine
}

// testKillNine is [TestKillNine].
func (w *wine) testKillNine(t *testing.T) {
	o := crashServer(t, t.TempDir())
	o.Binary, o.Under, o.Args = w.exe, []string{"wine"}, []string{"--udp=false"} // Wine has not all that Go's UDP asks for
	crashLoop(t, o, 3, func(server *bench.Server) error {
		server.Kill()
		<-server.Ended()
		_ = exec.Command("wineserver", "-k", "-w").Run() // which would keep the ports of a killed program
		return server.Restart(o)
	})
}

// testService lives the life of the service, on the machine that it is bound to.
func (w *wine) testService(t *testing.T) {
	w = w.in(t)
	settings, data := `C:\muster\muster.yaml`, filepath.Join(w.prefix, "drive_c/muster/data")
	w.settings("muster", `C:\muster\data`)
	w.muster("is installed", "service", "install", "--config", settings)
	w.muster("(?m)^state +stopped$", "service", "status")
	w.muster("the service runs", "service", "start")
	w.muster("(?m)^state +running$", "service", "status")
	w.muster("(?m)^binding +hardware$", "status", "--data", `C:\muster\data`)
	key := filepath.Join(w.prefix, "drive_c/vendor.pub")
	vendor, err := license.GenerateKey("Acme Inc", rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, err := vendor.Public().MarshalText()
	if err == nil {
		err = os.WriteFile(key, public, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.muster("Acme Inc", "vendor-key", "add", `C:\vendor.pub`, "--data", `C:\muster\data`)
	w.muster("is stopped", "service", "stop")
	w.muster("(?m)^end +sealed by a clean stop$", "verify", `C:\muster\data`)
	w.muster("stay in", "service", "remove")
	if _, err := os.Stat(filepath.Join(data, "identity.json")); err != nil {
		t.Errorf("the data is gone with the service: %v", err)
	}
}

// settings writes those of a service into a directory of C:.
func (w *wine) settings(dir, data string) {
	w.t.Helper()
	dir = filepath.Join(w.prefix, "drive_c", dir)
	text := fmt.Sprintf("data: '%s'\nlisten: '%s'\nadmin: '127.0.0.1:0'\nudp: false\n", data, freeport.Must(w.t))
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "muster.yaml"), []byte(text), 0o600)); err != nil {
		w.t.Fatal(err)
	}
}

// testInstaller installs, upgrades and removes without questions.
func (w *wine) testInstaller(t *testing.T) {
	w = w.in(t)
	source, setup := t.TempDir(), filepath.Join(t.TempDir(), "muster-setup.exe")
	w.must("../../../deploy/manual.sh", source)
	w.must("cp", w.exe, source)
	w.must("makensis", "-V2", "-WX", "-DVERSION=1.0.0", "-DSOURCE="+source, "-DOUT="+setup,
		"-DCOMPRESSOR="+proof.Size("lzma", "zlib"), "../../../deploy/windows/muster.nsi")
	w.settings("ProgramData/muster", `C:\ProgramData\muster\data`)
	var uuids []string
	for _, options := range [][]string{{"/S", `/D=C:\licenses`}, {"/S"}} { // an upgrade finds the directory
		w.must("wine", append([]string{setup}, options...)...)
		w.muster(`(?m)^state +running\n(.*\n)*program +C:\\licenses\\muster.exe`, "service", "status")
		uuids = append(uuids, regexp.MustCompile(`(?m)^server UUID.*$`).FindString(w.muster("", "status")))
	}
	if uuids[0] == "" || uuids[0] != uuids[1] {
		t.Errorf("an upgrade made another server of it: %q", uuids)
	}
	w.must("wine", filepath.Join(w.prefix, "drive_c/licenses/uninstall.exe"), "/S", `_?=C:\licenses`) // which has it wait
	if _, err := os.Stat(filepath.Join(w.prefix, "drive_c/licenses/muster.exe")); err == nil {
		t.Error("the program is still there")
	}
	if _, err := os.Stat(filepath.Join(w.prefix, "drive_c/ProgramData/muster/data/identity.json")); err != nil {
		t.Errorf("the data is gone with the program: %v", err)
	}
}

// testPackages runs the tests of the hosted CI's job for Windows.
func (w *wine) testPackages(t *testing.T) {
	step := regexp.MustCompile(`name: tests that pass under Wine\n +run: >-\n +go test((?:.+\n)+)`).
		FindStringSubmatch(readFile(t, "../../../.github/workflows/ci.yml"))
	if step == nil {
		t.Fatal(`ci.yml has no step "tests that pass under Wine" that runs "go test"`)
	}
	cmd := exec.Command("sh", "-c", "go test -exec wine "+strings.Join(strings.Fields(step[1]), " "))
	cmd.Env = append(os.Environ(), "GOOS=windows", "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	if err != nil || bytes.Contains(out, []byte("[no tests to run]")) {
		t.Errorf("%v\n%s", err, out)
	}
}
