// Package judge tests the promises that hold under every license, [SOLD-1] to [SOLD-6], [SEAT-1] to [SEAT-4],
// [SEAT-6], [MOD-1] to [MOD-3], [INST-4] and [APP-11], from the outside.
//
// The model of package sim repeats the engine's rules, so it agrees with a wrong rule. The judge knows only what was
// sold and what applications did. From that it computes the least and the most that can be in use. A grant is wrong
// if even the least leaves no room, and a refusal is wrong if even the most does. It shares no rule with the product.
//
// Its world has the real engine behind the real admin API, and programs on the Go SDK that share their device's
// directory. Messages are encoded and decoded. The clock, the disks and the network are simulated.
//
//	go test ./server/judge                       some seconds of seeds, and the scenarios in testdata
//	go test ./server/judge -seeds 10000          also demands that all pairs of terms and events were met
//	go test ./server/judge -seed 1234 -seeds 1
//
// A seed draws a scenario. One that breaks a promise is shrunk and printed; save it in testdata to keep it.
//
// # Scenarios
//
// A line is an event and its arguments, and # begins a comment. Time begins on 2027-03-20, at noon.
//
//	item a ChargeWay=scan Quota=20 …   an item of the license; all items come first
//	start d1 cad [INSTANCES]           so do use, check-in, borrow, wait, release and stop: see programs_test.go
//	pass 36h
//	revise a Quota=40 Every=           the next revision; an empty value removes a term
//
// The table in events_test.go has all events. Devices d1 to d3 are in project P, d4 and d5 in Q, and both projects have
// all items. The programs cad and job ask for the same use; viewer is a later version with another module; base
// asks for no module, and states no day of release. u1 to u3 are the machines of one user in project P; u0 names that
// user for the operator. The event move changes the project.
//
// # Lives of buyers
//
// TestLives holds [SALE-1] to [SALE-5], [SALE-8] and [SALE-9] against what was paid. A shop, the real activation server
// with its database, a host and the buyers' programs share the simulated clock. Buyers pay, fail to pay, cancel, get
// refunds, buy a plug-in, change their article and their PC, and go offline. A company pays its arrears. The vendor edits
// articles, and the mail server fails for days. The shop's messages come late, twice and out of order, and either server
// is restored from a backup. Each start of a program is judged, and each mail.
//
//	go test ./server/judge -run TestLives -lives 1000   also demands that all events were met
//
// After a restore, people do what the manual says. The shop sends its messages again, the staff confirm renewals by
// months, and a buyer frees his old PC again.
package judge
