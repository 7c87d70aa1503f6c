package usage

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"muster/engine"
	"muster/internal/words"
)

// Totals are the sums of all history [STAT-1].
type Totals struct {
	Uses           []DataTotal `json:"uses"`           // the scans or pages, by module
	Denials        []DataTotal `json:"denials"`        // the refused requests, by error code
	Authorizations uint64      `json:"authorizations"` // how many check-ins were granted
	// How many devices were ever authorized; only for a project or an item.
	Devices uint64 `json:"devices"`
	// How many report lines had an impossible time; only for an item [SLOT-1].
	Undated uint64 `json:"undatedLines"`
	// Device-slots or instance-slots drawn from the overuse budget; only for an item [CDEV-2].
	OveruseSlots uint64 `json:"overuseSlots"`
	// The refusals of an item are known only since this upgrade of the server; missing if all are known [STAT-5].
	DenialsFrom time.Time `json:"denialsFrom,omitzero"`
}

// DataTotal is the sum for one module or error code.
type DataTotal struct {
	Name  string `json:"name"`           // the module, or the error code
	Text  string `json:"text,omitempty"` // what the error code means
	Total uint64 `json:"total"`          // the number of uses or refusals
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
	if scope.Item != 0 {
		answer.DenialsFrom = words.UnixTime(r.history.CountedFrom())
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
