package usage

import (
	"slices"
	"time"

	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/words"
)

// Renewal is an item that ends soon, or has ended lately.
type Renewal struct {
	Item   string    `json:"item"`   // the item, as LicenseId/ItemId
	Title  string    `json:"title"`  // its name for people
	Sold   string    `json:"sold"`   // its quota in words
	Vendor string    `json:"vendor"` // the name of the company that signs licenses
	State  string    `json:"state"`  // one of active, in grace and expired
	Expiry time.Time `json:"expiry"` // when the item expires, and its grace begins
}

// A renewal is due from renewSoon before the expiry until renewLate after the grace.
const (
	renewSoon = 60 * 24 * time.Hour
	renewLate = 30 * 24 * time.Hour
)

func renewalIsDue(i *catalog.Item, now time.Time) bool {
	if i.Product == "" || i.Removed || i.Revoked || i.License.Archived || now.Unix() < i.Start {
		return false
	}
	return words.UnixTime(i.Expiry).Sub(now) < renewSoon && now.Sub(words.UnixTime(i.End())) < renewLate
}

// successorText names an item's successor; it is empty if there is none.
func successorText(cover catalog.Cover) string {
	if cover.Successor == nil {
		return ""
	}
	return itemwords.Succeeds(cover.Successor.Item.Name(), cover.Successor.Renews)
}

// RenewalsOf lists the renewals that are due, the earliest first. Items that are renewed already are left out.
func RenewalsOf(cat *catalog.Catalog, items []*catalog.Item, now time.Time) (list []Renewal) {
	title, succession := titlesOf(cat), cat.SuccessionAt(now.Unix())
	for i := range catalog.All(items) {
		if renewalIsDue(i, now) && !succession.Of(i).Renewed() {
			list = append(list, Renewal{
				Item: i.Name(), Title: title(i), Sold: itemwords.Quantity(&i.Item), Vendor: i.License.File.Vendor,
				State: itemwords.StateAt(&i.Item, now.Unix()), Expiry: words.UnixTime(i.Expiry),
			})
		}
	}
	slices.SortStableFunc(list, func(a, b Renewal) int { return a.Expiry.Compare(b.Expiry) })
	return list
}
