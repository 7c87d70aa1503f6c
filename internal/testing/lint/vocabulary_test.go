package lint

import (
	"regexp"
	"strings"
	"testing"
)

// synonyms are the words that CONTRIBUTING.md rules out for text that people read.
var synonyms = regexp.MustCompile(`(?i)\b(mails|mailed|mail address(es)?|articles?|entitlements?|authorizations?|` +
	`denials?|alarms?|lasting problems?|spools?|by hand|chosen ones)\b|>Last day<|"Last day" "|the audit[.,;]`)

// searchedFor are the places that name a synonym, so that a search for it finds the page.
var searchedFor = strings.NewReplacer("feature entitlements", "", "Checkout denials", "", "an\n*entitlement*", "",
	"authorization code flow", "")

var (
	code  = regexp.MustCompile("(?s)```.*?```|`[^`]*`|\\]\\([^)]*\\)")
	names = regexp.MustCompile(`(?s)\{\{/\*.*?\*/\}\}|\{[\w-]+\}|[.$][\w.]+|"[a-z][\w./#?=-]*"|` +
		`(href|data-live)="[^>]*>|="[^" ]*[{"]|<code>.*?</code>`)
	prerelease = regexp.MustCompile(`[^.\d]0\.[23]\.0\b`)
)

// everydayTexts are the manual without its reference, the portals' pages and the emails, without code and names.
func everydayTexts(t *testing.T) map[string]string {
	texts := map[string]string{"README.md": code.ReplaceAllString(readFile(t, "../../../README.md"), "")}
	for name, text := range userPages(t) {
		if !strings.HasPrefix(name, referenceFolder) && !strings.Contains(name, "coming-from") {
			texts[name] = searchedFor.Replace(code.ReplaceAllString(text, ""))
		}
	}
	pages := gitFiles(t, "admin/*.html", "activation/*.html", "internal/web/*.html", "activation/api/letters/*")
	for _, name := range pages {
		texts[name] = names.ReplaceAllString(readFile(t, "../../../"+name), "")
	}
	return texts
}

func TestOneWordForOneThing(t *testing.T) {
	for name, text := range everydayTexts(t) {
		if found := synonyms.FindString(text); found != "" {
			t.Errorf("%s says %q; see the words in CONTRIBUTING.md", name, found)
		}
		if found := prerelease.FindString(text); found != "" {
			t.Errorf("%s names the release %s, which belongs in docs/reference/versions.md", name, found)
		}
	}
}

func TestPagesAreNamedInLowercase(t *testing.T) {
	for name := range userPages(t) {
		if name != strings.ToLower(name) && !strings.HasSuffix(name, "README.md") {
			t.Errorf("docs/%s has capitals", name)
		}
	}
}
