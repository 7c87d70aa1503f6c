package issue

import (
	"testing"

	"muster/license"
)

func TestNeedsSentence(t *testing.T) {
	bound, credit := license.Field{Name: "Machine", Value: "bound"}, license.Field{Name: "Credit", Value: "5"}
	ceiling, standby := license.Field{Name: "SlotCeiling", Value: "9"}, license.Field{Name: "Standby", Value: "none"}
	for want, terms := range map[string][]license.NewerTerm{
		"Servers need muster 0.3.0-pre or newer, because of Standby: none and SlotCeiling: 9 of item a.":         {{Field: standby}, {Item: "a", Field: ceiling}},
		"Servers need muster 0.3.0-pre2 or newer, because of Machine: bound of items a and b.":                   {{Field: standby}, {Item: "a", Field: bound}, {Item: "b", Field: bound}},
		"Servers need muster 0.3.0-pre2 or newer, because of Credit: 5 of item a and Machine: bound of 4 items.": {{Item: "a", Field: credit}, {Item: "a", Field: bound}, {Item: "b", Field: bound}, {Item: "c", Field: bound}, {Item: "d", Field: bound}},
	} {
		if got := NeedsFor(terms).String(); got != want {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
	if got := (Needs{license.Today.String(), []string{"New: yes"}}).String(); got != "Servers need the newest version of muster, because of New: yes." {
		t.Error(got)
	}
}
