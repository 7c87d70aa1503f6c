package catalog

import (
	"slices"
	"strings"
)

// FindItem finds an item by its id, LicenseId/ItemId, or else by its description or its product, in any case. Of
// several with one name, those that were removed or archived count only if all were.
func (c *Catalog) FindItem(text string) (*Item, error) {
	text = strings.TrimSpace(text)
	if item, ok := c.ItemByName(text); ok {
		return item, nil
	}
	found := c.itemsCalled(text, func(i *Item) string { return i.Description })
	if len(found) == 0 {
		found = c.itemsCalled(text, func(i *Item) string { return i.Product })
	}
	gone := func(i *Item) bool { return i.Removed || i.License.Archived }
	if listed := slices.DeleteFunc(slices.Clone(found), gone); len(listed) > 0 {
		found = listed
	}
	switch len(found) {
	case 0:
		return nil, Refuse(ErrNotFound, "item",
			`no item %q: give a name or LicenseId/ItemId from the list of items ("muster item list")`, text)
	case 1:
		return found[0], nil
	}
	return nil, Refuse(ErrNotFound, "item",
		"several items have the name %q, such as %s and %s; give the id", text, found[0].Name(), found[1].Name())
}

func (c *Catalog) itemsCalled(text string, name func(*Item) string) (found []*Item) {
	for i := range All(c.Items) {
		if text != "" && strings.EqualFold(name(i), text) {
			found = append(found, i)
		}
	}
	return found
}
