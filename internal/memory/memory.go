// Package memory keeps a program inside the memory limit of its container or service, beyond which Linux kills it.
package memory

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// Use is the memory of this process, in bytes.
type Use struct {
	Limit  uint64 // of its control group; 0: there is none
	Tables uint64 // outside of Go's heap
	Heap   uint64 // what the last garbage collection kept, with the stacks
}

// Read returns the present use, given the size of the tables.
func Read(tables uint64) Use {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	return Use{Limit: Limit(), Tables: tables, Heap: samples[0].Value.Uint64() + samples[1].Value.Uint64()}
}

// Limit is that of the process's control group, 0 without one.
func Limit() uint64 {
	limit, err := memlimit.FromCgroup()
	if err != nil { // no limit is set, or this is not Linux
		return 0
	}
	return limit
}

// Needed is the memory that no garbage collection frees.
func (u Use) Needed() uint64 { return u.Tables + u.Heap }

// NearLimit says whether 80 % of the limit are needed, which is when the other limits of a server warn too.
func (u Use) NearLimit() bool { return u.Limit > 0 && u.Needed() >= u.Limit/10*8 }

// heapLimit is the soft limit for Go's runtime, which knows nothing of the tables. A tenth of the limit is left for the
// program's code and the kernel's buffers. The heap always gets some room, or the collector would run without a pause.
func (u Use) heapLimit() int64 {
	if u.Limit == 0 {
		return math.MaxInt64
	}
	const roomMin = 16 << 20
	return max(int64(u.Limit/10*9)-int64(u.Tables), int64(u.Heap+u.Heap/10+roomMin))
}

// readEvery is how often the limit is read: tables grow, and a container's limit can change while it runs.
const readEvery = 2 * time.Second

// Respect makes the garbage collector keep to the limit until ctx ends, unless GOMEMLIMIT sets one.
// tables returns the bytes outside of Go's heap.
func Respect(ctx context.Context, tables func() uint64) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	set := func() { debug.SetMemoryLimit(Read(tables()).heapLimit()) }
	set()
	go func() {
		tick := time.NewTicker(readEvery)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				set()
			case <-ctx.Done():
				return
			}
		}
	}()
}
