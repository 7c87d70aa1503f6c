package admin

import (
	"cmp"
	"fmt"

	"muster/engine/catalog"
	"muster/internal/web"
)

// Title is what people call the item: its description, or its name.
func (i *Item) Title() string { return cmp.Or(i.Description, i.Name) }

// InForce says whether the item serves devices.
func (i *Item) InForce() bool { return i.State == "active" || i.State == "in grace" }

// lossOf says what the devices of an item lose by a newer revision; "" if nothing. before and after are its views.
func lossOf(old *catalog.Item, before, after *Item) string {
	used, unit := before.Usage.Held, "seats are held"
	if old.ChargeWay.Metered() {
		used, _ = spentOf(old)
		unit = "are used"
	}
	switch {
	case after.Revoked && !before.Revoked, before.InForce() && !after.InForce():
		return ended(before, after.State)
	case !after.InForce():
		return ""
	case after.Quota < before.Quota && used >= after.Quota && canRunOut(old):
		return fmt.Sprintf("%s: the quota falls from %s to %s, but %s %s, so new devices may be refused",
			before.Title(), web.Number(before.Quota), web.Number(after.Quota), web.Number(used), unit)
	case after.Expiry.Before(before.Expiry):
		return fmt.Sprintf("%s: the last day is %s instead of %s",
			before.Title(), LastDay(after.Expiry), LastDay(before.Expiry))
	}
	return ""
}

// ended says that an item stops serving devices, and how many.
func ended(i *Item, state string) string {
	text := i.Title() + ": " + state
	if i.Usage.Held == 0 {
		return text + ", so no device can use it"
	}
	return text + ", so " + web.Plural(i.Usage.Held, "device loses its license", "devices lose their license")
}
