package issue

import (
	"fmt"
	"slices"

	"muster/internal/words"
	"muster/license"
)

// A base is a seat item that serves applications without a module. A seat item that names only modules is an add-on of
// its base [MOD-1].

// linkAddOns gives each new add-on that leaves out DependsOn its base, among the new and the issued items.
func linkAddOns(items [][]license.Field, issued []license.Item) error {
	parsed := make([]license.Item, len(items))
	for i, item := range items {
		it, err := license.ParseItem(item)
		if err != nil {
			return nil // license.Draft lists the faults
		}
		parsed[i] = it
	}
	all := slices.Concat(issued, parsed)
	for i, it := range parsed {
		if it.DependsOn != "" || !sellsOnlyModules(it) {
			continue
		}
		var ids []string
		for _, base := range basesOf(it, all) {
			ids = append(ids, base.ID)
		}
		if len(ids) > 1 {
			return fault(fieldNamed(items[i], "ItemId").Line, "DependsOn",
				"item %s can be an add-on of %s; name its base, as in \"DependsOn: %s\", "+
					"or add %s to its modules if it includes the base", it.ID, words.Joined(ids, "or"), ids[0], license.NoModule)
		}
		if len(ids) == 1 {
			items[i] = withDefault(items[i], "DependsOn", ids[0])
		}
	}
	return nil
}

func sellsOnlyModules(it license.Item) bool {
	return it.TakesSeats() && len(it.Modules) > 0 && !it.NamesBase()
}

// basesOf returns the bases that serve the same applications as an item. Those of another time count only if there is
// no other: such a base may be about to be renewed.
func basesOf(it license.Item, items []license.Item) []license.Item {
	var bases, meanwhile []license.Item
	for _, other := range items {
		if !other.TakesSeats() || sellsOnlyModules(other) || other.Revoked || !sameApplications(it, other) {
			continue
		}
		bases = append(bases, other)
		if other.Start < it.Expiry && it.Start < other.Expiry {
			meanwhile = append(meanwhile, other)
		}
	}
	if len(meanwhile) > 0 {
		return meanwhile
	}
	return bases
}

// sameApplications reports whether one application can fit the product, edition, deployment and versions of both items.
func sameApplications(a, b license.Item) bool {
	meet := func(x, y string) bool { return x == "" || y == "" || x == y }
	inBoth := func(version uint16) bool { return slices.Contains(b.Versions, version) }
	return a.Product == b.Product && meet(a.Edition, b.Edition) && meet(a.Deployment, b.Deployment) &&
		(len(a.Versions) == 0 || len(b.Versions) == 0 || slices.ContainsFunc(a.Versions, inBoth))
}

// continuesAllModules reports whether a new item renews or enlarges an issued one that permits all modules. With fewer
// modules, it would refuse applications that work today [FILE-6].
func continuesAllModules(it license.Item, issued []license.Item) bool {
	return slices.ContainsFunc(issued, func(old license.Item) bool {
		return old.TakesSeats() && len(old.Modules) == 0 && sameApplications(it, old)
	})
}

// givenAway warns of an add-on whose modules a base permits anyway; "" for any other item.
func givenAway(it license.Item, f *license.File) string {
	if !sellsOnlyModules(it) || f.Trial != license.NotTrial {
		return ""
	}
	for _, base := range basesOf(it, f.Items) {
		if len(base.Modules) == 0 {
			return fmt.Sprintf("does not limit %s, because item %s permits all modules; give that item \"Modules: %s\"",
				words.Joined(it.Modules, "and"), base.ID, license.NoModule)
		}
	}
	return ""
}

// lacksBase warns of a token pool under which no application can start without a module; "" for any other item.
func lacksBase(it license.Item, f *license.File) string {
	if !it.IsTokenPool() || it.NamesBase() || it.DependsOn != "" || len(basesOf(it, f.Items)) > 0 {
		return ""
	}
	return fmt.Sprintf("serves no application that starts without a module, as one with features does; "+
		"give the base product a cost, as in \"%s=1\", or an item of its own", license.NoModule)
}
