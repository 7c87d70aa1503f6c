package sale

import (
	"fmt"
	"slices"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// A renewal delivers, or is refused [SALE-3].

// addsTime reports whether an amendment renews by months or days.
func (a *Amendment) addsTime() bool { return a.LastDay == "" && a.Months+a.Days > 0 }

// renewed is the term that months or days change in an item, if any. A contract for the customer's servers goes on
// without a gap. A hosted license that has lapsed starts again today, and so do updates.
func (e *Record) renewed(it *license.Item, a *Amendment, at int64) []license.Field {
	fromToday := periodEnd(at, a.Months, a.Days, e.Recurring)
	name, end := "Expiry", LaterEnd(it.Expiry, a.Months, a.Days)
	switch {
	case it.Expiry == NoEnd && (it.UpdatesUntil == 0 || !a.addsTime()):
		return nil
	case it.Expiry == NoEnd:
		name, end = "UpdatesUntil", max(LaterEnd(it.UpdatesUntil, a.Months, a.Days), fromToday)
	case e.IsHosted() && a.addsTime() && min(it.End(), end) <= at:
		end = fromToday
	}
	return []license.Field{{Name: name, Value: LastDay(end)}}
}

// periodEnd is the end of months or days that begin on the day of a moment. Those of a recurring article include the
// next billing day.
func periodEnd(start int64, months, days int, recurring bool) int64 {
	if recurring {
		return Later(start/day*day, months, days) + day
	}
	return LaterEnd(start/day*day, months, days)
}

// sellsMore reports whether an edit is one that a buyer pays for.
func (a *licenseEdit) sellsMore(before *Entitlement) bool {
	otherArticle := a.Template != "" && a.Template != before.Template
	return a.transition == noTransition && (a.addsTime() || DayOf(a.LastDay) > before.LastDay || otherArticle)
}

// checkDelivers refuses a paid change after which the buyer has nothing more than before.
func (e *Record) checkDelivers(before *Entitlement, a *licenseEdit, at int64) error {
	unchanged := len(termChanges(before.Items, e.Items)) == 0 && a.SupportEnd == nil
	switch {
	case !a.sellsMore(before):
		return nil
	case before.State == Revoked:
		return web.Conflict("license %s is revoked, as after a refund; make it active first, or sell a new one", e.License)
	case e.GraceEnd <= at && LastDay(e.Expires) <= before.LastDay: // arrears may be paid in several steps
		return web.Conflict("license %s would still have ended, on %s; give a last day in the future",
			e.License, LastDay(e.Expires))
	case a.addsTime() && unchanged:
		return web.Conflict("license %s has no end, and includes all updates, so there is nothing to renew; "+
			"change its quota or its template to sell more", e.License)
	case e.isUsedUp(a.Used):
		return web.Conflict("license %s has used up its quota of %s, and a renewal adds none; "+
			"raise the quota with it, or sell another pack", e.License, e.mainItem()["Quota"])
	}
	return nil
}

// shorteningWarnings name the items that an earlier last day leaves running.
func (e *Record) shorteningWarnings(before *Entitlement, at int64) (warnings []string) {
	day := LastDay(e.Expires)
	if day >= before.LastDay {
		return nil
	}
	for _, item := range e.Items {
		if own := spanOfItem(item); !isRevoked(item) && at < own.end && LastDay(own.Expiry) > day {
			warnings = append(warnings, fmt.Sprintf("item %s does not end with the license, and keeps its last day %s; "+
				"to end all items, give the term Expiry=%s", item["ItemId"], LastDay(own.Expiry), day))
		}
	}
	return warnings
}

// renewalWarnings say what a paid change has not delivered.
func (e *Record) renewalWarnings(before *Entitlement, a *licenseEdit, at int64) (warnings []string) {
	if !a.sellsMore(before) {
		return nil
	}
	if e.State == Suspended {
		warnings = append(warnings, e.staysSuspended())
	}
	if SpanOf(e.paidItems()).end <= at {
		warnings = append(warnings, fmt.Sprintf("license %s is still ended: its last day is %s; "+
			"renew it again, or give a last day in the future", e.License, LastDay(e.Expires)))
	}
	advice := "to renew it with the license, set its Expiry to " + LastDay(e.Expires)
	if e.Expires == NoEnd {
		advice = "to renew it, give it a later Expiry"
	}
	for _, item := range without(e.addOns(), e.renewedItems()) {
		if own := spanOfItem(item); at < own.end && own.Expiry < e.Expires {
			warnings = append(warnings, fmt.Sprintf("item %s is not renewed, and keeps its last day %s; %s",
				item["ItemId"], LastDay(own.Expiry), advice))
		}
	}
	return warnings
}

func (e *Record) staysSuspended() string {
	return fmt.Sprintf("license %s stays suspended; make it active, so that its buyer gets what was paid", e.License)
}

// IsPack reports whether a renewal is only for scans or pages, whose quota does not start again.
func (e *Record) IsPack() bool {
	return !slices.ContainsFunc(e.renewedItems(), func(item signer.Terms) bool {
		return !isMetered(item) || item["Every"] != ""
	})
}

func (e *Record) isUsedUp(used map[string]uint64) bool {
	return used != nil && e.IsPack() && !slices.ContainsFunc(e.renewedItems(), func(item signer.Terms) bool {
		return !isRevoked(item) && used[item["ItemId"]] < quotaOf(item)
	})
}

// The paid items of a recurring license end with the paid day, and have a week of grace until it is canceled. The file
// for the host has that week as part of its time. So the program neither warns nor needs a connection around a billing
// day [SALE-4], while pages and mails show the paid day.

// paymentDays is how long a recurring license waits for the next payment.
const paymentDays = 7

// checkRecurring refuses an article for which a payment would deliver nothing, or not by itself.
func (t *Template) checkRecurring() error {
	switch {
	case !t.Recurring:
		return nil
	case !t.Hosted:
		return web.Invalid("recurring", "only a hosted license gets its renewals by itself; "+
			"host the template, or leave recurring out")
	case t.Trial || t.Model == issue.Perpetual || t.UpdatesMonths > 0:
		return web.Invalid("recurring", "a recurring template is paid for a time, with all updates; "+
			"leave out trial, perpetual and months of updates, or recurring")
	}
	for _, item := range t.Items {
		if item["Grace"] != "" {
			return web.Invalid("Grace", "item %s: a recurring template waits a week for a payment; leave Grace out",
				item["ItemId"])
		}
		if isMetered(item) && item["Every"] == "" {
			return web.Invalid("Every", "item %s: a payment would bring no new quota; give the term Every: month, or year",
				item["ItemId"])
		}
	}
	return nil
}

// followRecurring makes a license recurring at its next payment, once its article is.
func (e *Record) followRecurring(tx *store.Tx) error {
	article, _, err := Templates.One(tx, "name = ?", e.Template)
	e.Recurring = e.Recurring || article.V.Recurring && e.Trial == "" && e.Expires != NoEnd
	return err
}

// keepPaying follows an amendment of a recurring license. A payment takes a cancellation back.
func (e *Record) keepPaying(tx *store.Tx, before *Entitlement, a *licenseEdit, at int64) error {
	if a.Canceled == nil && !a.sellsMore(before) {
		return nil
	}
	if err := e.followRecurring(tx); err != nil {
		return err
	}
	switch {
	case a.Canceled == nil:
		return e.setCanceled(e.Canceled && LastDay(e.Expires) <= before.LastDay, at)
	case !e.Recurring:
		return web.Invalid("canceled", "license %s is not recurring, and ends by itself; leave canceled out", e.License)
	}
	return e.setCanceled(*a.Canceled, at)
}

func (e *Record) setCanceled(canceled bool, at int64) error {
	e.Canceled = canceled && e.Recurring
	if !e.Recurring {
		return nil
	}
	grace := signer.Terms{"Grace": fmt.Sprint(paymentDays, "d")}
	if canceled {
		grace["Grace"] = "0s"
	}
	e.Items = merged(e.Items, merged(e.paidItems(), nil, grace), nil)
	return e.settle(at)
}

// NotRecurring is the condition in SQL for the licenses that need reminders, and renewals by the staff.
const NotRecurring = "doc ->> '$.recurring' IS NULL"

// isQuiet reports whether changes need no mail: a payment or a cancellation of a hosted, recurring license.
func (e *Record) isQuiet(changes []TermChange) bool {
	other := func(c TermChange) bool { return c.Field != "Expiry" && c.Field != "Grace" && c.Field != "Start" }
	return e.Recurring && e.IsHosted() && !slices.ContainsFunc(changes, other)
}
