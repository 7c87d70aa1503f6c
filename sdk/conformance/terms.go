package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/license"
	"muster/sdk/testserver"
)

// third is a case for drivers of version 3, which know the terms of a license, waiting, borrowing and device licenses.
func third(run func(*world)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 3 {
			panic(cannot{errors.New("the driver is not of version 3")})
		}
		run(w)
	}
}

// answers holds some fields of an operation's answer against their values, which follow their names.
func (d *device) answers(op string, want ...any) {
	answer := d.do(op)
	for i := 0; i+1 < len(want); i += 2 {
		got := answer[want[i].(string)]
		if number, ok := got.(float64); ok {
			got = int64(number)
		}
		if fmt.Sprint(got) != fmt.Sprint(want[i+1]) {
			fail("%s answers %v, want %v: %v", op, answer, want[i], want[i+1])
		}
	}
}

// refusedSaying is refused, for an error whose text has to hold some words.
func (d *device) refusedSaying(want, words, op string, fields ...any) {
	answer, code := d.try(op, fields...)
	if text, _ := answer["text"].(string); code != want || !strings.Contains(text, words) {
		fail("%s gave %q: %q, want %s with %q", op, code, text, want, words)
	}
}

// reopen closes the client and opens the next one, with some other options.
func (d *device) reopen(options ...any) {
	d.do("close")
	d.do("open", options...)
}

// readLicense: an application reads its terms and what is left, also offline. [VAL-1]
func readLicense(w *world) {
	item := testserver.Item("pro", "Reader", "scan", "100",
		field("Edition", "pro"), field("Values", "Region=Süd, MaxCores=16"))
	d := w.device("d", append(w.licensed("1002", item), "edition", "pro")...)
	d.do("open")
	d.refused("NO_GRANT", "grant")
	d.answers("remaining", "remaining", -1)
	d.do("checkIn")
	d.answers("remaining", "remaining", 100, "left", -1)
	d.do("add", "module", "", "count", 7)
	d.answers("remaining", "remaining", 93)
	d.do("send")
	d.answers("remaining", "remaining", 93)
	w.network.set(0, true)
	d.do("add", "module", "", "count", 3)
	d.reopen()
	d.answers("remaining", "remaining", 90)
	d.answers("grant", "item", "1002/pro", "edition", "pro", "values", "MaxCores=16,Region=Süd",
		"updatesUntil", 0, "borrowFor", 0, "every", "", "borrowed", 0, "deviceLicense", 0)
	d.do("add", "module", "", "count", 95)
	d.answers("remaining", "remaining", 0)
	d.rest()

	w.network.set(0, false)
	d = w.checkedIn("desk", "product", "Desk", "modules", "")
	d.answers("grant", "item", "1001/seats", "edition", "", "values", "")
	d.answers("remaining", "remaining", -1)
	d.end()
}

// updatesUntil: a later release is refused by the server, and offline by the SDK. [OWN-1]
func updatesUntil(w *world) {
	options := w.licensed("1002", testserver.Item("own", "Reader", "scan", "100", field("UpdatesUntil", "2026-06-30")))
	d := w.checkedIn("d", append(options, "released", "2026-01-15")...)
	d.answers("grant", "updatesUntil", time.Date(2026, time.July, 1, 0, 0, 0, 0, time.UTC).Unix())
	w.network.set(0, true)
	d.do("add", "module", "", "count", 2)
	d.reopen("released", "2026-06-30")
	d.reason("")
	d.reopen("released", "2026-07-01")
	d.reason("UPDATES_ENDED")
	w.network.set(0, false)
	d.refused("UPDATES_ENDED", "checkIn")
	d.reopen("released", "2026-06-30")
	d.do("checkIn")
	d.do("send")
	if uses, err := w.server.Uses("own"); err != nil || uses != 2 {
		fail("the server has counted %d, want 2; %v", uses, err)
	}
	d.end()
}

// downgradedProof: an operator who sends the proof for older SDKs can't hide a term.
func downgradedProof(w *world) {
	options := w.licensed("1002", testserver.Item("own", "Reader", "scan", "100", field("Values", "MaxCores=4")))
	must(w.server.HideTerms("own"))
	d := w.device("d", options...)
	d.do("open")
	d.refused("NOT_GENUINE", "checkIn")
	if d.valid() {
		fail("valid with a proof that leaves out terms")
	}
	d.end()
}

// period: the quota starts again on the first of the month. [PER-1]
func period(w *world) {
	d := w.checkedIn("d", w.licensed("1002", testserver.Item("monthly", "Reader", "scan", "10",
		field("Every", "month"), field("Tolerance", "0")))...)
	d.answers("grant", "every", "month")
	d.do("add", "module", "", "count", 10)
	d.do("send")
	d.answers("remaining", "remaining", 0)
	d.refused("LIMIT_EXCEEDED", "checkIn")
	must(w.server.Step(31 * 24 * time.Hour))
	d.do("checkIn")
	d.answers("remaining", "remaining", 10)
	d.end()
}

func (w *world) nextMonth() time.Time {
	year, month, _ := w.server.Now().UTC().Date()
	return time.Date(year, month+1, 1, 0, 0, 0, 0, time.UTC)
}

// newPeriod: last month's figure is not shown, and the background work gets the new one. [SOLD-4]
func newPeriod(w *world) {
	options := w.licensed("1002", testserver.Item("monthly", "Reader", "scan", "10",
		field("Every", "month"), field("OfflineFor", "90d")))
	d := w.checkedIn("d", options...)
	d.do("add", "module", "", "count", 10)
	d.do("send")
	d.rest()
	step := time.Until(w.nextMonth()) + time.Hour
	must(w.server.Step(step))
	w.network.set(0, true)
	d = w.later(step, "d", options...)
	d.do("open")
	d.answers("remaining", "remaining", -1)
	w.network.set(0, false)
	d.do("start")
	until("the new quota is known", func() bool { return d.do("remaining")["remaining"] == 10.0 })
	d.end()
}

// causes: a refusal says what is in the way, and what helps. [SOLD-2]
func causes(w *world) {
	options := w.licensed("1002", testserver.Item("cad", "Cad", "concurrent-device", "10",
		field("OveruseBudget", "0"), field("Tolerance", "0")))
	key, err := license.ParseLicenseKey(options[1].(string))
	must(err)
	must(w.server.Cap(key.ProjectID, "cad", 1))
	w.checkedIn("holder", options...).rest()
	d := w.device("d", options...)
	d.do("open")
	d.refusedSaying("LIMIT_EXCEEDED", "the project has reached its cap of 1", "checkIn")
	d.do("wait", "seconds", 1)
	until("the time to wait is over", func() bool {
		_, code := d.try("waiting")
		return code != ""
	})
	d.refusedSaying("LIMIT_EXCEEDED", "its cap of 1", "waiting")
	d.rest()

	d = w.checkedIn("scanner", w.licensed("1003", testserver.Item("monthly", "Reader", "scan", "10",
		field("Every", "month"), field("Tolerance", "0")))...)
	d.do("add", "module", "", "count", 10)
	d.do("send")
	words := "quota is used up; the quota starts again on " + w.nextMonth().Format(time.DateOnly)
	d.refusedSaying("LIMIT_EXCEEDED", words, "checkIn")
	d.end()
}
