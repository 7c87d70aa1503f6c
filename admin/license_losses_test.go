package admin

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"muster/engine/catalog"
	"muster/license"
)

func TestPreviewNamesEveryLoss(t *testing.T) { // [IMP-1]
	b := newBed(t)
	sold := func(scans, seats *license.Item) {
		scans.Every = license.EveryMonth
		seats.ChargeWay, seats.Borrow, seats.UpdatesUntil = license.ConcurrentDevice, 14*86400, seats.Expiry
	}
	project := b.importedWith(sold)
	b.scans(project, 90)
	b.Time = b.Time.AddDate(0, 1, 0)
	b.scans(project, 90)
	for want, change := range map[string]func(scans, seats *license.Item){
		"after 2027-12-30 are refused":    func(_, seats *license.Item) { seats.UpdatesUntil -= 86400 },
		"devices also need the item scan": func(_, seats *license.Item) { seats.DependsOn = "scan" },
		"no longer be borrowed":           func(_, seats *license.Item) { seats.Borrow = 0 },
		"180 of 100 are then used":        func(scans, _ *license.Item) { scans.Every = 0 },
		"180 of 150 are then used":        func(scans, _ *license.Item) { scans.Every, scans.Quota = license.EveryYear, 150 },
		"[]":                              func(scans, seats *license.Item) { scans.Quota, seats.UpdatesUntil = 200, 0 },
	} {
		file := b.licenseText("1001", "2001", func(f *license.File) {
			f.Revision++
			sold(&f.Items[0], &f.Items[1])
			change(&f.Items[0], &f.Items[1])
		})
		var p ImportPreview
		b.call(localToken, "POST", "/api/v1/license-file-preview", text(file), ok, &p)
		if !strings.Contains(fmt.Sprint(p.Losses), want) {
			t.Errorf("the losses are %q, want %q", p.Losses, want)
		}
	}
}

func TestItemViewHasEveryTerm(t *testing.T) {
	all := license.Item{
		Description: "d", Product: "p", Versions: []uint16{1}, Edition: "e", Deployment: "server", Modules: []string{"m"},
		ChargeWay: license.ConcurrentDevice, Quota: 2, Start: 3, Expiry: 4, Grace: 5, OfflineFor: 6, Tolerance: 7,
		FromFirstUse: true, DependsOn: "o", Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
		Domains: []string{"a"}, ExtraSuffixes: []string{"b"}, FreeCap: 8, OveruseBudget: 9, SlotCeiling: 10, Credit: 11,
		ActiveTime: 12, MachineBound: true, Values: license.Values{{Name: "n", Text: "t"}}, UpdatesUntil: 86400,
		Borrow: 13, Every: license.EveryYear, MachinesPerUser: 14, Revoked: true,
		Tokens: []license.ModuleCost{{Module: "m", Tokens: 15}}, UndatedRefused: true,
	}
	var view Item
	view.setTerms(&catalog.Item{Terms: &catalog.Terms{Item: all, Ceiling: 10}})
	var scans Item // a concurrent item ignores two of the terms
	scans.setTerms(&catalog.Item{Terms: &catalog.Terms{Item: license.Item{ChargeWay: license.Scan, OfflineFor: 6, Tolerance: 7}}})
	view.OfflineForSeconds, view.TolerancePercent = scans.OfflineForSeconds, scans.TolerancePercent
	back := view.signed()
	if !reflect.DeepEqual(back, all) {
		t.Errorf("the view changes %v", back.Compare(all))
	}
	for field, value := range reflect.ValueOf(back).Fields() {
		if value.IsZero() && field.Name != "ID" {
			t.Errorf("the view, or this test, lacks %s", field.Name)
		}
	}
	for _, term := range view.Terms() {
		has := func(f reflect.StructField) bool { return strings.HasPrefix(f.Tag.Get("json")+",", term.Field+",") }
		if !slices.ContainsFunc(reflect.VisibleFields(reflect.TypeFor[Item]()), has) {
			t.Errorf("the view has no field %s", term.Field)
		}
	}
}
