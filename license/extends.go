package license

import (
	"cmp"
	"slices"
	"strings"
)

// Extends reports whether a revision permits all that an earlier one does [LINK-3]. It may add items and servers,
// and change terms in ways that [Item.Compare] finds no loss in. It is only for muster itself.
func (f *File) Extends(before *File) bool {
	if f.Standby != before.Standby || !containsAll(f.ServerUUIDs, before.ServerUUIDs) ||
		!containsAll(f.Bindings, before.Bindings) {
		return false
	}
	items := make(map[string]*Item, len(f.Items))
	for i := range f.Items {
		items[f.Items[i].ID] = &f.Items[i]
	}
	return !slices.ContainsFunc(before.Items, func(was Item) bool {
		is := items[was.ID]
		return !was.Revoked && (is == nil || !is.extends(was))
	})
}

func (it Item) extends(was Item) bool {
	return !slices.ContainsFunc(it.Compare(was), func(c TermChange) bool { return c.Loss != "" })
}

// TermChange is a term that differs between two revisions of an item. It is for muster's own tools.
type TermChange struct {
	Field         string // as in the license text
	Before, After string // likewise; "" if the term is not named
	Loss          string // what the change takes away, for people; "" if it permits no less
}

// Compare lists the terms that differ from an earlier revision, in the order of the license text. A change counts as a
// loss unless it is known to be harmless. A revoked item has nothing to lose. It is for muster's own tools.
func (it Item) Compare(was Item) (changes []TermChange) {
	for _, rule := range itemFields {
		c := TermChange{Field: rule.name, Before: commas(rule.write(&was)), After: commas(rule.write(&it))}
		if c.Before == c.After {
			continue
		}
		if !was.Revoked {
			c.Loss = termRowOf(c.Field).lossOf(&was, &it)
		}
		changes = append(changes, c)
	}
	return changes
}

// lossOf says what a changed term takes away; "" if nothing.
func (row termRow) lossOf(was, is *Item) string {
	if row.less != nil && !row.less(was, is) {
		return ""
	}
	values := strings.NewReplacer("{was}", cmp.Or(row.words(was), "none"), "{is}", cmp.Or(row.words(is), "none"))
	return values.Replace(cmp.Or(row.loss, `"`+row.name+`" changes from {was} to {is}`))
}

// text is the value of a field in the license text.
func (it Item) text(field string) string { return section{fields: it.Fields()}.value(field) }

// permitsAll compares two lists of which an empty one permits everything.
func permitsAll[T comparable](list, before []T) bool {
	return len(list) == 0 || len(before) > 0 && containsAll(list, before)
}

func containsAll[T comparable](list, others []T) bool {
	return !slices.ContainsFunc(others, func(other T) bool { return !slices.Contains(list, other) })
}
