package hostedtest

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

// backup backs up the activation server. The function that it returns restores it in place, with its secrets.
func (b *bed) backup() (restore func()) {
	file := filepath.Join(b.t.TempDir(), "backup")
	b.must(store.Backup(b.t.Context(), b.Data(), file))
	return func() {
		b.must(b.StopPortal())
		_, err := store.Restore(b.t.Context(), file, b.Data(), store.Restoring{Replace: true, Check: api.CheckFiles, Change: api.Restored})
		b.must(err)
		if store.CheckKey(b.t.Context(), b.Data()) != nil { // the test has removed the key
			_, err = store.GiveUpSecrets(b.t.Context(), b.Data())
			b.must(err)
		}
		b.must(b.StartPortal())
	}
}

// wantHeld demands that a change does not reach the host, because the host has a newer file.
func (b *bed) wantHeld(e api.Entitlement) {
	b.t.Helper()
	if err := b.Arrived(e.License); err == nil || !strings.Contains(err.Error(), "--overwrite-host") {
		b.t.Fatalf("the delivery ends with %v; want it held back", err)
	}
}

// orderAgain enters a sale that a restore has lost.
func (b *bed) orderAgain(e api.Entitlement) {
	b.t.Helper()
	customer := api.Customer{Organization: e.Organization, Name: e.Customer}
	terms := signer.Terms{"Quota": e.Items[0]["Quota"]}
	b.must(b.Call("POST", "entitlements", api.Order{
		License: e.License, Customer: customer, Template: e.Template, Terms: terms,
	}, nil))
}

var elsewhere = api.Activation{Servers: "1124F01D-61BD-9F64-7FA6-477D77F24A7D", Reason: "offline"}

func TestRestoreUndoesNoRefund(t *testing.T) {
	b := newBed(t)
	renewed, waiting := b.sold("subscription", "a@example.org", "Quota", "1"), b.sold("trial", "b@example.org")
	keys := []string{b.key(renewed), b.key(waiting)}
	b.must(b.Hosts[0].Stop())
	b.must(b.Call("PATCH", "entitlements/"+waiting.License, api.Amendment{ExtendTrial: true}, nil))
	restore := b.backup()
	b.must(b.Hosts[0].Start())
	b.must(b.Arrived(waiting.License))
	b.must(b.SetState(renewed.License, api.Revoked))
	b.must(b.SetState(waiting.License, api.Revoked))

	restore()
	b.must(b.Call("PATCH", "entitlements/"+renewed.License, api.Amendment{Months: 12}, nil))
	b.wantHeld(renewed)
	b.wantHeld(waiting)
	for _, key := range keys {
		b.checkIn(b.device(key, "", license.UUID{}), protocol.InvalidItem)
	}
	if !b.entitlement(renewed.License).Hosting.Newer {
		t.Error("the license does not show that its host has a newer file")
	}

	b.must(b.SetState(waiting.License, api.Revoked))
	b.must(b.Call("PATCH", "entitlements/"+renewed.License, api.Amendment{OverwriteHost: true}, nil))
	b.must(b.Arrived(renewed.License))
	b.licensed(keys[0], "")
	if said := strings.Join(b.check("host1").Warnings, "\n"); strings.Contains(said, "restore") {
		t.Errorf("the warning stays: %s", said)
	}
}

func TestChangeThatIsEnteredAgainNeedsNoConfirmation(t *testing.T) {
	b := newBed(t)
	e, restore := b.sold("subscription", "a@example.org", "Quota", "1"), b.backup()
	b.amend(e, api.Amendment{Months: 12})
	restore()
	b.amend(e, api.Amendment{Months: 12})
	b.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "3"}})
	b.wantLeft("the host", b.Hosts[0], 3)
}

func TestRestoreGivesNoSecondServer(t *testing.T) {
	b := newBed(t)
	e, restore := b.sold("perpetual", "it@example.org", "Quota", "1"), b.backup()
	b.ownServer("own", e).activate()
	move := func() error { return b.Buyer(e.Code)("POST", "licenses/"+e.License+"/activation", elsewhere, nil) }

	b.must(b.Hosts[0].Stop())
	restore()
	b.refused(move(), "conflict", "ask your vendor")
	b.must(b.Hosts[0].Start())
	b.check("host1")
	b.refused(move(), "conflict", "ask your vendor")
	b.must(b.Call("POST", "entitlements/"+e.License+"/activation", elsewhere, nil))
	b.must(b.Arrived(e.License))
}

// The other host has more room, and is the only one that answers at first.
func TestSaleThatIsEnteredAgainStaysOnItsHost(t *testing.T) {
	b := newBed(t)
	second, err := b.AddHost("host2")
	b.must(err)
	restore := b.backup()
	b.must(b.Call("PATCH", "hosts/host2", api.HostChange{Closed: new(true)}, nil))
	kept := b.sold("perpetual", "a@example.org", "Quota", "1")
	refunded := b.sold("perpetual", "b@example.org", "Quota", "2")

	b.must(b.Hosts[0].Stop())
	restore()
	b.check("host2")
	b.orderAgain(kept)
	b.orderAgain(refunded)
	b.must(b.Call("POST", "entitlements/"+refunded.License+"/state", api.NewState{State: api.Revoked}, nil))
	b.must(b.Hosts[0].Start())
	b.must(b.Arrived(kept.License))
	b.wantLeft("the second host", second, 0)
	proof.Until(t, "the refund reaches the first host", func() bool { return b.Hosts[0].left(b) == 1 })
}

func TestRestoreGivesNoCustomerNumberTwice(t *testing.T) {
	b := newBed(t)
	restore := b.backup()
	lost := b.sold("trial", "a@example.org")
	restore()
	if next := b.sold("trial", "b@example.org"); next.Organization == lost.Organization {
		t.Errorf("two customers have the number %s", lost.Organization)
	}
}

func TestStaffReplaceANewerFile(t *testing.T) {
	b := newBed(t)
	e, restore := b.sold("perpetual", "a@example.org", "Quota", "1"), b.backup()
	b.must(b.SetState(e.License, api.Suspended))
	restore()
	b.check("host1")
	owner := accounts.AccountChange{Role: "owner", Password: "a long password of Ada"}
	b.must(b.Call("PUT", "accounts/ada", owner, nil))
	cookies, _ := cookiejar.New(nil)
	browser, page := &http.Client{Jar: cookies}, b.StaffURL()+"/entitlements/"+e.License
	read := func(answer *http.Response, err error) string {
		b.must(err)
		defer answer.Body.Close()
		text, _ := io.ReadAll(answer.Body)
		return string(text)
	}
	read(browser.PostForm(b.StaffURL()+"/login", url.Values{"name": {"ada"}, "password": {owner.Password}}))
	if text := read(browser.Get(page)); !strings.Contains(text, "/overwrite-host") {
		t.Fatalf("the page offers no way to replace the file: %s", text)
	}
	read(browser.PostForm(page+"/overwrite-host", nil))
	b.must(b.Arrived(e.License))
	b.licensed(b.key(e), "")
}

func TestSuspensionAfterRestoreUndoesNoRefund(t *testing.T) {
	b := newBed(t)
	e := b.sold("subscription", "a@example.org", "Quota", "1")
	key, restore := b.key(e), b.backup()
	b.must(b.SetState(e.License, api.Revoked))
	restore()
	for _, state := range []api.State{api.Suspended, api.Active} {
		b.must(b.Call("POST", "entitlements/"+e.License+"/state", api.NewState{State: state}, nil))
		b.wantHeld(e)
	}
	b.checkIn(b.device(key, "", license.UUID{}), protocol.InvalidItem)
}
