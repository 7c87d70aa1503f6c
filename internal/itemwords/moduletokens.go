package itemwords

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"muster/internal/words"
	"muster/license"
)

// TokensByModule lists the modules that have tokens, the largest first: "CFD 16, FEA 5, the base product 4" [MOD-3].
func TokensByModule(tokens map[string]uint64) string {
	largestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(tokens[b], tokens[a]), cmp.Compare(a, b)) }
	var parts []string
	for _, module := range slices.SortedFunc(maps.Keys(tokens), largestFirst) {
		if tokens[module] > 0 {
			parts = append(parts, license.ModulesInWords(module)+" "+words.Number(tokens[module]))
		}
	}
	return strings.Join(parts, ", ")
}

// MostTokens describes the peaks of a token pool's modules; "" if there are none.
func MostTokens(peaks map[string]uint64) string {
	if list := TokensByModule(peaks); list != "" {
		return "most tokens at a time: " + list
	}
	return ""
}
