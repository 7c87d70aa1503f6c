package remedies

import "muster/protocol"

// Refusals about hosted seats that a buyer or the vendor's staff get.

var hostedRows = []row{{
	name: "buyer without a seat", hosted: true, code: protocol.LimitExceeded, given: another(start), try: start,
	advice: remedies{"free a device at http": buyerFrees},
}, {
	name: "buyer beyond FreeCap", hosted: true, given: buyersCapSpent, try: buyerFrees,
	advice: remedies{"wait until": all(waitAsTold, buyerFrees), "ask your vendor": staffFree}, then: start,
}, {
	name: "buyer with a FreeCap of zero", hosted: true, terms: "FreeCap=0", given: another(start), try: buyerFrees,
	advice: remedies{"days; ask your vendor": staffFree}, then: start,
}, {
	name: "buyer releases beyond FreeCap", hosted: true, code: protocol.LimitExceeded,
	given: buyersCapSpent, try: theOther(release),
	advice: remedies{"ask the vendor to free it": staffFree}, then: start,
}, {
	name: "buyer frees twice", hosted: true, given: all(another(start), buyerFrees), try: buyerFrees,
	advice: remedies{"it may have been freed already": start}, then: works,
}, {
	name: "buyer's device was freed", hosted: true, terms: "FreeCap=2",
	given: all(start, theOther(buyerFrees), another(start), refused(checkIn)), try: reason,
	advice: remedies{"free a device at http": all(buyerFrees, checkIn)},
}, {
	name: "replaced code", hosted: true, given: all(start, staff("license new-code LICENSE"), delivered),
	advice: remedies{"a newer one, which the buyer gets from the vendor": all(currentCode, start)},
}, {
	name: "staff see a surplus", hosted: true, terms: "Quota=2", try: staffNoted("license use LICENSE"),
	given: all(start, wait(day), another(start), staff("license change LICENSE --term Quota=1"), delivered,
		refused(checkIn)),
	advice: remedies{"free another seat": staffFree},
}, {
	name: "staff with a locked key", hosted: true, try: staffFree,
	given:  all(buyersCapSpent, lockKey),
	advice: remedies{"muster-vendor signer unlock": staff("signer unlock --passphrase-file PASSPHRASE")},
	then:   all(staffFree, start),
}, {
	name: "staff with a rotated key", hosted: true, given: all(buyersCapSpent, rotateKey), try: staffFree,
	advice: remedies{"try again in a minute": all(delivered, staffFree)}, then: start,
}}

var buyersCapSpent = all(another(start), buyerFrees, another(start))
