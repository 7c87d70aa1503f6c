package native

import (
	"strings"
	"testing"

	"muster/internal/code"
	"muster/sdk/testserver"
)

// Faults of an activation code that need no portal. The conformance suite has the others.
func TestFaultsOfCodes(t *testing.T) {
	s, err := testserver.Start()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	const portal = "http://127.0.0.1:1" // it is never asked
	for _, c := range []struct {
		text, portal string
		want         Code
		says         string
	}{
		{code.New(), "", BadLicenseKey, "the option portal"},
		{code.New(), "licenses.example", BadOption, "no address"},
		{s.LicenseKey()[:60], portal, BadLicenseKey, "copy"},
		{"", portal, BadCode, "no activation code"},
		{code.New()[1:], portal, BadCode, portal},
	} {
		o := Options{Directory: t.TempDir(), LicenseKey: c.text, VendorKey: s.VendorKey, Product: "Reader"}
		if _, f := Start(StartOptions{Options: o, Portal: c.portal}); f == nil || f.Code != c.want || !strings.Contains(f.Error(), c.says) {
			t.Errorf("%.12q with the portal %q: %#v, want %s with %q", c.text, c.portal, f, c.want.Name(), c.says)
		}
		if _, f := Check(o, c.portal, 0); f == nil || f.Code != c.want {
			t.Errorf("the check of %.12q with the portal %q: %#v, want %s", c.text, c.portal, f, c.want.Name())
		}
	}
}
