package admin

import (
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
	"muster/license"
)

// HeldModule is a module of a token pool that a device holds [MOD-3].
type HeldModule struct {
	Module   string    `json:"module"`             // the module's name; "none" for the base product
	Tokens   uint16    `json:"tokens"`             // how many tokens the device holds for it
	Until    time.Time `json:"until"`              // when the tokens are free, unless the grant is renewed
	Borrowed bool      `json:"borrowed,omitempty"` // the module works without contact until then
}

// HeldModules are those of one seat.
type HeldModules []HeldModule

func heldModules(cat *catalog.Catalog, held []engine.HeldModule) (list HeldModules) {
	for _, m := range held {
		list = append(list, HeldModule{cat.ModuleName(m.Module), m.Tokens, words.UnixTime(m.Until), m.Borrowed})
	}
	return list
}

// String is the list in words: "10 tokens: the base product 2, CFD 8 (borrowed)". It is "" without modules.
func (list HeldModules) String() string {
	if len(list) == 0 {
		return ""
	}
	parts, sum := make([]string, len(list)), 0
	for i, m := range list {
		parts[i], sum = license.ModulesInWords(m.Module), sum+int(m.Tokens)
		if len(list) > 1 {
			parts[i] += " " + words.Number(m.Tokens)
		}
		if m.Borrowed {
			parts[i] += " (borrowed)"
		}
	}
	return words.Plural(sum, "token", "tokens") + ": " + strings.Join(parts, ", ")
}
