package admin

import "muster/engine/catalog"

// Supply is the sum of the active items that serve an item's requests, in seats, uses or overuse units [STAT-8].
type Supply struct {
	Items int    `json:"items"` // how many items are added up; used-up packs are left out while another item has room
	Lead  string `json:"lead"`  // the item that carries the alerts and the forecast for all, as LicenseId/ItemId
	Used  uint64 `json:"used"`  // their use; use above an item's quota counts only when no item has room
	// Scans or pages of a Credit that devices may have used, and can still report.
	SetAside uint64 `json:"setAside,omitempty"`
	Quota    uint64 `json:"quota"` // the sum of their quotas, or of their overuse budgets
	Limit    uint64 `json:"limit"` // the quota with the tolerances
}

// Successor is the item that serves an item's requests after its end, without a gap [STAT-8].
type Successor struct {
	Item string `json:"item"` // the item, as LicenseId/ItemId
	// It replaces the item in full; false for a smaller renewal, and for seats that were bought in addition.
	Renews bool `json:"renews"`
}

func (i *Item) setCover(cover catalog.Cover) {
	if s := cover.Supply; s != nil {
		i.Supply = &Supply{
			Items: len(s.Counted), Lead: s.Lead.Name(),
			Used: s.Used, SetAside: s.SetAside, Quota: s.Quota, Limit: s.Limit,
		}
	}
	if cover.Fallback != nil {
		i.Fallback = cover.Fallback.Name()
	}
	if s := cover.Successor; s != nil {
		i.Successor = &Successor{Item: s.Item.Name(), Renews: s.Renews}
	}
}

// Renewed reports whether the item's end needs no warning.
func (i *Item) Renewed() bool { return i.Successor != nil && i.Successor.Renews }

// Leads reports whether the warnings about the item's supply are its own.
func (i *Item) Leads() bool { return i.Supply == nil || i.Supply.Lead == i.Name }

// Outlook is the forecast that warnings follow, nil if there is none.
func (i *Item) Outlook() *Forecast {
	if i.JointForecast != nil || i.Supply != nil {
		return i.JointForecast
	}
	return i.Forecast
}
