package sdk_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

const tutorialPage = "../docs/start/developer.md"

// tutorial is the page "License your first application".
type tutorial struct {
	before, after string // the text that everybody reads
	languages     []language
}

// language is a section of the tutorial.
type language struct {
	name, text    string
	file, program string
}

var (
	languageName = regexp.MustCompile(`^[^(\n]*[^(\n ]`)
	programBlock = regexp.MustCompile("(?s)Save this as `(.*?)`:\n\n```\\w+\n(.*?)```")
)

func readTutorial(t *testing.T) (page tutorial) {
	text, err := os.ReadFile(tutorialPage)
	if err != nil {
		t.Fatal(err)
	}
	var choices string
	page.before, choices, _ = strings.Cut(string(text), "\n### ")
	choices, page.after, _ = strings.Cut(choices, "\n## ")
	for section := range strings.SplitSeq(choices, "\n### ") {
		found := programBlock.FindStringSubmatch(section)
		if found == nil {
			t.Fatalf("this section has no program:\n%s", section)
		}
		page.languages = append(page.languages, language{languageName.FindString(section), section, found[1], found[2]})
	}
	return page
}

// TestTutorialIsShort: a program has at most 12 lines that are not empty, and the way of one language takes at
// most 8 minutes to read. Prose is read at 200 words a minute, code and commands at half that speed. [SDK-9]
func TestTutorialIsShort(t *testing.T) {
	page := readTutorial(t)
	if len(page.languages) != 8 {
		t.Errorf("the tutorial has %d languages", len(page.languages))
	}
	for _, l := range page.languages {
		lines := len(strings.FieldsFunc(l.program, func(r rune) bool { return r == '\n' }))
		var words [2]int // outside and inside blocks of code
		for i, part := range strings.Split(page.before+l.text+page.after, "```") {
			words[i%2] += len(strings.Fields(part))
		}
		minutes := float64(words[0])/200 + float64(words[1])/100
		t.Logf("%s: %d lines; %d words of prose and %d of code: %.1f minutes",
			l.name, lines, words[0], words[1], minutes)
		if lines > 12 || minutes > 8 {
			t.Errorf("%s: %d lines and %.1f minutes, want at most 12 and 8", l.name, lines, minutes)
		}
	}
}
