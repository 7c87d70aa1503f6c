package remedies

import (
	"fmt"
	"net/http"
	"os"
	"strings"

	"muster/activation/api"
	"muster/activation/hostedtest"
)

// Refusals of a table of orders.

const paidOrder = "Order no,Email,Article,Seats,Status\nA,li@example.org,perpetual,1,paid\n"

var importRows = []row{{
	name: "import of an unknown status", hosted: true, given: orders("paid", "processing"), try: importOrders,
	advice: remedies{
		"replace it with paid":    editOrders("processing", "paid"),
		"leave the column unused": staff("entitlement import ORDERS --columns order,contacts,template,quota,"),
	}, then: importedWorks,
}, {
	name: "import without a template", hosted: true, given: orders("Article", "Plan"), try: importOrders,
	advice: remedies{
		`call it "template"`: editOrders("Plan", "template"),
		"choose that column": staff("entitlement import ORDERS --columns order,contacts,template,quota,status"),
	}, then: importedWorks,
}, {
	name: "import of an unclear quantity", hosted: true, try: importOrders,
	given:  all(familyArticle, orders("Seats", "Qty", "perpetual", "family")),
	advice: remedies{`"quota"`: editOrders("Qty", "quota"), `"article count"`: editOrders("Qty", "article count")},
	then:   importedWorks,
}, {
	name: "import of a payment and its refund", hosted: true, try: importOrders,
	given:  orders("paid\n", "paid\nA,li@example.org,perpetual,1,refunded\n"),
	advice: remedies{"remove the row that is outdated": all(orders(), importOrders)}, then: importedWorks,
}, {
	name: "import of an active license's refund", hosted: true, try: importOrders,
	given: all(orders(), importOrders, importedWorks, orders("paid", "refunded")),
	advice: remedies{
		"revoke that license": staff("license state LICENSE --to revoked"),
		"remove the row":      editOrders("A,li@example.org,perpetual,1,refunded\n", ""),
	}, then: importOrders,
}}

var importOrders = staff("license import ORDERS")

// orders writes paidOrder, with pairs of old and new texts.
func orders(pairs ...string) step {
	return func(s *scene) error {
		s.write("ORDERS", []byte(strings.NewReplacer(pairs...).Replace(paidOrder)))
		return nil
	}
}

// editOrders replaces a text in the table, and imports it.
func editOrders(from, to string) step {
	return func(s *scene) error {
		text, err := os.ReadFile(s.names["ORDERS"])
		s.must(err)
		s.write("ORDERS", []byte(strings.ReplaceAll(string(text), from, to)))
		return importOrders(s)
	}
}

func familyArticle(s *scene) error {
	items := []map[string]string{{"ItemId": hostedtest.Item, "Product": hostedtest.Product, "Quota": "3"}}
	article := map[string]any{"model": "perpetual", "hosted": true, "items": items}
	return s.vendor.Call(http.MethodPut, "templates/family", article, nil)
}

// importedWorks starts the application with the code of the imported order.
func importedWorks(s *scene) error {
	var list api.EntitlementList
	s.must(s.vendor.Call(http.MethodGet, "entitlements?order=A", nil, &list))
	if len(list.Entitlements) != 1 {
		return fmt.Errorf("the order has %d licenses, want 1", len(list.Entitlements))
	}
	s.names["LICENSE"] = list.Entitlements[0].License
	return all(delivered, currentCode, start)(s)
}
