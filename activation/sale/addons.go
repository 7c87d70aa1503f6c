package sale

import (
	"slices"
	"strings"

	"muster/activation/signer"
	"muster/activation/store"
)

// An add-on is an item that the staff have added to a sold license, such as a plug-in. It can have an end of its own.

// mainItem is the item whose time the buyer pays for: the first one that is not revoked.
func mainItem(items []signer.Terms) signer.Terms {
	return items[max(0, slices.IndexFunc(items, func(item signer.Terms) bool { return item["Revoked"] == "" }))]
}

func paidEnd(items []signer.Terms) int64 { return SpanOf([]signer.Terms{mainItem(items)}).Expiry }

// ownEnds keeps the last day of each item that ends apart from the main one.
func (e *Record) ownEnds() (kept []signer.Terms) {
	paid := mainItem(e.Items)["Expiry"]
	for _, item := range e.Items {
		if item["Expiry"] != paid {
			kept = append(kept, signer.Terms{"ItemId": item["ItemId"], "Expiry": item["Expiry"]})
		}
	}
	return kept
}

// addOns are the items that the license's article lacks. There are none in a trial, or if the article is gone or has
// another main item today.
func (e *Record) addOns(tx *store.Tx) ([]signer.Terms, error) {
	article, _, err := Templates.One(tx, "name = ?", e.Template)
	sold := successions(e.Items, article.V.Items)
	if err != nil || e.Trial != "" || !slices.Contains(sold, mainItem(e.Items)["ItemId"]) {
		return nil, err
	}
	return slices.DeleteFunc(merged(e.Items, nil, nil), func(item signer.Terms) bool {
		return item["Revoked"] != "" || slices.Contains(sold, item["ItemId"])
	}), nil
}

// keepAddOns gives a license the add-ons of its former article. One that needed a retired item needs the main item now.
func (e *Record) keepAddOns(addOns []signer.Terms) {
	for _, item := range addOns {
		if hasItem(e.Retired, strings.TrimPrefix(item["DependsOn"], e.License+"/")) {
			item["DependsOn"] = mainItem(e.Items)["ItemId"]
		}
	}
	e.Items = append(e.Items, addOns...)
}
