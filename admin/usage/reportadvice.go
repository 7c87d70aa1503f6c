package usage

import (
	"cmp"
	"fmt"
	"time"

	"muster/engine/catalog"
	"muster/internal/itemwords"
	"muster/internal/words"
)

// advice is what an operator can do next about an item: about its quota, and about its renewal.
func (r *ItemReport) advice(i *catalog.Item, now time.Time) string {
	switch {
	case i.Revoked:
		return "the vendor has revoked it: ask why, or archive its license"
	case now.Unix() >= i.Expiry:
		return "it has expired: renew it, or archive its license"
	}
	shortage, renewal := r.shortage(i, now), "renew it by "+itemwords.LastDay(i.Expiry)
	switch {
	case !renewalIsDue(i, now):
		return cmp.Or(shortage, r.otherAdvice(i))
	case shortage == "":
		return renewal
	}
	return shortage + "; " + renewal
}

// shortage is the advice for an item whose quota is too small, or will be; "" for other items.
func (r *ItemReport) shortage(i *catalog.Item, now time.Time) string {
	metered, unused := i.ChargeWay.Metered(), remaining(i)
	yearsLeft := float64(i.Expiry-now.Unix()) / (365 * 24 * time.Hour).Seconds()
	const freeOrOrder = "free seats that are not used, or ask for a larger quota"
	switch {
	case restIsSetAside(i):
		return "the rest is set aside for devices: wait for their reports, or ask the vendor for a larger quota"
	case metered && unused == 0 && i.NextPeriod(now.Unix()) != 0:
		return "it is used up for this " + r.Every + ": wait until it starts again, or ask the vendor for a larger quota"
	case metered && unused == 0:
		return "it is used up: ask the vendor for a larger quota"
	case r.overQuota > 0:
		return r.devices(r.overQuota) + " found no room: " + freeOrOrder
	case metered && r.Every == "" && r.Outlook == "" && float64(r.Suggested)*yearsLeft > float64(unused):
		return "at the pace of the first weeks, the quota will be used up before the license ends: plan to order more"
	case r.runsOut:
		return "order more before it is used up"
	case r.Refused > 0:
		return "a project's cap or reserve refused " + r.devices(r.Refused) + ": check the shares"
	case r.Known("used") && itemwords.HasBudget(&i.Item) && r.Used > i.Quota:
		return "up to " + words.Number(r.Used) + " were in use at a time: " +
			"the overuse budget covers what is above the quota; see how much is left"
	case i.TakesSeats() && r.Suggested > i.Quota:
		return fmt.Sprintf("%s were needed in the last %d days: %s", words.Number(r.Suggested), quotaNeededDays, freeOrOrder)
	}
	return ""
}

// otherAdvice is for an item without a shortage, and without a renewal that is due.
func (r *ItemReport) otherAdvice(i *catalog.Item) string {
	needed := max(r.Used, r.Suggested)
	switch {
	case r.RefusedSince != "" && r.Known("used"):
		return "devices found no room before " + words.Date(r.RefusedSince) +
			", but it is no longer known whether on this item: ask its users before you order"
	case !r.Known("used") || !r.Known("suggested"):
		return "a part of its history is not known: ask its users before you order"
	case i.TakesSeats() && !i.Perpetual() && r.Used > 0 && needed*10 < i.Quota*7:
		return fmt.Sprintf("at most %s of %s were needed: a smaller quota may do at the next renewal",
			words.Number(needed), words.Number(i.Quota))
	}
	return "nothing to do"
}

// devices is a number of refused devices in words.
func (r *ItemReport) devices(n int) string {
	text := words.Plural(n, "device", "devices")
	if r.RefusedSince != "" {
		return "at least " + text
	}
	return text
}
