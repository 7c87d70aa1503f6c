package license

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEveryFieldHasARow(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Item]()) {
		was, is := NewItem(Scan), NewItem(Scan)
		if field.Name == "UndatedRefused" { // it has no effect alone
			was.UpdatesUntil, is.UpdatesUntil = day, day
		}
		switch v := reflect.ValueOf(&is).Elem().FieldByIndex(field.Index); {
		case v.CanInt():
			v.SetInt(v.Int() + 2)
		case v.CanUint():
			v.SetUint(v.Uint() + 1)
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.Kind() == reflect.String:
			v.SetString("x")
		case v.Type() == reflect.TypeFor[[]string]():
			v.Set(reflect.ValueOf([]string{"x"}))
		default:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		there, back := is.Compare(was), was.Compare(is)
		if len(there) != 1 || len(back) != 1 {
			t.Fatalf("%s: the changes are %v and %v, want one each", field.Name, there, back)
		}
		row := termRowOf(there[0].Field)
		if row.key == "" && field.Name != "ID" {
			t.Errorf("%s has no row in termTable", field.Name)
		}
		if row.less == nil && (there[0].Loss == "" || back[0].Loss == "") {
			t.Errorf("%s has no rule, but a change is no loss", field.Name)
		}
		if there[0].Loss+back[0].Loss == "" && field.Name != "Description" && field.Name != "FromFirstUse" {
			t.Errorf("%s: a change is no loss in either direction", field.Name)
		}
	}
}

// [ACT-5]
func TestItemInWordsHasOnlyTheTermsThatApply(t *testing.T) {
	var got []string
	for _, term := range itemWith(t, "device-monthly; Quota: 2000").InWords() {
		got = append(got, term.Name+": "+term.Value)
	}
	want := []string{
		"Charge way: device-monthly", "Quota: 2,000", "First day: 2026-01-01 UTC", "Last day: 2026-12-31 UTC",
		"Product: p", "Versions: any", "Edition: any", "Deployment: any", "Modules: any",
		"Tolerance: 10 %, up to 2,200", "Grace after expiry: 7 days", "Seats freed early: 200 in 30 days",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// [LINK-3]
func TestShorterOfflineUseIsALoss(t *testing.T) {
	for _, c := range []struct{ was, is, want string }{
		{"device-yearly", "device-yearly; OfflineFor: 3d", "offline use is limited to 3 days"},
		{"device-yearly; OfflineFor: 3d", "device-yearly", ""},
		{"scan", "scan; OfflineFor: 3d", "offline use is limited to 3 days"},
		{"scan", "scan; OfflineFor: 8d", ""},
		{"server", "server; OfflineFor: 3d", ""},
	} {
		changes := itemWith(t, c.is).Compare(itemWith(t, c.was))
		if len(changes) != 1 || changes[0].Loss != c.want {
			t.Errorf("from %q to %q: got %+v, want one change with the loss %q", c.was, c.is, changes, c.want)
		}
	}
}

// A server refuses a file with a field that it does not know. [FILE-6]
func TestEveryFieldHasItsFirstServer(t *testing.T) {
	known := strings.Fields(`LicenseId Alias LicenseTextVersion OrganizationID LicenseStatus Revision Trial Issued Activated
		ServerUUID Bindings Standby ItemId Description Product Versions Edition Deployment Modules ChargeWay Quota Start Expiry
		Grace OfflineFor Tolerance FromFirstUse DependsOn Networks Domains ExtraSuffixes FreeCap OveruseBudget ActiveTime
		Revoked SlotCeiling Credit Machine Every Borrow UpdatesUntil Values MachinesPerUser`)
	check := func(name string) {
		if slices.Contains(known, name) == slices.Contains(fieldsSince14, name) {
			t.Errorf("%s must be either known to servers of 1.3, or in fieldsSince14", name)
		}
	}
	for _, rule := range headerFields {
		check(rule.name)
	}
	for _, rule := range itemFields {
		check(rule.name)
	}
}
