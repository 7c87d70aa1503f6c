package e2e

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"unicode"
)

var linkText = regexp.MustCompile(`\]\(([^)\s]+)\)`)

// TestLinks follows every link between our own documents.
func TestLinks(t *testing.T) { followLinks(t, filepath.Join("..", "..")) }

// Archives and packages have every page, picture and example that the pages for users link to. Only the links of
// contributors' pages to sources become plain text. [PKG-4]
func TestLinksOfRelease(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("releases are made on Linux, with the tools of GNU")
	}
	for pages, script := range map[string]string{
		"docs": `deploy/manual.sh "$0" && cp -r deploy "$0" && deploy/links.sh "$0"`,
		".":    `deploy/packages/manual.sh "$0"`,
	} {
		release := t.TempDir()
		if out, err := exec.Command("sh", "-c", "cd ../.. && "+script, release).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		followLinks(t, release)
		for name, text := range userPages(t) {
			packed := readFile(t, filepath.Join(release, pages, name))
			if lost := strings.Count(text, "](") - strings.Count(packed, "]("); lost > 0 {
				t.Errorf("%s: %s has lost %d links", script, name, lost)
			}
		}
	}
}

// followLinks follows links to the heading.
func followLinks(t *testing.T, root string) {
	t.Helper()
	headings := map[string]map[string]bool{} // of a document, as links name them
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if built := d.Name() == "node_modules" || d.Name() == "dist"; err != nil || d.IsDir() && path != root && (built || strings.HasPrefix(d.Name(), ".")) {
			return fs.SkipDir
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		text, err := os.ReadFile(path)
		headings[path] = anchors(string(text))
		return err
	})
	if err != nil || len(headings) < 15 {
		t.Fatalf("%d documents: %v", len(headings), err)
	}
	for path := range headings {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range linkText.FindAllStringSubmatch(string(text), -1) {
			to, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(to, "://") || strings.HasPrefix(to, "mailto:") {
				continue
			}
			target := path
			if to != "" {
				target = filepath.Join(filepath.Dir(path), filepath.FromSlash(to))
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %s leads nowhere", path, m[1])
			} else if anchor != "" && headings[target] != nil && !headings[target][anchor] {
				t.Errorf("%s: %s: there is no such heading", path, m[1])
			}
		}
	}
}

// anchors are the headings of a text as links name them: in lower case, with hyphens for
// blanks, without punctuation.
func anchors(text string) map[string]bool {
	found := map[string]bool{}
	for line := range strings.Lines(text) {
		heading := strings.TrimLeft(line, "#")
		if heading == line || !strings.HasPrefix(heading, " ") {
			continue
		}
		found[strings.Map(func(r rune) rune {
			switch {
			case r == ' ':
				return '-'
			case unicode.IsLetter(r), unicode.IsDigit(r), r == '-', r == '_':
				return unicode.ToLower(r)
			}
			return -1
		}, strings.TrimSpace(heading))] = true
	}
	return found
}
