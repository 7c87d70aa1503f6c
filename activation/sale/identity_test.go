package sale

import "testing"

// [SALE-1]
func TestOrdersWithoutANumberAreSeparateSales(t *testing.T) {
	s := newShop(t)
	s.sell(`"template": "monthly"`)
	s.want("the second one is a repetition", s.sell(`"template": "monthly"`).Repeated, false)
}

// Companies bring their own order numbers, and a reseller gives one address for all of them. [ACT-4]
func TestAnotherCustomerNumberIsAnotherSale(t *testing.T) {
	s := newShop(t)
	order := func(number string) Entitlement {
		return do(s, s.TakeOrder, `"order": "1", "template": "monthly",
			"customer": {"organization": "`+number+`", "contacts": ["reseller@example.org"]}`)
	}
	order("7")
	second := order("8")
	s.want("its customer, and whether it is a repetition", spaced(second.Organization, second.Repeated), "8 false")
}

func TestFactsWithoutALineSellEachArticleOfAnOrder(t *testing.T) {
	s := newShop(t)
	for _, article := range []string{"monthly", "forever"} {
		taken := do(s, s.TakeFacts, facts(1, "12-31", `"line": "", "state": "paid", "template": "`+article+`"`))
		s.want(article, taken.Outcome, "sold")
	}
}
