package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/testing/links"
	"muster/internal/testing/proof"
)

// The packages are built, installed, upgraded and removed with their own scripts.
func TestPackages(t *testing.T) { // [PKG-2]
	proof.Long(t)
	t.Parallel() // it takes minutes
	if os.Geteuid() != 0 {
		t.Skip("only root may install packages")
	}
	for _, tool := range []string{"dpkg", "rpm", "lintian", "unshare", "ip"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed", tool)
		}
	}
	dir := t.TempDir()
	for _, name := range []string{"old", "new"} {
		version := map[string]string{"old": "1.0.0", "new": "1.1.0"}[name]
		if out, err := exec.Command("../../../deploy/packages/build.sh", version, "amd64", built(t), dir).CombinedOutput(); err != nil {
			t.Fatalf("build.sh: %v\n%s", err, out)
		}
		for made, short := range map[string]string{"muster_" + version + "-1_amd64.deb": name + ".deb", "muster-" + version + "-1.x86_64.rpm": name + ".rpm"} {
			if err := os.Rename(filepath.Join(dir, made), filepath.Join(dir, short)); err != nil { // the names of docs/install/linux.md
				t.Fatal(err)
			}
		}
	}
	if out, err := exec.Command("lintian", "--allow-root", "--fail-on", "error,warning", "--suppress-tags", "unstripped-binary-or-object", filepath.Join(dir, "new.deb")).CombinedOutput(); err != nil {
		t.Errorf("lintian: %v\n%s", err, out)
	}
	unpacked := t.TempDir()
	if out, err := exec.Command("dpkg", "--extract", filepath.Join(dir, "new.deb"), unpacked).CombinedOutput(); err != nil {
		t.Fatalf("dpkg: %v\n%s", err, out)
	}
	links.Follow(t, filepath.Join(unpacked, "usr", "share", "doc", "muster"))
	build := exec.Command("go", "build", "-o", dir, "muster/cmd/muster-vendor", "muster/examples/scanner")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	vendor := exec.Command("sh", "-ec", `../../../deploy/packages/build.sh 1.1.0 amd64 "$0/muster-vendor" "$0"; cd "$0"
		mv muster-vendor_1.1.0-1_amd64.deb vendor.deb; mv muster-vendor-1.1.0-1.x86_64.rpm vendor.rpm
		lintian --allow-root --fail-on error,warning --suppress-tags unstripped-binary-or-object vendor.deb`, dir)
	if out, err := vendor.CombinedOutput(); err != nil {
		t.Errorf("the packages of the activation server: %v\n%s", err, out)
	}
	out, err := exec.Command("../../../deploy/packages/check.sh", dir).CombinedOutput()
	if err != nil || !strings.HasSuffix(string(out), "== all is well\n") {
		t.Errorf("check.sh: %v\n%s", err, out)
	}
	t.Run("first steps", func(t *testing.T) { firstSteps(t, filepath.Join(dir, "new.deb")) })
}
