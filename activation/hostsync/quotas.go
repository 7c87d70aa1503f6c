package hostsync

import (
	"context"
	"fmt"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/words"
	"muster/license"
)

// lowPercent is the use of a quota at which its buyer gets a first mail.
const lowPercent = 80

// readUse notes first devices, and mails the buyers whose scans or pages are nearly or wholly used up.
func (k *Keeper) readUse(ctx context.Context, link *hosts.Link) error {
	now := k.Unix()
	moved, err := k.movedPortions(ctx, link, now)
	if err != nil {
		return err
	}
	var low []hosts.Item
	var served []string
	err = link.EachItem(ctx, func(it hosts.Item) {
		if it.Usage.Authorizations > 0 {
			served = append(served, it.LicenseID)
		}
		it.Usage.Charged = it.ChargedAt(now)
		if p, has := moved[it.LicenseID+"/"+it.ItemID]; has { // the host has only the rest of the quota
			it.ItemID, it.Quota, it.Usage.Charged = p.ID, p.Quota, it.Usage.Charged+p.Elsewhere
			it.Usage.PeriodFrom = words.UnixTime(p.PeriodAt(now).From)
		}
		way, _ := license.ParseChargeWay(it.ChargeWay) // an unknown one is not metered
		serves := it.State == "active" || it.State == "in grace"
		if way.Metered() && serves && float64(it.Usage.Charged) >= float64(it.Quota)*lowPercent/100 {
			low = append(low, it)
		}
	})
	if err == nil {
		err = k.noteFirstDevices(ctx, link, served)
	}
	for i := 0; i < len(low) && err == nil; i++ {
		err = k.Store.Write(ctx, func(tx *store.Tx) error { return k.quotaAlert(tx, link, low[i]) })
	}
	return err
}

// movedPortions are the items of the licenses that other servers have counted for, by their names on the host.
func (k *Keeper) movedPortions(ctx context.Context, link *hosts.Link, now int64) (map[string]sale.Portion, error) {
	moved := map[string]sale.Portion{}
	return moved, k.Store.Read(ctx, func(tx *store.Tx) error {
		rows, err := sale.Records.All(tx, "host = ? AND doc -> '$.hosting.counts' IS NOT NULL", link.Name)
		for i := 0; i < len(rows) && err == nil; i++ {
			var portions []sale.Portion
			portions, err = rows[i].V.Portions([]license.UUID{link.Server}, now)
			for _, p := range portions {
				moved[rows[i].V.License+"/"+p.ServedAs] = p
			}
		}
		return err
	})
}

// quotaAlert mails once for each threshold, quota and period.
func (k *Keeper) quotaAlert(tx *store.Tx, link *hosts.Link, it hosts.Item) error {
	row, found, err := sale.Records.One(tx, "license = ? AND host = ? AND state = 'active'", it.LicenseID, link.Name)
	if err != nil || !found || !row.V.IsHosted() {
		return err
	}
	event, what := outbox.QuotaLow, fmt.Sprintf("has used %d %% of the quota of item %s", lowPercent, it.ItemID)
	if it.Usage.Charged >= it.Quota {
		event, what = outbox.QuotaUsedUp, "has used up the quota of item "+it.ItemID
	}
	h, alert := row.V.Hosting, fmt.Sprint(event, " ", it.Quota, " ", it.Usage.PeriodFrom.Unix())
	if h.Told[it.ItemID] == alert {
		return nil
	}
	if h.Told == nil {
		h.Told = map[string]string{}
	}
	h.Told[it.ItemID] = alert
	if err := sale.Records.Put(tx, &row); err != nil {
		return err
	}
	return k.Tell(tx, event, &row.V, what)
}
