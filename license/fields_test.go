package license

import (
	"strings"
	"testing"
)

func TestDaysInWordsShowATimeUnlessItIsMidnight(t *testing.T) {
	const noon = newYear2026 + 12*3600
	for _, c := range []struct{ got, want string }{
		{FirstDay(newYear2026), "2026-01-01 UTC"},
		{FirstDay(noon), "2026-01-01, from 12:00:00 UTC"},
		{LastDay(newYear2026), "2025-12-31 UTC"},
		{LastDay(noon), "2026-01-01, until 12:00:00 UTC"},
		{LastDay(timeMax), "never"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestFaultyValuesAreExplained(t *testing.T) {
	longest := strings.Repeat("a.", 126) + "b"
	for _, c := range []struct{ way, term, want string }{
		{"scan", "Description: Pro\u200bReader", "character 4 is U+200B"},
		{"scan", "Revoked: yes", "neither true nor false"},
		{"scan", "Machine: true", "neither bound nor any"},
		{"scan", "Machine: any", ""},
		{"domain", "Domains: " + longest, ""},
		{"domain", "Domains: " + longest + "c", "is not a domain name"},
	} {
		_, err := parseTerms(c.way, c.term)
		wantError(t, c.term, err, c.want)
	}
}
