package catalog

import (
	"bytes"
	"slices"
	"testing"

	"muster/protocol"
)

func TestDefaultUsageOrder(t *testing.T) { // [PRJ-6]
	for rule, terms := range map[string][2]string{ // the item that is used later, and the one that is used first
		"the nearest expiry":       {"Versions: 3", "Expiry: 2026-11-30"},
		"the most specific permit": {"Edition: pro; Quota: 99", "Versions: 3; Modules: QR"},
		"domain before server":     {"ChargeWay: server", "ChargeWay: domain; Domains: example.com"},
		"server before device":     {"Quota: 99", "ChargeWay: server"},
		"device before concurrent": {"ChargeWay: concurrent-device; Quota: 99", ""},
		"concurrent before scans":  {"ChargeWay: scan; Quota: 99", "ChargeWay: concurrent-device"},
		"the larger quota":         {"", "Quota: 11"},
	} {
		s := newServer(t)
		wantItems(t, rule, s.project(s.buy("L", terms[:]...)).Items, "L/b L/a")
	}
	s := newServer(t)
	wantItems(t, "the name", s.project(s.buy("L", "ItemId: z", "")).Items, "L/b L/z")
}

func TestGrantSpan(t *testing.T) { // [GRANT-1]
	for terms, want := range map[string]int64{
		"ChargeWay: device-yearly":        365 * day,
		"ChargeWay: device-daily":         day,
		"ChargeWay: server":               15 * 60,
		"ChargeWay: concurrent-device":    3600,
		"ChargeWay: scan":                 7 * day,
		"ChargeWay: page; OfflineFor: 2d": 2 * day,
	} {
		s := newServer(t)
		s.buy("L", terms)
		if got := s.item("L/a").Span; got != want {
			t.Errorf("%q: a grant lasts %d seconds, want %d", terms, got, want)
		}
	}
}

func TestOnlyScansAndPagesHaveACeiling(t *testing.T) { // [SCAN-3]
	s := newServer(t)
	s.buy("L", "ChargeWay: scan; SlotCeiling: 500", "ChargeWay: page", "")
	for name, want := range map[string]uint64{"L/a": 500, "L/b": 1_800_000, "L/c": 0} {
		if got := s.item(name).Ceiling; got != want {
			t.Errorf("%s: got a ceiling of %d, want %d", name, got, want)
		}
	}
}

func TestGrantsEnd(t *testing.T) { // [EXH-3]
	for name, c := range map[string]struct {
		terms     string
		now, want int64 // seconds after the expiry
	}{
		"grants end with the item":               {"", -3601, 0},
		"in the last hour, they reach beyond it": {"", -3600, 3600},
		"they reach no further than the grace":   {"Grace: 10m", -1, 600},
		"in the grace, they end with the grace":  {"", 0, 7 * day},
	} {
		s := newServer(t)
		s.buy("L", c.terms)
		i := s.item("L/a")
		if got := i.GrantsEnd(i.Expiry+c.now) - i.Expiry; got != c.want {
			t.Errorf("%s: got %d seconds after the expiry, want %d", name, got, c.want)
		}
	}
}

func TestExtendedProofIsForDevicesThatKnowIt(t *testing.T) { // [CLI-2]
	for terms, wantSame := range map[string]bool{"": true, "UpdatesUntil: 2026-06-30": false} {
		s := newServer(t)
		s.buy("L", terms)
		old, extended := s.item("L/a").ProofFor(0), s.item("L/a").ProofFor(protocol.TermExtended)
		if len(old.Bytes) == 0 || bytes.Equal(old.Bytes, extended.Bytes) != wantSame {
			t.Errorf("%q: got the proofs %x and %x, want them equal: %t", terms, old.ID, extended.ID, wantSame)
		}
	}
}

func TestUsedByProject(t *testing.T) { // [PRJ-2], [SCAN-4]
	s := newServer(t)
	user, idle := s.project(s.buy("L", "", "ChargeWay: scan")), s.project(s.addProject("idle", 1, 2))
	for name, want := range map[string]uint64{"L/a": 3, "L/b": 25} {
		item := s.item(name)
		share := item.Usage.AddShare(user.Ordinal)
		share.Held.Store(3)
		share.Uses.Store(20)
		share.Credit.Store(5)
		if item.UsedBy(user) != want || item.UsedBy(idle) != 0 {
			t.Errorf("%s: the projects use %d and %d, want %d and 0", name, item.UsedBy(user), item.UsedBy(idle), want)
		}
	}
}

func TestRevisionMarkChangesWithRevisionsAndLabels(t *testing.T) {
	s := newServer(t)
	id := s.buy("L", "", "")
	marks := []uint8{s.project(id).RevisionMark}
	s.importFile(s.revision(2, "L", "", ""))
	marks = append(marks, s.project(id).RevisionMark)
	marks = append(marks, s.edit(id, ProjectEdit{Name: new("Lab")}).RevisionMark)
	marks = append(marks, s.edit(id, ProjectEdit{DeviceLabels: new(true)}).RevisionMark)
	if want := []uint8{0, 1, 1, 1 + LabelsMark}; !slices.Equal(marks, want) {
		t.Errorf("after import, revision, renaming and labels: got the marks %v, want %v", marks, want)
	}
}

func TestOrdinalBeyondAllLimitsPanics(t *testing.T) {
	MustBeOrdinal(ItemsMax)
	defer func() {
		if recover() == nil {
			t.Error("got no panic, want one")
		}
	}()
	MustBeOrdinal(ItemsMax + 1)
}
