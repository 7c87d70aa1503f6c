package e2e

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/internal/accounts"
	"muster/internal/testing/proof"
)

// After a form, reload and Back lead to the form's page, and send nothing again. [ACT-9]
func TestPortalReloadSendsNothing(t *testing.T) {
	proof.Long(t)
	c := newCLI(t)
	b := c.inBrowser()
	b.Open("settings/accounts")
	b.Click("#new-token")
	b.Fill("#token-name", "monitor")
	b.Click(`form[action="security/tokens"] button`)
	b.Sees("mustertoken_")
	b.Holds(`location.pathname === "/settings/accounts" && new URL(document.baseURI).pathname === "/"`)
	b.Do(chromedp.Reload())
	b.Holds(`!/mustertoken_|sent twice/.test(document.body.innerText)`)
	var list accounts.TokenList
	c.call(http.MethodGet, "tokens", nil, &list)
	if len(list.Tokens) != 1 {
		t.Errorf("there are %d tokens, want 1", len(list.Tokens))
	}

	b.Open("items/import")
	b.Do(chromedp.SetUploadFiles("#import-file", []string{saved(t, "new.lic", c.license("1001", 1))}))
	b.Holds(`document.querySelector('form[action="items/import/now"]') !== null`)
	b.Click(`form[action="items/import/now"] button`)
	b.Sees("is imported")
	b.Holds(`(history.back(), true)`)
	b.Sees("Import a license file")
}
