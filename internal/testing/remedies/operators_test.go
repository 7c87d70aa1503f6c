package remedies

// Refusals and warnings about seats that an operator gets.

var (
	// freeCapSpent leaves the only seat with another device, after a first one was freed.
	freeCapSpent = all(another(works), freeOther, another(works))
	// freeRunning frees another device, which still runs and takes the seat again.
	freeRunning = all(freeOther, theOther(checkIn))
	// twoHolders are the application and another device. The application was silent longer.
	twoHolders    = all(works, wait(day), another(works))
	deviceLicense = handOut("device-license issue CODE --yes")
)

var freeingRows = []row{{
	name: "FreeCap is spent", given: freeCapSpent, try: freeOther,
	advice: remedies{"wait until": waitAsTold, "ask the vendor for a higher FreeCap": revise("FreeCap=2")},
}, {
	name: "FreeCap is zero", terms: "FreeCap=0", given: another(works), try: freeOther,
	advice: remedies{"allows 0; ask the vendor for a higher FreeCap": revise("FreeCap=1")},
}, {
	name:  "freeing a device license",
	given: another(handOut("device-license issue CODE --yes --last-day DAY+10")), try: freeOther,
	advice: remedies{"its seat is free after": all(waitAsTold, wait(day))}, then: works,
}, {
	name: "freeing no seat", terms: "FreeCap=2",
	given: all(works, release, another(works)), try: muster("device free-seat UUID ITEM"),
	advice: remedies{"list of the item's seats": all(shows("item seats ITEM", "OTHER"), freeOther)}, then: works,
}, {
	name: "removing a holder", given: another(works), try: muster("device remove OTHER"),
	advice: remedies{"free the seat first": freeOther, "or wait": waitAsTold},
}, {
	name: "removing a floating holder", terms: floating, given: freeCapSpent, try: muster("device remove OTHER"),
	advice: remedies{"wait until then": waitAsTold},
}, {
	name: "removing a device that scans", terms: scans, given: another(works), try: muster("device remove OTHER"),
	advice: remedies{"wait until then": waitAsTold},
}}

var limitRows = []row{{
	name: "surplus of a cap", terms: "Quota=2 FreeCap=0", given: twoHolders,
	try:    warned("project edit PROJECT --cap ITEM=1"),
	advice: remedies{"undo this change": edit("--cap ITEM=none"), "free other seats": freeOther}, then: works,
}, {
	name: "surplus of a reserve", terms: "Quota=2 FreeCap=0", given: all(twoHolders, labProject),
	try:    warned("project edit Lab --reserve ITEM=1"),
	advice: remedies{"undo this change": labReserves(0), "free other seats": freeOther}, then: works,
}, {
	name: "surplus of a revision", terms: "Quota=2 FreeCap=0", given: all(twoHolders, sendRevision("Quota=1")),
	try:    warned("import FILE --yes"),
	advice: remedies{"free other seats after the import": freeOther}, then: works,
}, {
	name: "surplus in the status", terms: "Quota=2 FreeCap=0",
	given: all(twoHolders, revise("Quota=1"), refused(checkIn)), try: warned("status"),
	advice: remedies{"lists the devices": all(shows("item seats ITEM", "UUID.*over the limit"), freeOther)},
}, {
	name: "reserve over the cap", terms: "Quota=3", given: edit("--cap ITEM=1"), try: edit("--reserve ITEM=2"),
	advice: remedies{"raise the cap": edit("--cap ITEM=2")},
}, {
	name: "reserves over the quota", given: all(labProject, labReserves(1)), try: edit("--reserve ITEM=1"),
	advice: remedies{"lower a reserve": labReserves(0), "get a larger quota": revise("Quota=2")},
}}

var deviceLicenseRows = []row{{
	name: "device license without a seat", given: another(works), try: deviceLicense,
	advice: remedies{"free one": freeRunning, "get a larger quota": revise("Quota=2")},
}, {
	name: "device license over a cap", terms: "Quota=3", given: all(edit("--cap ITEM=1"), another(works)),
	try:    deviceLicense,
	advice: remedies{"free one": freeOther, "raise the project's cap": edit("--cap ITEM=2")},
}, {
	name: "device license beside a reserve", given: all(labProject, labReserves(1)), try: deviceLicense,
	advice: remedies{"lower the reserves of other projects": labReserves(0)},
}, {
	name: "device license of a floating seat", terms: floating,
	try:    handOut("device-license issue CODE --yes --item ITEM"),
	advice: remedies{"ask the vendor for the term Borrow": revise("Borrow=7d")},
}, {
	name: "device license without borrowing", terms: floating + "Borrow=7d", given: edit("--borrowing=false"),
	try:    deviceLicense,
	advice: remedies{"allow it first": edit("--borrowing=true")},
}, {
	name: "device license of a blocked device", given: all(works, muster("device block UUID")), try: deviceLicense,
	advice: remedies{"unblock it first": muster("device unblock UUID")},
}}
