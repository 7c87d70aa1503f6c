package license

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// NoModule is the entry of Modules and Tokens for a program that asks for no module [MOD-1]. Released servers and SDKs
// read it as the name of a module, so they refuse all others.
const NoModule = "none"

// TokensMax is the most that all modules of a token pool can cost together.
const TokensMax = math.MaxUint16

// ModuleCost is the number of tokens that a device holds while it uses a module [MOD-3].
type ModuleCost struct {
	Module string // a module's name, or NoModule
	Tokens uint16
}

// String is the form of the license text: "CFD=8".
func (c ModuleCost) String() string { return c.Module + "=" + strconv.Itoa(int(c.Tokens)) }

func parseModuleCost(s string) (ModuleCost, error) {
	module, number, _ := strings.Cut(s, "=")
	n, err := parseCountUpTo(strings.TrimSpace(number), TokensMax)
	if err != nil {
		return ModuleCost{}, fmt.Errorf("%q is not a module with a cost from 1 to %d; write it as CFD=8", s, TokensMax)
	}
	return ModuleCost{strings.TrimSpace(module), uint16(n)}, nil
}

// These questions are asked at each check-in, so they take a pointer: an Item is large.

// IsTokenPool reports whether the item's quota counts tokens [MOD-3].
func (it *Item) IsTokenPool() bool { return len(it.Tokens) > 0 }

// TakesSeats reports whether a device holds a seat of the item, and stays on it.
func (it *Item) TakesSeats() bool { return it.ChargeWay.countsDevices() || it.ChargeWay.Leased() }

// IsAddOn reports whether the item sells modules for a base item. One that lists NoModule includes the base [MOD-1].
func (it *Item) IsAddOn() bool {
	return it.DependsOn != "" && it.TakesSeats() && len(it.Modules) > 0 && !it.NamesBase()
}

// LeavesTo reports whether the item is an add-on, and base, which it depends on, is sold for programs without a module.
func (it *Item) LeavesTo(base *Item) bool { return it.IsAddOn() && base.NamesBase() }

// NamesBase reports whether the item lists NoModule.
func (it *Item) NamesBase() bool { return slices.Contains(it.Modules, NoModule) }

// NamedModules returns the item's modules without NoModule.
func (it Item) NamedModules() []string {
	return slices.DeleteFunc(slices.Clone(it.Modules), func(m string) bool { return m == NoModule })
}

// ModulesInWords is the value of Modules or Tokens for people, who would take NoModule for a name. It is for muster's own
// portals and commands.
func ModulesInWords(list string) string {
	entries := strings.Split(list, ", ")
	for i, entry := range entries {
		if module, _, _ := strings.Cut(entry, "="); module == NoModule {
			entries[i] = "the base product" + entry[len(module):]
		}
	}
	return strings.Join(entries, ", ")
}

// tokenModules returns the modules that have a cost, in the order of Tokens.
func (it Item) tokenModules() (modules []string) {
	for _, c := range it.Tokens {
		modules = append(modules, c.Module)
	}
	return modules
}

// completeTokenPool sets the terms that follow from Tokens, unless the item's text names them.
func (it *Item) completeTokenPool(from section) {
	if from.value("Modules") == "" {
		it.Modules = it.tokenModules()
	}
	if from.value("OveruseBudget") == "" && it.ChargeWay.BySlot() {
		it.OveruseBudget = 0
	}
	it.Deployment = from.value("Deployment")
}

func (c *itemCheck) tokens() {
	if !c.IsTokenPool() {
		return
	}
	if c.ChargeWay != ConcurrentInstance {
		c.bad("Tokens", "is for charge way %s only, not for %s", ConcurrentInstance, c.ChargeWay)
		return
	}
	if c.OveruseBudget != 0 {
		c.bad("OveruseBudget", "is 0 for an item with Tokens; leave the line out, and raise the quota instead")
	}
	if !slices.Equal(c.Modules, c.tokenModules()) {
		c.bad("Modules", "follows from Tokens; leave it out, and give each module a cost in Tokens")
	}
	sum := 0
	for _, cost := range c.Tokens {
		if cost.Tokens == 0 {
			c.bad("Tokens", "%s costs nothing; give it at least 1 token, or sell it as an item of its own", cost.Module)
		}
		sum += int(cost.Tokens)
	}
	if sum > TokensMax {
		c.bad("Tokens", "the modules cost %d tokens together; at most %d are allowed", sum, TokensMax)
	}
}
