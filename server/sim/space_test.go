package sim

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/decider"
	"muster/server"
	"muster/storage"
	"muster/storage/journal/simdisk"
)

// Streams of deletions, and nearly full disks. The server's own guard decides. [OPS-7] [OPS-10]

const (
	simVolume = 64 << 20
	simFloor  = 4 << 20 // half of it takes a segment and a generation, as on a real volume
	simMargin = 64 << 10
)

var secretAt = catalog.ObjectKey{Kind: 255, ID: 2}

// simDeletions replaces a secret again and again, and writes the entries that purges ask for.
type simDeletions struct {
	deleting   bool
	needsEntry bool
	secrets    int // how many were written
}

func secret(n int) []byte { return fmt.Appendf(nil, `"secret %d"`, n) }

func (d *simDeletions) hasWork() bool { return d.deleting || d.needsEntry }

// work is for the next batch.
func (d *simDeletions) work() (work []decider.Work) {
	if d.deleting {
		work = append(work, decider.Func(func(c *engine.Core) {
			d.secrets++
			c.PutObject(secretAt, secret(d.secrets))
			c.NoteErasure()
		}))
	}
	if d.needsEntry {
		d.needsEntry = false
		work = append(work, decider.Func((*engine.Core).AdvancePurge))
	}
	return work
}

// simSpace is the volume of a machine, which other programs share.
type simSpace struct {
	simDeletions
	guard *server.DiskGuard
	other int // bytes of the other programs
	low   bool
}

func (v *simSpace) start(store *storage.Store, cycle *decider.Cycle) {
	v.guard = server.NewDiskGuard(store, cycle.Stats, simFloor, simMargin)
}

// change begins or ends a stream of deletions, and lets the other programs take or free space.
func (v *simSpace) change(r *rand.Rand, disks simMachine) {
	v.deleting, v.other = r.IntN(2) == 0, 0
	if r.IntN(2) == 0 {
		v.leave(disks, r.IntN(simFloor*3/2))
	}
}

// leave lets the other programs take all but so many bytes.
func (v *simSpace) leave(disks simMachine, free int) { v.other = simVolume - disks.bytes() - free }

// look is a second of the guard. A failure of the disk is the business of the next write.
func (v *simSpace) look(disks simMachine) server.DiskWork {
	v.low = v.guard.Look(uint64(max(0, simVolume-v.other-disks.bytes())))
	work, _ := v.guard.Next()
	return work
}

func bytesOn(disk *simdisk.Disk) (n int) {
	names, _ := disk.List()
	for _, name := range names {
		f, err := disk.Open(name, false)
		if err == nil {
			n += int(must(f.Size()))
		}
	}
	return n
}

func (m simMachine) bytes() int { return bytesOn(m.journal) + bytesOn(m.state) }

// fileWith names a file that has a text, "" if none does.
func (m simMachine) fileWith(text []byte) string {
	for _, disk := range []*simdisk.Disk{m.journal, m.state} {
		names, _ := disk.List()
		if i := slices.IndexFunc(names, func(name string) bool { return bytes.Contains(disk.Contents(name), text) }); i >= 0 {
			return names[i]
		}
	}
	return ""
}

func (s *simulation) lookAtDisk() {
	work := s.space.look(s.disks)
	s.space.needsEntry = work.Entry
	if work.Checkpoint {
		s.cycle.Hasten()
	}
}

// pass lets seconds pass on a calm server without devices. They are too few for a timed checkpoint.
func (s *simulation) pass(seconds int, each func()) {
	for n := 0; n < seconds && s.err == nil; n++ {
		s.now += 1e9
		s.lookAtDisk()
		work := append([]decider.Work{simBegin{s}}, s.space.work()...)
		for range 4 {
			if err := s.cycle.Run(work); err != nil {
				s.fail("cycle: %w", err)
			}
			s.write(4)
			work = work[:1]
		}
		s.durable = s.cycle.Core().Index()
		each()
	}
}

// purgeSeconds is enough for the purge under way, the pause, and the next purge.
const purgeSeconds = 30

// tellSpaceStory ends a seed with one of the stories.
func (s *simulation) tellSpaceStory() {
	s.inbox, s.space.deleting = nil, true
	s.pass(1, func() {})
	s.space.deleting = false
	s.pass(purgeSeconds, func() {}) // now the journal has one segment
	[]func(){s.deleteAgainAndAgain, s.deleteBelowTheFloor, s.growToTheFloor}[s.r.IntN(3)]()
}

func (s *simulation) deleteAgainAndAgain() {
	first := s.space.secrets
	s.space.deleting = true
	s.space.leave(s.disks, simFloor+simFloor/20)
	s.pass(purgeSeconds, func() {
		if journal := bytesOn(s.disks.journal); journal > 3*simSegment || s.space.low {
			s.fail("under a stream of deletions, the journal has %d bytes, and the disk is low: %v", journal, s.space.low)
		}
	})
	s.space.deleting, s.space.other = false, 0
	s.mustLack(first)
}

func (s *simulation) deleteBelowTheFloor() {
	s.space.leave(s.disks, simFloor*2/5)
	s.space.deleting = true
	s.pass(1, func() {})
	s.space.deleting = false
	s.pass(s.r.IntN(4), func() {})
	if s.r.IntN(2) == 0 {
		s.crash()
	}
	s.pass(purgeSeconds, func() {})
	s.space.other = 0
	s.mustLack(s.space.secrets - 1)
}

// growToTheFloor lets the journal alone take the disk below the floor, without a deletion.
func (s *simulation) growToTheFloor() {
	filler := decider.Func(func(c *engine.Core) {
		c.PutObject(secretAt, bytes.Repeat([]byte{'1'}, simSegment/2))
	})
	for n := 0; n < simFloor/4/simSegment && s.err == nil; n++ {
		if err := s.cycle.Run([]decider.Work{simBegin{s}, filler}); err != nil {
			s.fail("cycle: %w", err)
		}
	}
	s.space.leave(s.disks, simFloor-1)
	s.pass(purgeSeconds, func() {})
	s.space.other = 0
	if s.space.low {
		s.fail("the disk stays low, although the journal has %d bytes", bytesOn(s.disks.journal))
	}
}

func (s *simulation) mustLack(n int) {
	if file := s.disks.fileWith(secret(n)); file != "" {
		s.fail("%s is deleted, and still in %s", secret(n), file)
	}
}

// lookAtDisk also runs on a node with a low disk: the simulation lets it serve.
func (n *clusterNode) lookAtDisk() {
	if !n.world.purges {
		return
	}
	work := n.space.look(n.disks)
	n.world.deletions.needsEntry = n.world.deletions.needsEntry || work.Entry && !n.file.diverged && !n.left
	if work.Checkpoint {
		n.orders = append(n.orders, func(y *decider.Cycle) error { y.Hasten(); return nil })
	}
}

// mustPurge waits until no full node has the secret before the present one.
func (w *clusterWorld) mustPurge(s story) {
	leader := w.leader()
	last := leader.store.Core.LastErasure()
	if last == 0 {
		return
	}
	w.stories["purges"]++
	present := slices.Clone(leader.store.Core.Object(secretAt))
	for _, n := range w.members() {
		if n.isWitness() || n.file.diverged || !leader.knows(n.id) {
			continue
		}
		s.until(func() bool { return n.ended || n.part != nil && n.store.PurgedThrough() >= last })
		for _, k := range []int{1, w.deletions.secrets / 2, w.deletions.secrets - 1} {
			if file := n.disks.fileWith(secret(k)); file != "" && !n.ended && !bytes.Equal(secret(k), present) {
				w.t.Errorf("node %d has purged its files, and %s is still in %s", n.id, secret(k), file)
			}
		}
	}
}
