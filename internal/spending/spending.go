// Package spending helps a try to say beforehand what it may spend [ACT-7].
package spending

import (
	"slices"
	"time"

	"muster/client"
	"muster/internal/words"
	"muster/license"
)

// Candidates are the items of a product that may serve a new device: those with room, or else all, since the server
// may tolerate more. It chooses among them by terms that it does not list, so a try has to reckon with each.
func Candidates(items []client.ItemSeats) []client.ItemSeats {
	free := slices.DeleteFunc(slices.Clone(items), func(it client.ItemSeats) bool { return it.Free == 0 })
	if len(free) == 0 {
		return items
	}
	return free
}

// Period is how long a device keeps its seat, such as "365 days". It is "" if the seat ends with the grant.
func Period(way license.ChargeWay) string { return words.Length(int64(way.Period() / time.Second)) }
