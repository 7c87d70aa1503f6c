package api

import (
	"fmt"
	"regexp"
	"testing"

	"muster/activation/store"
	"muster/license"
)

// A draft counts when it is handed out, and a license is activated once, however often it changes.
func TestSales(t *testing.T) {
	b := newBed(t)
	has := func(want string) {
		t.Helper()
		var sales Sales
		b.call("GET", "sales?days=2", "", 200, &sales)
		got := ""
		for _, d := range sales.Days {
			got += fmt.Sprintf("[%d %d %d]", d.Sold, d.Trials, d.Activated)
		}
		if got != want {
			t.Errorf("sold, trials and activated are %s, want %s", got, want)
		}
	}
	e, draft := b.sold("200001", ""), b.sold("200001", `, "draft": true`)
	b.call("PUT", "templates/try", `{"model": "trial", "items": [{"ItemId": "a", "Product": "DBR"}]}`, 200, nil)
	b.call("POST", "entitlements", `{"customer": {"organization": "200001"}, "template": "try"}`, 201, nil)
	has("[0 0 0][1 1 0]")
	b.call("POST", "entitlements/"+draft.License+"/state", `{"state": "active"}`, 200, nil)
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`"}`, 200, nil)
	b.call("PATCH", "entitlements/"+e.License, `{"months": 12}`, 200, nil)
	has("[0 0 0][2 1 1]")
	b.call("GET", "sales?days=0", "", 422, nil)
}

func TestNamesOfWhatIsSold(t *testing.T) {
	b := newBed(t)
	b.call("PUT", "products/OCR", `{"name": "Text Reader"}`, 200, nil)
	const item = `{"ItemId": %q, "Product": %q, "ChargeWay": "scan", "Quota": 5, "Description": %q}`
	plain := fmt.Sprintf(item, "a", "DBR", "")
	for _, c := range []struct{ article, items, want string }{
		{"Gate", plain, "Gate: [Gate]"},
		{"gate-2", plain, "Barcode Reader: [Barcode Reader]"},
		{"SKU_17", plain, "Barcode Reader: [Barcode Reader]"},
		{"Named", plain + "," + fmt.Sprintf(item, "b", "DBR", "Extra scans"), "Named: [Named Extra scans]"},
		{"Suite", plain + "," + fmt.Sprintf(item, "b", "OCR", ""), "Suite: [Barcode Reader Text Reader]"},
	} {
		var e Entitlement
		b.call("PUT", "templates/"+c.article, `{"months": 12, "items": [`+c.items+`]}`, 200, nil)
		b.call("POST", "entitlements", `{"customer": {"name": "Ada"}, "template": "`+c.article+`"}`, 201, &e)
		if got := b.namesAfterRenewal(e); got != c.want {
			t.Errorf("the template %s arrives as %s, want %s", c.article, got, c.want)
		}
	}
}

// A license that an earlier version sold has no names, and a renewal gives it none.
func TestEarlierSalesKeepTheirNames(t *testing.T) {
	b := newBed(t)
	e := b.sold("200001", "")
	err := b.Store.Write(t.Context(), func(tx *store.Tx) error {
		return tx.Run("UPDATE entitlements SET doc = json_remove(doc, '$.alias', '$.items[0].Description')")
	})
	if got, want := b.namesAfterRenewal(e), license.DefaultAlias(e.License, b.unix())+": []"; err != nil || got != want {
		t.Errorf("the names are %s, want %s (%v)", got, want, err)
	}
}

// namesAfterRenewal activates and renews a license, and returns the alias and the descriptions in its file.
func (b *bed) namesAfterRenewal(e Entitlement) string {
	b.t.Helper()
	b.call("POST", "entitlements/"+e.License+"/activation", `{"servers": "`+one+`", "shared": true}`, 200, nil)
	b.call("PATCH", "entitlements/"+e.License, `{"months": 12}`, 200, nil)
	var text string
	err := b.Store.Read(b.t.Context(), func(tx *store.Tx) (err error) {
		text, err = textOf(tx, e.License, "2")
		return err
	})
	if err != nil {
		b.t.Fatal(err)
	}
	values := func(field string) (list []string) {
		for _, found := range regexp.MustCompile(`(?m)^\s*`+field+`: (.*)$`).FindAllStringSubmatch(text, -1) {
			list = append(list, found[1])
		}
		return list
	}
	return fmt.Sprint(values("Alias")[0], ": ", values("Description"))
}
