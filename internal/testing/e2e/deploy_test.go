package e2e

import (
	"bytes"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"muster/cmd/muster/program"
	"muster/internal/build"
	"muster/internal/testing/proof"
)

func TestVersion(t *testing.T) {
	for _, args := range [][]string{{"version"}, {"--version"}} {
		var out, errs bytes.Buffer
		if code := program.Run(t.Context(), args, &out, &errs); code != program.ExitOK || out.String() != build.Text("muster") {
			t.Errorf("%v: %d %q %q", args, code, out.String(), errs.String())
		}
	}
	if !regexp.MustCompile(`^muster \S+\ncommit \S+\ngo\S+ ` + runtime.GOOS + "/" + runtime.GOARCH + "\n$").MatchString(build.Text("muster")) {
		t.Errorf("%q", build.Text("muster"))
	}
}

// exposureMax is the exposure that systemd-analyze may find: it calls up to 2.0 "OK".
const exposureMax = 2.0

// The systemd units are such that systemd takes, and leave the servers few rights.
func TestSystemdUnits(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("no systemd-analyze is installed")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{"muster", "muster-vendor"} {
		text, err := os.ReadFile("../../../deploy/" + program + ".service")
		if err != nil {
			t.Fatal(err)
		}
		unit := filepath.Join(t.TempDir(), program+".service")
		if err := os.WriteFile(unit, bytes.ReplaceAll(text, []byte("/usr/local/bin/"+program), []byte(self)), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(analyze, "verify", "--man=no", unit).CombinedOutput(); err != nil || len(bytes.TrimSpace(out)) > 0 {
			t.Errorf("verify: %v\n%s", err, out)
		}
		out, err := exec.Command(analyze, "security", "--offline=true", unit).CombinedOutput()
		m := regexp.MustCompile(`Overall exposure level for \S+: ([0-9.]+)`).FindSubmatch(out)
		if err != nil || m == nil {
			t.Fatalf("security: %v\n%s", err, out)
		}
		if exposure, err := strconv.ParseFloat(string(m[1]), 64); err != nil || exposure > exposureMax {
			t.Errorf("%s: exposure %s, want at most %v:\n%s", program, m[1], exposureMax, out)
		}
	}
}

// Service managers start a server again after everything but wrong settings and the end of a
// node's place in its cluster, and containers also after a reboot. A Go program ends with 2 after a panic.
func TestServersAreStartedAgain(t *testing.T) {
	for file, words := range map[string][]string{
		"../../../deploy/muster.service":        {"WantedBy=multi-user.target\n", "Restart=always\n", fmt.Sprintf("RestartPreventExitStatus=%d %d\n", program.ExitSettings, program.ExitRemoved)},
		"../../../deploy/muster-vendor.service": {"WantedBy=multi-user.target\n", "Restart=always\n", fmt.Sprintf("RestartPreventExitStatus=%d\n", program.ExitSettings)},
		"../../../deploy/compose/compose.yaml":  {"restart: unless-stopped"},
		"../../../deploy/docker/compose.yaml":   {"restart: unless-stopped"},
		"../../../docs/reference/containers.md": {"docker run -d --restart unless-stopped"},
	} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range words {
			if !bytes.Contains(text, []byte(want)) {
				t.Errorf("%s does not say %q", file, want)
			}
		}
	}
}

// copySources copies what git knows of, as it stands.
func copySources(t *testing.T, from, to string) {
	t.Helper()
	list, err := exec.Command("git", "-C", from, "ls-files", "-z").Output()
	if err != nil {
		t.Skipf("this is no checkout of git: %v", err)
	}
	for name := range strings.SplitSeq(strings.TrimRight(string(list), "\x00"), "\x00") {
		data, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(to, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// What "make build" builds is static, and the same bytes in another directory.
func TestReproducibleBuild(t *testing.T) {
	proof.Long(t)
	makePath, err := exec.LookPath("make")
	if err != nil {
		t.Skip("make is not installed")
	}
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	var builds [][]byte
	for range 2 {
		dir := filepath.Join(t.TempDir(), "src")
		copySources(t, root, dir)
		cmd := exec.Command(makePath, "build", "VERSION=test", "COMMIT=0123")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		data, err := os.ReadFile(filepath.Join(dir, "bin", programName()))
		if err != nil {
			t.Fatal(err)
		}
		builds = append(builds, data)
	}
	if !bytes.Equal(builds[0], builds[1]) {
		t.Error("two builds differ")
	}
	if runtime.GOOS != "linux" {
		return
	}
	program, err := elf.NewFile(bytes.NewReader(builds[0]))
	if err != nil {
		t.Fatal(err)
	}
	if libraries, err := program.ImportedLibraries(); err != nil || len(libraries) > 0 {
		t.Errorf("it needs %v, %v", libraries, err)
	}
}

func programName() string { return "muster" + map[string]string{"windows": ".exe"}[runtime.GOOS] }
