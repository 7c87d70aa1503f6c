package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster/engine/catalog"
	"muster/internal/web"
)

// Title is what people call the item: its description, or its name.
func (i *Item) Title() string { return cmp.Or(i.Description, i.Name) }

// InForce says whether the item serves devices.
func (i *Item) InForce() bool { return i.State == "active" || i.State == "in grace" }

// lossOf says what the devices of an item lose by a newer revision; "" if nothing. before and after are its views.
func lossOf(old *catalog.Item, before, after *Item) string {
	if after.Revoked && !before.Revoked || before.InForce() && !after.InForce() {
		return ended(before, after.State)
	}
	losses := narrowed(before, after)
	if after.Expiry.Before(before.Expiry) {
		losses = append(losses, fmt.Sprintf("the last day is %s instead of %s", LastDay(after.Expiry), LastDay(before.Expiry)))
	}
	used, unit := before.Usage.Held, "seats are held"
	if old.ChargeWay.Metered() {
		used = old.Usage.Use().Used()
		unit = "are used"
	}
	if after.Quota < before.Quota && used >= after.Quota && canRunOut(old) {
		losses = append(losses, fmt.Sprintf("the quota falls from %s to %s, but %s %s, so new devices may be refused",
			web.Number(before.Quota), web.Number(after.Quota), web.Number(used), unit))
	}
	if len(losses) == 0 || !after.InForce() {
		return ""
	}
	return before.Title() + ": " + strings.Join(losses, "; ")
}

// narrowed names the terms that no longer permit all that devices could ask for.
func narrowed(before, after *Item) (losses []string) {
	words := strings.Fields // none stands for any, as in the lists
	less := map[string]bool{
		"product": before.Product != after.Product, "versions": permitsLess(before.Versions, after.Versions),
		"edition":    permitsLess(words(before.Edition), words(after.Edition)),
		"deployment": permitsLess(words(before.Deployment), words(after.Deployment)),
		"modules":    permitsLess(before.Modules, after.Modules), "networks": permitsLess(before.Networks, after.Networks),
		"domains": permitsLess(before.Domains, after.Domains),
	}
	for _, term := range after.FurtherTerms() {
		if less[term.Field] {
			losses = append(losses, fmt.Sprintf("devices are limited to the %s %s", term.Field, term.Value))
		}
	}
	return losses
}

// permitsLess compares two lists of what is permitted; an empty one permits any.
func permitsLess[T comparable](before, after []T) bool {
	gone := func(v T) bool { return !slices.Contains(after, v) }
	return len(after) > 0 && (len(before) == 0 || slices.ContainsFunc(before, gone))
}

// ended says that an item stops serving devices, and how many.
func ended(i *Item, state string) string {
	text := i.Title() + ": " + state
	if i.Usage.Held == 0 {
		return text + ", so no device can use it"
	}
	return text + ", so " + web.Plural(i.Usage.Held, "device loses its license", "devices lose their license")
}
