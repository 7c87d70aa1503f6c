package command

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/internal/freeport"
)

// deskWithArticle has the article "pro" with further terms in YAML.
func deskWithArticle(t *testing.T, terms string) *desk {
	d, items := newDesk(t), filepath.Join(t.TempDir(), "items.yaml")
	text := "Items:\n- ItemId: a\n  Product: DBR\n  ChargeWay: concurrent-device\n  Quota: 1\n" + terms
	if err := os.WriteFile(items, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	d.runs("", "product", "set", "DBR")
	d.runs("", "template", "set", "pro", "--items", items, "--days", "365")
	return d
}

func wantIn(t *testing.T, said string, texts ...string) {
	t.Helper()
	for _, want := range texts {
		if !strings.Contains(strings.Join(strings.Fields(said), " "), want) {
			t.Errorf("no %q in:\n%s", want, said)
		}
	}
}

func TestImport(t *testing.T) {
	d := deskWithArticle(t, "")
	const orders = "Order no,Name,Email,Article,Qty,Start,End,Price\n" +
		"A,Li,li@example.org,pro,5,2/1/2134,1/31/2135,49\nTotal,,,,5\n"
	wantIn(t, d.runs(orders, "entitlement", "import", "-", "--preview"), "Price (not used) 49", "line 3 is skipped",
		"2 Li - li@example.org pro 5 devices at a time 2134-02-01 2135-01-31 new", "nothing is imported yet")
	wantIn(t, d.runs(orders, "entitlement", "import", "-"), "not used: price", "imported: 1 row, 1 new")
	wantIn(t, d.runs(orders, "entitlement", "import", "-"), "0 new, 0 changed, 1 unchanged")
	wantIn(t, d.runs("", "entitlement", "create", "--contact", "LI@example.org", "--template", "pro"), "C000001")

	const customers = "Organization,Name,Email\nEpsilon,Ann,ann@example.org\n"
	said, err := d.run(customers, "customer", "import", "-", "--preview")
	if err == nil {
		t.Error("the preview of a doubtful table succeeds")
	}
	wantIn(t, said, `column "Organization" can have`, "--columns")
	d.runs(customers, "customer", "import", "-", "--columns", "name,,contacts")
	wantIn(t, d.runs("", "customer", "list"), "C000002 Epsilon ann@example.org")
}

func TestImportCountsMails(t *testing.T) {
	d := deskWithArticle(t, "")
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	host, port, _ := net.SplitHostPort(address)
	d.runs("", "mail", "set", "--host", host, "--port", port, "--tls", "none", "--from", "a@example.com",
		"--to", "staff@example.com")
	const orders = "Order no,Email,Article,Seats,Status\nA,li@example.org,pro,5,paid\nB,na@example.org,pro,5,failed\n"
	wantIn(t, d.runs(orders, "entitlement", "import", "-", "--preview"),
		"1 unpaid or refunded row is not sold", "1 email with an activation code will go out; --no-mail sends none")
	wantIn(t, d.runs(orders, "entitlement", "import", "-", "--no-mail"), "no email will go out", "2 rows, 1 new")
}

func TestRepeatedTerms(t *testing.T) {
	d := deskWithArticle(t, "  Values: {MaxCores: 16}\n  Values: Region=EU Tier=2\n")
	create := []string{"entitlement", "create", "--name", "Li", "--template", "pro", "--json"}
	wantIn(t, d.runs("", create...), `"Values": "MaxCores=16, Region=EU, Tier=2"`)
	wantIn(t, d.runs("", append(create, "--term", "Modules=1D", "--term", "Modules=QR")...), `"Modules": "1D, QR"`)
}
