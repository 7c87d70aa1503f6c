package license

import "testing"

// [SEAT-3]
func TestWaiverCoversOnlyWhatTheVendorSigned(t *testing.T) {
	f, operator := exampleFile(t), keyFromSeed("Operator", make([]byte, 32))
	mustSign(t, f)
	device, server, other := UUID{1}, UUID{2}, UUID{3}
	sign := func(k PrivateKey, server UUID, licenseID string, device *UUID) Waiver {
		w, err := SignWaiver(k, server, licenseID, device)
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	forAll, forOther := sign(acmeKey(), server, f.LicenseID, nil), sign(acmeKey(), server, f.LicenseID, &other)
	for _, c := range []struct {
		name   string
		waiver Waiver
		want   bool
	}{
		{"for this device", sign(acmeKey(), server, f.LicenseID, &device), true},
		{"for all devices", forAll, true},
		{"for another device", forOther, false},
		{"for another device, with this one written in", Waiver{&device, forOther.Signature}, false},
		{"for another device, with its name removed", Waiver{nil, forOther.Signature}, false},
		{"for another server", sign(acmeKey(), other, f.LicenseID, &device), false},
		{"for all devices of another server", sign(acmeKey(), other, f.LicenseID, nil), false},
		{"for another license", sign(acmeKey(), server, "L2", &device), false},
		{"for all devices of another license", sign(acmeKey(), server, "L2", nil), false},
		{"by a trusted key that did not sign the license", sign(operator, server, f.LicenseID, nil), false},
	} {
		if got := c.waiver.Covers(device, server, f, ringOf(t, acmeKey(), operator)); got != c.want {
			t.Errorf("a waiver %s: Covers is %t, want %t", c.name, got, c.want)
		}
	}
	if forAll.Covers(device, server, f, ringOf(t, operator)) {
		t.Error("a waiver counts although the vendor's key is not trusted")
	}
}
