package judge

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"muster/activation/api"
	"muster/activation/signer"
)

// The vendor edits his articles, and sells a plug-in beside them. Neither changes what a buyer has [SALE-8].

// editArticle gives an article another quota now and then.
func (m *market) editArticle() {
	if m.random.IntN(60) == 0 {
		name := oneOf(m.random, "basic", "pro", "locked")
		m.quotas[name] = 1 + m.random.IntN(3)
		m.putArticle(name)
		m.met["a template is edited"]++
	}
}

func (v *vendor) putArticle(name string) {
	article := fmt.Sprintf(`{"hosted": true, %s, "Product": "CAD", "Quota": %d}]}`, articles[name], v.quotas[name])
	check(v.staff("PUT", "templates/"+name, json.RawMessage(article), nil))
}

// soldAs is a license's article, with the quota that it had when the license got it.
type soldAs struct {
	article string
	each    int
}

// buyPlugIn may choose a last day that the license's own will meet.
func (b *buyer) buyPlugIn() {
	later := b.paid.until.AddDate(0, 2, 0)
	b.plugIn = oneOf(b.random, later, later.AddDate(1, 0, 0)).UTC().Format(time.DateOnly)
	if b.chance(3) {
		b.plugIn = "9999-12-31"
	}
	b.tell(buysPlugIn)
}

const buysPlugIn = "buys a plug-in"

func (m *message) addPlugIn(e api.Entitlement) error {
	if e.State == api.Revoked || e.LastDay == m.plugIn { // the second would end with the license, and be renewed with it
		return nil
	}
	item := object{
		"ItemId": "plug-in", "Product": "Plug", "ChargeWay": "device-yearly", "Quota": 1,
		"Start": m.made.UTC().Format(time.DateOnly), "Expiry": m.plugIn,
	}
	return m.staff("PATCH", "entitlements/"+e.License, object{"items": []object{item}}, nil)
}

// judgeSale holds the license against what was sold, after a message.
func (b *buyer) judgeSale() {
	for _, e := range b.salesOf(b.order) {
		if e.Template != b.sold.article {
			b.sold = soldAs{e.Template, b.quotas[e.Template]}
		}
		if want := strconv.Itoa(b.sold.each * max(e.Articles, 1)); e.Items[0]["Quota"] != want {
			b.breach("a template keeps the quota that was sold", "%d of %v have %s", e.Articles, b.sold, e.Items[0]["Quota"])
		}
		i := slices.IndexFunc(e.Items, func(item signer.Terms) bool { return item["ItemId"] == "plug-in" })
		if i >= 0 && e.Items[i]["Expiry"][:len(time.DateOnly)] != b.plugIn {
			b.breach("a plug-in keeps its last day", "%s instead of %s", e.Items[i]["Expiry"], b.plugIn)
		}
	}
}
