package admin

import (
	"muster/internal/itemwords"
	"muster/internal/quota"
)

// Title is what people call the item.
func (i *Item) Title() string { return itemwords.Title(i.Description, i.Product, i.Name) }

// InForce reports whether the item serves devices.
func (i *Item) InForce() bool { return itemwords.Facts{State: i.State}.Serves() }

// Sold is the item's quota in words, such as "3 devices at a time".
func (i *Item) Sold() string {
	if i.Product == "" {
		return "its license file can't be read"
	}
	return itemwords.Quantity(new(i.signed()))
}

// Unit is what the item's quota counts.
func (i *Item) Unit() itemwords.Unit { return itemwords.UnitOf(new(i.signed())) }

// HasBudget reports whether the item may be used above its quota while its overuse budget lasts.
func (i *Item) HasBudget() bool { return itemwords.HasBudget(new(i.signed())) }

// Status is how the item stands, in words.
func (i *Item) Status() itemwords.Status { return itemwords.StatusOf(new(i.signed()), i.facts()) }

func (i *Item) facts() itemwords.Facts {
	f := itemwords.Facts{
		State: i.State, Trial: i.Trial, Used: i.Usage.Held, Waiting: i.Usage.Waiting, Overuse: i.Usage.Overuse,
		SetAside: i.Usage.SetAside, Surplus: i.Usage.Surplus, Fallback: i.Fallback,
	}
	if i.Way().Metered() {
		f.Used = i.Usage.Used()
	}
	if s := i.Supply; s != nil {
		level := quota.Level{Used: s.Used, SetAside: s.SetAside, Quota: s.Quota, Limit: s.Limit}
		f.Supply = itemwords.Supply{Level: level, Items: s.Items}
	}
	if s := i.Successor; s != nil {
		f.Successor, f.Renewed = s.Item, s.Renews
	}
	if o := i.Outlook(); o != nil && o.BeforeExpiry {
		f.RunsOut = o.Day
	}
	return f
}
