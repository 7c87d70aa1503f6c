package catalog

import (
	"strings"
)

// FindItem finds an item by its id, LicenseId/ItemId, or else by its description or its product, in any case. Items
// that were removed or archived count only if no other has the name.
func (c *Catalog) FindItem(text string) (*Item, error) {
	text = strings.TrimSpace(text)
	if item, ok := c.ItemByName(text); ok {
		return item, nil
	}
	found := c.itemsCalled(text, false)
	if len(found) == 0 {
		found = c.itemsCalled(text, true)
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

// itemsCalled are the items with a description, or else those of a product: the listed ones, or those that are gone.
func (c *Catalog) itemsCalled(text string, gone bool) []*Item {
	var described, ofProduct []*Item
	for i := range All(c.Items) {
		switch {
		case text == "" || gone != (i.Removed || i.License.Archived):
		case strings.EqualFold(i.Description, text):
			described = append(described, i)
		case strings.EqualFold(i.Product, text):
			ofProduct = append(ofProduct, i)
		}
	}
	if len(described) > 0 {
		return described
	}
	return ofProduct
}
