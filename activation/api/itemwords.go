package api

import (
	"cmp"
	"strings"

	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// ItemSummary is an item in words.
type ItemSummary struct {
	ID      string `json:"id"`
	Title   string `json:"title"`   // its description, or else the name of its product
	Allows  string `json:"allows"`  // such as "Barcode Reader with QR: 25 devices in 365 days"
	Text    string `json:"text"`    // the description and what it allows
	LastDay string `json:"lastDay"` // such as 2027-12-31
}

// Lasts says until when, such as "until 2027-12-31" or "no end date".
func (s ItemSummary) Lasts() string {
	if s.LastDay == issue.Never {
		return "no end date"
	}
	return "until " + strings.Replace(s.LastDay, ", until ", ", ", 1) // that of a trial has a time
}

// units are what quotas count, one and several, by charge way.
var units = map[string][2]string{
	license.Scan.String():               {"scan", "scans"},
	license.Page.String():               {"page", "pages"},
	license.DeviceYearly.String():       {"device in 365 days", "devices in 365 days"},
	license.DeviceQuarterly.String():    {"device in 90 days", "devices in 90 days"},
	license.DeviceMonthly.String():      {"device in 30 days", "devices in 30 days"},
	license.DeviceDaily.String():        {"device in 24 hours", "devices in 24 hours"},
	license.ConcurrentDevice.String():   {"device at a time", "devices at a time"},
	license.Server.String():             {"server", "servers"},
	license.ConcurrentInstance.String(): {"instance at a time", "instances at a time"},
}

// Counted is what a charge way counts, such as "devices at a time". It is empty for a domain, which has no limit.
func Counted(chargeWay string) string { return units[chargeWay][1] }

// Quantity is a quota in words, such as "500 scans a month". every is month, year or empty.
func Quantity(chargeWay string, quota any, every string) string {
	unit, counted := units[chargeWay]
	if !counted {
		return "unlimited use"
	}
	if every != "" {
		every = " a " + every
	}
	return web.Plural(quota, unit[0], unit[1]) + every
}

// summary is what an entitlement allows, in words.
func (e *entitlement) summary(tx *store.Tx) (list []ItemSummary, err error) {
	f, err := e.Draft(e.Created)
	if err != nil {
		return nil, err
	}
	for _, it := range f.Items {
		s, err := summaryOf(tx, it, e.hosted())
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

// buyerUnit is what a quota counts, one and several. A buyer of a hosted license frees seats himself, so the time after
// which an unused seat is free would only read like a limit.
func buyerUnit(way license.ChargeWay) [2]string {
	if way.Period() > 0 {
		return [2]string{"device", "devices"}
	}
	return units[way.String()]
}

// users is the quota of an item that is sold to people, such as "5 users, each on up to 3 machines".
func users(it license.Item) string {
	text := web.Plural(it.Quota, "user", "users")
	if it.ChargeWay.BySlot() {
		text += " at a time"
	}
	return text + ", each on up to " + web.Plural(int(it.MachinesPerUser), "machine", "machines")
}

func summaryOf(tx *store.Tx, it license.Item, hosted bool) (ItemSummary, error) {
	row, _, err := products.One(tx, "code = ?", it.Product)
	product := cmp.Or(row.V.Name, it.Product) // it may have been removed
	s := ItemSummary{
		ID: it.ID, Title: cmp.Or(it.Description, product), Allows: product, LastDay: license.LastDay(it.Expiry),
	}
	if len(it.Modules) > 0 {
		s.Allows += " with " + strings.Join(it.Modules, ", ")
	}
	quantity := Quantity(it.ChargeWay.String(), it.Quota, it.Every.String())
	if unit := buyerUnit(it.ChargeWay); hosted && it.ChargeWay.Period() > 0 {
		quantity = web.Plural(it.Quota, unit[0], unit[1])
	}
	if it.MachinesPerUser > 0 {
		quantity = users(it)
	}
	s.Allows += ": " + quantity
	if quotas := issue.Quotas(it); quotas != "" {
		s.Allows += ", " + quotas
	}
	if it.UpdatesUntil != 0 {
		s.Allows += ", updates until " + license.DayBefore(it.UpdatesUntil)
	}
	if s.Text = s.Allows; it.Description != "" {
		s.Text = it.Description + " (" + s.Allows + ")"
	}
	return s, err
}
