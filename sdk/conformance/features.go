package main

import (
	"errors"
	"os/exec"
	"slices"
	"strings"
	"time"

	"muster/engine"
	"muster/license"
	"muster/sdk/testserver"
)

// second is a case for drivers of version 2, which know reasons, events, adders and codes.
func second(run func(*world)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 2 {
			panic(cannot{errors.New("the driver is not of version 2")})
		}
		run(w)
	}
}

// licensed imports an item into a project of its own, and returns the options of a device for it.
func (w *world) licensed(licenseID string, items ...[]license.Field) []any {
	project, err := w.server.Import(licenseID, items...)
	must(err)
	key := w.key(func(k *license.LicenseKey) { k.ProjectID = project })
	return []any{"licenseKey", key, "product", items[0][1].Value, "modules", ""}
}

func (w *world) checkedIn(directory string, options ...any) *device {
	d := w.device(directory, options...)
	d.do("open")
	d.do("checkIn")
	return d
}

// reason holds why the device is not valid against a code; "" is valid.
func (d *device) reason(want string) {
	answer := d.do("valid")
	if got := codeName(answer["reason"]); got != want || (answer["valid"] == 1.0) != (want == "") {
		fail("valid answers %v, want the reason %q", answer, want)
	}
}

// eventsMax is how long an event may take. SDKs look at the clock every few seconds.
const eventsMax = 30 * time.Second

// events returns the kinds since it was last called.
func (d *device) events() []string {
	kinds, _ := d.do("events")["events"].(string)
	return strings.FieldsFunc(kinds, func(r rune) bool { return r == ',' })
}

// await waits until each wanted kind has come, and fails if one comes twice. Beside them, only those may come
// that a check-in of the background work can bring.
func (d *device) await(want ...string) {
	var got []string
	missing := func(kind string) bool { return !slices.Contains(got, kind) }
	for began := time.Now(); slices.ContainsFunc(want, missing); time.Sleep(10 * time.Millisecond) {
		if got = append(got, d.events()...); time.Since(began) > eventsMax {
			fail("the events are %v, want %v", got, want)
		}
	}
	for i, kind := range got {
		if kind != "renewed" && (!slices.Contains(want, kind) || slices.Contains(got[:i], kind)) {
			fail("the events are %v, want %v", got, want)
		}
	}
}

// quiet fails if there was an event other than "renewed".
func (d *device) quiet() {
	time.Sleep(200 * time.Millisecond) // listeners run on other threads
	if got := d.events(); slices.ContainsFunc(got, func(kind string) bool { return kind != "renewed" }) {
		fail("the events are %v, want none", got)
	}
}

func reasons(w *world) {
	options := w.licensed("1002", testserver.Item("few", "Reader", "scan", "50",
		field("Credit", "5"), field("OfflineFor", "1d")))
	d := w.device("d", options...)
	d.do("open")
	d.reason("NO_GRANT")
	d.do("checkIn")
	d.reason("")
	w.network.set(0, true) // an SDK may send and renew by itself
	d.do("add", "module", "", "count", 5)
	d.reason("CREDIT_USED")
	w.network.set(0, false)
	d.do("send")
	d.reason("")
	d.end()
	w.network.set(0, true)
	d = w.later(25*time.Hour, "d", options...)
	d.do("open")
	d.reason("GRANT_OVER")
	d.end()
}

func renewedAndUsedUp(w *world) {
	d := w.checkedIn("plain")
	d.do("start")
	d.do("checkIn")
	d.await("renewed")
	d.do("release")
	d.quiet()
	d.end()

	d = w.checkedIn("d", w.licensed("1002", testserver.Item("few", "Reader", "scan", "50", field("Credit", "5")))...)
	w.network.set(0, true)
	d.do("start")
	d.do("add", "module", "", "count", 5)
	d.await("used-up")
	d.quiet()
	d.end()
}

// graceAndEnd: both come by the device's own clock. One holds when the background work starts, and the other
// begins while it runs.
func graceAndEnd(w *world) {
	expiry := time.Now().Add(time.Hour).Truncate(time.Second)
	options := w.licensed("1002", testserver.Item("last", "Reader", "scan", "50",
		field("Expiry", license.FormatTime(expiry.Unix())), field("Grace", "1h"), field("OfflineFor", "30d")))
	must(w.server.Step(time.Hour + time.Minute))
	d := w.checkedIn("d", options...)
	w.network.set(0, true)
	d.do("start")
	d.await("in-grace")
	d.reason("")
	d.end()

	const before = 2 * time.Second // the end of the grace
	d = w.later(time.Until(expiry)-time.Minute-before, "d", options...)
	d.do("open")
	d.do("start")
	for began := time.Now(); !slices.Contains(d.events(), "ended"); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > before+eventsMax {
			fail("no event tells of the end of the license")
		}
	}
	d.reason("GRANT_OVER")
	d.quiet()
	d.end()
}

// quotaUsedUp: a running device is notified by the answer to its report, and goes on. [SCAN-2]
func quotaUsedUp(w *world) {
	options := w.licensed("1002", testserver.Item("pages", "Paper", "page", "10", field("Tolerance", "0")))
	d := w.checkedIn("d", options...)
	d.do("start")
	d.do("add", "module", "", "count", 9)
	d.do("send")
	d.quiet()
	d.do("add", "module", "", "count", 1)
	d.do("send")
	d.await("used-up")
	d.reason("")
	d.do("add", "module", "", "count", 2)
	d.do("send")
	d.quiet()
	if uses, err := w.server.Uses("pages"); err != nil || uses != 12 {
		fail("the server has counted %d, want 12; %v", uses, err)
	}
	d.end()
	next := w.device("next", options...)
	next.do("open")
	next.do("start")
	next.await("used-up")
	next.reason("NO_GRANT")
	next.end()
}

// freedSeat: a device in contact does not go on beside the one that got its seat. [DEV-4]
func freedSeat(w *world) {
	options := w.oneDeviceSeat("5")
	d := w.checkedIn("d", options...)
	w.freeSeat()
	other := w.checkedIn("other", options...)
	d.do("add", "module", "", "count", 3)
	d.do("start")
	d.try("send")
	d.await("ended", "used-up")
	d.reason("NO_GRANT")
	d.end()
	if uses, err := w.server.Uses("one"); err != nil || uses != 3 {
		fail("the server has counted %d, want 3; %v", uses, err)
	}
	d = w.device("d", options...)
	d.do("open")
	d.reason("NO_GRANT")
	other.do("release")
	d.do("checkIn")
	d.reason("")
	d.end()
	other.end()
}

// blockedDevice: its report is counted once, and ends its grant, also for the next run. [DEV-5]
func blockedDevice(w *world) {
	options := w.oneDeviceSeat("5")
	d := w.checkedIn("d", options...)
	w.setBlocked(true)
	d.do("add", "module", "", "count", 3)
	d.do("start")
	d.try("send")
	d.await("ended")
	d.reason("NO_GRANT")
	d.end()
	d = w.device("d", options...)
	d.do("open")
	d.reason("NO_GRANT")
	d.refused("CLIENT_BLOCKED", "checkIn")
	d.end()
	if uses, err := w.server.Uses("one"); err != nil || uses != 3 {
		fail("the server has counted %d, want 3; %v", uses, err)
	}
}

// blockedUnderCredit: a blocked device may use nothing after its report, until it is served again. [DEV-5] [SCAN-4]
func blockedUnderCredit(w *world) {
	options := w.licensed("1002", testserver.Item("few", "Reader", "scan", "50", field("Credit", "20")))
	d := w.checkedIn("d", options...)
	w.setBlocked(true)
	d.do("add", "module", "", "count", 3)
	d.try("send")
	d.refused("CREDIT_USED", "add", "module", "", "count", 1)
	d.refused("CLIENT_BLOCKED", "checkIn")
	d.end()
	d = w.device("d", options...)
	d.do("open")
	d.reason("CREDIT_USED")
	w.setBlocked(false)
	d.do("checkIn")
	d.do("add", "module", "", "count", 20)
	d.end()
}

// setBlocked blocks or unblocks the server's only device.
func (w *world) setBlocked(blocked bool) {
	must(w.server.Edit(func(c *engine.Core) error {
		found, _ := c.FindDevices(&engine.DeviceFilter{}, 0, 1)
		return c.BlockDevice(found[0].UUID, blocked)
	}))
}

func adder(w *world) {
	d := w.checkedIn("d")
	d.do("adder", "module", "QR", "count", 20_000)
	d.refused("NO_SUCH_MODULE", "adder", "module", "Aztec", "count", 1)
	d.kill() // closing the adder has written its sums
	d.wait()
	d = w.checkedIn("d")
	d.do("send")
	w.counted(20_000)
	d.end()

	d = w.checkedIn("few", w.licensed("1002", testserver.Item("few", "Reader", "scan", "50", field("Credit", "20")))...)
	w.network.set(0, true)
	d.refused("CREDIT_USED", "adder", "module", "", "count", 21)
	d.reason("CREDIT_USED")
	w.network.set(0, false)
	d.do("send")
	if uses, err := w.server.Uses("few"); err != nil || uses != 20 {
		fail("the server has counted %d, want 20; %v", uses, err)
	}
	d.end()
}

func repeatedCodes(w *world) {
	const window = 3 * time.Second
	d := w.device("d", "modules", "QR,1D")
	d.do("open")
	d.refused("NO_GRANT", "addCode", "module", "QR", "code", "Größe 1") // and that is no sighting
	d.do("checkIn")
	total := uint64(0)
	counts := func(module, code string) bool {
		counted := d.do("addCode", "module", module, "code", code)["counted"] == 1.0
		if counted {
			total++
		}
		return counted
	}
	seen := time.Now()
	if !counts("QR", "Größe 1") || !counts("QR", "Größe 2") || !counts("1D", "Größe 1") {
		fail("a new code does not count")
	}
	for others := time.Now(); time.Since(others) < window+time.Second/2; time.Sleep(time.Second / 4) {
		asked := time.Now()
		if counts("QR", "Größe 1") && time.Since(seen) < window { // else this machine was too slow to tell
			fail("a code counts again within %v of its last sighting", window)
		}
		seen = asked
	}
	if !counts("QR", "Größe 2") {
		fail("a code does not count again after %v", window)
	}
	if exec.Command("grep", "-rq", "Größe", w.home).Run() == nil {
		fail("a code was written to disk")
	}
	d.do("send")
	w.counted(total)
	d.end()
}
