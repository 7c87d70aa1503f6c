package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/activation/signer"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/license/issue"
	"muster/sdk/testserver"
)

// The cases of this file are about add-ons, token pools and features, and about the seats at a program's end.

// withFeatures is a case for drivers that know features.
func withFeatures(run func(*world)) func(*world) {
	return func(w *world) {
		if !w.sdk.features {
			panic(cannot{errors.New("the driver has no features")})
		}
		run(w)
	}
}

// drawnUUID is a case in which seats come back automatically. That needs a client UUID that the directory has drawn.
func drawnUUID(run func(*world)) func(*world) {
	return withFeatures(func(w *world) {
		if w.sdk.name == "Android" {
			panic(cannot{errors.New("an app has a hard-bound client UUID, and so keeps its seats")})
		}
		run(w)
	})
}

// moduleSeats is a strict floating item with some modules.
func moduleSeats(id, quota, modules string, more ...license.Field) []license.Field {
	return cadItem(id, "concurrent-device", quota, append(more, field("Modules", modules), field("OveruseBudget", "0"))...)
}

func addOnOfBase(id, modules string) []license.Field {
	return moduleSeats(id, "1", modules, field("DependsOn", "base"))
}

// baseWithAddOns has two seats of the base, and one of each add-on.
func (w *world) baseWithAddOns() []any {
	return w.licensed("1002", moduleSeats("base", "2", "none, Sketch"), addOnOfBase("cfd", "CFD"), addOnOfBase("fea", "FEA"))
}

func (w *world) tokenPool(quota, tokens string) []any {
	return w.licensed("1002",
		cadItem("pool", "concurrent-instance", quota, field("Tokens", tokens), field("Borrow", "14d")))
}

// taken checks how many seats or tokens of some items are held. It takes each item's id, and then its number.
func (w *world) taken(want ...any) {
	for i := 0; i+1 < len(want); i += 2 {
		got, err := w.server.Seats(want[i].(string))
		must(err)
		if got != uint64(want[i+1].(int)) {
			fail("of the item %s, %d are taken; want %v", want[i], got, want)
		}
	}
}

func (d *device) opens(modules ...string) {
	for _, module := range modules {
		d.do("feature", "module", module)
	}
}

func (d *device) closes(module string) { d.do("closeFeature", "module", module) }

// holds checks that the features of some modules are valid.
func (d *device) holds(modules ...string) {
	for _, module := range modules {
		if answer := d.do("featureValid", "module", module); answer["valid"] != 1.0 {
			fail("the feature %s is not valid: %v", module, answer)
		}
	}
}

// featuresOfAddOns: each takes the seat of its module, and the last block of a module gives it back. [MOD-2]
func featuresOfAddOns(w *world) {
	options := w.baseWithAddOns()
	d, other := w.launched("d", options...), w.launched("other", options...)
	d.opens("CFD", "FEA", "CFD", "Sketch")
	w.taken("base", 2, "cfd", 1, "fea", 1)
	other.refused("LIMIT_EXCEEDED", "feature", "module", "CFD")
	d.do("featureAdd", "module", "CFD", "count", 3)
	d.closes("CFD")
	d.closes("Sketch")
	d.holds("CFD", "FEA")
	w.taken("base", 2, "cfd", 1, "fea", 1)
	d.closes("CFD")
	w.taken("base", 2, "cfd", 0, "fea", 1)
	w.countedOf("cfd", 3)
	d.holds("FEA")
	d.reason("")
	other.opens("CFD")
	d.do("end")
	w.taken("base", 1, "cfd", 1, "fea", 0)
	if answer := d.do("featureValid", "module", "FEA"); codeName(answer["reason"]) != "CLOSED" {
		fail("after the end of its client, a feature answers %v", answer)
	}
	d.closes("FEA")
	other.holds("CFD")
}

// wrongFeatures: each error says what to do, and a feature that has failed takes nothing later. [APP-12]
func wrongFeatures(w *world) {
	options := w.baseWithAddOns()
	d := w.launched("d", options...)
	d.refusedSaying("NOTHING_FITS", "Unsold", "feature", "module", "Unsold")
	d.refusedSaying("BAD_OPTION", sentences.FeatureUnnamedRemedy, "feature", "module", "")
	d.refusedSaying("NO_SUCH_MODULE", sentences.NoModuleRemedy, "add", "module", "CFD", "count", 1)
	w.checkedIn("opened", options...).
		refusedSaying("BAD_OPTION", sentences.FeatureNeedsStartRemedy, "feature", "module", "CFD")
	w.network.set(0, true)
	d.opens("Sketch")
	d.refused("UNREACHABLE", "feature", "module", "CFD")
	w.network.set(0, false)
	d.count(1)
	d.do("send")
	d.opens("FEA")
	w.taken("cfd", 0, "fea", 1)
	d.reason("")
}

// featureWaits: a feature waits for its seat as the start of its client would. [WAIT-1]
func featureWaits(w *world) {
	options := w.baseWithAddOns()
	holder, d := w.launched("holder", options...), w.launched("d", append(options, "waitForSeat", 600)...)
	holder.opens("CFD")
	answered := make(chan object, 1)
	go func() {
		answer, _ := d.ask(object{"op": "feature", "module": "CFD"}) // nil if the driver has ended
		answered <- answer
	}()
	until("the feature is in the queue", func() bool { n, err := w.server.Waiters("cfd"); return err == nil && n == 1 })
	holder.closes("CFD")
	if answer := <-answered; answer == nil || answer["error"] != nil {
		fail("the wait ends with %v", answer)
	}
	d.holds("CFD")
}

// featuresOfPool: a device costs the sum over its distinct modules. [MOD-3]
func featuresOfPool(w *world) {
	options := w.tokenPool("20", "none=2, CFD=8, FEA=5")
	d, other := w.launched("d", options...), w.launched("other", options...)
	d.opens("CFD", "CFD", "FEA")
	w.taken("pool", 17)
	other.refusedSaying("LIMIT_EXCEEDED", "tokens", "feature", "module", "FEA")
	d.closes("CFD")
	w.taken("pool", 17)
	d.closes("CFD")
	w.taken("pool", 9)
	d.holds("FEA")
	d.reason("")
	other.opens("CFD")
	d.do("end")
	w.taken("pool", 10)
	other.holds("CFD")
}

// borrowedFeature: a feature uses the loan of an earlier start, also offline, and leaves it as it is. [APP-11]
func borrowedFeature(w *world) {
	options := w.tokenPool("20", "none=2, CFD=8")
	d := w.launched("d", append(slices.Clip(options), "modules", "CFD")...)
	d.do("borrow", "until", time.Now().Add(week).Unix())
	d.do("end")
	d.do("launch", "modules", "")
	for _, offline := range []bool{false, true} {
		w.network.set(0, offline)
		d.opens("CFD")
		d.holds("CFD")
		d.closes("CFD")
		w.taken("pool", 10)
	}
}

// featureWithCode: a feature finds the activation code that the start has kept, and its refusal is for the buyer.
func featureWithCode(s *shop) {
	sold, err := s.Sell(issue.Perpetual, "maria@example.org", signer.Terms{"Quota": "1", "Modules": "none, CFD"})
	must(err)
	d := s.launched("d", sold.Code)
	d.refusedSaying("NOTHING_FITS", sentences.BuyerNoModules, "feature", "module", "Unsold")
	d.reason("")
	d.do("release") // so that the feature needs a grant of its own
	d.opens("CFD")
	d.holds("CFD")
}

// manyFeatures: 64 keep their grants, the next one is refused, and all come back. [MOD-2]
func manyFeatures(w *world) {
	var modules []string
	for i := range 63 { // with "none", as many as a pool can have
		modules = append(modules, fmt.Sprint("M", i))
	}
	tokens := field("Tokens", "none=1, "+strings.Join(modules, "=1, ")+"=1")
	pool := cadItem("base", "concurrent-instance", "100", tokens)
	d := w.launched("d", w.licensed("1002", pool, addOnOfBase("cfd", "CFD"), addOnOfBase("last", "Last"))...)
	modules = append(modules, "CFD")
	d.opens(modules...)
	w.taken("base", 64, "cfd", 1)
	d.holds(modules...)
	d.reason("")
	d.refusedSaying("BAD_OPTION", "at most 64 features", "feature", "module", "Last")
	d.closes(modules[0])
	d.opens("Last")
	for _, module := range modules[1:] {
		d.closes(module)
	}
	w.taken("base", 1, "cfd", 0, "last", 1)
	d.holds("Last")
	d.reason("")
}

// startsOfPool needs no features: each program asks for one module, as those of every release can. [MOD-3]
func startsOfPool(w *world) {
	options := w.tokenPool("20", "none=2, CFD=8, FEA=5")
	program := func(directory, modules string) *device {
		return w.device(directory, append(slices.Clip(options), "modules", modules)...)
	}
	base, cfd, fea := program("d", ""), program("d", "CFD"), program("e", "FEA")
	if w.sdk.processes == 1 {
		base = program("base", "")
	}
	for _, d := range []*device{base, cfd, fea} {
		d.do("launch")
	}
	w.taken("pool", 15)
	program("both", "CFD,FEA").refused("NOTHING_FITS", "launch")
	late := program("late", "CFD")
	late.refused("LIMIT_EXCEEDED", "launch")
	base.refused("NO_SUCH_MODULE", "add", "module", "CFD", "count", 1)
	cfd.do("release")
	w.taken("pool", 7)
	base.reason("")
	fea.reason("")
	late.do("launch")
	w.taken("pool", 15)
}

// seatAtClose: the device's last program gives a floating seat back, and sends its usage first. [APP-11]
func seatAtClose(w *world) {
	options := w.oneSeat()
	d := w.launched("d", options...)
	if w.sdk.processes != 1 {
		w.launched("d", options...).do("end")
		w.taken("cad", 1)
		d.reason("")
	}
	d.count(2)
	d.do("end")
	w.taken("cad", 0)
	w.countedOf("cad", 2)
}

// seatAtExit: so does a program that closes nothing, also with its features. [APP-11]
func seatAtExit(w *world) {
	if w.sdk.phone {
		panic(cannot{errNoExit})
	}
	options := w.baseWithAddOns()
	for how, end := range map[string]func(*device){
		"its end": func(d *device) { must(d.quit()) },
		"exit":    func(d *device) { _, _ = d.ask(object{"op": "exit"}); d.status() }, // there is no answer
	} {
		d := w.launched(how, options...)
		d.opens("CFD")
		end(d)
		w.taken("base", 0, "cfd", 0)
	}
}

// seatsThatStay: the end of a program changes no loan, no device seat, and no seat that others may use. [APP-11]
func seatsThatStay(w *world) {
	seats := func(licenseID, item, way string, more ...license.Field) []any {
		return w.licensed(licenseID, testserver.Item(item, "Cad", way, "1", more...))
	}
	for item, options := range map[string][]any{
		"kept":   append(seats("1002", "kept", "concurrent-device"), "keepSeat", 1),
		"locked": seats("1003", "locked", "device-yearly"),
		"user":   append(seats("1004", "user", "concurrent-device"), "user", "anna"),
		"lent":   seats("1005", "lent", "concurrent-device", field("Borrow", "14d")),
	} {
		d := w.launched(item, options...)
		if item == "lent" {
			d.do("borrow", "until", time.Now().Add(week).Unix())
		}
		d.do("end")
		d.do("launch") // the seat is that of an earlier run now
		d.do("end")
		w.taken(item, 1)
		w.network.set(0, true)
		d.do("launch")
		d.rest()
		w.network.set(0, false)
	}
}

// endWithoutServer: the grant stays for the next run, which gives the seat back. [APP-4]
func endWithoutServer(w *world) {
	d := w.launched("d", w.oneSeat()...)
	w.network.set(0, true)
	d.do("end")
	d.do("launch")
	d.reason("")
	w.taken("cad", 1)
	w.network.set(0, false)
	d.do("send")
	d.do("checkIn")
	d.do("end")
	w.taken("cad", 0)
}

// undated: the error tells the developer which option is missing.
func undated(w *world) {
	options := w.oneSeat(field("UpdatesUntil", "2026-06-30"), field("Undated", "refused"))
	d := w.device("d", options...)
	d.do("open")
	d.refusedSaying("UPDATES_ENDED", "released", "checkIn")
}
