package license

import (
	"slices"
	"strings"
	"testing"
)

// [MOD-3]
func TestTokensImplyModulesBudgetAndDeployment(t *testing.T) {
	it := itemWith(t, "concurrent-instance; Tokens: none=2, CFD = 8")
	if !slices.Equal(it.Modules, []string{NoModule, "CFD"}) || it.OveruseSlots() != 0 || it.Deployment != "" {
		t.Errorf("got the modules %v, a budget of %d and the deployment %q", it.Modules, it.OveruseSlots(), it.Deployment)
	}
	if it.text("Tokens") != "none=2, CFD=8" || it.text("Modules") != "" {
		t.Errorf("got the fields %v, want Tokens without Modules", it.Fields())
	}
	again, err := ParseItem(it.Fields())
	if err != nil || len(again.Compare(it)) > 0 {
		t.Errorf("the item reads back as %+v, %v", again, err)
	}
}

func TestFaultsOfTokens(t *testing.T) {
	for terms, want := range map[string]string{
		"Tokens: CFD=8; Modules: CFD":       "",
		"Tokens: CFD=8; Deployment: mobile": "",
		"Tokens: CFD":                       "write it as CFD=8",
		"Tokens: CFD=70000":                 "a cost from 1 to 65535",
		"Tokens: CFD=0":                     "CFD costs nothing",
		"Tokens: CFD=8, CFD=5":              "names CFD twice",
		"Tokens: C F D=8":                   "is not a module name",
		"Tokens: CFD=40000, FEA=40000":      "cost 80000 tokens together",
		"Tokens: CFD=8; Modules: FEA":       "follows from Tokens",
		"Tokens: CFD=8; OveruseBudget: 10":  "is 0 for an item with Tokens",
	} {
		_, err := parseTerms("concurrent-instance", strings.Split(terms, "; ")...)
		wantError(t, terms, err, want)
	}
	_, err := parseTerms("concurrent-device", "Tokens: CFD=8")
	wantError(t, "another charge way", err, "is for charge way concurrent-instance only")
}

func TestOnlyDearerOrFewerModulesAreALoss(t *testing.T) {
	was := itemWith(t, "concurrent-instance; Tokens: CFD=8, FEA=5")
	for tokens, loses := range map[string]bool{
		"CFD=8, FEA=5, CAM=3": false, "FEA=5, CFD=7": false, "CFD=9, FEA=5": true, "CFD=8": true,
	} {
		if is := itemWith(t, "concurrent-instance; Tokens: "+tokens); is.extends(was) == loses {
			t.Errorf("%s: got the changes %+v, want a loss: %t", tokens, is.Compare(was), loses)
		}
	}
}

// [FILE-7]
func TestUndatedApplications(t *testing.T) {
	for terms, covered := range map[string]bool{
		"UpdatesUntil: 2026-06-30":                   true,
		"UpdatesUntil: 2026-06-30; Undated: allowed": true,
		"UpdatesUntil: 2026-06-30; Undated: refused": false,
		"Undated: refused":                           true,
	} {
		it := itemWith(t, "device-yearly; "+terms)
		if it.CoversRelease(0) != covered || !it.CoversRelease(1) || (len(it.FieldsSince14()) == 0) != covered {
			t.Errorf("%s: undated applications are covered: %t, want %t; new fields: %v", terms, it.CoversRelease(0),
				covered, it.FieldsSince14())
		}
	}
}
