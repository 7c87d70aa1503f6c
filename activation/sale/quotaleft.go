package sale

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"muster/internal/web"
	"muster/license"
	"muster/license/ledger"
)

// A license moves between a host and the customer's servers with the quota that is left [HOST-7]. Each server counts
// by itself, and never forgets an item's count. So its file has the sold quota less the counts of the other servers.
//
// A quota that starts again can't be lowered for one period. For the rest of that period, the file has a further item
// with what is left, and the item itself starts with the next period.

// movedCount is what a server had counted of a scan or page item when the license left it.
type movedCount struct {
	Item   string         `json:"item"`
	Server license.UUID   `json:"server"`
	Copies []license.UUID `json:"copies,omitempty"` // the further servers of the license, which have the same count
	Uses   uint64         `json:"uses"`
	Period int64          `json:"period,omitempty"` // its start, if the quota starts again
	Move   int            `json:"move"`             // number of the move, or a higher one
}

// isOn reports whether one of some servers has the count itself.
func (c *movedCount) isOn(servers []license.UUID) bool {
	return slices.ContainsFunc(servers, func(u license.UUID) bool {
		return u == c.Server || slices.Contains(c.Copies, u)
	})
}

// Portion is a sold item as some servers count it now.
type Portion struct {
	license.Item
	ServedAs  string // id of the item that counts there
	Elsewhere uint64 // counted by other servers, or under earlier ids
}

// Portions are the items as some servers count them now.
func (e *Record) Portions(servers []license.UUID, now int64) ([]Portion, error) {
	f, err := e.Draft(now)
	if err != nil {
		return nil, err
	}
	list := make([]Portion, len(f.Items))
	for i, it := range f.Items {
		list[i] = Portion{Item: it, ServedAs: it.ID}
		needed := slices.ContainsFunc(f.Items, func(other license.Item) bool {
			required, here := f.Required(other)
			return here && required.ID == it.ID
		})
		if e.Hosting != nil && (it.Every == 0 || !needed) { // an item that others depend on must stay valid
			list[i].deduct(e.Hosting.Counts, stemOf(it.ID, f.Items), servers, now)
		}
	}
	return list, nil
}

// stemOf shortens an item's id, so that the id of the item for the rest of a period fits. No other item has this stem.
func stemOf(id string, items []license.Item) string {
	short := func(id string) string { return fmt.Sprintf("%.22s", id) }
	if slices.ContainsFunc(items, func(it license.Item) bool { return it.ID != id && short(it.ID) == short(id) }) {
		return fmt.Sprintf("%.13s-%08x", id, crc32.ChecksumIEEE([]byte(id)))
	}
	return short(id)
}

func (p *Portion) deduct(counts []movedCount, stem string, servers []license.UUID, now int64) {
	for _, c := range counts {
		switch {
		case c.Item != p.ID || c.Period != p.PeriodAt(now).From:
		case p.Every != 0:
			p.Elsewhere += c.Uses
			p.ServedAs = fmt.Sprintf("%s-rest-%d", stem, c.Move)
		case !c.isOn(servers):
			p.Elsewhere += c.Uses
		}
	}
}

// itemsLeft are the items of a license file for some servers.
func (e *Record) itemsLeft(servers []license.UUID, now int64) (items []license.Item, err error) {
	portions, err := e.Portions(servers, now)
	for _, p := range portions {
		left := p.Item
		left.ID, left.Quota = p.ServedAs, p.Quota-min(p.Elsewhere, p.Quota)
		if p.ServedAs != p.ID {
			left.Every = 0
			if next := p.NextPeriod(now); next != 0 {
				left.Expiry, left.Grace, p.Start = next, 0, next
				items = append(items, p.Item)
			}
		}
		items = append(items, left)
	}
	return items, err
}

// HasUses reports whether a move needs the counts of the server that the license leaves.
func (e *Record) HasUses() bool { return e.meteredItems() > 0 }

func (e *Record) meteredItems() (n int) {
	for _, item := range e.Items {
		if isMetered(item) {
			n++
		}
	}
	return n
}

// Leave notes the counts of the servers that the license leaves, by the ids of their items. Call it after the move was
// counted.
func (e *Record) Leave(servers []license.UUID, counted map[string]uint64, now int64) error {
	portions, err := e.Portions(servers, now)
	h, move := e.Hosting, e.Moves
	for _, c := range h.Counts {
		move = max(move, c.Move+1) // the removal of a host is no move, and needs a new item id too
	}
	for _, p := range portions {
		next := movedCount{p.ID, servers[0], servers[1:], counted[p.ServedAs], p.PeriodAt(now).From, move}
		if !p.ChargeWay.Metered() || next.Uses == 0 {
			continue
		}
		h.Counts = slices.DeleteFunc(h.Counts, func(c movedCount) bool {
			included := c.Item == p.ID && p.Every == 0 && c.Period == 0 && c.isOn(servers)
			if included {
				next.Uses = max(next.Uses, c.Uses) // a server that was restored gains nothing
			}
			return included || c.Item == p.ID && c.Period != next.Period
		})
		h.Counts = append(h.Counts, next)
	}
	return err
}

// Counts is "seats", "uses", or "" for a license with both.
func (e *Record) Counts() string {
	switch e.meteredItems() {
	case 0:
		return "seats"
	case len(e.Items):
		return "uses"
	}
	return ""
}

// UsesIn are the counts of a statement, by item id, without those of a period that has ended since.
func (e *Record) UsesIn(s *ledger.Statement, now int64) (map[string]uint64, error) {
	f, err := e.Draft(now)
	if err != nil {
		return nil, err
	}
	counted := map[string]uint64{}
	for it := range s.Own() {
		if id, own := strings.CutPrefix(it.Name, e.License+"/"); own {
			counted[id] = it.Used()
		}
	}
	for _, it := range f.Items {
		if it.PeriodAt(s.Made).From < it.PeriodAt(now).From {
			delete(counted, it.ID)
		}
	}
	return counted, nil
}

// CheckMoveToHost refuses a move from the customer's servers that the license does not allow.
func (e *Record) CheckMoveToHost(byCustomer bool) error {
	switch {
	case e.IsHosted():
		return web.Conflict("license %s is hosted already", e.License)
	case e.State != Active:
		return web.Conflict("license %s is %s, so it can't be moved; ask your vendor", e.License, e.State)
	case e.Hosting == nil && byCustomer:
		return web.Conflict("license %s was not sold as a hosted one; ask your vendor to host it", e.License)
	case len(e.Servers) == 0:
		return web.Conflict("license %s is on no server; change what it is for instead", e.License)
	case e.Moves >= e.MovesMax:
		return web.Conflict("license %s has no move left; ask your vendor for one more", e.License)
	}
	return e.checkAddOns()
}
