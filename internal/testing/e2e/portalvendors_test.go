package e2e

import (
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

func (c *cli) inBrowser() *browser {
	c.okWith(showcasePassword+"\n", words("reset-admin"))
	b := newBrowser(c.t, c.world)
	b.logIn("admin", showcasePassword)
	return b
}

// A license file without its key takes the key file in the same box: before it, behind it, or with it. [LINK-0]
func TestPortalTakesKeyFile(t *testing.T) {
	proof.Long(t)
	c := newCLI(t)
	b := c.inBrowser()
	b.Check("a new server")
	wrongKey := c.newVendor("Somebody Else")
	choose := func(sees string, files ...string) {
		t.Helper()
		b.Do(chromedp.SetUploadFiles("#import-file", files))
		b.Sees(sees)
	}
	for _, id := range []string{"1001", "1002", "1003"} {
		key := c.newVendor("Vendor " + id)
		file, question := saved(t, "old.lic", withoutKey(t, c.license(id, 1), c.vendor)), "Signed by Vendor "+id
		b.Open("items/import")
		switch id {
		case "1001":
			choose("Add the key file", file)
			b.Check("a file without its key")
			b.Expect("422", func() { choose("The key file has key", wrongKey) })
			choose(question, key)
			b.Check("the question")
		case "1002":
			choose("Now add the license file", key)
			choose(question, file)
		case "1003":
			choose(question, key, file)
		}
		b.Click(`form[action="items/import/now"] button`)
		b.Sees("Applications can use its items")
	}
}

// [LINK-1] [LINK-3] [LINK-4]
func TestPortalActivation(t *testing.T) {
	proof.Long(t)
	c, v := newCLI(t), newVendorSite(t)
	sold := v.sell()
	c.ok(words("activate " + sold.KeyLink + " --data " + newWorld(t).config.Data))
	b := c.inBrowser()
	b.Fill("#activate-link", sold.Code)
	b.Expect("422", func() { b.Click("#activate"); b.Sees("does not say who the vendor is") })
	b.Check("a code alone")
	b.Fill("#activate-address", v.proxy.URL)
	b.Click("#activate")
	b.Sees("This code was used before")
	b.Sees("Signed by Northlight Software, fingerprint " + v.key.ID)
	b.Check("the preview of an activation")
	b.Fill("#target-reason", "new hardware")
	b.Click(`form[action="items/activate/now"] button`)
	b.Sees("is imported")

	v.setQuota("7001", 5000)
	c.ok(words("activation check 7001"))
	b.Open("")
	b.Click(`.attention a[href="items/vendors"]`)
	b.Sees("A newer revision extends the license")
	b.Check("vendors")
	b.Click(`[formaction="items/vendors/newest"]`)
	b.Sees("5,000")
	b.Click(`form[action="items/import/now"] button`)
	b.Sees("was updated to revision 3")

	b.Open("items/vendors")
	b.Click(`[formaction="items/vendors/statement"]`)
	b.Sees("7001/scans")
	b.Check("a statement")
	b.Open("items/vendors")
	b.Click(`[name=statements]`)
	b.Click(`form[action="items/vendors/updates"] .head-actions button`)
	b.Sees("are saved")
	b.Click(`[formaction="items/vendors/check"]`)
	b.Sees("Last usage statement")
	b.Click(`form[action="items/vendors/stop"] button`)
	b.Click("#confirm-yes")
	b.Sees("no longer contacts")

	b.Open("search?q=another+computer")
	b.Click(`.main a[href="settings/portal"]`)
	b.Fill("#portal-name", "licenses.brandt.example")
	b.Unfold("#portal details")
	b.Fill("#portal-listen", freeport.Must(t))
	b.Click(`form[action="settings/portal"] button`)
	b.Sees("Other computers reach the portal at https://licenses.brandt.example:")
	b.Sees("Fingerprint, SHA-256")
	b.Check("the portal for other PCs")
}
