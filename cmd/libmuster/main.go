//go:build cgo && (linux || windows || darwin)

// Command libmuster is the Go SDK as a C library: muster.h says what it does. It is built
// with -buildmode=c-shared or c-archive, see build.sh.
//
// Package sdk/native does the work. Here are the conversions (this file), the checks of
// what a C program passes (api.c), and what keeps the library from disturbing its process:
//
//   - Threads of the host run no Go code (ask_linux.c), and signals for the process go to them
//     alone (signals_linux.c).
//   - On request, a signal that would end the process sends first (end_unix.c, end_windows.c).
//   - After fork, a child gets an error, or a runtime of its own (fork_linux.c).
//   - Adders count without a call to the Go side (counters.c).
//   - Threads are few: two run Go code at a time, however many processors there are.
//   - The runtime does not interrupt threads by signal (build.sh).
package main

/*
#cgo CFLAGS: -DMUSTER_BUILD -fvisibility=hidden
#include "core.h"
*/
import "C"

import (
	"fmt"
	"log"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"muster/client/spool"
	"muster/internal/build"
	"muster/license"
	"muster/sdk/native"
)

func main() {}

// opening is held while a client opens: one at a time, so that a directory which is not free
// holds up no more than others that open, and few threads.
var opening sync.Mutex

// stderr is the host's standard error. os.Stderr would end the host by SIGPIPE if it is a closed pipe.
type stderr struct{}

func (stderr) Write(p []byte) (int, error) { return syscall.Write(syscall.Stderr, p) }

func init() {
	log.SetOutput(stderr{})
	log.SetFlags(0)
	runtime.GOMAXPROCS(min(2, runtime.NumCPU()))
	for lane := range C.int32_t(C.MUSTER_LANES) {
		go func() {
			for {
				r := C.muster_take(lane)
				if r == nil {
					return // on Windows and macOS, threads of the host call coreServe
				}
				if !waits(r) {
					coreServe(r)
					C.muster_done(r)
					continue
				}
				go func() {
					if r.operation == C.OP_OPEN {
						opening.Lock()
						defer opening.Unlock()
					}
					coreServe(r)
					C.muster_done(r)
				}()
				runtime.Gosched() // begin with it, before this thread sleeps
			}
		}()
	}
}

// waits says whether a request may wait for a server, another process, an addition, or the disk.
func waits(r *C.struct_muster_request) bool {
	switch r.operation {
	case C.OP_OPEN, C.OP_STATE, C.OP_VALID, C.OP_CHECK_IN, C.OP_SEND, C.OP_RELEASE, C.OP_CLOSE,
		C.OP_START_CLIENT, C.OP_FINISH, C.OP_SEND_ALL, C.OP_CHECK, C.OP_EVENT, C.OP_ADD_CODE,
		C.OP_ADDER_ADD, C.OP_ADDER_ADD_CODE, C.OP_ADDER_FLUSH, C.OP_ADDER_CLOSE,
		C.OP_WAIT_NEXT, C.OP_WAIT_CLOSE, C.OP_BORROW, C.OP_MAKE_DEVICE_CODE, C.OP_REMAINING,
		C.OP_FEATURE_OPEN, C.OP_FEATURE_VALID, C.OP_FEATURE_ADD, C.OP_FEATURE_CLOSE:
		return true
	}
	return false
}

//export coreServe
func coreServe(r *C.struct_muster_request) {
	defer func() { // a fault of the library must not end the host
		if v := recover(); v != nil {
			answer(r, native.Panicked(fmt.Sprint(v)))
		}
	}()
	answer(r, serve(r))
}

func answer(r *C.struct_muster_request, f *native.Fault) {
	r.code = C.MUSTER_OK
	if f == nil {
		return
	}
	r.code = C.int32_t(f.Code)
	e := &r.error
	e.code = r.code
	put(&e.item[0], len(e.item), f.Item)
	put(&e.text[0], len(e.text), f.What)
	put(&e.remedy[0], len(e.remedy), f.Remedy)
}

// put writes a text that ends with a zero byte, cut between characters if it is too long.
func put(to *C.char, size int, text string) {
	room := unsafe.Slice((*byte)(unsafe.Pointer(to)), size)
	n := min(len(text), size-1)
	for n < len(text) && n > 0 && text[n]&0xc0 == 0x80 {
		n--
	}
	copy(room, text[:n])
	room[n] = 0
}

func serve(r *C.struct_muster_request) *native.Fault {
	switch r.operation {
	case C.OP_VERSION:
		put(r.text, int(r.size), build.Version())
		return nil
	case C.OP_OPEN:
		id, bad := native.Open(options((*C.muster_options)(r.structure)))
		r.client = C.uint64_t(id)
		return bad
	case C.OP_START_CLIENT:
		id, bad := native.Start(startOptions((*C.muster_options)(r.structure)))
		r.client = C.uint64_t(id)
		return bad
	case C.OP_WAIT_START:
		r.client = C.uint64_t(native.StartWaiting(startOptions((*C.muster_options)(r.structure))))
		return nil
	case C.OP_WAIT_NEXT, C.OP_WAIT_CLOSE:
		return serveWait(r)
	case C.OP_MAKE_DEVICE_CODE:
		code, bad := native.MakeDeviceCode(options((*C.muster_options)(r.structure)), C.GoString(r.module))
		putCode(r.device_code, code)
		return bad
	case C.OP_CHECK:
		return check(r)
	case C.OP_FINISH:
		native.Finish()
		return nil
	case C.OP_SEND_ALL:
		native.SendAll()
		return nil
	case C.OP_END_SOCKET:
		r.number = C.int64_t(endSocket())
		return nil
	case C.OP_ADDER_ADD, C.OP_ADDER_ADD_CODE, C.OP_ADDER_FLUSH, C.OP_ADDER_CLOSE:
		return serveAdder(r)
	case C.OP_FEATURE_VALID, C.OP_FEATURE_ADD, C.OP_FEATURE_CLOSE:
		return serveFeature(r)
	case C.OP_CLOSE:
		return native.Close(uint64(r.client), native.Milliseconds(int64(r.number)))
	}
	c, bad := native.Find(uint64(r.client))
	if bad != nil {
		return bad
	}
	return serveClient(c, r)
}

func serveClient(c *native.Client, r *C.struct_muster_request) *native.Fault {
	switch timeout := native.Milliseconds(int64(r.number)); r.operation {
	case C.OP_CHECK_IN:
		return c.CheckIn(timeout)
	case C.OP_VALID:
		return c.Valid()
	case C.OP_ADD:
		return c.Add(C.GoString(r.module), int64(r.number))
	case C.OP_ADD_CODE:
		return addCode(r, c.AddCode)
	case C.OP_ADDER_OPEN:
		id, bad := c.OpenAdder(timeout)
		r.client = C.uint64_t(id)
		return bad
	case C.OP_EVENT:
		return nextEvent(c, timeout, (*C.muster_event)(r.structure))
	case C.OP_SEND:
		return c.Send(timeout)
	case C.OP_START:
		c.Start()
		return nil
	case C.OP_PROBLEM:
		return c.Problem()
	case C.OP_RELEASE:
		return c.Release(timeout)
	case C.OP_GRANT:
		return grant(c, (*C.muster_grant)(r.structure))
	case C.OP_MODULE:
		name, bad := c.Module(uint32(r.number))
		if bad == nil {
			put(r.text, int(min(r.size, 1<<20)), name)
		}
		return bad
	case C.OP_STATE:
		state(c, (*C.muster_state)(r.structure))
		return nil
	}
	return serveTerms(c, r)
}

func startOptions(o *C.muster_options) native.StartOptions {
	return native.StartOptions{
		Options: options(o), NoLabel: o.no_label != 0, Quiet: o.quiet != 0, Portal: C.GoString(o.portal),
		Wait: native.Milliseconds(int64(o.start_timeout_ms)), Seat: native.Milliseconds(int64(o.wait_for_seat_ms)),
		KeepSeat: o.keep_seat != 0,
	}
}

func options(o *C.muster_options) native.Options {
	return native.Options{
		Directory: C.GoString(o.directory), LicenseKey: C.GoString(o.license_key), VendorKey: C.GoString(o.vendor_key),
		Product: C.GoString(o.product), Version: uint32(o.version), Edition: C.GoString(o.edition),
		Deployment: C.GoString(o.deployment), Modules: C.GoString(o.modules), ChargeWay: C.GoString(o.charge_way),
		Validation: C.GoString(o.validation), Instances: uint32(o.instances), UUID: C.GoString(o.client_uuid), Copied: uint32(o.copied),
		Label: C.GoString(o.label), Released: C.GoString(o.released), User: C.GoString(o.user),
	}
}

func grant(c *native.Client, to *C.muster_grant) *native.Fault {
	g, bad := c.Grant()
	if bad != nil {
		return bad
	}
	to.modules, to.instances = C.uint32_t(len(g.Modules)), C.uint32_t(g.Instances)
	to.issued, to.active_until = C.int64_t(g.Issued), C.int64_t(min(g.ActiveUntil, native.LastSecond))
	to.expires, to.grace_until, to.quota = C.int64_t(g.Expires), C.int64_t(g.GraceUntil), C.uint64_t(g.Quota)
	if g.Flags&license.GrantInGrace != 0 {
		to.in_grace = 1
	}
	put(&to.project[0], len(to.project), g.Project)
	put(&to.license_id[0], len(to.license_id), g.LicenseID)
	put(&to.item_id[0], len(to.item_id), g.ItemID)
	put(&to.charge_way[0], len(to.charge_way), g.ChargeWay.String())
	putTerms(g, to)
	return nil
}

func state(c *native.Client, to *C.muster_state) {
	s := c.State()
	to.now_ms, to.unsent = C.int64_t(s.Now.UnixMilli()), C.uint64_t(s.Unsent)
	to.limited, to.left = C.uint64_t(flag(s.Limited)), C.uint64_t(s.Left)
	if !s.RenewAt.IsZero() {
		to.renew_at_ms = C.int64_t(min(s.RenewAt.UnixMilli(), native.LastSecond*1000))
	}
	put(&to.client_uuid[0], len(to.client_uuid), s.UUID.String())
	put(&to.damaged[0], len(to.damaged), s.Damaged)
}

var eventKinds = map[spool.EventKind]C.int32_t{
	spool.Renewed: C.MUSTER_EVENT_RENEWED, spool.InGrace: C.MUSTER_EVENT_IN_GRACE,
	spool.Ended: C.MUSTER_EVENT_ENDED, spool.UsedUp: C.MUSTER_EVENT_USED_UP, spool.Queued: C.MUSTER_EVENT_QUEUED,
}

func nextEvent(c *native.Client, timeout time.Duration, to *C.muster_event) *native.Fault {
	event, bad := c.NextEvent(timeout)
	to.kind, to.position = eventKinds[event.Kind], C.uint32_t(event.Position)
	put(&to.name[0], len(to.name), string(event.Kind))
	put(&to.text[0], len(to.text), event.Text)
	return bad
}

func check(r *C.struct_muster_request) *native.Fault {
	o := (*C.muster_options)(r.structure)
	d, bad := native.Check(options(o), C.GoString(o.portal), native.Milliseconds(int64(r.number)))
	to := r.diagnosis
	if to.code = C.int32_t(d.Failure.Code); d.OK {
		to.ok = 1
	}
	put(&to.step[0], len(to.step), string(d.Failure.Name))
	put(&to.remedy[0], len(to.remedy), d.Failure.Remedy)
	put(&to.summary[0], len(to.summary), d.Summary)
	put(&to.report[0], len(to.report), d.Report)
	return bad
}
