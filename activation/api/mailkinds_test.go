package api

import (
	"strings"
	"testing"

	"muster/activation/store"
)

// Each kind of license has its own mails. A text that names no kind is for servers and devices, as stored ones are.
func TestMailsOfEachKind(t *testing.T) { // [HOST-5]
	b := newBed(t)
	box, mail := openPostbox(t)
	b.call("PUT", "mail", mail, 200, nil)
	b.call("PUT", "customers/200001", `{"name": "Maria", "contacts": ["maria@example.org"]}`, 200, nil)
	want := func(servers, devices, hosted string) {
		t.Helper()
		for more, words := range map[string]string{"": servers, `, "devices": true`: devices, `, "hosted": true`: hosted} {
			e := b.sold("200001", more)
			if err := b.outbox.Deliver(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got := box.mails[len(box.mails)-1]; !strings.Contains(got, words) || !strings.Contains(got, e.Code) {
				t.Errorf("the email of a sale with %q lacks its code or %q:\n%s", more, words, got)
			}
		}
	}
	const server, device, paste = "portal of your muster server", "it shows a device code", "paste this code"
	want(server, device, paste)
	const path = "mail-texts/entitlement.created"
	b.call("PUT", path+"?for=servers", NewMailText{"Yours", "Thank you! {code}"}, 200, nil)
	want("Thank you!", device, paste)
	b.call("PUT", path+"?for=hosted", NewMailText{"Yours", "Enjoy! {code}"}, 200, nil)
	b.call("PUT", path, NewMailText{"Yours", "Both! {code}"}, 200, nil)
	want("Both!", "Both!", "Enjoy!")

	stored := map[string]NewMailText{"entitlement.created": {"Yours", "Earlier! {code}"}}
	if err := b.Store.Write(t.Context(), func(tx *store.Tx) error { return tx.Set(mailTextsSetting, stored) }); err != nil {
		t.Fatal(err)
	}
	want("Earlier!", "Earlier!", paste)
	b.call("DELETE", path+"?for=devices", nil, 200, nil)
	want("Earlier!", device, paste)
}
