//go:build cgo && (linux || windows || darwin)

package main

// #include "core.h"
import "C"

import (
	"sync/atomic"
	"unsafe"

	"muster/sdk/native"
)

// serveAdder serves a request whose number is that of an adder.
func serveAdder(r *C.struct_muster_request) *native.Fault {
	if r.operation == C.OP_ADDER_CLOSE {
		return native.CloseAdder(uint64(r.client))
	}
	a, bad := native.FindAdder(uint64(r.client))
	switch {
	case bad != nil:
		return bad
	case r.operation == C.OP_ADDER_FLUSH:
		return a.Flush()
	case r.operation == C.OP_ADDER_ADD_CODE:
		return addCode(r, a.AddCode)
	}
	module := C.GoString(r.module)
	if bad := a.Add(module, int64(r.number)); bad != nil {
		return bad
	}
	if counter := (*C.struct_muster_counter)(r.structure); counter != nil {
		r.yes = flag(a.Attach(module, func() uint64 { return takeBack(counter) }))
	}
	return nil
}

// takeBack ends the additions to a counter of counters.c, frees it, and returns its sum.
func takeBack(c *C.struct_muster_counter) uint64 {
	word := atomic.SwapUint64((*uint64)(unsafe.Pointer(&c.word)), 0)
	atomic.StoreUint64((*uint64)(unsafe.Pointer(&c.owner)), 0)
	return word & (1<<C.MUSTER_SUM_BITS - 1)
}

func addCode(r *C.struct_muster_request, add func(module, code string) (bool, *native.Fault)) *native.Fault {
	code := unsafe.String((*byte)(r.structure), int(r.size)) // only its hash outlives the call
	counted, bad := add(C.GoString(r.module), code)
	r.yes = flag(counted)
	return bad
}

func flag(yes bool) C.uint32_t {
	if yes {
		return 1
	}
	return 0
}
