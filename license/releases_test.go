package license

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// A new field belongs to the newest release: older servers refuse it. [FILE-6]
func TestEveryFieldHasItsRelease(t *testing.T) {
	first := strings.Fields(`LicenseId Alias LicenseTextVersion OrganizationID LicenseStatus Revision Trial Issued Activated ServerUUID Bindings
		ItemId Description Product Versions Edition Deployment Modules ChargeWay Quota Start Expiry Grace OfflineFor Tolerance FromFirstUse
		DependsOn Networks Domains ExtraSuffixes FreeCap OveruseBudget ActiveTime Revoked`)
	var names []string
	for _, rule := range headerFields {
		names = append(names, rule.name)
	}
	for _, rule := range itemFields {
		names = append(names, rule.name)
	}
	for _, name := range names {
		if (Since(name) == Release1) != slices.Contains(first, name) {
			t.Errorf("%s: the first release that knows it is %s; say so in termtable.go", name, Since(name))
		}
	}
}

// The manual says which servers read a term.
func TestReleasesInManual(t *testing.T) {
	manual, err := os.ReadFile("../docs/reference/versions.md")
	if err != nil {
		t.Fatal(err)
	}
	for r := Release2; r < Today; r++ {
		fields := slices.Clone(releases[r].fields)
		for _, rule := range itemFields {
			if Since(rule.name) == r {
				fields = append(fields, rule.name)
			}
		}
		row := "| `" + strings.Join(fields, "`, `") + "` | " + releases[r].version + " |\n"
		if len(fields) > 0 && !strings.Contains(string(manual), row) {
			t.Errorf("docs/reference/versions.md lacks the row %s", row)
		}
	}
}

func TestNeeds(t *testing.T) {
	f := exampleFile(t)
	scan := NewItem(Scan)
	scan.ID = "bound"
	f.Items = []Item{scan}
	if f.Needs() != Release1 {
		t.Errorf("a license with old terms needs %s: %v", f.Needs(), f.NewerThan(Release1))
	}
	f.Standby = StandbyNone
	f.Items[0].MachineBound = true
	if f.Needs() != Release3 || fmt.Sprint(f.NewerThan(Release1)) != "[Standby: none Machine: bound of item bound]" || len(f.NewerThan(Release2)) != 1 || f.NewerThan(Release3) != nil {
		t.Errorf("it needs %s: %v", f.Needs(), f.NewerThan(Release1))
	}
}

func TestParseRelease(t *testing.T) {
	for text, want := range map[string]Release{"0.2.0": Release1, "v0.2.0": Release1, "muster ee6f649": Release2, "e7f8a170ad1f": Release3, "0.3.0-pre": Release2, "e7f8": 0, "": 0, "0.1.0": 0,
		"muster 0.3.0-pre\ncommit ee6f6490a1\ngo1.26.8 linux/amd64\n": Release2, "0.2.0 (ec3f8f0)": Release1, "ee6f649-dirty": Release2,
		"1.0.0": Release5, "1.0.0+df6643fe": Release5, "1.0.0-dev": Release5, "1.1.0-dev": Release6,
		"1.1.0": Release6, "1.2.0-dev": Release7, "1.2.0": Release7, "1.3.0-dev": Release8, "1.3.0": Release8, "1.4.0-dev": Release9,
		"v99.10.1": Today, "99.0.0+235858ce.dirty": Today, "99.1.0-dev+235858ce": Today, "100.0.0-rc1": Today, "0.2.9": 0, "0.3.0-pre1": 0, "0.4": 0, "0.4.x": 0, "development": 0} {
		if got, err := ParseRelease(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q: release %d, %v; want %d", text, got, err, want)
		}
	}
}

func TestIsAfter(t *testing.T) {
	for i, versions := range [][2]string{{"0.3.0", "0.3.0-pre2"}, {"0.10.0", "0.9.9"}, {"1.0.0-rc1", "0.3.0"}, {"0.3.1", "0.3.0"}} {
		if !isAfter(versions[0], versions[1]) || isAfter(versions[1], versions[0]) || isAfter(versions[i%2], versions[i%2]) {
			t.Errorf("%s does not come after %s", versions[0], versions[1])
		}
	}
}

// [FILE-6]
func TestFreeCapOfBorrowedSeatsNeedsALaterRelease(t *testing.T) {
	for item, want := range map[string]Release{
		"device-yearly; FreeCap: 2":      Release1,
		"server; Borrow: 1d":             Release4,
		"server; Borrow: 1d; FreeCap: 2": Release5,
	} {
		f := File{Items: []Item{itemWith(t, item)}}
		if got := f.Needs(); got != want {
			t.Errorf("%s: needs %s, want %s", item, got, want)
		}
	}
}

func TestReleasesInWords(t *testing.T) {
	for r, want := range map[Release]string{Release1: "0.2.0 (ec3f8f0)", Today: "the newest version"} {
		if got := r.String(); got != want {
			t.Errorf("release %d: got %q, want %q", r, got, want)
		}
	}
}
