package catalog

import (
	"strings"
	"testing"
)

func TestAllowList(t *testing.T) { // [USER-2]
	const user, device = true, false
	for _, c := range []struct {
		entry, label string
		user, want   bool
	}{
		{"anna@*", "anna@laptop", user, true},
		{"Anna@*", "ANNA@Laptop", user, true},
		{"anna@*", "anna", user, true},
		{"anna", "anna@laptop", user, true},
		{"anna@example.com", "anna@example.com@laptop", user, true},
		{"*@example.com", "anna@example.com@laptop", user, true},
		{"anna@*", "johanna@laptop", user, false},
		{"anna@*", "anna", device, false},
		{"*@build-*", "ci@build-7", user, true},
		{"*@build-*", "build-7", device, true},
		{"*@build-*", "build-7", user, false},
		{"build-*", "build-7", device, true},
		{"build-7", "build-70", device, false},
		{`acme\*@*`, `ACME\anna@pc`, user, true},
		{"a*b*b", "ab", device, false},
		{"a*a", "a", device, false},
		{"[a]?", "ab", device, false},
		{"*", "", device, false},
	} {
		list, err := allowListOf([]string{c.entry})
		if err != nil || list.Has(c.label, c.user) != c.want {
			t.Errorf("%q and the label %q of a user (%t): want %t; %v", c.entry, c.label, c.user, c.want, err)
		}
	}
	for _, bad := range [][]string{{" "}, {"a\nb"}, {strings.Repeat("a", 101)}, make([]string, AllowMax+1)} {
		if _, err := allowListOf(bad); err == nil {
			t.Errorf("a list of %d with %q is taken", len(bad), bad[0])
		}
	}
}

func TestAllowEntries(t *testing.T) {
	for text, want := range map[string]string{
		"anna@*,Ben@*": "anna@*|ben@*", `"anna@*"; "lab-*";`: "anna@*|lab-*", "'anna@*, ben@*'": "anna@*|ben@*",
		"\ufeffanna": "anna", "Doe, Jane@*": "doe, jane@*", "doe*, *": "doe*, *", "james' pc": "james' pc", ",": ",",
	} {
		if got := strings.Join(AllowEntries(text), "|"); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}
