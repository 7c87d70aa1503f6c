package activation

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"muster/activation/api"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license"
)

func deviceCode(n byte) string {
	return license.DeviceCode{Client: license.UUID{n}, Machine: 0x0101_0101_0101_0101 * uint64(n)}.String()
}

func (b *bed) soldForOneDevice() (e api.Entitlement) {
	b.t.Helper()
	b.call("POST", "entitlements", `{"customer": {"name": "Corner Shop"}, "template": "reader-pro", "terms": {"Quota": 1}, "devices": true, "movesMax": 1}`, &e)
	return e
}

// A customer scans the QR code of a machine with a phone. Four taps lead to its license: the link, Open license, License
// this device, and Download. [ALONE-2] [ALONE-4]
func TestDeviceLicenseOnAPhone(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e := bed.soldForOneDevice()
	b := browsertest.New(t, "", bed.CustomerURL[:len(bed.CustomerURL)-1])
	fits := func(name string) {
		t.Helper()
		b.Check(name)
		shoot(b, name, 390)
		b.Do(chromedp.EmulateViewport(390, 844))
		if over := browsertest.Eval[int](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
			t.Errorf("%s is %d pixels wider than a phone", name, over)
		}
	}
	b.Open("device?code=" + deviceCode(1))
	fits("device-open")
	b.Fill("#open-code", e.Code)
	b.Click("form[action=device] button")
	b.Sees("You can’t take a device license back.")
	fits("device-ask")
	b.Click("button.btn-primary")
	b.Sees("Your device license is ready")
	fits("device-ready")
	text := browsertest.Eval[string](b, `fetch(document.querySelector("#download-device-license").href).then((r) => r.text())`)
	if _, err := license.ParseDeviceLicense(text); err != nil {
		t.Errorf("downloaded %q: %v", text, err)
	}

	b.Open("device?code=" + deviceCode(2))
	b.Sees("Which machine does it replace?")
	b.Do(chromedp.Evaluate[chromedp.Void](`document.querySelector("#replaces-0").value = "1"`))
	b.Fill("input[name=reason]", "new hardware")
	fits("device-move")
	b.Click("button.btn-primary")
	b.Sees("Your device license is ready")
	b.Open("device?code=" + deviceCode(3))
	b.Sees("No moves are left")
	b.Open("licenses/" + e.License)
	b.Sees("replaces 1")
	fits("device-list")
}

func TestStaffLicensesADevice(t *testing.T) { // [ALONE-2]
	proof.Long(t)
	bed := newBed(t)
	e := bed.soldForOneDevice()
	b := browsertest.New(t, "", bed.StaffURL)
	setUp(b, bed.SetupCode)
	b.Open("entitlements/" + e.License)
	b.Click("details:has(form[action$=device-licenses]) > summary")
	b.Fill("form[action$=device-licenses] input[name=code]", deviceCode(1))
	b.Check("a device license")
	shoot(b, "staff-device", 1280)
	b.Click("form[action$=device-licenses] button")
	b.Click("#confirm-yes")
	b.Sees("Take it to the device")
	b.Check("the device license")
}

// The staff is asked before it licenses a code that identifies no machine.
func TestCodeWithoutAMachine(t *testing.T) {
	b := newBed(t)
	sold := "entitlements/" + b.soldForOneDevice().License
	b.call("PATCH", sold, `{"terms": {"Machine": "any"}}`, nil)
	v, path := b.owner(), sold+"/device-licenses"
	code := license.DeviceCode{Client: license.UUID{7}}.String()
	page := v.sends(path, 422, "code", code)
	var list api.DeviceLicenseList
	b.call("GET", path, "", &list)
	if !strings.Contains(page, "does not identify a machine") || !strings.Contains(page, `name="anyMachine"`) ||
		len(list.Licenses) > 0 {
		t.Errorf("%d licenses are issued, and the page is\n%s", len(list.Licenses), page)
	}
	v.sends(path, 200, "code", code, "anyMachine", "yes")
}

func TestStaffSeesQuotas(t *testing.T) { // [PER-2]
	b := newBed(t)
	var e api.Entitlement
	b.call("POST", "entitlements", `{"customer": {"name": "Shop"}, "template": "reader-pro", "terms": {"Quota": 5},
		"items": [{"ItemId": "scans", "Product": "DBR", "ChargeWay": "scan", "Every": "year"}]}`, &e)
	page := b.owner().opens(b.StaffURL + "/entitlements/" + e.License)
	if want := `for 5 scans a year, until [^<]* \(1 quota in all\)`; !regexp.MustCompile(want).MatchString(page) {
		t.Errorf("the page lacks %q", want)
	}
}
