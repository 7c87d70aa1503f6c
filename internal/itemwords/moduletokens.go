package itemwords

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"muster/internal/words"
	"muster/license"
)

// Module is a module's name for people.
func Module(name string) string {
	if name == license.NoModule {
		return "no module"
	}
	return name
}

// TokensByModule lists the modules that have tokens, the largest first: "CFD 16, FEA 5, no module 4" [MOD-3].
func TokensByModule(tokens map[string]uint64) string {
	largestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(tokens[b], tokens[a]), cmp.Compare(a, b)) }
	var parts []string
	for _, module := range slices.SortedFunc(maps.Keys(tokens), largestFirst) {
		if tokens[module] > 0 {
			parts = append(parts, Module(module)+" "+words.Number(tokens[module]))
		}
	}
	return strings.Join(parts, ", ")
}
