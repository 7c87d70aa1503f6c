// Command conformance holds SDKs of muster against a real license server.
//
//	go run ./sdk/conformance --driver 'python3 driver.py'   an SDK of yours
//	go run ./sdk/conformance                                those of this repository
//	make conformance-released                               those of the last release
//
// A driver is a small program over an SDK. It reads JSON objects from its standard input,
// one a line, does what "op" says, and answers each with an object on a line:
//
//	{"op": "sdk"}                        {"name": "Python", "processes": 0}
//	{"op": "open", "directory": …}       {}
//	{"op": "checkIn"}                    {"error": "LIMIT_EXCEEDED", "item": "1001/seats", "text": "…"}
//	{"op": "valid"}                      {"valid": 1}
//	{"op": "add", "module": "QR", "count": 3}
//	{"op": "send"}, {"op": "release"}
//	{"op": "close"}                      without sending
//
// Values are strings and whole numbers. "processes" is how many processes may share a
// directory, 0 for any number. "open" has directory, licenseKey, vendorKey, product, version, modules (names
// with commas between), chargeWay, edition, deployment, validation, instances and label; empty ones
// are left out. "error" is a code's name in muster.h, or its number. When the standard input
// ends, the driver ends. The suite also ends it by kill -9.
//
// A driver for phones answers "phone": 1 and "processes": 1 to "sdk". It gets no second process in a directory, and
// the case of another machine is absent.
//
// A driver that answers "datagrams": 1 to "sdk" has to send its reports as datagrams where they get through.
//
// A driver that answers "version": 2 to "sdk" knows more. For other drivers, the cases of features.go are absent.
//
//	{"op": "valid"}                      {"valid": 0, "reason": "CREDIT_USED"}
//	{"op": "start"}                      starts the background work
//	{"op": "events"}                     {"events": "renewed,used-up"}: the kinds since it was last asked
//	{"op": "addCode", "module": "QR", "code": "4711"}    {"counted": 1}
//	{"op": "adder", "module": "QR", "count": 1000}       adds 1 so often through an adder, and closes it
//
// A driver of "version": 3 also knows the terms of a license, waiting, borrowing and device licenses. For other
// drivers, the cases of terms.go, revisions.go, seats.go and alone.go are absent. Its "open" may have "released", a day
// such as "2027-03-01". Times are unix seconds.
//
//	{"op": "grant"}                      {"item": "1002/cad", "edition": "pro", "values": "MaxCores=16,Region=EU",
//	                                      "activeUntil": 1798761600, "updatesUntil": 0, "borrowFor": 1209600,
//	                                      "every": "month", "borrowed": 0, "deviceLicense": 0}
//	{"op": "remaining"}                  {"remaining": 93, "left": 5}: each is -1 where the SDK has no figure
//	{"op": "borrow", "until": 1798761600}
//	{"op": "wait", "seconds": 60}        {} at once: a check-in that waits for a seat begins in the background
//	{"op": "waiting"}                    {"positions": "2,1", "granted": 0}, or the error with which it has ended
//	{"op": "deviceCode", "directory": …, "product": …}    {"code": "…"}, without a client
//	{"op": "ownCode"}                    {"code": "…"}, of the open client
//
// "values" are sorted by name. A term that the license lacks is 0 or "". "updatesUntil" is the first second after
// the last day, and "borrowFor" is in seconds. Without a grant, "grant" answers the error NO_GRANT. "positions"
// are all that the callback got since "wait". "close" ends the wait.
//
// "licenseKey" may be a device license. "open" fails only if its text can't be read, with BAD_LICENSE_KEY. If the
// license does not hold, "checkIn" fails and "valid" has the same reason: COPIED, GRANT_OVER, UPDATES_ENDED, or
// NOT_GENUINE. "send" does nothing. "release" and "borrow" fail with BAD_OPTION.
//
// A driver of "version": 4 also starts the SDK in one call. For other drivers, the cases of started.go are absent. Its
// answer to "valid" has the reason's "text".
//
//	{"op": "launch", "directory": …}     {}: starts as an application does, and listens for events
//	{"op": "heard"}                      {"events": "ended: TEXT|queued 2: TEXT"}: those since it was last asked
//	{"op": "hold", "module": "QR", "count": 100}    adds to an adder that stays open, and writes once an hour
//	{"op": "handled"}                    {"signals": 2}: how many the application's own handler got
//	{"op": "throw"}                      no answer: an exception that nothing catches
//	{"op": "close"}                      {"threads": 0}: how many that the SDK has started for the client are left
//
// "launch" has the fields of "open". It may have "waitForSeat", in seconds. With "handles": 1, the driver first sets a
// handler for SIGTERM and SIGINT that only counts. At the end of its input, the driver ends as an application does.
// The problems of a launched client go to the standard error, except on phones.
//
// A driver of "version": 5 also takes activation codes. For other drivers, the cases of hosted.go are absent. Its
// "launch" may have "portal", the address of the customers' portal. "licenseKey" is then any pasted text, or empty.
// The error BAD_CODE has that name. The "text" of an error, and of a reason, has what happened and the remedy.
//
//	{"op": "launch", "portal": "http://…", "licenseKey": "Your code: 7KQ2M-…", "directory": …}
//
// A driver of "version": 6 also names users. For other drivers, the cases of users.go are absent. Its "open" and
// "launch" may have "user". A wrong name fails with BAD_OPTION.
//
// A driver of "version": 7 takes an empty "directory" in "launch" for the SDK's default one, which is below
// $XDG_STATE_HOME. For other drivers, the cases whose names begin with "defaults" are absent.
//
// A driver of "version": 8 knows no further operation, but may "launch" again after "close". For other drivers, the
// cases of edges.go and the home lives are absent.
//
// A driver that answers "features": 1 to "sdk" also holds features. For other drivers, most cases of modules.go are
// absent. Its "launch" may have "keepSeat": 1. The operations of a feature act on the module's newest open one.
//
//	{"op": "feature", "module": "CFD"}         {}: opens one
//	{"op": "featureValid", "module": "CFD"}    as "valid"
//	{"op": "featureAdd", "module": "CFD", "count": 3}
//	{"op": "closeFeature", "module": "CFD"}
//	{"op": "end"}                              closes the launched client as an application does, with sending
//	{"op": "exit"}                             no answer: the language's usual call to end the process with status 0
//
// Each case is one life of a device, against a server that was started for it. Network lives (lives.go) and home lives
// (homelives.go) are random ones, each made from its seed.
package main
