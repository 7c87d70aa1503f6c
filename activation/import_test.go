package activation

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// People see what a table would change before they import it, and what they type into forms
// is taken as they mean it, or refused.
func TestStaffImport(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e := bed.sold("Röntgen & Söhne GmbH")
	b := browsertest.New(t, "", bed.StaffURL)
	setUp(b, bed.SetupCode)
	upload := func(text string) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "customers.csv")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		b.Do(chromedp.SetUploadFiles("#table-file", []string{file}))
		b.Click("form[action=tables] button")
	}
	choose := func(text string) {
		t.Helper()
		b.Open("tables")
		upload(text)
	}
	choose("organization;name;note\r\n" + e.Organization + ";Röntgen AG;\r\n5;Käse;\r\n6;;\r\n")
	b.Sees("nothing is imported yet")
	b.Sees("a customer has a name")
	b.Check("refused rows")
	shoot(b, "staff-import-refused", 1280)
	choose("organization;name;note\r\n" + e.Organization + ";Röntgen AG;\r\n5;Käse;\r\n")
	b.Sees(`name: "Röntgen & Söhne GmbH" becomes "Röntgen AG"`)
	b.Check("preview")
	shoot(b, "staff-import", 1280)
	b.Click("#import")
	b.Sees("2 rows are imported.")
	b.Sees("Käse")

	b.Open("tables?table=entitlements")
	upload("Order no,Name,Email,Article,Qty,Start,Valid till,Price\n" +
		"A-7,Maria Rossi,maria@example.org,reader-pro,5,1/15/2134,1/14/2135,49\nTotal,,,,5,,,49\n")
	b.Sees(`Column "Valid till" is not used, but may have the last day`)
	b.Sees("Columns that are not used: Valid till, Price")
	b.Sees("5 devices, order A-7")
	b.Sees("15 Jan 2134")
	b.Check("preview of orders")
	shoot(b, "staff-import-orders", 1280)
	shoot(b, "staff-import-orders-phone", 390)

	b.Open("tables?table=entitlements")
	upload("Order no,Email,Article,Qty,Status\nB-1,li@example.org,reader-pro,5,paid\nB-2,na@example.org,,,refunded\n")
	b.Sees("1 unpaid or refunded")
	b.Click("#table-no-mail")
	b.Holds(`document.querySelector("[name=seen]").value.includes("noMail=yes")`)
	b.Check("unpaid orders")
	b.Click("#import")
	b.Sees("1 row is imported. 1 unpaid or refunded row is not sold. No email will go out.")

	b.Open("new-entitlement")
	b.Fill("#new-customer", "Röntgen AG")
	b.Fill("#new-contact", "other@example.org")
	b.Fill("#new-quota", "1")
	b.Expect("422", func() {
		b.Click("form[action=entitlements] button.btn-primary")
		b.Sees("has this name, but not this email address")
	})
	b.Check("namesake")
	shoot(b, "staff-namesake", 1280)
	shoot(b, "staff-namesake-phone", 390)
	b.Click("input[name=namesake]")
	b.Click("form[action=entitlements] button.btn-primary")
	b.Sees("is sold to Röntgen AG.")

	b.Open("new-entitlement")
	b.Fill("#new-customer", "käs") // offers whom it means
	b.Holds(`[...document.querySelectorAll("#customers option")].some((o) => o.value === "Käse (5)")`)
	b.Fill("#new-customer", "käse")
	b.Fill("#new-quota", "1,000")
	b.Click("form[action=entitlements] button.btn-primary")
	b.Sees("is sold to Käse.")
	b.Click("a[href='customers/5']")
	b.Sees("Customer number 5")

	b.Open("entitlements/" + e.License)
	b.Fill("#change-serversMax", "4 Server")
	b.Expect("422", func() {
		b.Click("form:has(#change-quota) button.btn-primary")
		b.Sees(`"4 Server" is not a whole number`)
	})
	b.Fill("#change-serversMax", "4")
	b.Unfold("details:has(#change-terms)")
	b.Fill("#change-terms", "Tolerance=10")
	b.Click("form:has(#change-quota) button.btn-primary")
	b.Sees("Tolerance")
}
