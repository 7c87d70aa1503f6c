package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/words"
)

// What operators see of the seats beyond a limit [SEAT-1].

// ItemSurplus is an item that has more holders than its quota, the caps and the reserves allow.
type ItemSurplus struct {
	Item  string `json:"item"`  // the item, as LicenseId/ItemId
	Seats uint64 `json:"seats"` // how many seats are not renewed
}

// surplusItemsMax bounds the list in the server's status. The list of items has all.
const surplusItemsMax = 20

func surplusItems(cat *catalog.Catalog, now int64) (list []ItemSurplus) {
	for item := range catalog.All(cat.Items) {
		if n := cat.Surplus(item, now); n > 0 && len(list) < surplusItemsMax {
			list = append(list, ItemSurplus{item.Name(), n})
		}
	}
	return list
}

// namedMax is how many things a sentence names.
const namedMax = 5

// someOf lists the first names of a number of things.
func someOf(names []string, all int) string {
	names = names[:min(len(names), namedMax)]
	if all == len(names) {
		return strings.Join(names, ", ")
	}
	return strings.Join(names, ", ") + " and " + words.Number(all-len(names)) + " more"
}

// surplusText says how many seats an item's terms leave as surplus, and whose; "" if none. The terms may be those of a
// revision that is not imported yet.
func (a *shared) surplusText(ctx context.Context, cat *catalog.Catalog, item *catalog.Item) (string, error) {
	seats := cat.Surplus(item, a.now())
	if seats == 0 {
		return "", nil
	}
	names, devices, err := a.surplusNames(ctx, cat, item)
	text := itemwords.Surplus(seats)
	if len(names) > 0 {
		text += " (" + someOf(names, devices) + ")"
	}
	return text, err
}

// surplusNames counts the devices of the surplus, and names those that were silent longest.
func (a *shared) surplusNames(
	ctx context.Context, cat *catalog.Catalog, item *catalog.Item,
) (names []string, devices int, err error) {
	var last [][16]byte
	note := func(uuid [16]byte) {
		devices++
		last = append(last[max(0, len(last)+1-namedMax):], uuid)
	}
	err = a.read(ctx, cat, func(r *usage.Reader) {
		var ranking *engine.Ranking
		r.Do(func(c *engine.Core) { ranking = c.Rank(item) })
		r.Steps(func(c *engine.Core) bool { return c.FindSurplus(ranking, note) })
		r.Do(func(c *engine.Core) {
			for _, uuid := range slices.Backward(last) {
				if d, err := c.Device(uuid); err == nil {
					names = append(names, cmp.Or(d.Name(), uuidText(uuid)))
				}
			}
		})
	})
	return names, devices, err
}

// surplusWarnings follow a change of a project's caps and reserves. The change is made, so nothing here is an error.
func (a *shared) surplusWarnings(ctx context.Context, p *catalog.Project) (list []string) {
	cat, err := a.catalog()
	if err != nil {
		return nil
	}
	for _, share := range p.Shares {
		item := cat.ItemAt(share.Item)
		if text, _ := a.surplusText(ctx, cat, item); text != "" {
			list = append(list, "item "+item.Name()+": "+text+"; to prevent that, undo this change, or free other seats")
		}
	}
	return list
}
