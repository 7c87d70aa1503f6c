package admin

import (
	"fmt"
	"strings"

	"muster/engine/catalog"
	"muster/internal/words"
)

// lossOf says what the devices of an item lose by its next revision; "" if nothing. before and after are their views,
// and surplus names the seats that it would take.
func lossOf(old, next *catalog.Item, before, after *Item, surplus string) string {
	if after.Revoked && !before.Revoked || before.InForce() && !after.InForce() {
		return ended(before, after.State)
	}
	if old.Removed || old.Product == "" { // it served no device
		return ""
	}
	var losses []string
	for _, c := range next.Compare(old.Item) {
		if c.Field == "Quota" && c.Loss != "" && surplus == "" {
			c.Loss += shortage(before, after)
		}
		if c.Loss != "" {
			losses = append(losses, c.Loss)
		}
	}
	if surplus != "" {
		losses = append(losses, surplus+"; to prevent that, free other seats after the import")
	}
	if used := after.Usage.Charged; used > before.Usage.Charged {
		losses = append(losses, fmt.Sprintf("earlier uses count again: %s of %s are then used",
			words.Number(used), words.Number(after.Quota)))
	}
	if len(losses) == 0 {
		return ""
	}
	return before.Title() + ": " + strings.Join(losses, "; ")
}

// shortage continues the sentence about a smaller quota, if that leaves no room.
func shortage(before, after *Item) string {
	used, unit := before.Usage.Held, "seats are held"
	if after.Way().Metered() {
		used, unit = after.Usage.Charged, "are used"
	}
	if used < after.Quota {
		return ""
	}
	return fmt.Sprintf(", but %s %s, so new devices may be refused", words.Number(used), unit)
}

// ended says that an item stops serving devices, and how many.
func ended(i *Item, state string) string {
	text := i.Title() + ": " + state
	if i.Usage.Held == 0 {
		return text + ", so no device can use it"
	}
	return text + ", so " + words.Plural(i.Usage.Held, "device loses its license", "devices lose their license")
}
