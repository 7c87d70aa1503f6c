//go:build linux && !quick

package sdk_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// "make release" refuses a wrong version, a wrong platform and missing tools before it builds anything.
func TestReleaseChecksFirst(t *testing.T) {
	dir := repository(t)
	in := func(script string) { t.Helper(); shell(t, `cd "$R" && `+script, "R="+dir) }
	refused := func(flags, says string) {
		t.Helper()
		c := exec.Command("make", append([]string{"-C", dir, "release"}, strings.Fields(flags)...)...)
		out, err := c.CombinedOutput()
		if err == nil || !strings.Contains(string(out), says) || strings.Contains(string(out), "the programs for") {
			t.Fatalf("make release %s: got %v, want an early refusal with %q:\n%s", flags, err, says, out)
		}
	}
	in(`deploy/version.sh check ` + sourceVersion(t))
	refused("RELEASE=98.0.0", "the sources are "+sourceVersion(t))
	refused("PLATFORMS=linux/z80", "linux/z80 is no platform")
	refused("PLATFORMS=linux/amd64 SDKS=required PYTHON=false", "SDKS=required asks for all SDKs")

	in(`make version RELEASE=98.0.0 && ` + commit)
	refused("", "the first heading of CHANGELOG.md")
	in(`git reset -q HEAD~1 && sed -i '0,/^## \[.*/s//## [98.0.0] - 2030-01-01/' CHANGELOG.md`)
	refused("", "files have changed")
	in(commit + ` && deploy/version.sh check 98.0.0`)
	in(`git reset -q $(git -c user.name=test -c user.email=test@example.org commit-tree -m merge -p HEAD~1 -p HEAD 'HEAD^{tree}')
		deploy/version.sh check 98.0.0`)
	in(`echo >>README.md && ` + commit)
	refused("", "give later sources a later version")

	in(`! make version RELEASE=98.0.0-dev && make version RELEASE=98.1.0-dev && deploy/version.sh check 98.1.0-dev`)
	in(`git checkout -q sdk/python/pyproject.toml`)
	refused("", "sdk/python/pyproject.toml names another version")
	if _, err := os.Stat(filepath.Join(dir, "dist")); err == nil {
		t.Error("a refused release has left dist/")
	}
}
