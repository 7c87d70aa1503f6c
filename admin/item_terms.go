package admin

import (
	"maps"
	"net/netip"
	"slices"

	"muster/license"
)

// Term is a term of an item in words: the same in the portal, in the CLI and in
// what an import would change.
type Term struct {
	Field string // of Item
	Name  string // "Last day"
	Value string // "2027-12-31"
}

// Terms are the terms that an item has, in the order in which people read them.
func (i *Item) Terms() []Term {
	list := []Term{{"state", "State", i.State}}
	if i.Suspended != "" {
		list = append(list, Term{"suspended", "Suspended", i.Suspended})
	}
	if i.Removed {
		list = append(list, Term{"removed", "Removed from its license file", "yes"})
	}
	for _, t := range i.signed().InWords() {
		list = append(list, Term{t.Key, t.Name, t.Value})
	}
	return list
}

// FurtherTerms are the terms that an item has beyond quota and time: those from its product on.
func (i *Item) FurtherTerms() []Term {
	list := i.Terms()
	first := slices.IndexFunc(list, func(t Term) bool { return t.Field == "product" })
	if first < 0 { // its license file can't be read
		return nil
	}
	return list[first:]
}

// Way is the item's charge way; 0 if its license file can't be read.
func (i *Item) Way() license.ChargeWay {
	way, _ := license.ParseChargeWay(i.ChargeWay)
	return way
}

// signed is the reverse of setTerms, for clients of the API. Empty fields do not parse, and give zero values.
func (i *Item) signed() license.Item {
	it := license.Item{
		Description: i.Description, Product: i.Product, Versions: i.Versions, Edition: i.Edition,
		Deployment: i.Deployment, Modules: i.Modules, ChargeWay: i.Way(), Quota: i.Quota,
		Start: max(0, i.Start.Unix()), Expiry: max(0, i.Expiry.Unix()), Grace: i.GraceSeconds,
		OfflineFor: i.OfflineForSeconds, Tolerance: int16(i.TolerancePercent), FromFirstUse: i.ActiveFromFirstUse,
		DependsOn: i.DependsOn, Domains: i.Domains, ExtraSuffixes: i.ExtraSuffixes, Revoked: i.Revoked,
		FreeCap: int64(i.SeatsFreedByHandMax), OveruseBudget: int64(i.OveruseBudget), SlotCeiling: int64(i.SlotCeiling),
		Credit: i.Credit, ActiveTime: i.ActiveTimeSeconds, MachineBound: i.MachineBound, Borrow: i.BorrowSeconds,
		MachinesPerUser: i.MachinesPerUser, UndatedRefused: i.UndatedRefused,
	}
	it.Every, _ = license.ParseEvery(i.Every)
	it.UpdatesUntil, _ = license.ParseTime(i.UpdatesUntil, true)
	for _, text := range i.Networks {
		network, _ := netip.ParsePrefix(text)
		it.Networks = append(it.Networks, network)
	}
	for _, module := range i.Modules {
		if cost, found := i.Tokens[module]; found {
			it.Tokens = append(it.Tokens, license.ModuleCost{Module: module, Tokens: cost})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(i.Values)) {
		it.Values = append(it.Values, license.Value{Name: name, Text: i.Values[name]})
	}
	return it
}
