package main

import (
	"fmt"
	"maps"
	"slices"
)

// The cases of this file hold an SDK to [APP-12]: a start that failed takes nothing later.

// addOn is a license for a base product and an add-on, each with seats for a year.
type addOn struct {
	w       *world
	options []any
}

func (w *world) buyAddOn() addOn {
	const seats = "100"
	return addOn{w, w.licensed("1002",
		cadItem("base", "device-yearly", seats, field("Modules", "Base")),
		cadItem("mesh", "device-yearly", seats, field("Modules", "Mesh")))}
}

// program is a process that will ask for a module.
func (a addOn) program(directory, module string) *device {
	return a.w.device(directory, append(slices.Clip(a.options), "modules", module)...)
}

// seats counts those of the add-on.
func (a addOn) seats() uint64 {
	n, err := a.w.server.Seats("mesh")
	must(err)
	return n
}

// runBase starts the base product, which counts one use and sends all that waits.
func (a addOn) runBase(directory string) {
	d := a.program(directory, "Base")
	d.do("launch")
	d.count(1)
	d.do("send")
	d.do("checkIn") // a clone would be refused
	d.rest()
}

// runAddOn starts the add-on, which gives its seat back.
func (a addOn) runAddOn(directory string) {
	d := a.program(directory, "Mesh")
	d.do("launch")
	d.do("release")
	d.rest()
}

// startWithoutServer: the check-in is gone, also for a program that asks for the same and only sends.
func startWithoutServer(w *world) {
	a := w.buyAddOn()
	w.network.set(0, true)
	d := a.program("d", "Mesh")
	d.refused("UNREACHABLE", "launch")
	w.network.set(0, false)
	d.do("open")
	d.do("send")
	d.rest()
	a.runBase("d")
	if n := a.seats(); n != 0 {
		fail("only the base product has run, and the add-on has %d seats taken", n)
	}
}

// brokenStarts loses each request and each answer of a start in turn. A seat that the server has granted by then stays
// with the device, which can use it and give it back. A known device has a stream already.
func brokenStarts(known bool) func(*world) {
	return func(w *world) {
		a, uses := w.buyAddOn(), uint64(0)
		for nth := 1; ; nth++ {
			directory := fmt.Sprint("d", nth)
			if known {
				a.runAddOn(directory)
				a.runBase(directory)
				uses++
			}
			if !a.program(directory, "Mesh").launchBreaksAt(nth) {
				return
			}
			before := a.seats()
			a.runBase(directory)
			if a.seats() != before {
				fail("message %d was lost: the base product has taken a seat of the add-on", nth)
			}
			a.runAddOn(directory)
			if a.seats() != 0 {
				fail("message %d was lost: the add-on can't give its seat back", nth)
			}
			a.runBase(directory)
			uses += 2
			w.countedOf("base", uses)
		}
	}
}

// launchBreaksAt kills a program when the nth message of its start is lost. False: the start needs fewer.
func (d *device) launchBreaksAt(nth int) (broke bool) {
	question := maps.Clone(d.options)
	question["op"] = "launch"
	broken, ended := d.w.network.breakAt(nth), make(chan object, 1)
	go func() {
		answer, _ := d.ask(question) // the kill ends it
		ended <- answer
	}()
	select {
	case <-broken:
		d.kill()
		<-ended
		d.wait()
		d.w.network.set(0, false)
		return true
	case answer := <-ended:
		d.w.network.breakAt(0)
		if answer == nil || answer["error"] != nil || nth == 1 {
			fail("with %d messages, the start ends with %v", nth-1, answer)
		}
		return false
	}
}
