package main

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/activation/signer"
	"muster/internal/freeport"
	"muster/internal/hashcost"
	"muster/internal/sdkspec/sentences"
	"muster/license/issue"
)

// The cases of this file start the SDK with an activation code, against a real activation server and its host. The
// background work would check in again only after 3 minutes, so they ask for that check-in.

func init() { hashcost.Lower() }

// shop is a vendor who has sold one hosted license.
type shop struct {
	*hostedtest.Vendor
	w    *world
	sold api.Entitlement
}

// fifth is a case for drivers of version 5. The license has one seat.
func fifth(run func(*shop)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 5 {
			panic(cannot{errors.New("the driver is not of version 5")})
		}
		v, err := hostedtest.Start(hostedtest.Config{Dir: filepath.Join(w.home, "vendor")})
		must(err)
		defer v.Close()
		defer w.end() // before the servers, which would wait for their connections
		s := &shop{Vendor: v, w: w}
		s.sell(issue.Perpetual, "1")
		run(s)
	}
}

func (s *shop) sell(article, quota string) {
	sold, err := s.Sell(article, "maria@example.org", signer.Terms{"Quota": quota})
	must(err)
	s.sold = sold
}

func (s *shop) page() string { return s.Portal + "c/" + s.sold.Code }

// device is a process of the buyer's program, which is not launched yet.
func (s *shop) device(directory, text string) *device {
	return s.w.device(directory, s.options(text)...)
}

func (s *shop) options(text string) []any {
	return []any{"licenseKey", text, "portal", s.Portal, "vendorKey", s.VendorKey,
		"product", hostedtest.Product, "modules", ""}
}

func (s *shop) launched(directory, text string) *device {
	d := s.device(directory, text)
	d.do("launch")
	d.reason("")
	return d
}

// use is what the buyer's page shows.
func (s *shop) use() api.ItemUse {
	var use api.HostedUse
	must(s.Buyer(s.sold.Code)(http.MethodGet, "licenses/"+s.sold.License+"/use", nil, &use))
	return use.Items[0]
}

// says demands a text for a buyer, with these parts.
func says(what string, text any, parts ...string) {
	got := fmt.Sprint(text)
	for _, part := range parts {
		if !strings.Contains(got, part) {
			fail("%s says %q, want %q in it", what, got, part)
		}
	}
	for _, word := range []string{"operator", "project"} {
		if strings.Contains(got, word) {
			fail("%s says %q, and a buyer has no %s", what, got, word)
		}
	}
}

// refusedWith is refused for a buyer, with these parts in the text.
func (d *device) refusedWith(want, op string, parts ...string) {
	answer, code := d.try(op)
	if code != want {
		fail("%s gave %q, want %s: %v", op, code, want, answer["text"])
	}
	says(op, answer["text"], parts...)
}

// hearsEnd waits for the event "ended", with these parts in its text.
func (d *device) hearsEnd(parts ...string) {
	until("the event ended comes", func() bool {
		for _, event := range d.heard() {
			if strings.HasPrefix(event, "ended: ") {
				says("the event", event, parts...)
				return true
			}
		}
		return false
	})
}

// pastedMail: one paste licenses the program, and later starts need neither the code nor the portal. [HOST-4]
func pastedMail(s *shop) {
	mail := "Hello Maria,\n\nyour activation code is " + strings.ToLower(s.sold.Code) + ".\nYour license: " + s.page()
	d := s.launched("d", mail) // at once after the sale: the host may not have the license yet
	device := d.do("ownCode")["code"]
	d.end()
	must(s.StopPortal())
	d = s.launched("d", "")
	d.do("checkIn")
	d.answers("ownCode", "code", device)
	s.device("other", mail).refusedWith("UNREACHABLE", "launch", strings.TrimSuffix(s.Portal, "/"))
}

// wrongCodes: each is an error on which the application asks again, and the kept code stays. [HOST-4]
func wrongCodes(s *shop) {
	d := s.device("d", "")
	d.refusedWith("BAD_CODE", "launch", sentences.CodeMissing)
	d.options["licenseKey"], d.options["portal"] = s.sold.Code, ""
	if answer, code := d.try("launch"); code != "BAD_LICENSE_KEY" || !strings.Contains(fmt.Sprint(answer["text"]), "portal") {
		fail("a code without a portal gave %q, want BAD_LICENSE_KEY and a word on the option: %v", code, answer["text"])
	}
	d.options["portal"] = s.Portal
	d.do("launch")
	d.do("close")

	const unknown = "23456-789AB-CDEFG-HJKMN-PQRS4"
	portal := strings.TrimSuffix(s.Portal, "/")
	d.options["licenseKey"] = "Your code: 3" + unknown[1:]
	d.refusedWith("BAD_CODE", "launch", sentences.CodeMistyped, portal)
	d.options["licenseKey"] = unknown
	d.refusedWith("BAD_CODE", "launch", "you can ask for your code at "+portal)
	d.options["licenseKey"] = ""
	d.do("launch")
}

// fullLicense: a new PC's error names the page that frees the old one. [HOST-5]
func fullLicense(s *shop) {
	s.launched("old", s.sold.Code).end()
	d := s.device("new", s.sold.Code)
	d.refusedWith("LIMIT_EXCEEDED", "launch", sentences.SeatsTaken, s.page())
	old := api.SeatToFree{Item: hostedtest.Item, Device: s.use().Seats.Holders[0].Device}
	must(s.Buyer(s.sold.Code)(http.MethodPost, "licenses/"+s.sold.License+"/free-seat", old, nil))
	d.options["licenseKey"] = "" // the code was right, so it was kept
	d.do("launch")
	d.reason("")
}

// refund: the next report ends the program, and its next start. [HOST-6]
func refund(s *shop) {
	d := s.launched("d", s.sold.Code)
	must(s.SetState(s.sold.License, api.Revoked))
	d.try("add", "module", "", "count", 1) // the background work may be faster
	d.try("send")
	d.hearsEnd("was refunded", s.page())
	if d.valid() {
		fail("valid after a refund")
	}
	says("the reason", d.do("valid")["text"], "was refunded", s.page())
	d.do("close")
	d.options["licenseKey"] = ""
	d.refusedWith("INVALID_ITEM", "launch", "was refunded", s.page())
	s.device("other", s.sold.Code).refusedWith("INVALID_ITEM", "launch", "was refunded", s.page())
}

// suspension: the program ends, and goes on when the license is active again. [HOST-6]
func suspension(s *shop) {
	d := s.launched("d", s.sold.Code)
	must(s.SetState(s.sold.License, api.Suspended))
	d.refusedWith("PROJECT_DISABLED", "checkIn", "is suspended", s.page())
	d.hearsEnd("is suspended", s.page())
	if d.valid() {
		fail("valid during a suspension")
	}
	says("the reason", d.do("valid")["text"], "is suspended", s.page())
	must(s.SetState(s.sold.License, api.Active))
	d.do("checkIn")
	d.reason("")
}

// newKey: the SDK follows a new password and a new address, and keeps the key. No usage is lost. [HOST-4]
func newKey(s *shop) {
	s.sell("pay-per-use", "100")
	d, host := s.launched("d", s.sold.Code), s.Hosts[0]
	d.do("add", "module", "", "count", 2)
	password := object{"password": "a new password", "passwordGraceSeconds": 0}
	must(host.Call(http.MethodPatch, "projects/"+s.hosting().Project, password, nil))
	d.do("checkIn")

	d.suspend() // an SDK that asks the portal during the move does not ask again for an hour
	s.moveHost()
	d.resume()
	d.do("add", "module", "", "count", 3)
	d.do("checkIn")
	d.do("send")
	s.counted(5)
	d.end()
	must(s.StopPortal())
	s.launched("d", "").do("checkIn")
}

// moveHost restarts the host at other addresses, and returns when the portal knows that it is up.
func (s *shop) moveHost() {
	host := s.Hosts[0]
	must(host.Stop())
	for _, address := range []*string{&host.Config.Listen, &host.Config.HTTP} {
		free, err := freeport.Address()
		must(err)
		*address = free
	}
	must(host.Start())
	must(s.Call(http.MethodPost, "hosts/"+s.hosting().Host+"/check", nil, nil))
}

func (s *shop) hosting() *api.Hosting {
	var e api.Entitlement
	must(s.Call(http.MethodGet, "entitlements/"+s.sold.License, nil, &e))
	return e.Hosting
}

// deletedCode: a running program writes the code back into a deleted directory.
func deletedCode(s *shop) {
	d := s.launched("d", s.sold.Code)
	s.w.remove("d")
	d.do("checkIn")
	d.end()
	s.launched("d", "")
}
