package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/sdk/testserver"
)

// oneSeat imports an item with one floating seat, and returns the options of a device for it.
func (w *world) oneSeat(more ...license.Field) []any {
	more = append(more, field("OveruseBudget", "0"), field("Tolerance", "0"))
	return w.licensed("1002", testserver.Item("cad", "Cad", "concurrent-device", "1", more...))
}

// until waits for something to happen.
func until(what string, happened func() bool) {
	for began := time.Now(); !happened(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > eventsMax {
			fail("this did not happen within %v: %s", eventsMax, what)
		}
	}
}

// queued opens a client that waits for a seat, and returns when it is at a position.
func (w *world) queued(directory string, position int, options ...any) *device {
	d := w.device(directory, options...)
	d.do("open")
	d.do("wait", "seconds", 600)
	d.awaitPosition(position)
	return d
}

func (d *device) awaitPosition(position int) {
	until(fmt.Sprint("a waiter is told position ", position), func() bool {
		return strings.HasSuffix(fmt.Sprint(",", d.do("waiting")["positions"]), fmt.Sprint(",", position))
	})
}

func (d *device) awaitSeat() {
	until("a waiter gets the seat", func() bool { return d.do("waiting")["granted"] == 1.0 })
	d.reason("")
}

func (w *world) awaitWaiters(n int) {
	until(fmt.Sprint("the server knows ", n, " waiters"), func() bool {
		known, err := w.server.Waiters("cad")
		must(err)
		return known == n
	})
}

// waitInOrder: first come, first served, although one waiter is killed, and the last one is the first to find the
// server again after its restart. [WAIT-1]
func waitInOrder(w *world) {
	options := w.oneSeat()
	holder := w.checkedIn("holder", options...)
	first, killed := w.queued("first", 1, options...), w.queued("killed", 2, options...)
	last := w.queued("last", 3, options...)
	killed.kill()
	killed.wait()
	first.suspend()
	w.network.set(0, true)
	must(w.server.Restart())
	w.awaitWaiters(0)
	must(w.server.Step(7 * time.Second)) // in two steps, so that only the killed one is silent for 15 seconds
	w.network.set(0, false)
	w.awaitWaiters(1)
	first.resume()
	w.awaitWaiters(2)
	must(w.server.Step(8 * time.Second))
	holder.do("release")
	first.awaitSeat()
	first.answers("waiting", "positions", "1")
	last.answers("waiting", "granted", 0)
	first.do("release")
	last.awaitSeat()
	for _, d := range []*device{holder, first, last} {
		d.end()
	}
}

// waitEnds: a wait ends with its time, and with its client.
func waitEnds(w *world) {
	options := w.oneSeat()
	w.checkedIn("holder", options...).rest()
	d := w.device("d", options...)
	d.do("open")
	d.refusedSaying("LIMIT_EXCEEDED", sentences.SeatsTaken, "checkIn")
	d.do("wait", "seconds", 1)
	until("the time to wait is over", func() bool { _, code := d.try("waiting"); return code != "" })
	d.refusedSaying("LIMIT_EXCEEDED", "position 1", "waiting")
	d.do("wait", "seconds", 600)
	d.awaitPosition(1)
	d.reason("NO_GRANT") // other calls go on meanwhile
	d.end()
}

// borrow: a seat lasts offline, for all processes of the directory, until it is returned. [BORROW-1]
func borrow(w *world) {
	const day = 24 * time.Hour
	options, end := w.oneSeat(field("Borrow", "14d")), time.Now().Add(week).Unix()
	d := w.checkedIn("d", options...)
	d.answers("grant", "borrowFor", int64(2*week/time.Second), "borrowed", 0)
	beside := d
	if w.sdk.processes != 1 {
		beside = w.checkedIn("d", options...)
	}
	d.do("borrow", "until", end)
	d.refused("BORROW_TOO_LONG", "borrow", "until", time.Now().Add(20*day).Unix())
	d.answers("grant", "borrowed", 1, "activeUntil", end)
	beside.awaitBorrowed(true)
	d.rest()

	w.network.set(0, true)
	d = w.later(6*day, "d", options...)
	d.do("open")
	d.reason("")
	d.end()
	w.network.set(0, false)
	must(w.server.Step(6 * day))
	other := w.device("other", options...)
	other.do("open")
	other.refused("LIMIT_EXCEEDED", "checkIn")
	d = w.later(6*day+time.Minute, "d", options...)
	d.do("open")
	if w.sdk.processes != 1 {
		beside.suspend() // a client that renews by itself would take the seat again at once
	}
	d.do("release")
	d.reopen()
	d.reason("NO_GRANT")
	other.do("checkIn")
	if w.sdk.processes != 1 {
		beside.resume()
		beside.awaitBorrowed(false)
	}
	other.reopen("licenseKey", w.key(), "product", "Kiosk", "directory", w.home+"/kiosk")
	other.refused("BORROW_NOT_LICENSED", "borrow", "until", time.Now().Add(week).Unix())
	other.end()
	d.end()
}

// awaitBorrowed waits until a process has seen what another one of its directory did.
func (d *device) awaitBorrowed(want bool) {
	until(fmt.Sprint("another process of the directory sees borrowed = ", want), func() bool {
		valid := d.valid()
		answer, _ := d.try("grant")
		return (valid && answer["borrowed"] == 1.0) == want
	})
}

// jobsShareSeat: the last program that runs gives the seat back, and no stored grant outlasts that. [SOLD-6]
func jobsShareSeat(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	options := w.oneSeat(field("Versions", "3, 4"))
	short, long := w.checkedIn("d", options...), w.checkedIn("d", options...)
	killed := w.checkedIn("d", append(options, "version", 4)...)
	other := w.device("other", options...)
	other.do("open")
	short.do("release")
	short.reason("NO_GRANT")
	long.reason("")
	long.do("release")
	killed.reason("")
	other.refused("LIMIT_EXCEEDED", "checkIn")

	long.do("checkIn")
	killed.kill()
	killed.wait()
	long.do("release")
	other.do("checkIn")
	w.network.set(0, true)
	for _, version := range []int{3, 4} {
		short.reopen("version", version)
		short.reason("NO_GRANT")
	}
}

// loanOfTwoVersions: only the borrower returns the seat, and then for all programs. [SOLD-6]
func loanOfTwoVersions(w *world) {
	options := w.oneSeat(field("Borrow", "14d"), field("Versions", "3, 4"))
	d, other := w.checkedIn("d", options...), w.device("other", options...)
	other.do("open")
	d.do("borrow", "until", time.Now().Add(week).Unix())
	for range 2 {
		d.reopen("version", 4)
		d.do("checkIn")
		d.reopen("version", 3)
		d.do("checkIn")
		d.reopen("version", 4)
		d.do("release")
		d.reopen()
		d.reason("NO_GRANT")
		other.refused("LIMIT_EXCEEDED", "checkIn")
	}
	d.do("checkIn")
	d.answers("grant", "borrowed", 1)
	d.reopen("version", 3)
	d.reason("")
	d.do("release")
	other.do("checkIn")
	d.reopen("version", 4)
	d.reason("NO_GRANT")
}

// loanBesideItem: a check-in keeps the borrowed seat, although another item comes first. [BORROW-1]
func loanBesideItem(w *world) {
	options := w.licensed("1002", testserver.Item("a", "Cad", "concurrent-device", "1"),
		testserver.Item("b", "Cad", "concurrent-device", "1", field("Borrow", "14d")))
	d, end := w.checkedIn("d", options...), time.Now().Add(week).Unix()
	d.answers("grant", "item", "1002/a")
	d.do("borrow", "until", end)
	d.do("checkIn")
	w.network.set(0, true)
	d.reopen()
	d.answers("grant", "item", "1002/b", "borrowed", 1, "activeUntil", end)
	d.end()
}

// grantOutlastsRelease: the seat has stayed with another program, so the next program can work offline. [SOLD-6]
func grantOutlastsRelease(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	options := w.oneSeat()
	stays, leaves := w.device("d", options...), w.device("d", options...)
	for _, d := range []*device{stays, leaves} {
		d.do("open")
		d.do("checkIn")
	}
	leaves.do("release")
	leaves.end()
	w.network.set(0, true)
	beside := w.device("d", options...)
	beside.do("open")
	beside.reason("")
	beside.end()
	stays.end()
	after := w.device("d", options...)
	after.do("open")
	after.reason("")

	w.network.set(0, false)
	after.do("release")
	after.end()
	last := w.device("d", options...)
	last.do("open")
	last.reason("NO_GRANT")
}
