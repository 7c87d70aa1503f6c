package main

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/license/issue"
)

// The cases of this file are about the text that the user of a program with a portal has entered last. [HOST-4]

func (s *shop) licenseKey() string {
	var key struct{ LicenseKey string }
	must(s.Call(http.MethodGet, "entitlements/"+s.sold.License+"/key", nil, &key))
	return key.LicenseKey
}

// restarts launches a program with a text, and then without it. Both have the license that was sold last.
func (s *shop) restarts(d *device, text string) {
	for _, text := range []string{text, ""} {
		d.do("launch", "licenseKey", text)
		says("the grant", d.do("grant")["item"], s.sold.License+"/")
		d.do("close")
	}
}

// pastedKey: a colleague's license key is kept like a code. When it stops working, the program asks again.
func pastedKey(s *shop) {
	d := s.device("d", "")
	s.restarts(d, s.sold.Code)
	s.sell(issue.Perpetual, "1")
	must(s.Arrived(s.sold.License))
	oldKey := s.licenseKey()
	s.restarts(d, "Here is our key:\n"+oldKey)

	late := s.device("late", oldKey)
	late.refused("LIMIT_EXCEEDED", "launch")
	late.refused("LIMIT_EXCEEDED", "launch", "licenseKey", "")
	var replaced struct{ Code string }
	must(s.Call(http.MethodPost, "entitlements/"+s.sold.License+"/code", nil, &replaced))
	must(s.Arrived(s.sold.License))
	late.refused("BAD_CODE", "launch", "licenseKey", "")
	late.refused("WRONG_PASSWORD", "launch", "licenseKey", oldKey)
	s.restarts(late, replaced.Code)
}

// unreadableEntry: a disk that fails is no reason to ask for a code. A folder in its place makes a file unreadable.
func unreadableEntry(s *shop) {
	if s.w.sdk.phone {
		panic(cannot{errors.New("an app has storage of its own")})
	}
	d := s.device("d", "")
	must(s.Arrived(s.sold.License))
	s.restarts(d, s.licenseKey())
	entries, err := filepath.Glob(filepath.Join(s.w.home, "d", "*entered-*"))
	must(err)
	for _, path := range entries {
		must(errors.Join(os.Remove(path), os.Mkdir(path, 0o700)))
	}
	if answer, code := d.try("launch", "licenseKey", ""); code != "BAD_DIRECTORY" && code != "DISK_FAILED" {
		fail("launch gave %q, want an error of the directory: %v", code, answer["text"])
	}
}

// otherPortal: an update that names another portal keeps the code, and the device with the only seat.
func otherPortal(s *shop) {
	d := s.launched("d", s.sold.Code)
	device := d.do("ownCode")["code"]
	d.do("close")
	newer, err := filepath.Glob(filepath.Join(s.w.home, "d", "*entered-*"))
	must(err)
	for _, path := range newer { // as version 1.0.0 has left the directory
		must(os.Remove(path))
	}
	for _, portal := range []string{s.Portal, s.Portal + "second/", s.Portal, s.Portal + "third/"} {
		d.do("launch", "licenseKey", "", "portal", portal)
		d.do("checkIn")
		d.answers("ownCode", "code", device)
		d.do("close")
	}
	d.do("launch")
	must(s.SetState(s.sold.License, api.Revoked))
	d.refusedWith("INVALID_ITEM", "checkIn", s.Portal+"third/c/"+s.sold.Code)
}

// redirectingPortal: the code goes to no other address, and the error names the redirect.
func redirectingPortal(s *shop) {
	if s.w.sdk.name == "React Native" {
		panic(cannot{errors.New("its fetch follows every redirect")})
	}
	former := httptest.NewServer(http.RedirectHandler(s.Portal+"api/v1/license-key", http.StatusPermanentRedirect))
	defer former.Close()
	d := s.device("d", s.sold.Code)
	d.options["portal"] = former.URL
	d.refusedWith("UNREACHABLE", "launch", "redirects", "update the program")
	d.do("launch", "portal", s.Portal)
}

// enteredAgain: a start with the code brings an upgrade at once, and also works while the host is away.
func enteredAgain(s *shop) {
	d := s.launched("d", s.sold.Code)
	upgrade := object{"terms": signer.Terms{"Values": "Tier=Pro"}}
	d.do("close")
	must(s.Call(http.MethodPatch, "entitlements/"+s.sold.License, upgrade, nil))
	must(s.Arrived(s.sold.License))
	until("the upgrade arrives", func() bool { // a start gives a slow host only a moment
		d.do("launch")
		defer d.do("close")
		return d.do("grant")["values"] == "Tier=Pro"
	})
	must(s.Hosts[0].Stop())
	d.do("launch")
	d.reason("")
}
