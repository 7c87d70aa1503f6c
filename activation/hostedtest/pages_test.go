package hostedtest

import (
	"bytes"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"muster/activation/api"
	"muster/activation/signer"
	"muster/internal/accounts"
	"muster/internal/testing/browsertest"
	"muster/internal/testing/proof"
	"muster/license"
	"muster/protocol"
)

var screenshots = flag.String("screenshots", "", "directory for pictures of the pages; docs/img has buyer-phone")

func shoot(b *browsertest.Browser, name string, width int64) {
	b.Check(name)
	if *screenshots != "" {
		b.Do(chromedp.EmulateViewport(width, 640))
		b.Capture(*screenshots, name, width)
	}
}

// logo is a blue disc, followed by a script that must not reach a browser.
func logo() []byte {
	picture := image.NewRGBA(image.Rect(0, 0, 80, 80))
	for i := range 80 * 80 {
		if x, y := i%80-40, i/80-40; x*x+y*y < 36*36 {
			picture.Set(i%80, i/80, color.RGBA{20, 110, 200, 255})
		}
	}
	var file bytes.Buffer
	_ = png.Encode(&file, picture)
	return append(file.Bytes(), "<script>alert(1)</script>"...)
}

func (b *bed) setLogo(file []byte) error {
	staff := *b.staff
	return staff.Send(b.t.Context(), "PUT", "/api/v1/logo", "image/png", file, nil)
}

func TestLogo(t *testing.T) {
	b := newBed(t)
	b.refused(b.setLogo([]byte(`<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>`)), "invalid", "SVG")
	b.refused(b.setLogo(logo()[:100]), "invalid", "damaged")
	var huge bytes.Buffer
	b.must(png.Encode(&huge, image.NewGray(image.Rect(0, 0, 2001, 1))))
	b.refused(b.setLogo(huge.Bytes()), "invalid", "2001 by 1 pixels")
	b.must(b.setLogo(logo()))
	visitor := *b.staff
	visitor.Base, visitor.Token = strings.TrimSuffix(b.Portal, "/"), ""
	b.must(visitor.Call(t.Context(), "GET", "/logo.png", nil, nil))
	if _, err := png.Decode(bytes.NewReader(visitor.Raw)); err != nil || bytes.Contains(visitor.Raw, []byte("script")) {
		t.Errorf("the logo is served as %q: %v", visitor.Raw, err)
	}
}

// With all seats taken, the buyer gets a new PC going with three taps on a phone. [HOST-5]
func TestBuyerTour(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	bed.must(bed.setLogo(logo()))
	e := bed.sold("perpetual", "maria@example.org", "Quota", "1")
	key, err := bed.exchange(e.Code)
	bed.must(err)
	bed.licensed(key.LicenseKey, "Maria's laptop")
	next := bed.device(key.LicenseKey, "<b>new</b> PC", license.UUID{})
	bed.checkIn(next, protocol.LimitExceeded)

	b := browsertest.New(t, "", strings.TrimSuffix(bed.Portal, "/"))
	b.Do(chromedp.EmulateViewport(390, 760))
	b.Open(key.Page) // the first tap
	b.Sees("Maria's laptop")
	b.Sees("PhotoFix for 1 device, no end date")
	shoot(b, "buyer-phone", 390)
	b.Holds(`document.documentElement.scrollWidth <= 390 && document.querySelector("img.logo").naturalWidth == 80`)
	b.Holds(`document.title == "PhotoFix · Acme Inc" && !/muster/i.test(document.body.innerText)`)
	b.Click(".holders button")
	b.Click("#confirm button[value=yes]")
	b.Sees("The device is freed")
	bed.checkIn(next, protocol.OK)
	bed.checkIn(next, protocol.OK)

	b.Open(key.Page)
	b.Sees("<b>new</b> PC")
	b.Sees("You can free another device from")
	b.Holds(`!/colleagues/.test(document.body.innerText)`)
	bed.amend(e, api.Amendment{Terms: signer.Terms{"Quota": "2"}})
	b.Open(key.Page)
	b.Click("#key-title")
	b.Click("#show-key")
	b.Sees(key.LicenseKey)
	shoot(b, "buyer-key", 390)

	b.Open(key.Page)
	b.Click("#move-title")
	b.Fill("#servers-servers", "1124F01D-61BD-9F64-7FA6-477D77F24A7D")
	b.Click("details[open] button.btn-primary")
	b.Sees("Acme Inc then stops serving this license")
	b.Fill("#activate-reason", "no internet")
	b.Click("form button.btn-primary")
	b.Sees("Your license file is ready")
	b.Click("#hosting-title")
	b.Fill("#hosting-reason", "internet again")
	b.Click("#move-back")
	b.Sees("Your license is hosted again")

	bed.must(bed.Arrived(e.License))
	bed.must(bed.Hosts[0].Stop())
	b.Open(key.Page)
	b.Sees("can’t be shown now")
	shoot(b, "buyer-away", 390)
}

// An owner connects a host, sells a hosted article, and sees what has not arrived. [HOST-1], [HOST-3]
func TestStaffTour(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	host, err := bed.StartServer("host2")
	bed.must(err)
	bed.Hosts = append(bed.Hosts, host)
	token, err := host.NewToken()
	bed.must(err)
	b := ownersBrowser(t, bed)
	b.Open("hosts")
	b.Click("#new-host")
	b.Fill("#host-name", "host2")
	b.Fill("#host-urls", host.URL())
	b.Fill("#host-token", token+"x")
	b.Expect("424", func() {
		b.Click("#connect")
		b.Sees("the token is refused")
	})
	b.Fill("#host-token", token)
	b.Click("#connect")
	b.Sees("Host host2 is connected.")
	b.Open("settings/logo")
	file := filepath.Join(t.TempDir(), "logo.png")
	bed.must(os.WriteFile(file, logo(), 0o600))
	b.Do(chromedp.SetUploadFiles("#logo-file", []string{file}))
	b.Click("#set-logo")
	b.Sees("Your customers see this logo now.")

	b.Open("catalog")
	b.Click("#new-template")
	b.Fill("#template-name", "Team")
	b.Click("#article-delivery")
	browsertest.Eval[string](b, `document.querySelector("#template-for").value = "hosted"`)
	browsertest.Eval[string](b, `document.querySelector("#template-model").value = "floating"`)
	b.Click("details[open] form[action='catalog/templates'] > button.btn-primary")
	b.Sees("The template is saved.")
	e := bed.sold("Team", "it@example.org", "Quota", "3")
	if !e.Hosted || e.MovesMax != 0 {
		t.Errorf("the new template sells %+v, want a hosted license without moves", e)
	}
	bed.licensed(bed.key(e), "lab-7")
	b.Open("entitlements/" + e.License)
	b.Sees("lab-7")
	shoot(b, "staff-license", 1280)
	b.Click(".holders button")
	b.Click("#confirm button[value=yes]")
	b.Sees("0 of 3 in use")

	bed.must(bed.Hosts[0].Stop())
	bed.must(bed.Call("PATCH", "entitlements/"+e.License, api.Amendment{Months: 12}, nil))
	bed.ahead.Add(60e9)
	bed.check("host1")
	b.Open("hosts")
	b.Click(`[aria-label="Check now: host2"]`)
	b.Sees("Host host2 has all its licenses.")
	b.Sees("connection refused")
	shoot(b, "staff-hosts", 1280)
	b.Open("")
	b.Sees("1 license has not arrived at a host")
	b.Click(`a[href="entitlements?show=waiting"]`)
	b.Sees("on its way to host1")
	b.Open("messages?for=hosted")
	b.Sees("When the quota is used up")
	shoot(b, "staff-messages", 1280)
}

// A page of each kind passes axe-core and fits a phone: new, full, in its grace and ended.
func TestPagesOfEachState(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	bed.must(bed.Call("PUT", "accounts/ada", accounts.AccountChange{Role: "owner", Password: ownerPassword}, nil))
	own, hosted := bed.sellModel("subscription", api.ForServers), bed.sellModel("floating", api.Hosted)
	devices := bed.sellModel("node-locked", api.ForDevices)
	bed.sellModel("trial", api.Hosted)
	bed.reader().fill(hosted)
	code := license.DeviceCode{Client: license.UUID{1}, Machine: 0x0101_0101_0101_0101}
	machine := api.NewDeviceLicense{Code: code.String(), Label: "Studio PC"}
	bed.must(bed.Call("POST", "entitlements/"+devices.License+"/device-licenses", machine, nil))

	b := browsertest.New(t, "", bed.StaffURL(), strings.TrimSuffix(bed.Portal, "/"))
	look := func(name, address, selector, words string) {
		t.Helper()
		b.Do(chromedp.EmulateViewport(390, 760))
		b.Open(address)
		b.Holds(fmt.Sprintf(`document.querySelector(%q)?.innerText.includes(%q)`, selector, words))
		b.Holds(`document.documentElement.scrollWidth <= 390`)
		shoot(b, name+"-phone", 390)
		if *screenshots != "" {
			shoot(b, name, 1280)
		}
	}
	logIn := func() {
		var link struct{ Path string }
		bed.must(bed.Call("POST", "accounts/ada/login-link", nil, &link))
		b.Open(link.Path)
		b.Click("form button")
		b.Sees("Needs attention")
	}
	logIn()
	look("home", "", "#sales", "3 sold, and 1 trial")
	look("own-new", own.Link, ".sold", own.sentence)
	look("hosted-full", hosted.Link, ".use", "2 of 2 in use")
	look("staff-full", "entitlements/"+hosted.License, ".use", "2 of 2 in use")
	look("devices-new", devices.Link, "#device-licenses", "keeps working until "+devices.graceEnd)
	look("device-license", bed.Portal+"licenses/"+devices.License+"/device-licenses/1", ".head",
		"For Studio PC, until "+devices.lastDay+". After that, it keeps working until "+devices.graceEnd+".")

	bed.ahead.Store(int64(368 * 24 * time.Hour))
	logIn()
	look("hosted-grace", hosted.Link, ".head .state-bad", "In grace")
	look("staff-grace", "entitlements/"+own.License, ".head .state-bad", "in grace")
	bed.ahead.Store(int64(380 * 24 * time.Hour))
	look("own-ended", own.Link, ".head .state-idle", "Ended")
}

func ownersBrowser(t *testing.T, bed *bed) *browsertest.Browser {
	var link struct{ Path string }
	owner := accounts.AccountChange{Role: "owner", Password: "a long password of Ada"}
	bed.must(bed.Call("PUT", "accounts/ada", owner, nil))
	bed.must(bed.Call("POST", "accounts/ada/login-link", nil, &link))

	b := browsertest.New(t, "", bed.StaffURL())
	b.Open(link.Path)
	b.Click("form button")
	b.Sees("Needs attention")
	return b
}

// An owner sets the links that a buyer needs, and later erases the buyer. [SALE-7]
func TestLinksAndErasureTour(t *testing.T) {
	proof.Long(t)
	bed := newBed(t)
	e, _ := bed.twoBuyers()
	idle := bed.sold("subscription", "maria@example.org", "Quota", "1")
	bed.check("host1")
	b := ownersBrowser(t, bed)
	b.Sees("no device yet")
	shoot(b, "staff-home", 1280)
	b.Open("settings/logo")
	b.Fill("#links-shop", "https://example.com/shop")
	b.Fill("#links-support", "mailto:help@example.com")
	b.Fill("#links-privacy", "https://example.com/privacy")
	b.Click("#set-links")
	b.Sees("The links are saved")
	shoot(b, "staff-links", 1280)

	buyer := browsertest.New(t, "", strings.TrimSuffix(bed.Portal, "/"))
	bed.must(bed.SetState(idle.License, api.Suspended))
	buyer.Open(idle.Link)
	buyer.Holds(`document.querySelector("#standing a")?.href == "mailto:help@example.com"`)
	bed.must(bed.SetState(idle.License, api.Ended))
	buyer.Open(idle.Link)
	buyer.Holds(`document.querySelector("#standing a")?.href == "https://example.com/shop"`)
	shoot(buyer, "buyer-ended", 390)

	bed.must(bed.Hosts[0].Stop())
	b.Open("customers/" + e.Organization)
	b.Click("#erase")
	b.Click("#confirm button[value=yes]")
	b.Sees("host1 has not finished erasing")
	shoot(b, "staff-erasure", 1280)
	bed.must(bed.Hosts[0].Start())
	bed.awaitErasure(e)
	b.Open("customers/" + e.Organization)
	b.Sees("This customer was erased")
	buyer.Open(e.Link)
	buyer.Sees("Unnamed device")
	shoot(buyer, "buyer-erased", 390)
}
