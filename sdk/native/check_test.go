package native_test

import (
	"strings"
	"testing"

	"muster/client"
	"muster/internal/freeport"
	"muster/protocol"
	"muster/sdk/native"
)

func TestCheck(t *testing.T) {
	s, other := start(t), start(t)
	halfDead, dead := s.Key(), s.Key()
	halfDead.Addresses[0].HostPort = freeport.Must(t)
	dead.Addresses = halfDead.Addresses[:1]
	byOther := native.Options{LicenseKey: s.LicenseKey(), VendorKey: other.VendorKey}
	unlicensed := native.Options{LicenseKey: halfDead.String(), Product: "Other"}
	for name, test := range map[string]struct {
		options native.Options
		step    client.StepName
		code    protocol.Code
	}{
		"the key alone":      {options: native.Options{LicenseKey: s.LicenseKey()}},
		"the application":    {options: reader(t, s)},
		"one dead address":   {options: native.Options{LicenseKey: halfDead.String()}},
		"no server":          {native.Options{LicenseKey: dead.String()}, client.StepTCP, 0},
		"another vendor":     {byOther, client.StepProject, 0},
		"the furthest fault": {unlicensed, client.StepProject, protocol.ProductMismatch},
	} {
		d, bad := native.Check(test.options, "", 0)
		want(t, bad, native.OK)
		if d.OK != (test.step == "") || d.Failure.Name != test.step || d.Failure.Code != test.code ||
			!strings.Contains(d.Report, d.Summary) {
			t.Errorf("%s: %+v", name, d)
		}
	}
	for code, o := range map[native.Code]native.Options{
		native.BadOption: {}, native.BadLicenseKey: {LicenseKey: "nonsense"},
		native.BadVendorKey: {LicenseKey: s.LicenseKey(), VendorKey: "nonsense"},
	} {
		_, bad := native.Check(o, "", 0)
		want(t, bad, code)
	}
	_, bad := native.Check(reader(t, s), "", native.Milliseconds(-1))
	want(t, bad, native.BadTimeout)
}

// The users who have the two seats would be served, and no other. [USER-1]
func TestCheckOfUser(t *testing.T) {
	s := start(t)
	o := native.Options{
		Directory: t.TempDir(), LicenseKey: s.LicenseKey(), VendorKey: s.VendorKey, Product: "Desk", Version: 3,
	}
	for _, o.User = range []string{"anna", "bob"} {
		id, bad := native.Start(native.StartOptions{Options: o})
		want(t, bad, native.OK)
		want(t, native.Close(id, 0), native.OK)
	}
	for user, served := range map[string]bool{"Anna": true, "carl": false, "": false} {
		o.User = user
		if d, bad := native.Check(o, "", 0); bad != nil || d.OK != served {
			t.Errorf("the user %q is served: %v, want %v; %v", user, d.OK, served, bad)
		}
	}
}
