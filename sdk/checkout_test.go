//go:build linux && !quick

package sdk_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func shell(t *testing.T, script string, env ...string) {
	t.Helper()
	c := exec.Command("bash", "-o", "pipefail", "-ec", script)
	c.Env = append(os.Environ(), env...)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func sourceVersion(t *testing.T) string {
	return strings.TrimSpace(readText(t, "../internal/build/VERSION"))
}

// commit commits all files of the current directory, whatever the settings of this machine's git.
const commit = `git add -A && git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -q -m test`

// repository makes a git repository of the checkout as it is now, with the branch main.
func repository(t *testing.T) string {
	if err := exec.Command("git", "rev-parse", "HEAD").Run(); err != nil {
		t.Skipf("this is no checkout of git: %v", err)
	}
	dir := t.TempDir()
	shell(t, `cd .. && git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$R"
		cd "$R" && git init -q -b main && `+commit, "R="+dir)
	return dir
}
