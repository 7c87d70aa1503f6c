package usage

import (
	"cmp"
	"slices"
	"strconv"

	"muster/engine"
)

// Totals are the sums of all history [STAT-1].
type Totals struct {
	Uses           []DataTotal `json:"uses"` // by module
	Denials        []DataTotal `json:"denials"`
	Authorizations uint64      `json:"authorizations"`
	Devices        uint64      `json:"devices"`      // client UUIDs ever authorized; of a project or an item
	Undated        uint64      `json:"undatedLines"` // report lines whose slot could not be true; of an item [SLOT-1]
	OveruseSlots   uint64      `json:"overuseSlots"` // drawn from the budget; of an item [CDEV-2]
}

// DataTotal is the sum for one module or error code.
type DataTotal struct {
	Name  string `json:"name"`
	Text  string `json:"text,omitempty"`
	Total uint64 `json:"total"`
}

// Totals reads the sums of all history.
func (r *Reader) Totals(scope engine.Scope) Totals {
	t := engine.NewTotalsQuery(scope)
	r.Steps(t.Step)
	r.EndTurn()
	answer := Totals{
		Uses: []DataTotal{}, Denials: []DataTotal{}, Authorizations: t.Authorizations,
		Devices: t.Devices, Undated: t.Undated, OveruseSlots: t.Overuse,
	}
	for module, n := range t.Uses {
		if n > 0 {
			answer.Uses = append(answer.Uses, DataTotal{Name: moduleName(r.cat, module), Total: n})
		}
	}
	for code, n := range t.Denials {
		if n > 0 {
			answer.Denials = append(answer.Denials, DataTotal{strconv.Itoa(int(code)), codeText(code), n})
		}
	}
	most := func(a, b DataTotal) int { return cmp.Or(-cmp.Compare(a.Total, b.Total), cmp.Compare(a.Name, b.Name)) }
	slices.SortFunc(answer.Uses, most)
	slices.SortFunc(answer.Denials, most)
	return answer
}
