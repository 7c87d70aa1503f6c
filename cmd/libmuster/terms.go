//go:build cgo && (linux || windows || darwin)

package main

// #include "core.h"
import "C"

import (
	"fmt"

	"muster/license"
	"muster/sdk/native"
)

// serveTerms answers the requests of a client about the terms of its license, and about its seat.
func serveTerms(c *native.Client, r *C.struct_muster_request) *native.Fault {
	switch timeout := native.Milliseconds(int64(r.number)); r.operation {
	case C.OP_WAIT_CHECK_IN:
		id, bad := c.WaitForSeat(native.Milliseconds(int64(r.time)), timeout)
		r.client = C.uint64_t(id)
		return bad
	case C.OP_FEATURE_OPEN:
		id, bad := c.OpenFeature(C.GoString(r.module))
		r.client = C.uint64_t(id)
		return bad
	case C.OP_WAIT_FEATURE:
		r.client = C.uint64_t(c.WaitForFeature(C.GoString(r.module)))
		return nil
	case C.OP_BORROW:
		return c.Borrow(int64(r.time), timeout)
	case C.OP_VALUE:
		return value(c, uint32(r.number), (*C.muster_value)(r.structure))
	case C.OP_REMAINING:
		r.number = C.int64_t(c.Remaining())
		return nil
	case C.OP_DEVICE_CODE:
		code, bad := c.DeviceCode(C.GoString(r.module))
		putCode(r.device_code, code)
		return bad
	}
	return native.Panicked(fmt.Sprintf("operation %d", r.operation))
}

// serveFeature answers the requests about an open feature.
func serveFeature(r *C.struct_muster_request) *native.Fault {
	f, bad := native.FindFeature(uint64(r.client))
	switch {
	case bad != nil:
		return bad
	case r.operation == C.OP_FEATURE_VALID:
		return f.Valid()
	case r.operation == C.OP_FEATURE_ADD:
		return f.Add(int64(r.number))
	}
	return native.CloseFeature(uint64(r.client))
}

// serveWait answers the requests about a wait for a seat that has begun.
func serveWait(r *C.struct_muster_request) *native.Fault {
	if r.operation == C.OP_WAIT_CLOSE {
		return native.CloseWait(uint64(r.client))
	}
	w, bad := native.FindWait(uint64(r.client))
	if bad != nil {
		return bad
	}
	p, bad := w.Next(native.Milliseconds(int64(r.number)))
	to := (*C.muster_progress)(r.structure)
	to.position, to.granted, to.client = C.uint32_t(p.Position), C.uint32_t(flag(p.Granted)), C.uint64_t(p.Client)
	return bad
}

// putTerms fills in what an application may read of its license.
func putTerms(g *license.Grant, to *C.muster_grant) {
	put(&to.edition[0], len(to.edition), g.Edition)
	put(&to.every[0], len(to.every), g.Every.String())
	to.updates_until, to.borrow_seconds = C.int64_t(min(g.UpdatesUntil, native.LastSecond)), C.int64_t(g.BorrowFor)
	to.values = C.uint32_t(len(g.Values))
	to.borrowed = C.uint32_t(flag(g.Flags&license.GrantBorrowed != 0))
	to.device_license = C.uint32_t(flag(g.Flags&license.GrantDeviceLicense != 0))
}

func value(c *native.Client, index uint32, to *C.muster_value) *native.Fault {
	v, bad := c.Value(index)
	put(&to.name[0], len(to.name), v.Name)
	put(&to.text[0], len(to.text), v.Text)
	return bad
}

func putCode(to *C.muster_device_code, code native.DeviceCode) {
	put(&to.text[0], len(to.text), code.Text)
	put(&to.content[0], len(to.content), code.Content)
	put(&to.svg[0], len(to.svg), code.SVG)
	put(&to.terminal[0], len(to.terminal), code.Terminal)
}
