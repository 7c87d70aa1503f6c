package server

import (
	"errors"
	"math"

	"muster/engine/decider"
	"muster/storage"
)

// DiskGuard decides from the free space whether devices are served, and drives the work that gives space back: purges
// of erased data [SALE-7], and the release of the journal. That work goes on below the floor, as long as it fits
// [OPS-10]. The guard has no clock and no goroutine, so the simulation runs it too.
type DiskGuard struct {
	store  *storage.Store
	stats  *decider.Stats
	floor  uint64
	margin int64

	low   bool
	free  int64
	pause int // calls of Next until another purge may begin
}

// NewDiskGuard makes a guard. floor is how many bytes must be free to serve devices, and margin how many purges and
// checkpoints leave free.
func NewDiskGuard(store *storage.Store, stats *decider.Stats, floor uint64, margin int64) *DiskGuard {
	return &DiskGuard{store: store, stats: stats, floor: floor, margin: margin, free: math.MaxInt64}
}

// purgePause is how many calls of Next lie between two purges. Under a stream of erasures, it saves the disk most
// writes, and gives a follower that has received the whole state the time to catch up from the journal.
const purgePause = 10

// Look takes note of the free bytes, and reports whether they are too few to serve devices. Serving stops below the
// floor, and resumes a tenth above it. A purge may borrow half of the floor, since it gives that back.
func (g *DiskGuard) Look(free uint64) (low bool) {
	needed := g.floor
	switch {
	case g.low:
		needed += g.floor / 10
	case g.stats.Erasure.Load() > g.store.PurgedThrough():
		needed /= 2
	}
	g.low, g.free = free < needed, int64(min(free, math.MaxInt64))
	g.stats.LimitCheckpoints(g.free-g.margin, g.low)
	return g.low
}

// DiskWork lists the steps for the caller of [DiskGuard.Next].
type DiskWork struct {
	Entry      bool // write an entry, or ask the leader for one
	Checkpoint bool // call [decider.Cycle.Hasten]
}

var errNoRoomToPurge = errors.New("the disk has no room to write the data anew")

// Next returns the next step. Call it once a second, after Look. An error says why erased data stays in the files.
func (g *DiskGuard) Next() (DiskWork, error) {
	step, err := g.purge()
	work := DiskWork{Entry: step == storage.PurgeEntry}
	switch {
	case g.store.InBackup(): // it keeps the journal
	case step == storage.PurgeCheckpoint:
		work.Entry, work.Checkpoint = g.stats.Index.Load() == g.stats.Released.Load(), true
	case g.nearFloor():
		err = errors.Join(err, g.store.Journal.Discard())
		work.Checkpoint = g.store.Journal.FirstIndex() < g.store.Journal.SegmentStart()
	}
	return work, err
}

func (g *DiskGuard) purge() (storage.PurgeStep, error) {
	if g.pause > 0 {
		g.pause--
		return storage.PurgeDone, nil
	}
	before := g.store.PurgedThrough()
	step, err := g.store.Purge(g.stats.Erasure.Load(), g.free-g.margin-g.stats.GenerationBytes.Load())
	if g.store.PurgedThrough() > before {
		g.pause = purgePause
	}
	if step == storage.PurgeRoom || step == storage.PurgeCheckpoint && g.stats.Held.Load() {
		err = errNoRoomToPurge
	}
	return step, err
}

// nearFloor reports whether the journal could reach the floor before it releases a segment by itself.
func (g *DiskGuard) nearFloor() bool {
	return g.low || uint64(g.free) < g.floor+2*uint64(g.store.Journal.SegmentBytes())
}
