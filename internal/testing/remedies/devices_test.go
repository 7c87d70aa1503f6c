package remedies

import (
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/license"
	"muster/protocol"
	"muster/server"
)

// Refusals that a device gets from a customer's own server.

var keyRows = []row{{
	name: "unknown project", code: protocol.NoSuchProject, given: useKeyFor("2001-gone", "2001"),
	advice: remedies{"ask the operator for a current license key": currentKey},
}, {
	name: "changed password", code: protocol.WrongPassword, given: newPassword,
	advice: remedies{"ask the operator for a current license key": currentKey},
}, {
	name: "no default project", code: protocol.NoDefaultProject, given: useKeyFor("", "2002"),
	advice: remedies{"ask the operator for a license key with a project": currentKey},
}, {
	name: "malformed project", code: protocol.BadProjectID, try: dial("?", "2001"),
	advice: remedies{"copy the license key again": currentKey}, then: works,
}, {
	name: "another organization", code: protocol.ProjectOfOther, given: labProject, try: dial("2001-lab", "2002"),
	advice: remedies{"copy the license key again": currentKey}, then: works,
}, {
	name: "no project", code: protocol.NoProjectGiven, try: dial("", ""),
	advice: remedies{"copy the license key again": currentKey}, then: works,
}}

var termRows = []row{{
	name: "modules", code: protocol.NothingFits, terms: "Modules=crop",
	use: client.Use{Modules: []string{"crop", "raw"}},
	advice: remedies{
		"ask for fewer modules":      askFor(client.Use{Modules: []string{"crop"}}),
		"import a license with them": buyAnother("Modules=crop,raw"),
	},
}, {
	name: "product", code: protocol.ProductMismatch, terms: "Product=VideoFix",
	advice: remedies{
		"have the operator import one": buyAnother(""),
		"use another project's key": all(
			sendAnother(""), muster("import FILE --new-project Lab"), handOut("key Lab")),
	},
	manual: remedies{
		"add such an item to the project": all(sendAnother(""), muster("import FILE"), edit("--items ITEM,1002/app")),
	},
}, {
	name: "version", code: protocol.VersionMismatch, terms: "Versions=1", use: client.Use{Version: 2},
	advice: remedies{
		"use a covered version":         askFor(client.Use{Version: 1}),
		"ask the vendor for an upgrade": revise("Versions=1,2"),
	},
}, {
	name: "no version", code: protocol.VersionMismatch, terms: "Versions=1", says: "passed no version",
	advice: remedies{"pass the version": askFor(client.Use{Version: 1})},
}, {
	name: "deployment", code: protocol.DeploymentMismatch,
	terms: "Deployment=desktop", use: client.Use{Deployment: "server"},
	advice: remedies{
		"use it as licensed":           askFor(client.Use{Deployment: "desktop"}),
		"ask the vendor for this type": revise("Deployment=server"),
	},
}, {
	name: "edition", code: protocol.EditionMismatch, terms: "Edition=home", use: client.Use{Edition: "pro"},
	advice: remedies{
		"use the licensed edition":    askFor(client.Use{Edition: "home"}),
		"ask the vendor for this one": revise("Edition=pro"),
	},
}, {
	name: "charge way", code: protocol.ChargeWayMismatch, use: client.Use{ChargeWay: license.Scan},
	advice: remedies{
		"leave the charge way open":    askFor(client.Use{}),
		"have the operator import one": buyAnother(scans),
	},
}, {
	name: "domain of the license", code: protocol.DomainMismatch,
	terms: "ChargeWay=domain Domains=example.com", use: pageAt("example.org"),
	advice: remedies{
		"use a licensed domain":     askFor(pageAt("example.com")),
		"the vendor to the license": revise("Domains=example.com,example.org"),
	},
}, {
	name: "expired", code: protocol.Expired, terms: "Expiry=DAY+1", given: all(works, wait(10*day)),
	advice: remedies{"import a renewed license file": revise("Expiry=DAY+365")},
}, {
	name: "network", code: protocol.Expired, terms: "Networks=192.0.2.0/24", says: "does not serve this network",
	advice: remedies{"import a renewed license file": revise("Networks=127.0.0.0/8")},
	manual: remedies{
		"check the item's networks": all(shows("item show ITEM", "192.0.2.0/24"), revise("Networks=127.0.0.0/8")),
	},
}, {
	name: "later start", code: protocol.NotYetEffective, terms: "Start=DAY+3",
	advice: remedies{
		"wait for its start date":           wait(3 * day),
		"ask the vendor for an earlier one": revise("Start=DAY+0"),
	},
}, {
	name: "revoked", code: protocol.InvalidItem, given: revise("Revoked=true"),
	advice: remedies{
		"look at the item's state, or ask the vendor": all(shows("item show ITEM", "revoked"), revise("Revoked=false")),
	},
}, {
	name: "revoked while it runs", code: protocol.SeatFreed, cause: protocol.CauseRevoked,
	given: all(works, revise("Revoked=true")), try: report(1),
	says:   "a new revision of the license has ended this grant",
	advice: remedies{"check in again, or ask the operator for another license": all(buyAnother(""), checkIn)},
}, {
	name: "dependency", code: protocol.RequirementMissing, terms: "DependsOn=1002/app",
	advice: remedies{"import the item it depends on": buyAnother("Product=Base")},
}, {
	name: "updates", code: protocol.UpdatesEnded, terms: "UpdatesUntil=2025-12-31",
	use: client.Use{Released: "2026-06-01"},
	advice: remedies{
		"use an earlier release":               askFor(client.Use{Released: "2025-12-31"}),
		"ask the vendor to extend the updates": revise("UpdatesUntil=2026-06-01"),
	},
}, {
	name: "no term Borrow", code: protocol.BorrowNotLicensed, terms: floating, try: borrow(day),
	advice: remedies{
		"stay in reach of the license server":         checkIn,
		"ask the vendor for a license that allows it": all(revise("Borrow=7d"), borrow(day)),
	},
	then: works,
}, {
	name: "long loan", code: protocol.BorrowTooLong, terms: floating + "Borrow=7d", try: borrow(10 * day),
	advice: remedies{"choose an earlier day": borrow(7 * day)}, then: works,
}, {
	name: "machines of a user", code: protocol.TooManyMachines, terms: "MachinesPerUser=1",
	given: all(restartWith(func(o *spool.Options) { o.User = "anna" }), laptopChecksIn),
	advice: remedies{
		"give the seat back on another machine": laptopReleases,
		"ask the operator to free it":           muster("device free-seat UUID ITEM"),
	},
}}

func pageAt(domain string) client.Use { return client.Use{Deployment: "browser", Validation: domain} }

var projectRows = []row{{
	name: "domain of the project", code: protocol.DomainMismatch,
	use: pageAt("example.org"), given: edit("--domain example.com"),
	advice: remedies{"the operator can add one to the project": edit("--domain example.com --domain example.org")},
}, {
	name: "application id", code: protocol.ValidationMismatch,
	use: client.Use{Deployment: "mobile", Validation: "com.acme.b"}, given: edit("--application com.acme.a"),
	advice: remedies{"add its id": edit("--application com.acme.a --application com.acme.b")},
}, {
	name: "process name", code: protocol.ValidationMismatch,
	use: client.Use{Deployment: "desktop", Validation: "editor"}, given: edit("--process viewer"),
	advice: remedies{"process name to the project": edit("--process viewer --process editor")},
}, {
	name: "blocked", code: protocol.ClientBlocked, given: all(works, muster("device block UUID")),
	manual: remedies{"muster device unblock UUID": muster("device unblock UUID")}, says: "ask the operator",
}, {
	name: "disabled", code: protocol.ProjectDisabled, given: edit("--disable"), says: "ask the operator",
	manual: remedies{"muster project edit PROJECT --enable": edit("--enable")},
}, {
	name: "borrowing forbidden", code: protocol.BorrowForbidden, terms: floating + "Borrow=7d",
	given: edit("--borrowing=false"), try: borrow(day), says: "ask the operator",
	manual: remedies{"muster project edit PROJECT --borrowing=true": edit("--borrowing=true")},
}, {
	name: "allow list", code: protocol.NotAllowed,
	given: edit("--device-labels --allow ben@*"), says: "ask the operator",
	manual: remedies{"muster device allow UUID PROJECT": muster("device allow UUID PROJECT")},
}, {
	name: "freed", code: protocol.SeatFreed, given: all(works, muster("device free-seat UUID ITEM")), try: report(1),
	advice: remedies{"check in again": checkIn},
}, {
	name: "freed for a successor", terms: "FreeCap=2",
	given: all(works, muster("device free-seat UUID ITEM"), another(works), refused(checkIn)), try: reason,
	advice: remedies{"ask the operator for a seat, and check in again": all(freeOther, checkIn)},
}, {
	name: "disk image", code: protocol.Clone, terms: "Quota=2",
	given: all(works, copyDevice, refused(times(5, theOther(works), works))),
	advice: remedies{
		"reset one copy's client state, then have the operator clear the device": all(
			theOther(deleteDirectory, works), muster("device clear-clone UUID")),
	},
	manual: remedies{"clear-clone --all": all(theOther(deleteDirectory, works), muster("device clear-clone --all"))},
}}

const slot = 3 * time.Minute

var quotaRows = []row{{
	name: "device seats", code: protocol.LimitExceeded, cause: protocol.CauseSeats,
	given: all(another(works), wait(61*day)), says: "all seats are taken",
	advice: remedies{
		"wait for a seat":              wait(305 * day),
		"have the operator free seats": freeOther,
		"get a larger quota":           revise("Quota=2"),
	},
	manual: remedies{
		"muster item free-seats ITEM --unused-days 60": muster("item free-seats ITEM --unused-days 60"),
		"add `--block`": all(muster("device free-seat OTHER ITEM --block"), refused(theOther(checkIn))),
	},
}, {
	name: "floating seats", code: protocol.LimitExceeded, cause: protocol.CauseSeats, terms: floating,
	given: another(works), says: "all seats are taken",
	advice: remedies{
		"wait for a seat":              waitForSeat(theOther(release)),
		"have the operator free seats": freeRunning,
		"get a larger quota":           revise("Quota=2"),
	},
}, {
	name: "floating seats beyond FreeCap", code: protocol.LimitExceeded, terms: floating, given: freeCapSpent,
	manual: remedies{"it is free when its grant ends": all(freeOther, refused(theOther(checkIn)), wait(2*slot))},
}, {
	name: "no seat to borrow", code: protocol.LimitExceeded, terms: floating + "Borrow=7d",
	given: another(works), try: borrow(day),
	advice: remedies{"have the operator free seats": freeRunning},
}, {
	name: "seats of another project", code: protocol.LimitExceeded, terms: floating,
	given:  all(labProject, another(handOut("key Lab"), works)),
	advice: remedies{"have the operator free seats": freeRunning},
	manual: remedies{
		"--cap ITEM=": all(muster("project edit Lab --cap ITEM=0"), refused(theOther(checkIn)), wait(2*slot)),
	},
}, {
	name: "scans", code: protocol.LimitExceeded, cause: protocol.CauseQuota, terms: scans,
	given: another(checkIn, report(10)), says: "quota is used up",
	advice: remedies{"get a larger quota": revise("Quota=20")},
	manual: remedies{"muster device reject-use": muster("device reject-use OTHER --from DAY+0 --reason test")},
}, {
	name: "scans of a month", code: protocol.LimitExceeded, terms: scans + "Every=month",
	given:  all(checkIn, report(10)),
	advice: remedies{"wait until then": waitAsTold, "get a larger quota": revise("Quota=20")},
}, {
	name: "set aside", code: protocol.LimitExceeded, cause: protocol.CauseSetAside, terms: scans + "Credit=10",
	given: another(checkIn), says: "is set aside for other devices",
	advice: remedies{"get a larger quota": revise("Quota=20")},
	manual: remedies{"a larger quota, with a smaller `Credit`": all(revise("Quota=20 Credit=2"), another(works))},
}, {
	name: "a cap", code: protocol.LimitExceeded, cause: protocol.CauseCap, terms: "Quota=3",
	given: all(edit("--cap ITEM=1"), another(works)), says: "its cap of 1",
	advice: remedies{"raise the cap": edit("--cap ITEM=2")},
}, {
	name: "a reserve", code: protocol.LimitExceeded, cause: protocol.CauseReserve, terms: "Quota=2",
	given: all(labProject, labReserves(2)), says: "reserved for other projects",
	advice: remedies{"lower their unused reserve of 2": labReserves(1)},
}, {
	name: "waiters", code: protocol.LimitExceeded, cause: protocol.CauseWaiters, terms: instances + "Quota=2",
	use: onServer(1), given: all(another(works), waiterComes(2)), says: "kept for devices that wait",
	advice: remedies{"wait for a seat": waitForSeat(waiterLeaves), "try again later": all(waiterLeaves, wait(slot))},
}, {
	name: "idle", code: protocol.LimitExceeded, cause: protocol.CauseIdle, terms: floating,
	given:  all(edit("--idle 10m"), checkIn, times(4, wait(slot), checkIn), waiterComes(0)),
	says:   "not used for 10 minutes",
	advice: remedies{"wait for a seat": waitForSeat(waiterLeaves), "try again later": all(waiterLeaves, wait(slot))},
}, {
	name: "loans", code: protocol.LimitExceeded, cause: protocol.CauseLoans,
	terms: "ChargeWay=concurrent-device OveruseBudget=1000 Borrow=7d",
	given: another(borrow(day)), try: borrow(day), says: "no more seats can be borrowed",
	advice: remedies{
		"work without borrowing":                     checkIn,
		"try again when a borrowed seat is returned": all(theOther(release), borrow(day)),
	},
	then: works,
}, {
	name: "instances over the quota", code: protocol.MoreThanQuota, terms: instances, use: onServer(2),
	advice: remedies{"ask for fewer instances": askFor(onServer(1)), "raise the quota": revise("Quota=2")},
}, {
	name: "instances over a cap", code: protocol.MoreThanQuota, terms: instances + "Quota=3", use: onServer(2),
	given:  edit("--cap ITEM=1"),
	advice: remedies{"ask for fewer instances": askFor(onServer(1)), "raise the cap": edit("--cap ITEM=2")},
}, {
	name: "instances in a reserve", code: protocol.MoreThanQuota, terms: instances + "Quota=3",
	use: onServer(2), given: all(labProject, labReserves(2)),
	advice: remedies{"ask for fewer instances": askFor(onServer(1)), "lower their unused reserve of 2": labReserves(1)},
}, {
	name: "release beyond FreeCap", code: protocol.LimitExceeded, given: freeCapSpent, try: theOther(release),
	advice: remedies{
		"have the operator free it later":          all(wait(30*day), freeOther),
		"as soon as the vendor has raised FreeCap": all(revise("FreeCap=2"), freeOther),
	},
	then: works,
}}

func onServer(instances uint32) client.Use {
	return client.Use{Deployment: "server", Instances: instances}
}

var serverRows = []row{{
	name: "full disk", code: protocol.NotServing, given: freeSpace(1 << 30), try: checkInBriefly,
	advice: remedies{"out of disk space; try again in a minute, then ask the operator": freeSpace(1 << 41)},
	then:   works,
}, {
	name: "full device table", terms: "Quota=5", given: all(devicesMax(1), another(works)),
	try: checkInBriefly, says: "busy",
	manual: remedies{"raise `devices-max`": devicesMax(100)}, then: works,
}, {
	name: "new devices of a day", terms: "Quota=5", given: all(edit("--new-devices 1"), another(works)),
	try: checkInBriefly, says: "busy",
	advice: remedies{"try again later": wait(day)},
	manual: remedies{"--new-devices": edit("--new-devices 2")}, then: works,
}}

func devicesMax(n uint32) step { return restartServer(func(c *server.Config) { c.DevicesMax = n }) }

func freeSpace(bytes uint64) step {
	return restartServer(func(c *server.Config) {
		c.DiskFloor, c.Free = 1<<40, func() (uint64, error) { return bytes, nil }
	})
}
