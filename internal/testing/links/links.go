// Package links checks the links of Markdown documents, for tests.
package links

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"
)

var linkText = regexp.MustCompile(`\]\(([^)\s]+)\)`)

// Follow fails a test for each link between the documents below root that leads to no file or heading.
func Follow(t *testing.T, root string) {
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
