package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/admin"
	"muster/license"
	"muster/license/issue"
)

// A probe is a value of a term, with events in which an application would notice it.
type probe struct{ term, events string }

const (
	oneStart = "check-in d1 cad"
	toTheEnd = "use d1 cad 2; crowd 2345; use d2 cad 1; use d3 cad 1; pass 4m; crowd 45"
)

var probes = []probe{
	{"Product=Base", oneStart},
	{"Quota=0", oneStart},
	{"Start=2027-04-01", oneStart},
	{"Expiry=2027-02-01", oneStart},
	{"Versions=4", oneStart},
	{"Edition=lite", oneStart},
	{"Deployment=mobile", oneStart},
	{"Modules=ocr", oneStart},
	{"Tokens=core=2", "crowd 12"},
	{"Grace=1d", "pass 723d; " + oneStart},
	{"OfflineFor=8h", oneStart},
	{"OfflineFor=400d", oneStart},
	{"Tolerance=100", toTheEnd},
	{"FromFirstUse=true", oneStart + "; pass 2h; use d1 cad 1; " + oneStart},
	{"DependsOn=1002/base", oneStart},
	{"Networks=192.168.0.0/16", oneStart},
	{"Domains=example.org", oneStart},
	{"ExtraSuffixes=example.com", oneStart},
	{"FreeCap=0", "crowd 12; free d1 a; crowd 3"},
	{"OveruseBudget=0", toTheEnd},
	{"SlotCeiling=1", "use d1 cad 10; crowd 2"},
	{"Credit=2", "crowd 12"},
	{"ActiveTime=2h", oneStart},
	{"MachinesPerUser=1", "check-in u1 cad; check-in u2 cad"},
	{"Machine=bound", oneStart},
	{"Values=MaxCores=16", oneStart},
	{"UpdatesUntil=2026-12-31", oneStart},
	{"Undated=refused UpdatesUntil=2027-12-31", "check-in d1 base"},
	{"Borrow=3d", "borrow d1 cad 2d"},
	{"Every=month", "use d1 cad 10; pass 21d; crowd 2"},
	{"Revoked=true", oneStart},
}

// With each charge way, a term is refused, or the vendor is warned, or applications notice it. [ACT-5]
func TestEachTermWithEachWay(t *testing.T) {
	for _, way := range allWays {
		plain := "item a Quota=2 Expiry=2029-03-09 ChargeWay=" + way
		if way == "domain" {
			plain += " Domains=www.example.com"
		}
		for _, p := range probes {
			with := try(t, plain+" "+p.term, p.events)
			if !with.refused && !with.warned && with.grants == try(t, plain, p.events).grants {
				t.Errorf("%s has no effect on %s, and the vendor is not warned", p.term, way)
			}
			if with.warned && strings.HasPrefix(p.term, "Offline") && with.shownOffline > with.longest+3*time.Minute {
				t.Errorf("%s with %s shows %v offline, and grants %v", way, p.term, with.shownOffline, with.longest)
			}
		}
	}
}

func TestEveryTermHasAProbe(t *testing.T) {
	for _, g := range generators {
		probed := slices.ContainsFunc(probes, func(p probe) bool { return strings.HasPrefix(p.term, g.name+"=") })
		if !probed && g.name != "Description" {
			t.Errorf("the term %s has no probe: add one in effects_test.go", g.name)
		}
	}
}

// trial is what the vendor, the operator and the applications see of an item.
type trial struct {
	refused, warned       bool
	grants                string
	shownOffline, longest time.Duration
}

func try(t *testing.T, item, events string) trial {
	seen := trial{refused: true}
	playAndLook(t, append([]string{item}, strings.Split(events, "; ")...), func(w *world) {
		file := must(license.ParseUnverified(must(w.nextRevision())))
		var shown admin.Item
		w.mustCall("GET", "/api/v1/items/1001/a", nil, &shown)
		seen = trial{warned: len(issue.Doubts(file, beginning.Unix())) > 0}
		seen.shownOffline = time.Duration(shown.OfflineForSeconds) * time.Second
		for _, p := range w.programs() {
			if g := p.grant; g != nil {
				seen.grants += fmt.Sprintln(p, g.ActiveUntil, g.Values, g.Machine != 0)
				seen.longest = max(seen.longest, time.Duration(g.ActiveUntil-g.Issued)*time.Second)
			}
		}
	})
	return seen
}
