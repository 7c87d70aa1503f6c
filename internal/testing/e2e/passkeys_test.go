package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
)

// An admin makes a passkey on a node of a cluster and logs in with it on each of them, whichever
// leads. [PKG-5]
func TestPasskeyOnEachNode(t *testing.T) {
	proof.Long(t)
	cluster, err := bench.StartCluster(t.Context(), crashServer(t, t.TempDir()), 3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Kill)
	account := map[string]string{"role": "admin", "password": showcasePassword}
	if err := apiOf(t, cluster.Servers[0]).call(t.Context(), http.MethodPut, "accounts/ops", account, nil); err != nil {
		t.Fatal(err)
	}
	var portals []string
	for _, s := range cluster.Servers {
		portals = append(portals, strings.Replace(s.URL, "127.0.0.1", "localhost", 1)) // passkeys are for names
	}
	b := &browser{browsertest.New(t, "", portals...)}
	b.KeepPasskeys()
	b.logIn("ops", showcasePassword)
	for i, portal := range portals {
		b.Open(portal + "/security")
		b.Click("[data-passkey=add]")
		b.Holds(fmt.Sprintf(`document.querySelectorAll("[action^='security/passkeys']").length === %d && document.readyState === "complete"`, i+1))
		b.Click("button[aria-label='Log out']")
		b.Click("[data-passkey=login]")
		b.Holds(`document.querySelector(".side-who strong")?.textContent === "ops"`)
	}
}

// Chrome refuses passkeys on a page whose certificate warning was accepted, with the same error name as for a cancel.
func TestPasskeyWithUntrustedCertificate(t *testing.T) {
	proof.Long(t)
	c, address := newCLI(t), freeport.Must(t)
	c.account("ops", "admin")
	name := strings.Replace(address, "127.0.0.1", browsertest.Host, 1)
	c.ok([]string{"portal", "open", name, "--listen", address})
	portal := "https://" + name
	b := browsertest.NewFull(t, "", portal)
	b.Allow("ERR_CERT_")
	if chromedp.Do(b.Context, chromedp.Navigate(portal+"/login")) == nil {
		t.Fatal("the browser trusts the server's own certificate")
	}
	b.Click("#details-button")
	b.Click("#proceed-link")
	b.Holds(`document.querySelector("[data-passkey=login]")?.hidden === false`)
	b.Click("[data-passkey=login]")
	b.Sees("Passkeys need a certificate that the browser trusts. Ask the server’s operator")
}
