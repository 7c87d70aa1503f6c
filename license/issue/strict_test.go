package issue

import (
	"slices"
	"strings"
	"testing"

	"muster/license"
)

const (
	monthly  = "ChargeWay: device-monthly"
	floating = "Model: floating"
)

// described has an item for each list of terms, called a, b and so on.
func described(t *testing.T, items ...string) Description {
	t.Helper()
	text := "Items:\n"
	for _, terms := range items {
		id := string(rune('a' + strings.Count(text, "\n") - 1))
		text += "- {ItemId: " + id + ", Product: p, Quota: 20, Expiry: never, " + terms + "}\n"
	}
	d, err := ParseDescription([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func drafted(t *testing.T, items ...string) (*license.File, error) {
	t.Helper()
	d := described(t, items...)
	d.Header = fields("OrganizationID", "1")
	return Draft(d, at)
}

// issuedBefore is a license of one item without any of the usual defaults.
func issuedBefore(t *testing.T, terms ...string) *license.File {
	t.Helper()
	item := fields(append(terms, "ItemId", "old", "Product", "p", "Quota", "20", "Start", "2026-01-01", "Expiry", "9999-12-31")...)
	f, err := license.Draft(fields("LicenseId", "1", "OrganizationID", "1", "Bindings", "key"), [][]license.Field{item}, at)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// strictTerms are the item's terms that defaults can add.
func strictTerms(it license.Item) string {
	var terms []string
	for _, f := range it.Fields() {
		if slices.Contains([]string{"Modules", "Tolerance", "DependsOn", "FreeCap", overuseBudget, "Machine", "Undated"}, f.Name) {
			terms = append(terms, f.Name+"="+f.Value)
		}
	}
	return strings.Join(terms, " ")
}

func TestNewItemPermitsWhatItNames(t *testing.T) { // [FILE-7]
	for _, c := range []struct{ given, terms, permits string }{
		{monthly, "Modules=none Tolerance=0 FreeCap=2 Machine=bound", "at most 20 devices; no modules"},
		{monthly + ", Tolerance: 10, Modules: all, Machine: any", "Tolerance=10 FreeCap=2",
			"at most 22 devices, including a tolerance of 10 %; all modules"},
		{"ChargeWay: concurrent-device", "Modules=none OveruseBudget=0 Machine=bound", "at most 20 devices at a time; no modules"},
		{floating + ", OveruseBudget: 2000, Modules: QR", "Modules=QR OveruseBudget=2000 Machine=bound",
			"any number of devices at a time, until 2,000 device-slots above the quota of 20 are spent; only QR"},
		{"ChargeWay: server, Borrow: 7d", "Modules=none FreeCap=2 Machine=bound", "at most 20 servers; no modules"},
		{"ChargeWay: scan", "Tolerance=0 Machine=bound",
			"at most 20 scans, plus uses under grants that are still valid then; all modules"},
		{"ChargeWay: page, Credit: 5, UpdatesUntil: 2030-01-01", "Machine=bound Undated=refused",
			"at most 20 pages; all modules; a server needs muster 1.4 or newer for Undated"},
		{"ChargeWay: domain, Domains: a.example", "", "unlimited use under its domains; all modules"},
		{"Tokens: {none: 2, CFD: 8}", "OveruseBudget=0 Machine=bound",
			"at most 20 tokens at a time; the base product with CFD; a server needs muster 1.4 or newer for Tokens"},
		{floating + ", Tokens: CFD = 8; FEA=5", "OveruseBudget=0 Machine=bound",
			"at most 20 tokens at a time; only CFD and FEA; a server needs muster 1.4 or newer for Tokens"},
	} {
		f, err := drafted(t, c.given)
		if err != nil {
			t.Errorf("%s: %v", c.given, err)
		} else if it := f.Items[0]; strictTerms(it) != c.terms || Permits(it) != c.permits {
			t.Errorf("%s gets %q and permits %q, want %q and %q", c.given, strictTerms(it), Permits(it), c.terms, c.permits)
		}
	}
}

func TestAddOnFindsItsBase(t *testing.T) { // [MOD-1]
	const addOn = floating + ", Modules: FEA"
	for _, c := range []struct {
		rule, want string
		items      []string
	}{
		{"one base", "a", []string{monthly, addOn}},
		{"a pool as an add-on", "a", []string{monthly, "Tokens: FEA=5"}},
		{"no base", "", []string{"ChargeWay: scan", monthly + ", Modules: QR", addOn}},
		{"a bundle", "", []string{monthly, floating + ", Modules: [none, FEA]"}},
		{"the base of its edition", "b", []string{monthly + ", Edition: Lite", monthly + ", Edition: Pro", addOn + ", Edition: Pro"}},
		{"a named base", "b", []string{monthly, floating, addOn + ", DependsOn: b"}},
	} {
		f, err := drafted(t, c.items...)
		if err != nil {
			t.Errorf("%s: %v", c.rule, err)
		} else if got := f.Items[len(f.Items)-1].DependsOn; got != c.want {
			t.Errorf("%s: the last item depends on %q, want %q", c.rule, got, c.want)
		}
	}
	if _, err := drafted(t, monthly, floating, addOn); err == nil || !strings.Contains(err.Error(), "add-on of a or b; name its base") {
		t.Errorf("with two bases: got %v, want the advice to name one", err)
	}
}

func TestItemsBesideAnIssuedBase(t *testing.T) { // [FILE-6] [MOD-1]
	f := issuedBefore(t, "ChargeWay", "device-monthly")
	add := func(terms string) *license.File {
		items, err := described(t, terms).Additions(f, at)
		if err != nil {
			t.Fatal(err)
		}
		next, err := Revise(f, Revision{Add: items}, at)
		if err != nil {
			t.Fatal(err)
		}
		return next
	}
	if got := add(monthly).Items[1].Modules; got != nil {
		t.Errorf("a renewal under a new id has the modules %v, want all", got)
	}
	next := add(monthly + ", Modules: FEA")
	doubts := strings.Join(Doubts(next, at), "\n")
	if next.Items[1].DependsOn != "old" || !strings.Contains(doubts, "does not limit FEA, because item old permits all modules") {
		t.Errorf("the add-on depends on %q, with the doubts %q", next.Items[1].DependsOn, doubts)
	}
}

func TestRevisionGetsOnlyTheDefaultsOfItsChanges(t *testing.T) { // [FILE-6] [FILE-7]
	for _, c := range []struct {
		issued, changes []string
		server, want    string
	}{
		{nil, []string{"Quota", "50"}, "", ""},
		{nil, []string{"UpdatesUntil", "2030-01-01"}, "", "Undated=refused"},
		{nil, []string{"UpdatesUntil", "2030-01-01"}, "1.3.0", ""},
		{nil, []string{"UpdatesUntil", "2030-01-01", "Undated", "allowed"}, "", ""},
		{[]string{"UpdatesUntil", "2029-01-01"}, []string{"UpdatesUntil", "2030-01-01"}, "", ""},
		{nil, []string{"Borrow", "7d", "Quota", "50"}, "", "FreeCap=5"},
		{[]string{"Borrow", "7d"}, []string{"Borrow", "9d"}, "", ""},
		{[]string{"Borrow", "7d", "FreeCap", "2"}, []string{"Quota", "50"}, "", "FreeCap=5"},
		{[]string{"Borrow", "7d", "FreeCap", "2"}, []string{"Borrow", ""}, "", ""},
		{[]string{overuseBudget, "9"}, []string{overuseBudget, ""}, "", "OveruseBudget=0"},
		{[]string{"Modules", "none"}, []string{"Modules", "all"}, "", ""},
		{[]string{"Modules", "none", "Machine", "bound"}, []string{"Modules", "", "Machine", "any"}, "", ""},
	} {
		f := issuedBefore(t, append(c.issued, "ChargeWay", "concurrent-device")...)
		next, err := Revise(f, Revision{Terms: fields(c.changes...), Server: c.server}, at)
		if err != nil {
			t.Errorf("%v after %v: %v", c.changes, c.issued, err)
		} else if got := strictTerms(next.Items[0]); got != c.want {
			t.Errorf("%v after %v gives %q, want %q", c.changes, c.issued, got, c.want)
		}
	}
}

func TestPoolThatServesTooLittle(t *testing.T) { // [MOD-3]
	f, err := drafted(t, "Tokens: {CFD: 21, FEA: 20}")
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"item a serves no application that starts without a module, as one with features does; " +
			`give the base product a cost, as in "none=1", or an item of its own`,
		"item a has a quota of 20, so nobody can use CFD, which costs 21 tokens",
	}
	if got := Doubts(f, at); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if _, err := (Device{Code: codeOf(1)}).End(f, f.Items[0], at); err == nil || !strings.Contains(err.Error(), "token pool") {
		t.Errorf("a device license of the pool: got %v, want a refusal", err)
	}
}
