package sale

import "testing"

func TestRefusedArticles(t *testing.T) {
	s := newShop(t)
	do(s, s.PutProduct, `"code": "OCR", "versions": ["1", "2"], "editions": ["Pro"]`)
	item := func(terms string) string { return `"items": [{"ItemId": "app", "Product": "OCR", ` + terms + `}]` }
	for change, words := range map[string]string{
		`"name": "Reader "`:                            "begin with a letter or a digit",
		`"model": "rental"`:                            "is not a license model",
		`"model": "perpetual"`:                         "a perpetual license has no end",
		`"devices": true`:                              "not both",
		`"serversMax": 6`:                              "1 to 5 servers",
		`"movesMax": 1001`:                             "expected 0 to 1000",
		`"updatesMonths": -1`:                          "months of updates -1",
		`"trial": true`:                                "a trial lasts at most 30 days",
		`"trial": true, "months": 0, "days": 31`:       "a trial lasts at most 30 days",
		`"defaults": ["cheap"]`:                        "is not a default",
		`"recurring": true, "hosted": false`:           "only a hosted license",
		`"items": []`:                                  "at least one item",
		`"items": [null]`:                              "ItemId",
		item(`"Start": "2027-01-01"`):                  "Start follows from the order",
		item(`"Expiry": "2027-12-31"`):                 "Expiry follows from the order",
		item(`"Versions": "2, 3"`):                     `has no version "3"`,
		item(`"Edition": "Lite"`):                      `has no edition "Lite"`,
		`"items": [{"ItemId": "a", "Product": "PDF"}]`: `there is no product "PDF"`,

		`"recurring": true, ` + item(`"Grace": "3d"`): "leave Grace out",
	} {
		refuse(s, s.PutTemplate, article("x", testArticles["monthly"])+", "+change, words)
	}
}

func TestArticleKeepsTheDefaultsThatItWasMadeWith(t *testing.T) {
	s := newShop(t)
	do(s, s.PutTemplate, article("monthly", `"defaults": ["free-cap"], `+testArticles["monthly"]))
	for _, c := range []struct{ rule, name, defaults, want string }{
		{"a new template gets the usual ones", "new", ``, "app 1 bound"},
		{"a replaced template keeps its own", "monthly", ``, "app 1"},
		{"given ones count", "monthly", `"defaults": ["machine-bound"], `, "app bound"},
	} {
		do(s, s.PutTemplate, article(c.name, c.defaults+testArticles["monthly"]))
		s.want(c.rule, termsOf(s.sell(`"template": "`+c.name+`"`).Items, "FreeCap", "Machine"), c.want)
	}
}

func TestProductIsNamedByItsCodeByDefault(t *testing.T) {
	s := newShop(t)
	s.want("the name", do(s, s.PutProduct, `"code": "OCR", "name": " "`).Name, "OCR")
	refuse(s, s.PutProduct, `"code": "O C R"`, "expected 1 to 64 of")
}
