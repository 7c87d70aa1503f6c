package api

import (
	"net/http"
	"regexp"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
)

// list reads an answer in one state of the store, and sends it.
func (x *apiRequest) list(answer any, read func(*store.Tx) error) error {
	if err := x.Store.Read(x.r.Context(), read); err != nil {
		return err
	}
	return web.WriteJSON(x.w, http.StatusOK, answer)
}

const (
	pageRows    = 100
	pageRowsMax = 1000
)

// filter is a condition in SQL.
type filter struct {
	conditions []string
	args       []any
}

func (f *filter) and(condition string, args ...any) {
	f.conditions = append(f.conditions, condition)
	f.args = append(f.args, args...)
}

func (f *filter) String() string { return strings.Join(append(f.conditions, "true"), " AND ") }

var word = regexp.MustCompile(`[\p{L}\p{N}]+`)

// wordsMax bounds a search.
const wordsMax = 10

// matching is what people type into a search field, for a search table: rows that have all
// of these words, and one that begins with the last, which may be on its way. "" matches
// none.
func matching(text string) string {
	words := word.FindAllString(text, wordsMax)
	if len(words) == 0 {
		return ""
	}
	return `"` + strings.Join(words, `" "`) + `"*`
}

// pageOf reads the parameters of a page: newest first, below a number.
func (x *apiRequest) pageOf() (before, limit uint64, err error) {
	before, limit, err = web.PageOf(x.r, pageRows, pageRowsMax)
	if before == 0 {
		before = 1 << 62
	}
	return before, limit, err
}
