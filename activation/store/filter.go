package store

import (
	"regexp"
	"strings"
)

// Filter is a condition in SQL.
type Filter struct {
	conditions []string
	Args       []any
}

// And adds a condition.
func (f *Filter) And(condition string, args ...any) {
	f.conditions = append(f.conditions, condition)
	f.Args = append(f.Args, args...)
}

func (f *Filter) String() string { return strings.Join(append(f.conditions, "true"), " AND ") }

var word = regexp.MustCompile(`[\p{L}\p{N}]+`)

// wordsMax bounds a search.
const wordsMax = 10

// Matching is what people type into a search field, for a search table: rows that have all
// of these words, and one that begins with the last, which may be on its way. "" matches
// none.
func Matching(text string) string {
	words := word.FindAllString(text, wordsMax)
	if len(words) == 0 {
		return ""
	}
	return `"` + strings.Join(words, `" "`) + `"*`
}

// WholeWords is [Matching] for a complete text. A search for words that begin with "com" would read most of the index.
func WholeWords(text string) string { return strings.TrimSuffix(Matching(text), "*") }
