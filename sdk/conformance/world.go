package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"muster/license"
	"muster/sdk/native"
	"muster/sdk/testserver"
)

// world is one server with a network before it, and the devices of a case.
type world struct {
	sdk     sdk
	server  *testserver.Server
	network *network
	home    string // directories of devices are below it
	bought  int    // licenses, see buy

	mu      sync.Mutex
	drivers []*driver
	resting []*driver          // have closed their client, and can open another
	idle    map[role][]*driver // the same for home lives
}

// sdk is what is tested.
type sdk struct {
	name      string
	line      string // starts its driver
	processes int    // that may share a directory; 0: any number
	version   int    // of its driver, see doc.go
	phone     bool   // an app is one process, and knows nothing of the machine
	features  bool   // it knows features and keepSeat
	datagrams bool   // it sends reports as datagrams
	partner   string // starts the driver of another language that shares its default directories; "" if there is none
}

// failure ends a case: the SDK does something else than it should.
type failure struct{ error }

// fail ends a case.
func fail(format string, a ...any) { panic(failure{fmt.Errorf(format, a...)}) }

// cannot means that a case needs what this machine or the SDK does not have.
type cannot struct{ error }

func newWorld(s sdk, seed uint64) (*world, error) {
	w := &world{sdk: s, idle: map[role][]*driver{}}
	var err error
	if w.home, err = os.MkdirTemp(memory(), "muster-conformance-"); err != nil {
		return nil, err
	}
	if w.server, err = testserver.Start(); err == nil {
		w.network, err = openNetwork(w.server.Key().Addresses, seed)
	}
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

func (w *world) close() (err error) {
	w.drivers = append(w.drivers, w.resting...)
	for _, idle := range w.idle {
		w.drivers = append(w.drivers, idle...)
	}
	w.end()
	if w.network != nil {
		w.network.close()
	}
	if w.server != nil {
		err = w.server.Close()
	}
	return errors.Join(err, os.RemoveAll(w.home))
}

// end ends the processes that a case has left.
func (w *world) end() {
	for _, d := range w.drivers {
		if d.command.ProcessState == nil {
			d.kill()
			d.wait()
		}
	}
	w.drivers = nil
}

// key is the license key of the project, by way of the network.
func (w *world) key(change ...func(*license.LicenseKey)) string {
	k := w.server.Key()
	k.Addresses = w.network.addresses
	for _, f := range change {
		f(&k)
	}
	return k.String()
}

// device is a process of an application with its directory.
type device struct {
	*driver
	w       *world
	options object
}

// device starts a process. Options are those of "open", by name and value.
func (w *world) device(directory string, options ...any) *device {
	return w.deviceBy(nil, directory, options...)
}

func (w *world) deviceBy(before []string, directory string, options ...any) *device {
	driver := w.driver(before)
	d := &device{driver, w, object{
		"op": "open", "directory": filepath.Join(w.home, directory), "licenseKey": w.key(), "vendorKey": w.server.VendorKey,
		"product": "Reader", "version": 3, "modules": "QR",
	}}
	for i := 0; i+1 < len(options); i += 2 {
		d.options[options[i].(string)] = options[i+1]
	}
	return d
}

// driver starts a process, or takes one that rests.
func (w *world) driver(before []string) *driver {
	w.mu.Lock()
	defer w.mu.Unlock()
	if last := len(w.resting) - 1; last >= 0 && before == nil {
		d := w.resting[last]
		w.resting, w.drivers = w.resting[:last], append(w.drivers, d)
		return d
	}
	d, err := startDriver(w.sdk.line, before...)
	if err != nil {
		fail("the driver does not start: %v", err)
	}
	w.drivers = append(w.drivers, d)
	return d
}

// rest closes the client, and keeps the process for another life: many take long to start.
func (d *device) rest() {
	d.do("close")
	d.w.mu.Lock()
	defer d.w.mu.Unlock()
	d.w.drivers = slices.DeleteFunc(d.w.drivers, func(other *driver) bool { return other == d.driver })
	d.w.resting = append(d.w.resting, d.driver)
}

// try asks the driver, and returns the name of the error, "" if there is none.
func (d *device) try(op string, fields ...any) (answer object, code string) {
	question := object{"op": op}
	if op == "open" || op == "launch" {
		question = d.options
		question["op"] = op
	}
	if !d.w.sdk.features { // it always keeps its seat
		delete(question, "keepSeat")
	}
	for i := 0; i+1 < len(fields); i += 2 {
		question[fields[i].(string)] = fields[i+1]
	}
	answer, err := d.ask(question)
	if err != nil {
		d.kill()
		d.wait()
		fail("%s: %v\n%s", op, err, d.stderr.String())
	}
	return answer, codeName(answer["error"])
}

func codeName(code any) string {
	switch code := code.(type) {
	case nil:
		return ""
	case float64:
		return native.Code(code).Name()
	}
	return fmt.Sprint(code)
}

// do asks for what has to work.
func (d *device) do(op string, fields ...any) object {
	answer, code := d.try(op, fields...)
	if code != "" {
		fail("%s: %s: %v", op, code, answer["text"])
	}
	return answer
}

// refused asks for what must not work.
func (d *device) refused(want, op string, fields ...any) {
	answer, code := d.try(op, fields...)
	switch {
	case code == "UNSUPPORTED":
		panic(cannot{fmt.Errorf("the SDK has no %s", op)})
	case code != want:
		fail("%s gave %q, want %s: %v", op, code, want, answer["text"])
	case answer["text"] == nil || answer["text"] == "":
		fail("%s says nothing about %s", op, want)
	}
}

// valid says whether the application may work.
func (d *device) valid() bool { return d.do("valid")["valid"] == 1.0 }

// end closes the client and the process.
func (d *device) end() {
	d.do("close")
	if err := d.quit(); err != nil {
		fail("%v", err)
	}
}

// counted holds what the server has counted against what devices were told.
func (w *world) counted(want uint64) {
	got, err := w.server.Uses("scans")
	if err != nil || got != want {
		fail("the server has counted %s, want %s; %v", strconv.FormatUint(got, 10), strconv.FormatUint(want, 10), err)
	}
}

// must is for what can only fail by a fault of the suite.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// forget removes what the devices of a life have left.
func (w *world) forget() {
	w.end()
	must(os.RemoveAll(w.home))
	must(os.Mkdir(w.home, 0o700))
}
