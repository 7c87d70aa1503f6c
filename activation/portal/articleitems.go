package portal

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/input"
	"muster/internal/itemwords"
	"muster/internal/web/pages"
	"muster/license"
	"muster/license/issue"
)

// The form of an article has a row of fields for each item, and some spare rows for further items.
// Names of fields end with the row's number from the second row on: "quota", "quota-2".

// spareRows is how many items can be added at a time.
const spareRows = 3

// ownFields are the terms of an item that have a field of their own, by its name.
var ownFields = map[string]string{
	"title": "Description", "product": "Product", "chargeWay": "ChargeWay", "quota": "Quota", "modules": "Modules",
}

// itemRow is the fields of one item.
type itemRow struct {
	Number int // from 1
	Item   signer.Terms
	Others string // the terms without a field, one per line
	Spare  bool   // the article has no such item yet
	// ModulesHint explains the field for the modules.
	ModulesHint string
}

// Field is the name of one of the row's fields.
func (r itemRow) Field(name string) string {
	if r.Number == 1 {
		return name
	}
	return name + "-" + strconv.Itoa(r.Number)
}

// itemRows are the rows for the items of an article. The charge way that its model gives is left empty.
func itemRows(t api.Template) (rows []itemRow) {
	for i, item := range t.Items {
		row := itemRow{Number: i + 1, Item: maps.Clone(item), Others: otherTerms(t, item), ModulesHint: modulesHint(t)}
		if modelOf(t).Gives("ChargeWay", item["ChargeWay"]) {
			delete(row.Item, "ChargeWay")
		}
		rows = append(rows, row)
	}
	for range spareRows {
		rows = append(rows, itemRow{Number: len(rows) + 1, Spare: true, ModulesHint: modulesHint(t)})
	}
	return rows
}

// modulesHint depends on the defaults that a stored template keeps.
func modulesHint(t api.Template) string {
	if t.Name != "" && !slices.Contains(t.Defaults, issue.NamedModules) {
		return "Separated by commas. Empty: all, in this older template. For the base product alone, write “none”."
	}
	return "Separated by commas, or “all”. Empty: seats permit no module. Beside a base item, modules make an add-on."
}

// otherTerms are the terms of an item that neither the fields nor the model say.
func otherTerms(t api.Template, item signer.Terms) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(item)) {
		switch value := item[name]; {
		case slices.Contains(slices.Collect(maps.Values(ownFields)), name), modelOf(t).Gives(name, value):
		case name == machineTerm && len(t.Items) == 1 && bindsMachines(item): // the tick has it
		case name == "ItemId" && len(t.Items) == 1 && value == item["ChargeWay"]: // as the form makes it
		default:
			lines = append(lines, name+": "+value)
		}
	}
	return strings.Join(lines, "\n")
}

// fillItems takes over the items of a form. A model that binds machines does so without the tick.
func fillItems(t *api.Template, form url.Values) error {
	model, err := issue.ParseModel(t.Model)
	if err != nil {
		return invalidField("model", err.Error())
	}
	before := t.Items
	t.Items = nil
	for row := (itemRow{Number: 1}); form.Has(row.Field("product")); row.Number++ {
		item, err := row.read(form, model)
		if err != nil {
			return err
		}
		if item != nil {
			t.Items = append(t.Items, item)
		}
	}
	if len(t.Items) == 0 {
		return invalidField("", "A template needs at least one item. Keep one, or remove the whole template.")
	}
	giveIDs(t.Items)
	if !model.Gives(machineTerm, bound) {
		fillMachine(form, t, before)
	}
	return nil
}

func invalidField(field, text string) error {
	return pages.Problem(http.StatusUnprocessableEntity, "invalid", field, text)
}

// read is the item in a row of a form, nil for a row that is empty or removed.
func (r itemRow) read(form url.Values, model issue.Model) (signer.Terms, error) {
	if form.Has(r.Field("remove")) {
		return nil, nil
	}
	item, err := termsIn(form, r.Field("terms"))
	if err != nil {
		return nil, err
	}
	for field, name := range ownFields {
		value := strings.TrimSpace(form.Get(r.Field(field)))
		if value == "" {
			continue
		}
		if err := item.Add(name, value); err != nil {
			return nil, invalidField(r.Field("terms"), err.Error())
		}
	}
	if len(item) == 0 {
		return nil, nil
	}
	return item, r.complete(item, model)
}

// complete checks an item's fields, and gives it the model's charge way if it has none.
func (r itemRow) complete(item signer.Terms, model issue.Model) error {
	switch {
	case item["Product"] == "":
		return invalidField("", fmt.Sprintf("Choose the product of item %d.", r.Number))
	case item["ChargeWay"] == "" && item["Tokens"] != "":
		item["ChargeWay"] = license.ConcurrentInstance.String()
	case item["ChargeWay"] == "" && model.Name == "":
		return invalidField("", fmt.Sprintf("Choose a model, or what item %d counts.", r.Number))
	case item["ChargeWay"] == "":
		item["ChargeWay"] = model.ChargeWay.String()
	}
	if item["Quota"] == "" {
		return nil
	}
	n, err := input.Whole(item["Quota"])
	if err != nil {
		return invalidField(r.Field("quota"), err.Error())
	}
	item["Quota"] = strconv.FormatUint(n, 10)
	return nil
}

// giveIDs names each item without an id after its charge way: "scan", "scan-2".
func giveIDs(items []signer.Terms) {
	for _, item := range items {
		for id, n := item["ChargeWay"], 2; item["ItemId"] == ""; n++ {
			if !slices.ContainsFunc(items, func(other signer.Terms) bool { return other["ItemId"] == id }) {
				item["ItemId"] = id
			}
			id = item["ChargeWay"] + "-" + strconv.Itoa(n)
		}
	}
}

// chargeWay is a choice in the form.
type chargeWay struct{ Name, Counts string }

func chargeWays() (list []chargeWay) {
	for w := license.Scan; w <= license.ConcurrentInstance; w++ {
		list = append(list, chargeWay{w.String(), itemwords.Counts(w)})
	}
	return list
}
