package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/license"
	"muster/sdk/testserver"
)

type namedCase struct {
	name string
	run  func(*world)
}

// cases are what every SDK has to do. docs/internals/CONFORMANCE.md lists the exceptions.
var cases = []namedCase{
	{"grants are verified and used offline", offline},
	{"lost, doubled and delayed messages, cut connections", badNetwork},
	{"a full disk", fullDisk},
	{"a week offline", weekOffline},
	{"usage that has waited for months", oldUsage},
	{"a grant that ends offline", grantEnds},
	{"a copied directory (clone)", clone},
	{"a directory copied to another machine, whose license binds grants to one", otherMachine},
	{"a directory restored from a backup", restored},
	{"a new password, with grace", password},
	{"new ticket keys", tickets},
	{"reports by datagram, also when their ticket ends", datagrams},
	{"fail-over to a standby", standby},
	{"clock steps of the server, a restart of the device", clocks},
	{"a server whose clock was far ahead", serverAhead},
	{"a seat is given back", release},
	{"a license that limits unreported use", credit},
	{"a mismatch names the value that was asked for", mismatches},
	{"a label, where the operator allows it", label},
	{"the label of a running device that only reports", labelOfReporter},
	{"the label of a device that was refused from the first time on", labelOfRefused},
	{"a license that allows every module", everyModule},
	{"text beyond ASCII", unicode},
	{"a license of another vendor", otherVendor},
	{"limits and wrong calls", limits},
	{"each refusal by its code", codes},
	{"the reason why a client is not valid", second(reasons)},
	{"events: renewed, and a credit that is used up", second(renewedAndUsedUp)},
	{"events: grace and end of a license, offline", second(graceAndEnd)},
	{"a used-up quota is reported", second(quotaUsedUp)},
	{"a freed seat that another device has taken", second(freedSeat)},
	{"a blocked device stops after a report", second(blockedDevice)},
	{"a blocked device stops under a credit", second(blockedUnderCredit)},
	{"an adder", second(adder)},
	{"repeated codes count once", second(repeatedCodes)},
	{"terms: values and remaining uses", third(readLicense)},
	{"terms: updates until a day", third(updatesUntil)},
	{"terms: an application that names no day of release", withFeatures(undated)},
	{"terms: a proof that leaves them out", third(downgradedProof)},
	{"terms: a quota that starts again each month", third(period)},
	{"terms: a new month brings its figures without a call", third(newPeriod)},
	{"terms: a refusal names the cap and the next period", third(causes)},
	{"revision: new values arrive with a report, also under a credit", third(revisionArrives)},
	{"revision: it reaches an application that never reports", third(revisionWithoutReports)},
	{"revision: a revoked item ends, and its usage counts", third(revocation)},
	{"seats: waiting in order, with a killed waiter and a restart of the server", third(waitInOrder)},
	{"seats: a wait that ends without a seat", third(waitEnds)},
	{"seats: borrow, work offline, return", third(borrow)},
	{"seats: several programs on one seat", third(jobsShareSeat)},
	{"seats: a release that leaves the seat keeps the device's grant", third(grantOutlastsRelease)},
	{"seats: a loan with two versions of the application", third(loanOfTwoVersions)},
	{"seats: a loan beside a second item", third(loanBesideItem)},
	{"changes: a freed device that counts nothing", fourth(freedWithoutReports)},
	{"changes: a device that the buyer has freed", fifth(freedByBuyer)},
	{"changes: a replaced activation code", fifth(replacedCode)},
	{"changes: a release beyond FreeCap", fourth(seatKept)},
	{"changes: a smaller quota", third(smallerQuota)},
	{"changes: an outage of two minutes at each tenth of a slot", third(outages)},
	{"device license: valid without a server; damaged text", third(aloneValid)},
	{"device license: uses, over kill -9 and in two processes", third(aloneUses)},
	{"device license: a copy on another machine", third(aloneCopied)},
	{"device license: a clock that is set back", third(aloneClock)},
	{"device license: a clock that was far ahead", third(aloneAhead)},
	{"device license: processes that read the boot clock differently", third(aloneBootClocks)},
	{"started: another program gives the seat or a loan back", fourth(secondWindow)},
	{"started: a send just after another program has returned a loan", fourth(sendAfterReturn)},
	{"started: a deleted directory", fourth(deletedDirectory)},
	{"started: a deleted directory, with two programs or a credit", fourth(deletedUnderTwo)},
	{"started: usage is sent at SIGTERM and Ctrl-C", fourth(endsBySignal)},
	{"started: usage is sent at the end and at an exception", fourth(endsByItself)},
	{"started: an application that handles the signals", fourth(handlesSignal)},
	{"started: close leaves no thread", fourth(noThreadLeft)},
	{"started: a start without a server takes no seat later", fourth(startWithoutServer)},
	{"started: nor does a first start that loses a message and is killed", fourth(brokenStarts(false))},
	{"started: nor does such a start of a known device", fourth(brokenStarts(true))},
	{"end: the last program gives a floating seat back", drawnUUID(seatAtClose)},
	{"end: also without a close, and with its features", drawnUUID(seatAtExit)},
	{"end: kept, borrowed, node-locked and users' seats stay", withFeatures(seatsThatStay)},
	{"end: without a server, the grant stays", drawnUUID(endWithoutServer)},
	{"modules: features of add-ons", drawnUUID(featuresOfAddOns)},
	{"modules: wrong features, and one without a server", withFeatures(wrongFeatures)},
	{"modules: a feature waits for its seat", drawnUUID(featureWaits)},
	{"modules: features of a token pool", drawnUUID(featuresOfPool)},
	{"modules: a feature of a borrowed module", withFeatures(borrowedFeature)},
	{"modules: a feature under an activation code", withFeatures(fifth(featureWithCode))},
	{"modules: 64 features", drawnUUID(manyFeatures)},
	{poolCase, fourth(startsOfPool)},
	{"activation code: a pasted email, and a restart without the portal", fifth(pastedMail)},
	{"activation code: missing, mistyped, unknown", fifth(wrongCodes)},
	{"activation code: a full license, and a freed seat", fifth(fullLicense)},
	{"activation code: a refund", fifth(refund)},
	{"activation code: suspended, and active again", fifth(suspension)},
	{"activation code: a new password and a new address", fifth(newKey)},
	{"activation code: another host", fifth(otherHost)},
	{"activation code: another host, and the sums of an adder", fifth(adderMoves)},
	{"activation code: another host, and an exception", sixth(fifth(exitAfterMove))},
	{"activation code: another host, after a lost answer", fifth(answerLostInMove)},
	{"activation code: another host, under a credit", fifth(creditStays)},
	{"activation code: another host that is full", fifth(newHostIsFull)},
	{"activation code: a deleted directory", fifth(deletedCode)},
	{"activation code: a pasted license key", fifth(pastedKey)},
	{"activation code: a last entry that can't be read", fifth(unreadableEntry)},
	{"activation code: another portal address", fifth(otherPortal)},
	{"activation code: a portal that redirects", fifth(redirectingPortal)},
	{"activation code: entered again after an upgrade", fifth(enteredAgain)},
	{"users: one seat in two directories; wrong names", sixth(oneSeatForUser)},
	{"users: a machine too many", sixth(machinesOfUser)},
	{"users: 30 take turns in one directory", sixth(usersTakeTurns)},
	{"users: two at once in one directory", sixth(usersTogether)},
	{"users: the first start under an allow list", sixth(allowList)},
	{"users: an idle seat, and a waiter under an allow list", sixth(idleSeat)},
	{"users: a device license", sixth(userWithoutServer)},
	{"users: an activation code", sixth(fifth(userWithCode))},
	{"defaults: a home that moves keeps its seat", seventh(movedHome)},
	{"defaults: simultaneous programs that are one device", seventh(oneDeviceAtOnce)},
	{"defaults: the directories of earlier releases", seventh(releasedDirectories)},
	{"defaults: two keys at once", seventh(twoKeys)},
	{"defaults: a new address and password", seventh(newAddress)},
	{"defaults: floating seats in a network home", seventh(networkHome)},
	{"defaults: bound seats in a network home", seventh(boundHome)},
	{"defaults: the key of another project", seventh(newTeamKey)},
	{"defaults: two servers with the same project id", seventh(twoServers)},
	{"defaults: another version or fewer modules, offline", seventh(coveringGrant)},
	{"defaults: a full home", seventh(fullHome)},
	{"defaults: root in a user's home", seventh(rootInHome)},
	{"defaults: a project that allows a process name", seventh(processName)},
	{"defaults: the label of a single short run", eighth(labelOfShortRun)},
	{"defaults: one damaged file", eighth(damagedFile)},
	{"defaults: a refused device counts once", eighth(refusedOnce)},
	{"defaults: a disk image and a new key", eighth(imageWithNewKey)},
	{"defaults: a refused start sends its usage", eighth(refusedStartSends)},
	{"defaults: a further seat beside a grant for scans", eighth(seatBesideScans)},
	{"defaults: a read-only directory", eighth(readOnlyDirectory)},
	{distantCase, eighth(distantServer)},
	{projectCase, eighth(otherProjectsGrant)},
	{electionCase, eighth(silentLastAddress)},
	{missingCase, seventh(missingServer)},
	{slowCase, seventh(slowLine)},
	{awayCase, third(waitForServer)},
	{suspendCase, fourth(suspend)},
}

// These cases wait in real time, so they run beside the others.
const (
	awayCase     = "changes: a wait for a server that is away"
	missingCase  = "defaults: a missing server delays one run"
	distantCase  = "defaults: a distant server after an outage"
	projectCase  = "defaults: the grant of another project"
	electionCase = "defaults: a silent address during an election"
	slowCase     = "defaults: a slow line"
	suspendCase  = "started: a suspend, and the queue for the lost seat"
)

// poolCase also runs with the SDKs of earlier releases, whose own suite lacks it.
const poolCase = "modules: a token pool serves one start for each module"

const week = 7 * 24 * time.Hour

func offline(w *world) {
	d := w.device("d")
	d.do("open")
	if d.valid() {
		fail("valid without a grant")
	}
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	d.end()
	w.network.set(0, true)
	d = w.device("d")
	d.do("open")
	if !d.valid() {
		fail("the grant is of no use in the next run")
	}
	d.do("add", "module", "QR", "count", 2)
	d.refused("UNREACHABLE", "send")
	w.network.set(0, false)
	d.do("send")
	w.counted(3)
	d.end()
}

func badNetwork(w *world) {
	w.network.set(0.3, false)
	d := w.opened("d")
	const rounds = 40
	for range rounds {
		d.do("add", "module", "QR", "count", 1)
		d.try("send") // it may fail, and goes on with the next
	}
	w.network.set(0, false)
	d.do("send")
	w.counted(rounds)
	d.end()
}

func fullDisk(w *world) {
	small := filepath.Join(w.home, "small")
	must(os.Mkdir(small, 0o700))
	if err := exec.Command("mount", "-t", "tmpfs", "-o", "size=256k", "muster-conformance", small).Run(); err != nil {
		panic(cannot{fmt.Errorf("a small disk needs root: mount: %w", err)})
	}
	defer exec.Command("umount", "--lazy", small).Run()
	d := w.device("small/d")
	d.do("open")
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	filler, added := filepath.Join(small, "filler"), uint64(1)
	for tries, code := 0, ""; code == ""; tries++ {
		// Files that an SDK replaces leave some room, and so does the last block of a file that it writes in place.
		// Each of these counts needs a line of its own.
		if tries == 500 {
			fail("500 calls of add succeed on a full disk")
		}
		fill(filler)
		if _, code = d.try("add", "module", "QR", "count", 1<<30); code == "" {
			added += 1 << 30
		} else if code != "DISK_FAILED" {
			fail("add gave %q on a full disk, want DISK_FAILED", code)
		}
	}
	d.end()
	d = w.device("small/d")
	d.do("open")
	if !d.valid() {
		fail("the application does not start on a full disk, with a grant that lasts")
	}
	must(os.Remove(filler))
	d.do("add", "module", "QR", "count", 4)
	d.do("send")
	w.counted(added + 4)
	d.end()
}

// fill grows a file until the disk is full.
func fill(path string) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(err)
	for err == nil {
		_, err = f.Write(make([]byte, 4<<10))
	}
	must(f.Close())
}

// later starts a process on a device that has run for so much longer, or less.
func (w *world) later(by time.Duration, directory string, options ...any) *device {
	before := []string{"unshare", "--time", "--boottime", fmt.Sprint(int64(by.Seconds())), "--"}
	if err := exec.Command(before[0], append(before[1:], "true")...).Run(); err != nil {
		panic(cannot{fmt.Errorf("another boot clock needs root and Linux 5.6: unshare --time: %w", err)})
	}
	return w.deviceBy(before, directory, options...)
}

// upFor starts a process on a device that was started so long ago.
func (w *world) upFor(upTime time.Duration, directory string, options ...any) *device {
	return w.later(upTime-uptime(), directory, options...)
}

func uptime() time.Duration {
	up, err := os.ReadFile("/proc/uptime")
	if err != nil {
		panic(cannot{fmt.Errorf("another boot clock needs Linux: %w", err)})
	}
	seconds, err := strconv.ParseFloat(strings.Fields(string(up))[0], 64)
	must(err)
	return time.Duration(seconds * float64(time.Second))
}

func weekOffline(w *world) {
	d := w.device("d")
	d.do("open")
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	d.end()
	w.network.set(0, true)
	d = w.later(week, "d")
	d.do("open")
	if !d.valid() {
		fail("the grant did not last for a week")
	}
	d.do("add", "module", "QR", "count", 2)
	d.end()
	must(w.server.Step(week))
	w.network.set(0, false)
	d = w.later(week+time.Minute, "d")
	d.do("open")
	d.do("send")
	w.counted(3)
	d.end()
}

// oldUsage: usage counts once, however long it has waited. [CLI-3] [SLOT-1]
func oldUsage(w *world) {
	d := w.device("d")
	d.do("open")
	d.do("checkIn")
	w.network.set(0, true)
	d.do("add", "module", "QR", "count", 3)
	d.end()
	must(w.server.Step(15 * week))
	w.network.set(0, false)
	d = w.device("d")
	for range 2 {
		d.do("open")
		d.do("send")
		w.counted(3)
		d.do("close")
	}
}

func grantEnds(w *world) {
	day := license.Field{Name: "OfflineFor", Value: "1d"}
	project, err := w.server.Import("1002", testserver.Item("short", "Reader", "scan", "1000", day))
	must(err)
	key := w.key(func(k *license.LicenseKey) { k.ProjectID = project })
	d := w.device("d", "licenseKey", key, "modules", "")
	d.do("open")
	d.do("checkIn")
	d.end()
	w.network.set(0, true)
	for _, hours := range []int{23, 25} {
		d = w.later(time.Duration(hours)*time.Hour, "d", "licenseKey", key, "modules", "")
		d.do("open")
		if d.valid() != (hours < 24) {
			fail("valid is %v after %d hours with a grant for a day", d.valid(), hours)
		}
		d.end()
	}
	w.network.set(0, false)
	d = w.device("daily", "licenseKey", key, "modules", "")
	d.do("open")
	d.do("checkIn")
	d.end()
	w.network.set(0, true)
	// Each day the device is started, its clock is set back, and the application runs in the morning and in the evening.
	for day := 1; day <= 3; day++ {
		for _, up := range []time.Duration{10 * time.Minute, 10 * time.Hour} {
			d = w.upFor(up, "daily", "licenseKey", key, "modules", "")
			d.do("open")
			if valid := d.valid(); valid != (day < 3 || up < time.Hour) {
				fail("valid is %v on day %d, %v after the start, with a grant for a day and 10 hours a day", valid, day, up)
			}
			d.end()
		}
	}
}

// copyOf copies a device's directory.
func (w *world) copyOf(from, to string) {
	must(os.RemoveAll(filepath.Join(w.home, to)))
	must(os.CopyFS(filepath.Join(w.home, to), os.DirFS(filepath.Join(w.home, from))))
}

func clone(w *world) {
	d := w.opened("d")
	d.end()
	w.copyOf("d", "copy")
	d, other := w.opened("d"), w.opened("copy")
	for range 3 { // both count: usage is not lost to an accident
		d.do("add", "module", "QR", "count", 1)
		other.do("add", "module", "QR", "count", 1)
		d.try("send")
		other.try("send")
	}
	d.refused("CLONE", "checkIn")
	d.try("send")
	other.try("send")
	w.counted(6)
	d.end()
	other.end()
}

// elsewhere starts a process that finds another operating system's id and another processor.
func (w *world) elsewhere(directory string, options ...any) *device {
	id, cpu := filepath.Join(w.home, "machine-id"), filepath.Join(w.home, "cpuinfo")
	must(os.WriteFile(id, []byte("00000000000000000000000000000001\n"), 0o644))
	must(os.WriteFile(cpu, []byte("processor\t: 0\nmodel name\t: Other\n"), 0o644))
	before := []string{"unshare", "--mount", "--", "sh", "-c", `mount --bind "$0" /etc/machine-id && mount --bind "$1" /proc/cpuinfo && shift && exec "$@"`, id, cpu}
	if err := exec.Command(before[0], append(before[1:], "true")...).Run(); err != nil {
		panic(cannot{fmt.Errorf("another machine needs root and Linux: unshare --mount: %w", err)})
	}
	return w.deviceBy(before, directory, options...)
}

// otherMachine: offline, a copied directory licenses no other machine, and the server takes
// it for a copy. The original goes on. [CLI-13]
func otherMachine(w *world) {
	if w.sdk.phone {
		panic(cannot{errors.New("an app can't read what tells one phone from another")})
	}
	project, err := w.server.Import("1005", testserver.Item("bound", "Bound", "device-yearly", "5",
		license.Field{Name: "Machine", Value: "bound"}, license.Field{Name: "FreeCap", Value: "0"}))
	must(err)
	options := []any{"licenseKey", w.key(func(k *license.LicenseKey) { k.ProjectID = project }), "product", "Bound", "modules", ""}
	d := w.device("d", options...)
	d.do("open")
	d.do("checkIn")
	d.end()
	w.copyOf("d", "copy")
	w.network.set(0, true)
	d, other := w.device("d", options...), w.elsewhere("copy", options...)
	d.do("open")
	other.do("open")
	if !d.valid() || other.valid() {
		fail("offline, the original is valid: %v, and the copy: %v", d.valid(), other.valid())
	}
	w.network.set(0, false)
	other.refused("CLONE", "checkIn")
	d.do("checkIn")
	d.end()
	other.end()
}

func restored(w *world) {
	d := w.opened("d")
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	d.end()
	w.copyOf("d", "backup")
	d = w.opened("d")
	d.do("add", "module", "QR", "count", 2)
	d.do("send")
	d.end()
	w.copyOf("backup", "d")
	d = w.opened("d")
	d.do("add", "module", "QR", "count", 4)
	d.do("send")
	w.counted(7)
	d.do("checkIn")
	d.end()
}

func (w *world) edit(change catalog.ProjectEdit) {
	must(w.server.Edit(func(c *engine.Core) error {
		_, err := c.EditProject(w.server.Project(), change)
		return err
	}))
}

func password(w *world) {
	d := w.opened("d")
	next := "geändert 漢字"
	w.edit(catalog.ProjectEdit{Password: &next, PasswordGrace: 3600})
	d.do("checkIn")
	must(w.server.Step(2 * time.Hour))
	d.refused("WRONG_PASSWORD", "checkIn")
	d.end()
	d = w.device("d", "licenseKey", w.key(func(k *license.LicenseKey) { k.Password = next }))
	d.do("open")
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	w.counted(1)
	d.end()
}

func tickets(w *world) {
	d := w.opened("d")
	for range 3 {
		must(w.server.EndTickets())
		d.do("add", "module", "QR", "count", 1)
		d.do("send")
	}
	w.counted(3)
	d.end()
}

func standby(w *world) {
	addresses, err := w.server.Standby()
	must(err)
	way, err := openNetwork(addresses, 1)
	must(err)
	defer way.close()
	key := w.key(func(k *license.LicenseKey) { k.Addresses = append(k.Addresses, way.addresses...) })
	d := w.device("d", "licenseKey", key)
	d.do("open")
	d.do("checkIn")
	w.network.set(0, true)
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	d.do("checkIn")
	way.set(0, true)
	w.network.set(0, false)
	d.do("add", "module", "QR", "count", 2)
	d.do("send")
	w.counted(3)
	d.end()
}

func clocks(w *world) {
	d := w.opened("d")
	for _, by := range []time.Duration{40 * 24 * time.Hour, -2 * time.Hour} {
		must(w.server.Step(by))
		d.do("checkIn")
		d.do("add", "module", "QR", "count", 1)
		d.do("send")
	}
	must(w.server.Step(-3 * 24 * time.Hour))
	d.refused("SERVER_CLOCK", "checkIn")
	must(w.server.Step(3 * 24 * time.Hour))
	d.do("checkIn")
	d.end()
	d = w.upFor(uptime()/2, "d") // the device was started again
	d.do("open")
	if !d.valid() {
		fail("the grant is of no use after a restart of the device")
	}
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	w.counted(3)
	d.end()
}

// serverAhead: a device follows the server back to the time of its own clock, and no further. [CLI-11]
func serverAhead(w *world) {
	const day = 24 * time.Hour
	d := w.opened("d")
	must(w.server.Step(300 * day))
	d.do("checkIn")
	d.end()
	must(w.server.Step(-303 * day))
	d = w.device("d")
	d.do("open")
	d.refused("SERVER_CLOCK", "checkIn")
	must(w.server.Step(3 * day))
	d.do("checkIn")
	d.reopen()
	d.reason("")
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	w.counted(1)
	d.end()
}

func release(w *world) {
	desks := make([]*device, 3)
	for i := range desks {
		desks[i] = w.device(fmt.Sprint("desk", i), "product", "Desk", "modules", "")
		desks[i].do("open")
	}
	desks[0].do("checkIn")
	desks[1].do("checkIn")
	desks[2].refused("LIMIT_EXCEEDED", "checkIn")
	desks[0].do("release")
	if desks[0].valid() {
		fail("the grant can be used after the release")
	}
	desks[2].do("checkIn")
	for _, d := range desks {
		d.end()
	}
}

// credit: offline, in the next run, and after its directory was deleted, an application uses no
// more than the server has set aside. [SCAN-4]
func credit(w *world) {
	project, err := w.server.Import("1004", testserver.Item("few", "Reader", "scan", "50", license.Field{Name: "Credit", Value: "20"}))
	must(err)
	key := w.key(func(k *license.LicenseKey) { k.ProjectID = project })
	open := func(directory string) *device {
		d := w.device(directory, "licenseKey", key, "modules", "")
		d.do("open")
		return d
	}
	d := open("d")
	d.do("checkIn")
	w.network.set(0, true)
	d.do("add", "module", "", "count", 15)
	d.refused("CREDIT_USED", "add", "module", "", "count", 6)
	second := d
	if !w.sdk.phone {
		second = open("d") // another process of the device: both share what is left
	}
	if !second.valid() {
		fail("a second process has nothing of what was set aside for the device")
	}
	second.do("add", "module", "", "count", 3)
	d.refused("CREDIT_USED", "add", "module", "", "count", 3)
	d.do("add", "module", "", "count", 2)
	if second != d {
		second.end()
	}
	d.end()
	if d = open("d"); d.valid() {
		fail("the next run may use more than was set aside")
	}
	w.network.set(0, false)
	d.do("send")
	if !d.valid() {
		fail("a report has brought nothing new")
	}
	used := 20
	for range 3 {
		thrown := open("thrown")
		thrown.try("checkIn")
		for range 5 {
			if _, code := thrown.try("add", "module", "", "count", 5); code == "" {
				used += 5
			}
		}
		thrown.end()
		must(os.RemoveAll(filepath.Join(w.home, "thrown")))
	}
	if used != 30 { // 20 more are set aside for d
		fail("%d were used, and 20 can be used, of a quota of 50", used)
	}
	d.end()
}

func label(w *world) {
	for _, allowed := range []bool{false, true} {
		w.edit(catalog.ProjectEdit{DeviceLabels: &allowed})
		d := w.device("d", "label", "Tor 3, Süd 🙂")
		d.do("open")
		d.do("checkIn")
		d.do("checkIn") // the first one has told that a label is wanted
		d.end()
		if known := w.hasLabel("tor 3, süd 🙂"); known != allowed {
			fail("labels are allowed: %v, and the server has the label: %v", allowed, known)
		}
	}
}

func labelOfReporter(w *world) {
	d := w.checkedIn("d", "label", "gate-3")
	w.edit(catalog.ProjectEdit{DeviceLabels: new(true)})
	d.do("add", "module", "", "count", 3)
	d.do("send")
	d.do("start") // the background work sends the label in its next round
	for !w.hasLabel("gate-3") {
		d.await("renewed")
	}
	d.end()
}

// hasLabel says whether the server knows one device by a label, given in lower case.
func (w *world) hasLabel(label string) bool {
	var found []engine.DeviceView
	must(w.server.Edit(func(c *engine.Core) error {
		found, _ = c.FindDevices(&engine.DeviceFilter{Label: label}, 0, 2)
		return nil
	}))
	return len(found) == 1
}

func labelOfRefused(w *world) {
	yes := true
	w.edit(catalog.ProjectEdit{DeviceLabels: &yes})
	d := w.device("d", "label", "Tor 3, Süd 🙂", "product", "Unknown", "modules", "")
	d.do("open")
	d.refused("PRODUCT_MISMATCH", "checkIn")
	d.end()
	var labels []string
	must(w.server.Edit(func(c *engine.Core) error {
		p, _ := c.Edit.Current().Project(w.server.Project())
		for _, denial := range c.Records(engine.DenialRecords, p.Ordinal, uint32(c.Unix()/calendar.DaySeconds)) {
			labels = append(labels, c.RefusedLabel(denial.UUID))
		}
		return nil
	}))
	if len(labels) != 1 || labels[0] != "Tor 3, Süd 🙂" {
		fail("the server has denials of %q, want one with the label", labels)
	}
}

// everyModule: an item that names no modules allows all of them, as trials do.
func everyModule(w *world) {
	project, err := w.server.Import("1003", testserver.Item("open", "Reader", "scan", "1000"))
	must(err)
	d := w.device("d", "licenseKey", w.key(func(k *license.LicenseKey) { k.ProjectID = project }))
	d.do("open")
	d.do("checkIn")
	d.do("add", "module", "QR", "count", 1)
	d.do("add", "module", "", "count", 2)
	d.do("send")
	if uses, err := w.server.Uses("open"); err != nil || uses != 3 {
		fail("the server has counted %d, want 3; %v", uses, err)
	}
	d.end()
}

func unicode(w *world) {
	names := []string{"Zähler-計数"}
	w.edit(catalog.ProjectEdit{Validation: &catalog.Validation{Processes: names, Applications: names}})
	d := w.device("Größe 漢字 🙂", "validation", "Zähler-計数")
	d.do("open")
	d.do("checkIn")
	d.refused("NO_SUCH_MODULE", "add", "module", "Größe", "count", 1)
	d.do("add", "module", "QR", "count", 1)
	d.do("send")
	w.counted(1)
	d.end()
	d = w.device("other", "validation", "Zahler-計数")
	d.do("open")
	d.refused("VALIDATION_MISMATCH", "checkIn")
	d.end()
}

// otherVendor: a grant counts only if the license was signed with the vendor key of the application.
func otherVendor(w *world) {
	other, err := license.GenerateKey("Acme Inc", rand.Reader)
	must(err)
	text, err := other.Public().MarshalText()
	must(err)
	d := w.device("d", "vendorKey", string(text))
	d.do("open")
	if _, code := d.try("checkIn"); code != "UNKNOWN_VENDOR_KEY" && code != "NOT_GENUINE" {
		fail("a license of another vendor gave %q", code)
	}
	if d.valid() {
		fail("a license of another vendor is valid")
	}
	d.end()
}

func limits(w *world) {
	d := w.device("d")
	d.do("open")
	d.refused("NO_GRANT", "add", "module", "QR", "count", 1)
	d.do("checkIn")
	for _, count := range []int64{0, -1, 1<<30 + 1} {
		d.refused("BAD_COUNT", "add", "module", "QR", "count", count)
	}
	d.do("add", "module", "QR", "count", 1<<30)
	d.do("add", "module", "", "count", 1<<30)
	d.do("send")
	w.counted(2 << 30)
	all := []*device{d}
	for len(all) < cmp.Or(w.sdk.processes, 26) {
		next := w.device("d")
		next.do("open")
		all = append(all, next)
	}
	next := w.device("d")
	if w.sdk.processes > 0 && !w.sdk.phone {
		next.refused("TOO_MANY_PROCESSES", "open")
	} else if w.sdk.processes == 0 {
		next.do("open")
		next.do("close")
	}
	for _, d := range all {
		d.end()
	}
	next.do("open")
	next.end()
	d = w.device("e", "licenseKey", "muster1abc")
	d.refused("BAD_LICENSE_KEY", "open")
	d = w.device("e", "product", strings.Repeat("long", 100))
	d.refused("BAD_OPTION", "open")
	d = w.opened("e")
	d.do("close")
	d.refused("CLOSED", "add", "module", "QR", "count", 1)
	d.do("close") // a second time changes nothing
}
