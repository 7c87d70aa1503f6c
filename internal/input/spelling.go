package input

import (
	"fmt"
	"slices"
	"strings"
)

// typosMax is how many letters may be wrong, missing, too many or swapped in a word that is still recognized.
const typosMax = 2

// DidYouMean is the end of an error about an unknown word, such as `; did you mean "listen"?`. It is empty if no
// known word is near.
func DidYouMean(word string, known []string) string {
	if nearest := Nearest(word, known); nearest != "" {
		return fmt.Sprintf("; did you mean %q?", nearest)
	}
	return ""
}

// Nearest is the known word with the fewest typos, or "". A word that was cut short goes before two typos.
func Nearest(word string, known []string) string {
	word = strings.ToLower(word)
	nearest, least := "", min(typosMax, len(word)/2)+1
	for _, k := range known {
		if max(len(word)-len(k), len(k)-len(word)) > typosMax {
			continue
		}
		if d := distance(word, k); d < least {
			nearest, least = k, d
		}
	}
	longer := slices.IndexFunc(known, func(k string) bool { return strings.HasPrefix(k, word) })
	if least > 1 && longer >= 0 && len(strings.TrimLeft(word, "-")) > 1 {
		return known[longer]
	}
	return nearest
}

// distance counts the edits between two words in bytes. Swapping two neighbors is one edit.
func distance(a, b string) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-2][j-2], d[i-1][j], d[i][j-1])
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}
