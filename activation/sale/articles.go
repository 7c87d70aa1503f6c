package sale

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"

	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// A sale is a number of articles, and a license can change its article [SALE-5].

// articlesMax bounds the number of articles in a sale.
const articlesMax = 1_000_000

// itemsFor are the items for a number of articles: each quota times that number. An item without a quota counts 1 for
// each article. With 0, the items stay as they are.
func (t *Template) itemsFor(articles int) ([]signer.Terms, error) {
	if articles < 0 || articles > articlesMax {
		return nil, web.Invalid("articles", "%d articles: expected 1 to %d", articles, articlesMax)
	}
	items := merged(t.Items, nil, nil)
	if articles == 0 {
		return items, nil
	}
	if t.Name == "" {
		return nil, web.Invalid("articles", "a number of articles needs a template; give one, or the term Quota")
	}
	for _, item := range items {
		one, err := checkTemplateItem(item)
		if err != nil {
			return nil, err
		}
		all := new(big.Int).SetUint64(one.Quota) // the license refuses a quota that is too large
		item["Quota"] = all.Mul(all, big.NewInt(int64(articles))).String()
	}
	return items, nil
}

// checkOneQuota refuses a quota for all items that contradicts the number of articles, or would turn 5,000 pages into
// as many as there are seats.
func checkOneQuota(items []signer.Terms, all signer.Terms, articles int) error {
	if all["Quota"] == "" {
		return nil
	}
	if articles > 0 {
		return web.Invalid("articles", "a number of articles sets the quota; give that number or a quota, not both")
	}
	for _, item := range items {
		if first := items[0]; isMetered(item) != isMetered(first) && item["Quota"] != first["Quota"] {
			return web.Invalid("Quota", "items %s and %s count different things, so one quota can't be for both; "+
				"give the number of articles, or each item its quota", first["ItemId"], item["ItemId"])
		}
	}
	return nil
}

func isMetered(item signer.Terms) bool {
	way, err := license.ParseChargeWay(item["ChargeWay"])
	return err == nil && way.Metered()
}

// quotaOf is 0 for an item without a quota.
func quotaOf(item signer.Terms) uint64 {
	quota, _ := strconv.ParseUint(item["Quota"], 10, 64)
	return quota
}

// changeArticle follows the template and the number of articles in an amendment. lastDay is for an article that does
// not say how long it lasts.
func (e *Record) changeArticle(tx *store.Tx, a *Amendment, lastDay string, at int64) error {
	name := cmp.Or(a.Template, e.Template)
	if name == e.Template && (a.Articles == 0 || a.Articles == e.Articles) {
		return nil
	}
	t, err := templateOfOrder(tx, name)
	if err != nil {
		return err
	}
	if name == e.Template {
		return e.changeNumber(tx, &t, a.Articles, at)
	}
	next, err := e.asArticle(tx, &t, a, lastDay, at)
	if err != nil {
		return err
	}
	addOns, err := e.addOns(tx)
	if err != nil {
		return err
	}
	return e.become(next, addOns, at)
}

// adviseTrial adds to the refusal of a longer trial how it becomes a full license.
func (e *Record) adviseTrial(err error) error {
	fault, ofTerms := errors.AsType[*license.Error](err)
	if ofTerms && e.Trial != "" && (fault.Field == "Expiry" || fault.Field == "Trial") {
		return fmt.Errorf("%w; to keep the code, change its article", err)
	}
	return err
}

// changeNumber changes the quotas alone.
func (e *Record) changeNumber(tx *store.Tx, t *Template, articles int, at int64) error {
	items, err := t.itemsFor(articles)
	if err != nil {
		return err
	}
	var quotas []signer.Terms
	for i, id := range successions(e.Items, items) {
		if id != "" {
			quotas = append(quotas, signer.Terms{"ItemId": id, "Quota": items[i]["Quota"]})
		}
	}
	if len(quotas) == 0 {
		return web.Conflict("article %s has other items today than license %s; change its quota instead", t.Name, e.License)
	}
	e.Articles = articles
	return e.revise(tx, &licenseEdit{Amendment: Amendment{Items: quotas}}, at)
}

// asArticle is the license as a new sale of another article. It keeps the time that was paid. The time begins today
// after a trial, and if only one of the articles is perpetual.
func (e *Record) asArticle(tx *store.Tx, t *Template, a *Amendment, lastDay string, at int64) (*Record, error) {
	if t.Trial && e.Trial == "" {
		return nil, web.Invalid("template", "article %s is a trial, and license %s was bought; sell the trial by itself",
			t.Name, e.License)
	}
	order, err := e.quantityFor(tx, t, a)
	if err != nil {
		return nil, err
	}
	order.Terms["Start"] = license.FormatTime(SpanOf(e.Items).start)
	switch {
	case t.Trial == (e.Trial != "") && (t.Model == issue.Perpetual) == (paidEnd(e.Items) == NoEnd):
		order.Terms["Expiry"] = license.FormatTime(paidEnd(e.Items))
		if t.UpdatesMonths > 0 {
			order.Terms["UpdatesUntil"] = mainItem(e.Items)["UpdatesUntil"]
		}
	case t.Model == issue.Perpetual:
	case a.addsTime(): // in place of the article's time
		t.Months, t.Days, a.Months, a.Days = a.Months, a.Days, 0, 0
	case t.Months+t.Days == 0:
		order.LastDay = lastDay
	}
	next := &Record{Template: t.Name, Created: at, ServerVersion: e.ServerVersion}
	next.License, next.Organization = e.License, e.Organization
	if t.Trial {
		next.Trial = e.Trial
	}
	return next, next.begin(tx, order, t)
}

// quantityFor orders as much of another article as the amendment says, or else as the license has.
func (e *Record) quantityFor(tx *store.Tx, t *Template, a *Amendment) (*Order, error) {
	order := &Order{Articles: a.Articles, Terms: signer.Terms{}}
	own, err := e.hasOwnQuota(tx)
	switch {
	case a.Terms["Quota"] != "":
		order.Terms["Quota"] = a.Terms["Quota"]
	case a.Articles != 0:
	case e.Trial != "" || !own:
		order.Articles = e.Articles
	case len(e.Items) == 1 && len(t.Items) == 1 && isMetered(e.Items[0]) == isMetered(t.Items[0]):
		order.Terms["Quota"] = e.Items[0]["Quota"]
	default:
		err = web.Invalid("articles", "license %s has other quotas than its article; say how many of %s it gets",
			e.License, t.Name)
	}
	return order, err
}

// hasOwnQuota reports whether the quotas are other than the license's number of articles gives.
func (e *Record) hasOwnQuota(tx *store.Tx) (bool, error) {
	article, found, err := Templates.One(tx, "name = ?", e.Template)
	if err != nil || !found {
		return e.Articles == 0, err
	}
	usual, err := article.V.itemsFor(e.Articles)
	return !slices.EqualFunc(usual, e.Items, func(a, b signer.Terms) bool { return quotaOf(a) == quotaOf(b) }), err
}

// become takes the terms of another article over. Code, servers, host and add-ons stay.
func (e *Record) become(next *Record, addOns []signer.Terms, at int64) error {
	former := slices.Concat(e.Items, e.Retired)
	e.continueItems(former, addOns, next.Items)
	e.Retired = without(former, slices.Concat(next.Items, addOns))
	ends := slices.ContainsFunc(e.Items, func(item signer.Terms) bool { return hasItem(e.Retired, item["ItemId"]) })
	if ends && e.Devices && e.Revision > 0 && e.Trial == "" {
		return web.Conflict("license %s has device licenses, which article %s would not count; sell a new license",
			e.License, next.Template)
	}
	e.First, e.Template, e.Articles, e.Recurring = e.OrderedAs(), next.Template, next.Articles, next.Recurring
	e.Items, e.Alias, e.Trial, e.Replaced, e.leftOut = next.Items, next.Alias, next.Trial, nil, next.leftOut
	e.ServersMax, e.MovesMax = max(e.ServersMax, next.ServersMax), max(e.MovesMax, next.MovesMax)
	e.SupportEnd = cmp.Or(e.SupportEnd, next.SupportEnd)
	e.keepAddOns(addOns)
	return e.settle(at)
}

// continueItems gives new items the ids of the former ones that they continue, so that seats and counts stay. The uses
// of a trial do not count against the purchase.
func (e *Record) continueItems(former, addOns, items []signer.Terms) {
	continued := without(former, addOns)
	if e.Trial != "" {
		continued = slices.DeleteFunc(continued, isMetered)
	}
	ids := map[string]string{}
	for i, id := range successions(continued, items) {
		own := items[i]["ItemId"]
		if id == "" && hasItem(former, own) {
			id = fmt.Sprintf("%.26s-%d", own, len(former)+i+1)
		}
		ids[own] = cmp.Or(id, own)
	}
	for _, item := range items {
		item["ItemId"] = ids[item["ItemId"]]
		if needed := ids[item["DependsOn"]]; needed != "" {
			item["DependsOn"] = needed
		}
	}
}

// successions has for each item the id of the former item that it continues, or "". That one counts in the same way,
// and has the same id, or else the same product.
func successions(former, items []signer.Terms) []string {
	ids := make([]string, len(items))
	for _, term := range []string{"ItemId", "Product"} {
		for i, item := range items {
			at := slices.IndexFunc(former, func(was signer.Terms) bool {
				return was[term] == item[term] && was["ChargeWay"] == item["ChargeWay"] && !slices.Contains(ids, was["ItemId"])
			})
			if at >= 0 && ids[i] == "" {
				ids[i] = former[at]["ItemId"]
			}
		}
	}
	return ids
}

func hasItem(items []signer.Terms, id string) bool {
	return slices.ContainsFunc(items, func(item signer.Terms) bool { return item["ItemId"] == id })
}

func without(items, others []signer.Terms) []signer.Terms {
	return slices.DeleteFunc(slices.Clone(items), func(item signer.Terms) bool { return hasItem(others, item["ItemId"]) })
}

// withRetired adds the items of former articles to a license file: a revision revokes items, and never removes them.
func (e *Record) withRetired(file signer.Entitlement) signer.Entitlement {
	for _, item := range merged(e.Retired, nil, signer.Terms{"Revoked": "true"}) {
		if !hasItem(file.Items, item["ItemId"]) {
			file.Items = append(slices.Clip(file.Items), item)
		}
	}
	return file
}
