package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"muster/internal/testing/testclock"
)

// A description is read to its end, also behind more than 1 MiB of comments.
func TestLongDescription(t *testing.T) {
	dir := t.TempDir()
	key, from := filepath.Join(dir, "acme.key"), filepath.Join(dir, "from.yaml")
	item := func(id string) string {
		return "  - {ItemId: " + id + ", Product: p, ChargeWay: scan, Quota: 1, Start: 2026-01-01, Expiry: " + testclock.FarDay + "}\n"
	}
	text := "OrganizationID: 1\nItems:\n" + item("first") + strings.Repeat("# a comment\n", 100_000) + item("last")
	if err := os.WriteFile(from, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	muster(t, exitOK, "keygen", "--vendor", "Acme Inc", "--out", key)
	if said := muster(t, exitOK, "draft", "--key", key, "--from", from); !strings.Contains(said, "- ItemId: last") {
		t.Errorf("the draft lacks an item: %s", said)
	}
}

func TestHelpBeginsWithTheCommonFlags(t *testing.T) {
	_, flags, _ := strings.Cut(muster(t, exitOK, "draft", "--help"), "\nFlags:\n")
	got := regexp.MustCompile(`(?m)^ +(?:-., )?--(\S+)`).FindAllStringSubmatch(flags, 6)
	for i, want := range []string{"key", "organization", "product", "model", "quota", "expiry"} {
		if got[i][1] != want {
			t.Errorf("flag %d of the help is --%s, want --%s", i+1, got[i][1], want)
		}
	}
}
