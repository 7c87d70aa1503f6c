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

// In the two large packages, the first word of a file's name is its subject.
func TestFilesSortBySubject(t *testing.T) {
	const filesMax, subjectsMax = 25, 20
	for _, folder := range []string{"engine", "admin"} {
		files := map[string]int{}
		for _, name := range gitFiles(t, ":(glob)"+folder+"/*.go", ":!*_test.go") {
			subject, _, _ := strings.Cut(strings.TrimSuffix(name, ".go"), "_")
			files[subject]++
		}
		for subject, n := range files {
			if n > filesMax {
				t.Errorf("%s has %d files, want at most %d", subject, n, filesMax)
			}
		}
		if len(files) > subjectsMax {
			t.Errorf("%s has %d subjects, want at most %d; see the list in its doc.go", folder, len(files), subjectsMax)
		}
	}
}

// gitFiles lists the files of the checkout that match the patterns.
func gitFiles(t *testing.T, patterns ...string) []string {
	out, err := exec.Command("git", append([]string{"-C", "../../..", "ls-files", "--"}, patterns...)...).Output()
	if err != nil {
		t.Skipf("this is no checkout of git: %v", err)
	}
	return strings.Fields(string(out))
}
