package lint

import (
	"os/exec"
	"path"
	"strings"
	"testing"

	gomodule "golang.org/x/mod/module"
)

// muster has no assembly: its ciphers and hashes are those of the libraries in docs/internals/SECURITY.md.
func TestNoAssembly(t *testing.T) {
	files, err := exec.Command("go", "list", "-f", "{{range .SFiles}}{{$.Dir}}/{{.}} {{end}}", "../../../...").Output()
	if err != nil || len(files) > 0 {
		t.Errorf("assembly files: %q, %v; want none", files, err)
	}
}

// Every file can be checked out on macOS and Windows, whose disks ignore case, and Go accepts its name in a module.
func TestFileNamesFitEverySystem(t *testing.T) {
	files, err := exec.Command("git", "-C", "../../..", "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	if err != nil {
		t.Skipf("this is no checkout of git: %v", err)
	}
	spelled := map[string]string{} // by lower case
	for file := range strings.SplitSeq(strings.TrimSuffix(string(files), "\x00"), "\x00") {
		if err := gomodule.CheckFilePath(file); err != nil { // it knows the names that Windows reserves
			t.Error(err)
		}
		for name := file; name != "."; name = path.Dir(name) {
			if other, seen := spelled[strings.ToLower(name)]; seen && other != name {
				t.Fatalf("%s and %s differ only by case: rename one", other, name)
			}
			spelled[strings.ToLower(name)] = name
		}
	}
}
