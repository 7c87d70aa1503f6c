package lint

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"

	"muster/docs"
)

// userPages are the texts of the pages for users, by their paths below docs.
func userPages(t *testing.T) map[string]string {
	pages := map[string]string{}
	err := fs.WalkDir(docs.Files, ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			pages[name] = readFile(t, "../../../docs/"+name)
		}
		return err
	})
	if err != nil || len(pages) < 30 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	return pages
}

// referenceFolder has the pages that people look things up in. Its README.md lists them.
const referenceFolder = "reference/"

// The manual without its reference can be read in two hours. Words are counted as by wc -w.
func TestManualIsShort(t *testing.T) {
	const wordsMax = 27_000
	words := 0
	for name, text := range userPages(t) {
		if !strings.HasPrefix(name, referenceFolder) {
			words += len(strings.Fields(text))
		}
	}
	if words > wordsMax {
		t.Errorf("the pages for users have %d words, at most %d are allowed", words, wordsMax)
	}
}

func TestIndexLeadsToEveryPage(t *testing.T) {
	pages := userPages(t)
	for name := range pages {
		listed := name == "README.md" || strings.Contains(pages["README.md"], "("+name+")") ||
			strings.Contains(pages[referenceFolder+"README.md"], "("+strings.TrimPrefix(name, referenceFolder)+")")
		if !listed {
			t.Errorf("neither docs/README.md nor docs/reference/README.md lists %s", name)
		}
	}
}

// otherRow finds cells that make sense only beside another row.
var otherRow = regexp.MustCompile(`(?i)(\||[.;:]) (the same|likewise|ditto|as before)\b|\b(above|below)[).]* \|`)

// "muster help" shows a row of a table alone, with the headings of its columns.
func TestRowsStandAlone(t *testing.T) {
	for name, text := range userPages(t) {
		for line := range strings.Lines(text) {
			if strings.HasPrefix(line, "| |") || strings.HasPrefix(line, "|") && otherRow.MatchString(line) {
				t.Errorf("%s: this row needs another one, or a heading: %s", name, line)
			}
		}
	}
}

const ruleName = `\[[A-Z]{2,6}-[0-9]+\]`

func TestUsersSeeNoRuleNames(t *testing.T) {
	pages := userPages(t)
	for _, name := range []string{"README.md", "CHANGELOG.md"} {
		pages["../"+name] = readFile(t, "../../../"+name)
	}
	for name, text := range pages {
		if found := regexp.MustCompile(ruleName).FindString(text); found != "" {
			t.Errorf("%s names the rule %s", name, found)
		}
	}
}

// grepSources returns the matches of a pattern in the files of a checkout, each once.
func grepSources(t *testing.T, pattern string, paths ...string) map[string]bool {
	out, err := exec.Command("git", append([]string{"-C", "../../..", "grep", "-IohE", pattern, "--"}, paths...)...).Output()
	if err != nil {
		t.Skipf("this is no checkout of git: %v", err)
	}
	found := map[string]bool{}
	for line := range strings.Lines(string(out)) {
		found[strings.TrimSpace(line)] = true
	}
	return found
}

func TestEveryRuleIsInTheIndex(t *testing.T) {
	index := readFile(t, "../../../docs/internals/RULES.md")
	for name := range grepSources(t, ruleName, ".") {
		if !strings.Contains(index, "| "+name+" |") {
			t.Errorf("docs/internals/RULES.md lacks %s", name)
		}
	}
}

// Pages that code, scripts and packages name exist.
func TestNamedPagesExist(t *testing.T) {
	for name := range grepSources(t, `docs/[A-Za-z/-]+\.md`, ".", ":!internal/testing/released/testdata") {
		readFile(t, "../../../"+name)
	}
}

// The messages that pages tell people to look for exist in the sources. Startup errors have a test of their own.
func TestQuotedMessagesExist(t *testing.T) {
	pages, quote := userPages(t), regexp.MustCompile("`([^`]+)`")
	var texts string
	for line := range grepSources(t, `".*"`, "license/*.go", "engine/catalog/*.go", "admin/*.go",
		"internal/textfile/*.go", ":!*_test.go") {
		texts += line
	}
	for _, name := range []string{"operate/troubleshooting.md", "operate/single-sign-on.md"} {
		_, table, _ := strings.Cut(pages[name], "| message |")
		table, _, _ = strings.Cut(table, "\n\n")
		for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(table, -1) {
			for _, message := range quote.FindAllStringSubmatch(cell, -1) {
				if !strings.Contains(texts, message[1]) {
					t.Errorf("%s: no source has %q", name, message[1])
				}
			}
		}
	}
}

// The pages for users repeat the measured memory of a device.
func TestMemoryFigureAgrees(t *testing.T) {
	measured := readFile(t, "../../../docs/internals/PERFORMANCE.md")
	figure := regexp.MustCompile(`up to (\d+ bytes) per device`).FindStringSubmatch(measured)
	for _, name := range []string{"README.md", "docs/install/machine-size.md"} {
		if figure == nil || !strings.Contains(readFile(t, "../../../"+name), figure[1]+" of memory") {
			t.Errorf("%s lacks the figure %q", name, figure)
		}
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
