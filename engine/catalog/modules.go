package catalog

import (
	"slices"
	"sync/atomic"

	"muster/license"
	"muster/protocol"
)

// Which modules an item serves: add-ons [MOD-1] and token pools [MOD-3].

// AsksFor reports whether a check-in asks for exactly one module, or with [license.NoModule] for none.
func AsksFor(in *protocol.CheckIn, module string) bool {
	switch len(in.Modules) {
	case 0:
		return module == license.NoModule
	case 1:
		return module == string(in.Modules[0])
	}
	return false
}

// ModuleIndex is the index in Modules, Tokens and GrantModules of the one module that a check-in asks for, or -1.
func (i *Item) ModuleIndex(in *protocol.CheckIn) int {
	return slices.IndexFunc(i.Modules, func(module string) bool { return AsksFor(in, module) })
}

// hasModules reports whether the item permits the modules of a check-in. One that names no modules has them all, and a
// token pool grants one at a time.
func (i *Item) hasModules(in *protocol.CheckIn) bool {
	if i.IsTokenPool() {
		return i.ModuleIndex(in) >= 0
	}
	missing := func(m []byte) bool {
		return !slices.ContainsFunc(i.Modules, func(name string) bool { return name == string(m) })
	}
	return len(i.Modules) == 0 || !slices.ContainsFunc(in.Modules, missing)
}

// IsAddOnFor reports whether the item is an add-on, and the check-in asks for none of its modules.
func (i *Item) IsAddOnFor(in *protocol.CheckIn) bool { return len(in.Modules) == 0 && i.IsAddOn() }

// leavesToBase reports whether an add-on refuses a check-in because only its base is sold for it. The base's state does
// not matter, so that the refusal names the base.
func (p *Project) leavesToBase(i *Item, in *protocol.CheckIn) bool {
	if !i.IsAddOnFor(in) {
		return false
	}
	name := i.requiredName()
	return slices.ContainsFunc(p.Items, func(base *Item) bool { return i.LeavesTo(&base.Item) && base.Name() == name })
}

// ModuleName is the name of a module's ordinal, "" if there is none.
func (c *Catalog) ModuleName(ordinal uint16) string { return at(c.Modules, uint32(ordinal)) }

// AddModule makes the number of tokens that a module holds, and shows it to readers.
func (u *Usage) AddModule(ordinal uint16) *atomic.Uint64 {
	tokens := new(atomic.Uint64)
	u.modules.Store(ordinal, tokens)
	return tokens
}

// HeldTokens are the tokens that each module holds of a token pool, and nil for other items. A module that a revision has
// removed is listed while it holds some.
func (c *Catalog) HeldTokens(i *Item) map[string]uint64 {
	if !i.IsTokenPool() {
		return nil
	}
	held := make(map[string]uint64, len(i.Modules))
	for _, module := range i.Modules {
		held[module] = 0
	}
	for ordinal, tokens := range i.Usage.modules.Range {
		module, n := c.ModuleName(ordinal.(uint16)), tokens.(*atomic.Uint64).Load()
		if module != "" && n > 0 {
			held[module] = n
		}
	}
	return held
}
