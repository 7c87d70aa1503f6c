package license

import (
	"slices"
	"testing"
)

// [FILE-1]
func TestCheckNamesFaultsOfTheHeader(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*File)
		want   string
	}{
		{"no license id", func(f *File) { f.LicenseID = "" }, "LicenseId: is missing"},
		{"no organization", func(f *File) { f.OrganizationID = "" }, "OrganizationID: is missing"},
		{"an alias of two lines", func(f *File) { f.Alias = "a\nb" }, "Alias: is one line"},
		{"no time of issue", func(f *File) { f.Issued = 0 }, "Issued: lies outside"},
		{"issued after the year 9999", func(f *File) { f.Issued = timeMax + 1 }, "Issued: lies outside"},
		{"no time of activation", func(f *File) { f.Activated = 0 }, "Activated: is missing"},
		{"servers in a new file", func(f *File) { f.Status, f.Activated = New, 0 }, "ServerUUID: is not allowed"},
		{"five servers", func(f *File) { f.ServerUUIDs = []UUID{{1}, {2}, {3}, {4}, {5}} }, ""},
		{"six servers", func(f *File) { f.ServerUUIDs = []UUID{{1}, {2}, {3}, {4}, {5}, {6}} }, "at most 5"},
		{"1,001 items", func(f *File) { f.Items = slices.Repeat(f.Items[:1], ItemsMax+1) }, "at most 1000"},
	} {
		f := exampleFile(t)
		c.change(f)
		wantError(t, c.name, f.Check(), c.want)
	}
}

// [FILE-4]
func TestGraceCountsTowardsTheLengthOfATrial(t *testing.T) {
	for _, c := range []struct {
		trial       Trial
		terms, want string
	}{
		{TrialFirst, "Expiry: 2026-01-30; Grace: 0s", ""},
		{TrialFirst, "Expiry: 2026-01-30; Grace: 1s", "at most 30 days"},
		{TrialFirst, "Expiry: 2026-01-23; Grace: 7d", ""},
		{TrialFirst, "Expiry: 2026-01-24; Grace: 7d", "at most 30 days"},
		{TrialExtended, "Expiry: 2026-02-07; Grace: 7d", ""},
		{TrialExtended, "Expiry: 2026-02-08; Grace: 7d", "at most 45 days"},
	} {
		f := exampleDraft(t)
		f.Trial, f.Items[0] = c.trial, itemWith(t, "scan; "+c.terms)
		wantError(t, c.trial.String()+" trial from 1 January with "+c.terms, f.Check(), c.want)
	}
}

func TestRequiredItemIsFoundOnlyInItsOwnFile(t *testing.T) {
	f := exampleFile(t)
	for dependsOn, want := range map[string]string{
		"scan-2026": "scan-2026", "ACME-2026-001/scan-2026": "scan-2026", "OTHER/scan-2026": "", "gone": "", "": "",
	} {
		got, here := f.Required(Item{DependsOn: dependsOn})
		if got.ID != want || here != (want != "") {
			t.Errorf("DependsOn %q: got %q, %t; want %q", dependsOn, got.ID, here, want)
		}
	}
}
