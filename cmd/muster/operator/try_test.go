package operator

import "testing"

// A license key is one in whatever way it was copied.
func TestLicenseKeyIn(t *testing.T) {
	for _, argument := range []string{"muster1abc", " muster1abc", `"muster1abc"`, "MUSTER1ABC", "“muster1abc”\r\n"} {
		if key, err := licenseKeyIn(argument); key != argument || err != nil {
			t.Errorf("%q: %q, %v", argument, key, err)
		}
	}
	if key, err := licenseKeyIn("100200300-muster1"); key != "" || err != nil {
		t.Errorf("a project: %q, %v", key, err)
	}
	fails(t, false, "copy it again as a whole", "device", "try", ` "MUSTER1abc" `, "--url", "http://127.0.0.1:1", "--token", "testdata/token")
}
