package lint

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"muster/internal/testing/links"
	"muster/internal/testing/proof"
)

// TestLinks follows every link between our own documents.
func TestLinks(t *testing.T) { links.Follow(t, filepath.Join("..", "..", "..")) }

// Archives and packages have every page, picture and example that the pages for users link to. Only the links of
// contributors' pages to sources become plain text. [PKG-4]
func TestLinksOfRelease(t *testing.T) {
	proof.Slow(t)
	if runtime.GOOS != "linux" {
		t.Skip("releases are made on Linux, with the tools of GNU")
	}
	for pages, script := range map[string]string{
		"docs": `deploy/manual.sh "$0" && cp -r deploy "$0" && deploy/links.sh "$0"`,
		".":    `deploy/packages/manual.sh "$0"`,
	} {
		release := t.TempDir()
		if out, err := exec.Command("sh", "-c", "cd ../../.. && "+script, release).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		links.Follow(t, release)
		for name, text := range userPages(t) {
			packed := readFile(t, filepath.Join(release, pages, name))
			if lost := strings.Count(text, "](") - strings.Count(packed, "]("); lost > 0 {
				t.Errorf("%s: %s has lost %d links", script, name, lost)
			}
		}
	}
}
