package catalog

import (
	"fmt"
	"strings"
	"testing"

	"muster/protocol"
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
		list, err := allowListOf([]string{c.entry}, nil)
		if err != nil || list.Has(c.label, c.user) != c.want {
			t.Errorf("%q and the label %q of a user (%t): want %t; %v", c.entry, c.label, c.user, c.want, err)
		}
	}
	for _, bad := range [][]string{{" "}, {"a\nb"}, {strings.Repeat("a", 101)}, make([]string, AllowMax+1)} {
		if _, err := allowListOf(bad, nil); err == nil {
			t.Errorf("a list of %d with %q is taken", len(bad), bad[0])
		}
	}
}

func TestAllowEntries(t *testing.T) {
	for text, want := range map[string]string{
		"anna@*,Ben@*": "anna@*|ben@*", `"anna@*"; "lab-*";`: "anna@*|lab-*", "'anna@*, ben@*'": "anna@*|ben@*",
		"\ufeffanna": "anna", "Doe, Jane@*": "doe, jane@*", "doe*, *": "doe*, *", "james' pc": "james' pc", ",": ",",
		"an\u200bna@*": "anna@*", "gate\u00a03\u200d": "gate 3", "lab <3>": "lab <3>", "<a@x.org>": "a@x.org",
		`Anna B <A@x.org>, "Doe, Jane" <j@x.org>, c@x.org`: "a@x.org|j@x.org|c@x.org",
		"Doe, Jane <j@x.org>; Roe, Rick <r@x.org>;":        "j@x.org|r@x.org",
		"a@x.org<mailto:a@x.org>\r\nBen <b@x.org>":         "a@x.org|b@x.org",
		"anna <a@x.org>@*":                                 "anna <a@x.org>@*",
	} {
		if got := strings.Join(AllowEntries(text), "|"); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}

// Release 1.1.0 accepted these entries, and admitted these users.
func TestUnclearRecipientsStayWhole(t *testing.T) {
	for text, user := range map[string]string{
		"Doe, Jane <j@x.org>":  "Doe, Jane <j@x.org>",
		"Anna <a@x.org> (lab)": "Anna <a@x.org> (lab)",
		"anna <a@x.org":        "anna <a@x.org",
		"<a@x.org> <b@x.org>":  "<a@x.org> <b@x.org>",
		"*<*@x.org>":           "Doe, Jane <j@x.org>",
	} {
		list, err := allowListOf([]string{text}, nil)
		if err != nil || !list.Has(user+"@laptop", true) || len(list.Doubtful()) != 1 {
			t.Errorf("%q is read as %q, %v; want one doubtful entry that admits %q", text, list, err, user)
		}
	}
}

func TestPastedNameAdmitsItself(t *testing.T) {
	for _, name := range []string{"Anna <a@x.org>", "an\u200cna", "gate\u00a03", "Acme, Inc", "a@x.org"} {
		if list, err := allowListOf([]string{name}, nil); !list.Has(name+"@laptop", true) {
			t.Errorf("the list %q lacks the user %q; %v", list, name, err)
		}
		var v Validation
		err := v.set(&Validation{Processes: []string{name}})
		if err != nil || v.Admits(&protocol.CheckIn{Validation: []byte(name)}) != protocol.OK {
			t.Errorf("the list %q lacks the process %q; %v", v.Processes, name, err)
		}
	}
}

func TestPastedValidation(t *testing.T) {
	v := Validation{Domains: []string{"<old.org>"}}
	err := v.set(&Validation{
		Domains: []string{"<old.org>", "a.org; *.b.org"}, Applications: []string{"“com.a\u200b.scan”"},
		Processes: []string{"\u202ascan.exe", "My App, new"},
	})
	want := `{["<old.org>" "a.org" "*.b.org"] ["com.a.scan"] ["scan.exe" "My App, new"]}`
	if got := fmt.Sprintf("%q", v); err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	for _, domain := range []string{"<new.org>", "anna@a.org", "a.org?x", "\u200b"} {
		if v.set(&Validation{Domains: []string{domain}}) == nil {
			t.Errorf("the domain %q is accepted", domain)
		}
	}
}
