package terminal

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"
)

func someWords(r *rand.Rand, most int) string {
	words := make([]string, 1+r.IntN(most))
	for i := range words {
		words[i] = strings.Repeat([]string{"a", "é", "日"}[r.IntN(3)], 1+r.IntN(9))
	}
	return strings.Join(words, " ")
}

func sortedWords(text string) []string { return slices.Sorted(strings.FieldsSeq(text)) }

func checkFits(t *testing.T, text string, columns int) {
	t.Helper()
	for line := range strings.SplitSeq(text, "\n") {
		if length(line) > columns {
			t.Fatalf("a line has %d columns of %d:\n%s", length(line), columns, text)
		}
	}
}

func TestWrapFitsAndKeepsEveryWord(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		head := []string{"", "  ", "      --name string   ", "  -y, --" + strings.Repeat("x", 25) + " strings    "}[r.IntN(4)]
		line, columns := head+someWords(r, 40), 50+r.IntN(60)
		wrapped := Wrap(line, columns)
		checkFits(t, wrapped, columns)
		if !slices.Equal(strings.Fields(wrapped), strings.Fields(line)) {
			t.Fatalf("%q became %q", line, wrapped)
		}
	}
}

func TestWrapKeepsWhatIsCopied(t *testing.T) {
	key := "join muster1" + strings.Repeat("k", 60)
	for line, want := range map[string]string{
		key: key,
		`  muster restore old.backup --reason "disk was replaced" --replace`: "  muster restore old.backup \\\n" +
			`      --reason "disk was replaced" \` + "\n      --replace",
		`nothing was spent; see "muster help load testing"`:      "nothing was spent; see\n\"muster help load testing\"",
		"  # At a terminal, you can leave out the flag --trust.": "  # At a terminal, you can leave out the\n  # flag --trust.",
		"  --idle  time without use after which a seat goes to another": "  --idle  time without use after which a\n" +
			"          seat goes to another",
		"Remove the account anna? Its sessions end at once. [y/N] ": "Remove the account anna? Its sessions end\nat once. [y/N] ",
	} {
		if got := Wrap(line, 42); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

func printed(columns int, text string, optional ...string) string {
	var out bytes.Buffer
	table := &Table{out: &out, columns: columns, Optional: optional}
	fmt.Fprint(table, text)
	_ = table.Flush()
	return out.String()
}

// A pipe gets the columns of package tabwriter. A terminal gets every word, and no line that is too wide.
func TestTables(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		cells, text := 2+r.IntN(9), ""
		for range 2 + r.IntN(4) {
			row := make([]string, cells)
			for i := range row {
				row[i] = someWords(r, 1+r.IntN(6))
			}
			text += strings.Join(row, "\t") + "\n"
		}
		var plain bytes.Buffer
		w := tabwriter.NewWriter(&plain, 0, 0, 2, ' ', 0)
		fmt.Fprint(w, text)
		_ = w.Flush()
		if got := printed(0, text); got != plain.String() {
			t.Fatalf("a pipe got\n%s\nwant\n%s", got, &plain)
		}
		fitted := printed(80, text)
		checkFits(t, fitted, 80)
		if !slices.Equal(slices.Compact(sortedWords(fitted)), slices.Compact(sortedWords(text))) {
			t.Fatalf("%q became\n%s", text, fitted)
		}
	}
}

func TestNarrowTableNamesWhatItLeavesOut(t *testing.T) {
	text := "ITEM\tCHARGE WAY\tPRODUCT\tNOW\n5001/readers\tconcurrent-instance\tReader\t3 of 20 seats in use\n"
	want := "ITEM          PRODUCT  NOW\n5001/readers  Reader   3 of 20 seats in use\n" +
		"Not shown: CHARGE WAY. A wider terminal or a pipe has all\ncolumns.\n"
	if got := printed(60, text, "CHARGE WAY", "PRODUCT"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := printed(80, text, "CHARGE WAY"); got != printed(0, text) {
		t.Errorf("with room for all, got\n%s", got)
	}
}

func TestProgressLeavesAnEmptyLine(t *testing.T) {
	var screen, pipe bytes.Buffer
	StartProgress(&pipe, "unpacking").draw()
	p := StartProgress(&screen, "unpacking")
	p.columns, p.timer = 80, time.NewTimer(time.Hour)
	p.Step("checking the journal")
	p.draw()
	shown := screen.String()
	p.Stop()
	p.draw()
	rest := strings.TrimPrefix(screen.String(), shown)
	if pipe.Len() > 0 || !strings.Contains(shown, "checking the journal (") || strings.TrimSpace(rest) != "" || len(rest) < len(shown) {
		t.Errorf("a pipe got %q; a terminal got %q, and then %q", &pipe, shown, rest)
	}
}
