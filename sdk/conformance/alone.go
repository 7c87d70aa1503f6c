package main

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/license/issue"
)

// code asks for the device code of the device's directory, without a client.
func (d *device) code() license.DeviceCode {
	answer := d.do("deviceCode", "directory", d.options["directory"], "product", d.options["product"])
	code, err := license.ParseDeviceCode(fmt.Sprint(answer["code"]))
	if err != nil {
		fail("the device code %v: %v", answer["code"], err)
	}
	return code
}

// issue makes a device license for a week: of the item "scans" with some uses, and of "seats" without.
func (w *world) issue(code license.DeviceCode, serial, uses uint32) string {
	d := issue.Device{Item: "scans", Code: code, Serial: serial, Uses: uses, Until: time.Now().Add(week).Unix()}
	if uses == 0 {
		d.Item = "seats"
	}
	issued, err := w.server.DeviceLicense(d)
	must(err)
	return issued.String()
}

// aloneValid: a device license needs no server, and holds for one device and product. [ALONE-1] [ALONE-3]
func aloneValid(w *world) {
	w.network.set(0, true)
	d := w.device("d", "product", "Desk", "modules", "")
	code := d.code()
	if again := d.code(); again != code {
		fail("the device code is %v, and then %v", code, again)
	}
	text := w.issue(code, 1, 0)
	d.do("open", "licenseKey", "Hello,\n> "+text[:40]+"=0A\n> "+text[40:]+"\n> Kind regards")
	d.reason("")
	d.do("checkIn")
	d.answers("ownCode", "code", code)
	d.answers("grant", "item", "1001/seats", "deviceLicense", 1, "borrowed", 0)
	d.answers("remaining", "remaining", -1, "left", -1)
	d.do("add", "module", "", "count", 1)
	d.do("send")
	d.refused("BAD_OPTION", "release")
	d.refused("BAD_OPTION", "borrow", "until", time.Now().Add(time.Hour).Unix())
	d.reason("")

	d.reopen("version", 4)
	d.refused("NOT_GENUINE", "checkIn")
	d.reopen("version", 3, "directory", w.home+"/other")
	d.reason("COPIED")
	d.refusedSaying("COPIED", d.code().String(), "checkIn")
	if code.Machine != 0 {
		d.refusedSaying("COPIED", sentences.OtherDirectory, "checkIn")
	}
	d.do("close")
	d.refused("BAD_LICENSE_KEY", "open", "licenseKey", text+"\n"+w.issue(code, 2, 0))
	wrong := map[bool]string{true: "b", false: "a"}[text[100] == 'a']
	for _, damaged := range []string{text[:100] + wrong + text[101:], text[:len(text)-20]} {
		d.refused("BAD_LICENSE_KEY", "open", "licenseKey", damaged)
	}
	must(d.quit())
}

// aloneUses: the uses of a device license are counted over kill -9, and for all processes together.
func aloneUses(w *world) {
	d := w.device("d")
	code := d.code()
	first, second := w.issue(code, 1, 30), w.issue(code, 2, 5)
	d.do("open", "licenseKey", first)
	d.do("add", "module", "QR", "count", 10)
	d.kill()
	d.wait()
	all := []*device{w.device("d", "licenseKey", first)}
	if w.sdk.processes != 1 {
		all = append(all, w.device("d", "licenseKey", first))
	}
	for _, d = range all {
		d.do("open")
		d.answers("remaining", "remaining", 20, "left", 20)
	}
	d.refused("CREDIT_USED", "add", "module", "QR", "count", 21)
	if added := addAll(all, 25); added != 20 {
		fail("%d processes have added %d of 20 uses", len(all), added)
	}
	d.reason("CREDIT_USED")
	d.reopen("licenseKey", second)
	d.do("add", "module", "QR", "count", 2)
	d.reopen("licenseKey", first)
	d.reason("CREDIT_USED")
	d.reopen("licenseKey", second)
	d.answers("remaining", "remaining", 3, "left", 3)
	d.do("send")
	w.counted(0)
	d.end()
}

// addAll lets processes add 1 so often at the same time, and returns how many calls succeeded.
func addAll(all []*device, times int) (added int) {
	var mu sync.Mutex
	var adding sync.WaitGroup
	for _, d := range all {
		adding.Go(func() {
			for range times {
				answer, err := d.ask(object{"op": "add", "module": "QR", "count": 1})
				mu.Lock()
				if err == nil && answer["error"] == nil {
					added++
				}
				mu.Unlock()
			}
		})
	}
	adding.Wait()
	return added
}

// aloneCopied: a copy of the directory licenses no other machine. Nor does a code without the machine's mark.
func aloneCopied(w *world) {
	if w.sdk.phone {
		panic(cannot{errors.New("an app can't read what tells one phone from another")})
	}
	d := w.device("d", "product", "Desk", "modules", "")
	code := d.code()
	if code.Machine == 0 {
		panic(cannot{errors.New("this machine shows too few facts for a mark")})
	}
	text := w.issue(code, 1, 0)
	d.do("open", "licenseKey", text)
	d.reason("")
	d.reopen("licenseKey", w.issue(license.DeviceCode{Client: code.Client}, 2, 0))
	d.reason("COPIED")
	d.end()
	w.copyOf("d", "copy")
	other := w.elsewhere("copy", "product", "Desk", "modules", "", "licenseKey", text)
	other.do("open")
	other.reason("COPIED")
	other.refusedSaying("COPIED", fmt.Sprint(other.do("ownCode")["code"]), "checkIn")
	other.end()
}

// aloneClock: a device license that was seen to be over stays so when the clock is set back. [CLI-11]
func aloneClock(w *world) {
	d := w.device("d", "product", "Desk", "modules", "")
	code := d.code()
	d.do("open", "licenseKey", w.issue(code, 1, 0))
	d.reason("")
	d.do("close")
	late := w.later(week+time.Hour, "d", "product", "Desk", "modules", "", "licenseKey", d.options["licenseKey"])
	late.do("open")
	late.reason("GRANT_OVER")
	late.end()
	d.do("open")
	d.reason("GRANT_OVER")
	d.refusedSaying("GRANT_OVER", code.String(), "checkIn")
	d.end()
}

// aloneAhead: a newer device license takes back a leap of the time, but no uses and no time in which the application
// ran. [CLI-11]
func aloneAhead(w *world) {
	const day = 24 * time.Hour
	d := w.device("d")
	code := d.code()
	first := w.issue(code, 1, 10)
	runAt := func(later time.Duration, text, reason string) {
		late := w.later(later, "d", "licenseKey", text)
		late.do("open")
		late.reason(reason)
		late.end()
	}
	d.do("open", "licenseKey", first)
	d.do("add", "module", "QR", "count", 4)
	d.do("close")
	runAt(1000*day, first, "GRANT_OVER")
	d.do("open")
	d.refusedSaying("GRANT_OVER", "clock has shown", "checkIn")
	second := w.issue(code, 2, 10)
	d.reopen("licenseKey", second)
	d.reason("")
	d.reopen("licenseKey", first)
	d.answers("remaining", "remaining", 6, "left", 6)
	d.do("close")

	runAt(4*day, second, "")
	runAt(week+day, second, "GRANT_OVER")
	d.do("open", "licenseKey", w.issue(code, 3, 10))
	d.reason("GRANT_OVER")
	d.end()
}

// aloneBootClocks: a process whose boot clock is a little behind that of another sees no restart in that. Each
// restart would cost the license a day. [CLI-11]
func aloneBootClocks(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	const turns, day = 10, 24 * time.Hour
	behind := w.later(day, "d")
	text := w.issue(behind.code(), 1, 100)
	both := []*device{behind, w.later(day+time.Second, "d")}
	for _, d := range both {
		d.do("open", "licenseKey", text)
	}
	for _, d := range slices.Repeat(both, turns) {
		d.do("add", "module", "QR", "count", 1)
	}
	for _, d := range both {
		d.reason("")
		d.end()
	}
}
