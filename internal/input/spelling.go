package input

import (
	"fmt"
	"strings"
)

// typosMax is how many letters may be wrong, missing or too many in a word that is still recognized.
const typosMax = 2

// DidYouMean is the end of an error about an unknown word, such as `; did you mean "listen"?`. It is empty if no
// known word is near.
func DidYouMean(word string, known []string) string {
	nearest, least := "", min(typosMax, len(word)/2)+1
	for _, k := range known {
		if d := distance(strings.ToLower(word), k); d < least {
			nearest, least = k, d
		}
	}
	if nearest == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", nearest)
}

// distance is the Levenshtein distance in bytes.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0]++
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
