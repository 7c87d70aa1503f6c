package api

import (
	"fmt"
	"strings"
	"testing"
)

// A template sells by its stored defaults, also after a script has stored it again without them.
func TestTemplateKeepsDefaults(t *testing.T) {
	b := newBed(t)
	const template = `{"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly"}], "days": 9%s}`
	for _, c := range []struct{ defaults, want string }{
		{``, `FreeCap "2", Machine "bound", Tolerance "0"`},
		{`, "defaults": ["machine-bound"]`, `FreeCap "", Machine "bound", Tolerance ""`},
		{`, "defaults": []`, `FreeCap "", Machine "", Tolerance ""`},
	} {
		b.call("PUT", "templates/reader", fmt.Sprintf(template, c.defaults), 200, nil)
		b.call("PUT", "templates/reader", fmt.Sprintf(template, ""), 200, nil)
		e := b.sold("200001", "")
		got := fmt.Sprintf("FreeCap %q, Machine %q, Tolerance %q",
			e.Items[0]["FreeCap"], e.Items[0]["Machine"], e.Items[0]["Tolerance"])
		if got != c.want {
			t.Errorf("a template with %q sells %s, want %s", c.defaults, got, c.want)
		}
	}
	b.refused(b.staff, localToken, "PUT", "templates/reader", fmt.Sprintf(template, `, "defaults": ["x"]`), "invalid")
}

func TestOrderWarnsOfIgnoredOfflineFor(t *testing.T) {
	b := newBed(t)
	b.call("PUT", "templates/reader", `{"days": 9, "defaults": ["free-cap-unless-offline-for"],
		"items": [{"ItemId": "a", "Product": "DBR", "ChargeWay": "device-yearly", "OfflineFor": "3d"}]}`, 200, nil)
	if got := fmt.Sprint(b.sold("200001", "").Warnings); !strings.Contains(got, "item a names OfflineFor") {
		t.Errorf("the order warns %s, want it to name OfflineFor", got)
	}
}
