package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"muster/bench"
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
