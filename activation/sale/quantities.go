package sale

import (
	"maps"
	"math/big"
	"slices"
	"strconv"

	"muster/activation/signer"
	"muster/internal/web"
	"muster/license"
)

// A sale is a number of copies, or a quota. It keeps the quota that one article had when it was sold [SALE-8].

// articlesMax bounds the number of copies in a sale.
const articlesMax = 1_000_000

func checkArticles(articles int, template string) error {
	if articles < 0 || articles > articlesMax {
		return web.Invalid("articles", "%d copies: expected 1 to %d", articles, articlesMax)
	}
	if articles > 0 && template == "" {
		return web.Invalid("articles", "a number of copies needs a template; give one, or the term Quota")
	}
	return nil
}

// quotaFor is the quota of some articles. An article without a quota counts 1. The license refuses too large a result.
func quotaFor(articles int, each uint64) *big.Int {
	all := new(big.Int).SetUint64(max(each, 1))
	return all.Mul(all, big.NewInt(int64(articles)))
}

// quotas has the quota of each item by its id, and 0 where the order has to give one.
func (t *Template) quotas() map[string]uint64 {
	quotas := map[string]uint64{}
	for _, item := range t.Items {
		quotas[item["ItemId"]] = quotaOf(item.Spelled())
	}
	return quotas
}

// takeItems gives a new license the items of its article, with the order's quantity, terms and further items.
func (e *Record) takeItems(in *Order, t *Template) error {
	if err := checkArticles(in.Articles, t.Name); err != nil {
		return err
	}
	if err := checkOneQuota(t.Items, in.Terms, in.Articles); err != nil {
		return err
	}
	e.Sold, e.Items, e.Articles = t.quotas(), merged(t.Items, nil, nil), in.Articles
	if in.Articles > 0 {
		for _, item := range e.Items {
			item["Quota"] = quotaFor(in.Articles, e.Sold[item["ItemId"]]).String()
		}
	}
	e.Items = merged(e.Items, in.Items, in.Terms)
	if t.Name == "" {
		for _, item := range e.Items {
			e.Sold[item["ItemId"]] = 0
		}
	}
	return nil
}

// checkOneQuota refuses a quota for all items that contradicts the number of copies, or would turn 5,000 pages into
// as many as there are seats.
func checkOneQuota(items []signer.Terms, all signer.Terms, articles int) error {
	if all["Quota"] == "" {
		return nil
	}
	if articles > 0 {
		return web.Invalid("articles", "a number of copies sets the quota; give that number or a quota, not both")
	}
	for _, item := range items {
		if first := items[0]; !countAlike(item, first) && item["Quota"] != first["Quota"] {
			return web.Invalid("Quota", "items %s and %s count different things, so one quota can't be for both; "+
				"give the number of copies, or each item its quota", first["ItemId"], item["ItemId"])
		}
	}
	return nil
}

// countAlike reports whether both quotas count uses, or both count tokens, or both count seats.
func countAlike(a, b signer.Terms) bool {
	return isMetered(a) == isMetered(b) && (a["Tokens"] == "") == (b["Tokens"] == "")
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

// hasOwnQuota reports whether the order or the staff have set other quotas than the number of copies gives.
func (e *Record) hasOwnQuota() bool {
	return slices.ContainsFunc(e.soldItems(), func(item signer.Terms) bool {
		each := e.Sold[item["ItemId"]]
		return each == 0 && e.Articles == 0 || item["Quota"] != quotaFor(max(e.Articles, 1), each).String()
	})
}

// asOneArticle are the license's items with the quotas of one article.
func (e *Record) asOneArticle() []signer.Terms {
	items := slices.Clone(e.Items)
	for i, item := range items {
		if each := e.Sold[item["ItemId"]]; each > 0 {
			items[i] = maps.Clone(item)
			items[i]["Quota"] = strconv.FormatUint(each, 10)
		}
	}
	return items
}

// changeNumber changes the quotas alone. A higher number keeps a larger quota that the staff have given.
func (e *Record) changeNumber(articles int, at int64) error {
	if err := checkArticles(articles, e.Template); err != nil {
		return err
	}
	buysMore := !e.ByQuota && articles >= e.Articles
	var quotas []signer.Terms
	for _, item := range e.Items {
		each, sold := e.Sold[item["ItemId"]]
		if !sold {
			continue
		}
		quota, has := quotaFor(articles, each), new(big.Int).SetUint64(quotaOf(item))
		if buysMore && quota.Cmp(has) < 0 {
			quota = has
		}
		quotas = append(quotas, signer.Terms{"ItemId": item["ItemId"], "Quota": quota.String()})
	}
	e.Articles, e.ByQuota = articles, false
	return e.revise(&licenseEdit{Amendment: Amendment{Items: quotas}}, at)
}

// quantityFor orders as much of another article as the amendment says, or else as the license has.
func (e *Record) quantityFor(t *Template, a *Amendment) (*Order, error) {
	order, sold := &Order{Articles: a.Articles, Terms: signer.Terms{}}, e.soldItems()
	switch {
	case a.Terms["Quota"] != "":
		order.Terms["Quota"] = a.Terms["Quota"]
	case a.Articles != 0:
	case e.Trial != "" || !e.hasOwnQuota():
		order.Articles = e.Articles
	case len(sold) == 1 && len(t.Items) == 1 && countAlike(sold[0], t.Items[0]):
		order.Terms["Quota"] = sold[0]["Quota"]
	default:
		return nil, web.Invalid("articles", "license %s has other quotas than its template; say how many of %s it gets",
			e.License, t.Name)
	}
	return order, nil
}
