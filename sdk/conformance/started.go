package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/sdk/testserver"
)

// The cases of this file start the SDK in one call, as applications do, and then leave it to itself.

// fourth is a case for drivers of version 4.
func fourth(run func(*world)) func(*world) {
	return func(w *world) {
		if w.sdk.version < 4 {
			panic(cannot{errors.New("the driver is not of version 4")})
		}
		run(w)
	}
}

// recoveryMax is how long a started client may take to be valid again, once a server would serve it.
const recoveryMax = 15 * time.Second

func (w *world) launched(directory string, options ...any) *device {
	d := w.device(directory, options...)
	d.do("launch")
	return d
}

// recovers waits until the client is valid.
func (d *device) recovers() {
	for began := time.Now(); !d.valid(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > recoveryMax {
			fail("the client is not valid again within %v: %v", recoveryMax, d.do("valid")["text"])
		}
	}
}

// hears waits for these events, in this order and without others. Each is "kind: beginning of its text".
func (d *device) hears(want ...string) {
	var got []string
	for began := time.Now(); len(got) < len(want) && time.Since(began) < recoveryMax; {
		time.Sleep(50 * time.Millisecond)
		got = append(got, d.heard()...)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		fail("the events are %q, want %q; valid answers %v", got, want, d.do("valid"))
	}
}

func (d *device) heard() []string {
	events, _ := d.do("heard")["events"].(string)
	return strings.FieldsFunc(events, func(r rune) bool { return r == '|' })
}

const renewed = "renewed: " + sentences.Renewed

// secondWindow: a program goes on when another one of its device gives a seat or a loan back. [SOLD-6]
func secondWindow(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	options := w.oneSeat(field("Borrow", "14d"))
	w.nextSlot() // a grant from the end of a slot is renewed within seconds, with an event
	first, second := w.launched("d", options...), w.launched("d", options...)
	other := w.device("other", options...)
	other.do("open")
	first.do("release")
	second.reason("")
	other.refused("LIMIT_EXCEEDED", "checkIn")

	first.do("borrow", "until", time.Now().Add(week).Unix())
	second.awaitBorrowed(true)
	second.hears(renewed)
	second.do("add", "module", "", "count", 2)
	first.do("release")
	second.hears("ended: "+sentences.GrantTaken, renewed)
	second.reason("")
	first.reason("NO_GRANT")
	other.refused("LIMIT_EXCEEDED", "checkIn")
	second.do("add", "module", "", "count", 1)
	second.do("send")
	w.countedOf("cad", 3)
}

// sendAfterReturn: a program that sends before it has seen the return of a loan hears of its new grant. [SOLD-6]
func sendAfterReturn(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	options := w.oneSeat(field("Borrow", "14d"))
	w.nextSlot() // see secondWindow
	first, second := w.launched("d", options...), w.launched("d", options...)
	first.do("borrow", "until", time.Now().Add(week).Unix())
	second.awaitBorrowed(true)
	second.hears(renewed)
	second.do("add", "module", "", "count", 2)
	first.do("release")
	second.do("send")
	until("the event renewed comes", func() bool { return slices.Contains(second.heard(), renewed) })
	second.answers("grant", "borrowed", 0)
	w.countedOf("cad", 2)
}

// suspend: a program that wakes up without a grant checks in. One that waits for its seats queues again. [WAIT-1]
func suspend(w *world) {
	const lease = 30 * time.Second // the shortest that a license can have
	lasts := field("ActiveTime", lease.String())
	options := w.licensed("1002", testserver.Item("cad", "Cad", "server", "1", lasts))
	waits := append(slices.Clip(options), "waitForSeat", 600)
	alone := w.launched("alone", w.licensed("1003", testserver.Item("cam", "Cam", "server", "1", lasts))...)
	alone.do("add", "module", "", "count", 1)
	alone.do("send")
	alone.suspend()
	d := w.launched("d", waits...)
	d.do("add", "module", "", "count", 2)
	d.do("send") // so that no answer waits through the suspend
	d.suspend()
	holder := w.launched("holder", waits...) // once the lease is over
	holder.hears()
	ended, _, _ := strings.Cut(sentences.GrantEnded, "%s")
	alone.resume()
	alone.hears("ended: "+ended, renewed)
	alone.reason("")
	w.countedOf("cam", 1)
	d.resume()
	queued := fmt.Sprintf(sentences.Queued, "1")
	d.hears("ended: "+ended, "used-up: "+sentences.SeatsTaken, "queued 1: "+queued)
	d.reason("GRANT_OVER")
	if text := fmt.Sprint(d.do("valid")["text"]); !strings.Contains(text, sentences.SeatsTaken+"; "+queued) {
		fail("the reason is %q, and does not name the queue", text)
	}
	d.do("add", "module", "", "count", 1)
	later := w.queued("later", 2, options...)
	holder.do("release")
	d.hears(renewed)
	d.reason("")
	later.answers("waiting", "granted", 0)
	time.Sleep(lease) // the new grant is renewed like the first one
	d.reason("")
	later.answers("waiting", "granted", 0)
	d.do("send")
	w.countedOf("cad", 3)
}

// deletedDirectory: a running program writes its state back, and stays the same device.
func deletedDirectory(w *world) {
	d := w.launched("d")
	code := d.do("ownCode")["code"]
	w.network.set(0, true)
	d.do("add", "module", "QR", "count", 3)
	w.remove("d")
	d.reason("")
	d.do("add", "module", "QR", "count", 4)
	d.hears()
	d.kill()
	d.wait()
	d = w.launched("d") // by the grant that was written back
	d.answers("ownCode", "code", code)
	w.network.set(0, false)
	d.do("send")
	w.counted(7)

	d.do("add", "module", "QR", "count", 1)
	w.remove("d")
	for began := time.Now(); !w.has("d"); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > recoveryMax {
			fail("without a call, the directory does not come back within %v", recoveryMax)
		}
	}
	d.do("send")
	w.counted(8)
}

// deletedUnderTwo: two programs stay one device, and nothing counts twice. Under a credit, work goes on too.
func deletedUnderTwo(w *world) {
	if w.sdk.processes == 1 {
		panic(cannot{errors.New("a directory has one process")})
	}
	first, second := w.launched("d"), w.launched("d")
	first.do("add", "module", "QR", "count", 1)
	second.do("add", "module", "QR", "count", 2)
	first.do("send")
	second.do("send")
	w.remove("d")
	for _, d := range []*device{first, second} {
		d.do("add", "module", "QR", "count", 10)
		d.do("send")
	}
	w.counted(23)
	second.answers("ownCode", "code", first.do("ownCode")["code"])

	d := w.launched("few", w.licensed("1002", testserver.Item("few", "Reader", "scan", "50", field("Credit", "5")))...)
	w.remove("few")
	until("an add counts again", func() bool { _, code := d.try("add", "module", "", "count", 1); return code == "" })
	d.recovers()
	d.do("send")
}

// remove deletes a directory in one step, while its programs may be writing.
func (w *world) remove(directory string) {
	trash := filepath.Join(w.home, "trash")
	if runtime.GOOS == "windows" {
		panic(cannot{errors.New("a directory with open files can't be deleted on Windows")})
	}
	must(os.Rename(filepath.Join(w.home, directory), trash))
	until("the directory is deleted", func() bool { return os.RemoveAll(trash) == nil })
}

func (w *world) has(directory string) bool {
	_, err := os.Stat(filepath.Join(w.home, directory))
	return err == nil
}

var errNoExit = errors.New("the system ends an app without a signal or an exit")

// counting starts a program that has 3 uses on disk and 100 in an adder.
func (w *world) counting(directory string, options ...any) *device {
	if w.sdk.phone {
		panic(cannot{errNoExit})
	}
	d := w.launched(directory, options...)
	d.do("add", "module", "QR", "count", 3)
	d.do("hold", "module", "QR", "count", 100)
	return d
}

// status waits for the end of the process, and returns its exit status as a shell shows it.
func (d *device) status() int {
	late := time.AfterFunc(eventsMax, d.kill)
	defer late.Stop()
	d.wait()
	status := d.command.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

// endsBySignal: the usage is sent, and the signal still ends the program. [SDK-7]
func endsBySignal(w *world) {
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		d := w.counting(fmt.Sprint("d", i))
		d.signal(signal)
		if status := d.status(); status != 128+int(signal) {
			fail("at %q the program ends with status %d, want %d\n%s", signal, status, 128+int(signal), d.stderr.String())
		}
		w.counted(103 * uint64(i+1))
	}
}

// endsByItself: at the end of its input, and by an exception that nothing catches. [SDK-7]
func endsByItself(w *world) {
	if err := w.counting("a").quit(); err != nil {
		fail("%v", err)
	}
	w.counted(103)
	d := w.counting("b")
	if _, err := d.ask(object{"op": "throw"}); err == nil {
		fail("the driver answers to throw")
	}
	if status := d.status(); status == 0 || status == 128+int(syscall.SIGKILL) {
		fail("after an exception the program ends with status %d", status)
	}
	w.counted(206)
}

// handlesSignal: an application with a handler goes on, and so does the SDK.
func handlesSignal(w *world) {
	d := w.counting("d", "handles", 1)
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		d.signal(signal)
		until("the application's handler is called", func() bool { return d.do("handled")["signals"] == float64(i+1) })
	}
	d.reason("")
	d.do("add", "module", "QR", "count", 1)
	if err := d.quit(); err != nil {
		fail("%v", err)
	}
	w.counted(104)
}

// noThreadLeft: a host may unload the application after close.
func noThreadLeft(w *world) {
	d := w.device("d")
	for range 5 {
		d.do("launch")
		d.do("checkIn")
		d.hears(renewed)
		d.do("hold", "module", "QR", "count", 1)
		if threads := d.do("close")["threads"]; threads != 0.0 {
			fail("after close, the SDK has %v threads", threads)
		}
	}
	d.do("launch")
	d.do("send")
	w.counted(5)
}
