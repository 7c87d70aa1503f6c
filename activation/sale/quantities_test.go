package sale

import (
	"strings"
	"testing"
)

// [SALE-8]
func TestEditedArticleChangesNoSale(t *testing.T) {
	s := newShop(t)
	cases := []struct{ order, staff, change, want string }{
		{`"template": "basic"`, "", `"template": "pro"`, "4"},
		{`"template": "pro"`, "", `"template": "basic"`, "3"},
		{`"template": "pro"`, "", `"articles": 2`, "4"},
		{`"template": "basic", "articles": 2`, "", `"articles": 3`, "3"},
		{`"template": "basic", "articles": 2`, "", `"articles": 1`, "1"},
		{`"template": "basic"`, plugIn("2027-11-30"), `"template": "pro"`, "4"},
		{`"template": "basic", "terms": {"Quota": 3}`, "", `"template": "pro"`, "3"},
		{`"template": "basic", "terms": {"Quota": 7}`, "", `"articles": 5`, "5"},
		{`"template": "pro"`, `"terms": {"Quota": 9}`, `"articles": 2`, "9"},
		{`"template": "pro"`, `"terms": {"Quota": 9}`, `"articles": 5`, "10"},
		{`"template": "pro", "articles": 3`, `"terms": {"Quota": 9}`, `"articles": 2`, "4"},
	}
	var sold []Entitlement
	for _, c := range cases {
		sold = append(sold, s.amend(s.sell(c.order), c.staff))
	}
	do(s, s.PutTemplate, article("basic", strings.Replace(testArticles["basic"], `"Quota": 1`, `"Quota": 3`, 1)))
	do(s, s.PutTemplate, article("pro", strings.Replace(testArticles["pro"], `"Quota": 2`, `"Quota": 4`, 1)))
	for i, c := range cases {
		s.want(c.order+", "+c.staff+", "+c.change, s.amend(sold[i], c.change).Items[0]["Quota"], c.want)
	}
	s.want("two of the new template", s.amend(sold[0], `"articles": 2`).Items[0]["Quota"], "8")
}

func TestNumberOfArticlesLeavesAddOns(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.amend(s.sell(`"template": "pro"`), plugIn("2027-01-31")), `"articles": 3`)
	s.want("the quotas", e.Items[0]["Quota"]+" "+e.Items[1]["Quota"], "6 1")
	refuse(s, s.amending(e), `"articles": 1000001`, "expected 1 to")
	refuse(s, s.amending(s.sell(strings.Replace(plugIn("2027-01-31"), `"DependsOn": "app", `, "", 1))), `"articles": 2`,
		"needs a template")
}

func TestArticleWithoutAQuota(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("seats", `"model": "subscription", "months": 1, "items": [{"Modules": "Basic"`))
	e := s.sell(`"template": "seats", "terms": {"Quota": 1}`)
	s.want("the ordered quota after an upgrade", s.amend(e, `"template": "pro"`).Items[0]["Quota"], "1")
	e = s.sell(`"template": "seats", "articles": 4`)
	s.want("more", s.amend(e, `"articles": 6`).Items[0]["Quota"], "6")
	s.want("as many of another template", s.amend(e, `"template": "pro"`).Items[0]["Quota"], "12")
}

// [SALE-8]
func TestSameNumberOfArticlesKeepsTheQuotaOfTheStaff(t *testing.T) {
	s := newShop(t)
	e := s.amend(s.sell(`"template": "pro", "articles": 3`), `"terms": {"Quota": 5}`)
	s.want("the quota", termsOf(s.amend(e, `"articles": 3`).Items, "Quota"), "app 5")
}
