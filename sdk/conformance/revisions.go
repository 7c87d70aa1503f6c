package main

import (
	"time"

	"muster/license"
	"muster/sdk/testserver"
)

// withCores is an item whose id is its charge way.
func withCores(way, cores string, more ...license.Field) []license.Field {
	return testserver.Item(way, "Cad", way, "1000", append(more, field("Values", "MaxCores="+cores))...)
}

func (w *world) countedOf(item string, want uint64) {
	got, err := w.server.Uses(item)
	if err != nil || got != want {
		fail("the server has counted %d of %s, want %d; %v", got, item, want, err)
	}
}

// revisionArrives: a report brings the new terms, for all processes and for the next run. [SOLD-4]
func revisionArrives(w *world) {
	reviseAtWork(w, "1002", "device-yearly")
	reviseAtWork(w, "1003", "scan", field("Credit", "20"))
	w.countedOf("scan", 3)
}

func reviseAtWork(w *world, id, way string, more ...license.Field) {
	options := w.licensed(id, withCores(way, "16", more...))
	d := w.checkedIn(id, options...)
	beside := d
	if w.sdk.processes != 1 {
		beside = w.checkedIn(id, options...)
	}
	d.do("start")
	d.do("send")
	d.events()
	must(w.server.Revise(id, 2, withCores(way, "64", more...)))
	d.do("add", "module", "", "count", 3)
	d.do("send")
	d.await("renewed")
	d.answers("grant", "values", "MaxCores=64")
	beside.do("send")
	beside.answers("grant", "values", "MaxCores=64")
	beside.reason("")
	w.network.set(0, true)
	d.reopen()
	d.answers("grant", "values", "MaxCores=64")
	w.network.set(0, false)
	d.rest()
}

// revisionWithoutReports: the background work asks after a day, although the grant lasts for months. [SOLD-4]
func revisionWithoutReports(w *world) {
	options := w.licensed("1002", withCores("device-yearly", "16"))
	w.checkedIn("d", options...).rest()
	must(w.server.Revise("1002", 2, withCores("device-yearly", "64")))
	must(w.server.Step(25 * time.Hour))
	d := w.later(25*time.Hour, "d", options...)
	d.do("open")
	d.do("start")
	until("the new values arrive", func() bool { return d.do("grant")["values"] == "MaxCores=64" })
	d.end()
}

// revocation: the grant ends with the next report or check-in, also for the next run. [SOLD-4]
func revocation(w *world) {
	options := w.licensed("1002", withCores("scan", "16"), withCores("device-yearly", "16"))
	reports := w.checkedIn("reports", append(options, "chargeWay", "scan")...)
	asks := w.checkedIn("asks", append(options, "chargeWay", "device-yearly")...)
	reports.do("start")
	asks.do("start")
	revoked := field("Revoked", "true")
	must(w.server.Revise("1002", 2, withCores("scan", "16", revoked), withCores("device-yearly", "16", revoked)))
	reports.do("add", "module", "", "count", 3)
	reports.try("send") // SDKs may pass the refusal on
	w.countedOf("scan", 3)
	asks.refused("INVALID_ITEM", "checkIn")
	w.network.set(0, true)
	for _, d := range []*device{reports, asks} {
		d.await("ended")
		d.reason("NO_GRANT")
		d.reopen()
		d.reason("NO_GRANT")
		d.end()
	}
}
