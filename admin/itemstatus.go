package admin

import (
	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/license"
)

// Title is what people call the item.
func (i *Item) Title() string { return itemwords.Title(i.Description, i.Product, i.Name) }

// InForce reports whether the item serves devices.
func (i *Item) InForce() bool { return itemwords.Facts{State: i.State}.Serves() }

// Sold is the item's quota in words, such as "3 devices at a time".
func (i *Item) Sold() string { return itemwords.Quantity(new(i.signed())) }

// Unit is what the item's quota counts.
func (i *Item) Unit() itemwords.Unit { return itemwords.UnitOf(new(i.signed())) }

// HasBudget reports whether the item may be used above its quota while its overuse budget lasts.
func (i *Item) HasBudget() bool { return itemwords.HasBudget(new(i.signed())) }

// Status is how the item stands, in words.
func (i *Item) Status() itemwords.Status { return itemwords.StatusOf(new(i.signed()), i.facts()) }

func (i *Item) facts() itemwords.Facts {
	f := itemwords.Facts{
		State: i.State, Trial: i.Trial, Used: i.Usage.Held, Waiting: i.Usage.Waiting, Overuse: i.Usage.Overuse,
	}
	if i.Way().Metered() {
		f.Used = i.Usage.Used()
	}
	return f
}

// statusOf is [Item.Status] for an item of the catalog, at a Unix second.
func statusOf(i *catalog.Item, now int64) itemwords.Status {
	view := Item{State: i.State(now), Trial: isTrial(i), ChargeWay: i.ChargeWay.String(), Usage: usageView(i)}
	return itemwords.StatusOf(&i.Item, view.facts())
}

func titleOf(i *catalog.Item) string { return itemwords.Title(i.Description, i.Product, i.Name()) }

func isTrial(i *catalog.Item) bool { return i.License.File.Trial != license.NotTrial }
