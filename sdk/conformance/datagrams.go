package main

import (
	"errors"
	"time"
)

// datagrams: with a license key that names no UDP address, reports go by datagram [FLEET-3].
func datagrams(w *world) {
	if !w.sdk.datagrams {
		panic(cannot{errors.New("the SDK sends no datagrams")})
	}
	d := w.device("d", "licenseKey", w.server.LicenseKey())
	d.do("open")
	d.do("checkIn")
	uses := uint64(0)
	report := func() {
		d.do("add", "module", "QR", "count", 1)
		d.do("send")
		uses++
	}
	until("a Ping is answered by datagram", func() bool { return w.server.Traffic().Answers > 0 })
	time.Sleep(100 * time.Millisecond) // the Pong is counted before it leaves
	before := w.server.Traffic()
	const reports = 5
	for range reports {
		report()
	}
	if after := w.server.Traffic(); after.Connections != before.Connections || after.Datagrams < before.Datagrams+reports {
		fail("%d reports took %d connections and %d datagrams",
			reports, after.Connections-before.Connections, after.Datagrams-before.Datagrams)
	}
	must(w.server.EndTickets()) // a datagram under the old ticket gets no answer
	report()
	w.counted(uses)
	d.end()
}
