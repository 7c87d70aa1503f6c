package sim

import (
	"crypto/ed25519"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/storage"
	"muster/storage/cluster"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

// clusterNode is a machine with, while it runs, a node on it.
type clusterNode struct {
	world   *clusterWorld
	machine int
	id      uint64 // of the node, which another one replaces when the machine joins again
	disks   simMachine
	keeps   *storage.Witness // of the witness, which has no store
	store   *storage.Store
	part    *cluster.Participant // nil: it is down
	cycle   *decider.Cycle
	writer  <-chan func()
	space   simSpace
	orders  []func(*decider.Cycle) error
	edit    decider.Work // that the operator wants, if it leads
	leads   uint64       // term in which it decides
	alone   bool         // it has confirmed its last change without its standby
	doubts  bool         // what it has decided last may never be final
	stalls  bool         // its decider stops between deciding and proposing
	frozen  int          // steps in which the process does nothing
	off     int          // steps without power
	needs   []uint64
	inbox   []clusterAsk

	members *cluster.Members // as it knows them
	seen    uint64           // entry that they are from
	heardOf *cluster.Members // newer ones that another node has named, or nil
	heardAt uint64           // entry that those are from
	joined  uint64           // entry that made it a member
	change  []byte           // of members, for the next entry
	begins  bool             // it goes on without the others from its next start on
	left    bool             // the others go on without it, in a later epoch
	over    bool             // it has heard of that
	removed bool             // it has heard that it is no member any more
	ended   bool             // for good

	clone bool // the node's address leads to another machine
	file  nodeFile
	peers map[uint64]*clusterNode // the processes that it has connections with, by node

	// The decider is a coroutine: it stops where a real one waits.
	resume func() (struct{}, bool)
	end    func()
	pause  func(struct{}) bool
	err    error // of the decider
}

// clusterAsk is a request of a device that has arrived.
type clusterAsk struct {
	report // the number is 0 for a check-in
	wire   []byte
}

func (n *clusterNode) start() {
	w := n.world
	if n.peers = map[uint64]*clusterNode{}; n.introduce() {
		n.file.outdated = true
		return
	}
	if n.isWitness() {
		n.startWitness()
		return
	}
	m, err := n.disks.media(func(work <-chan func()) { n.writer = work })
	if err == nil {
		n.store, err = storage.Recover(m, n.options())
	}
	if err == nil && n.begins {
		err = n.begin()
	}
	if err != nil {
		n.failed(err)
		return
	}
	n.orders, n.leads, n.doubts, n.needs, n.inbox, n.err = nil, 0, false, nil, nil, nil
	n.edit, n.change, n.seen, n.heardOf, n.heardAt = nil, nil, 0, nil, 0
	n.look()
	n.part, err = cluster.NewParticipant(n.raftConfig(n.store.Log, n.store.Core.Index(), n.group()), n)
	if err != nil {
		w.t.Fatal(err)
	}
	skew := int64(n.machine+1) * 300e6 // clocks differ
	n.cycle = decider.NewCycle(decider.CycleConfig{
		Core: n.store.Core, Journal: n, Checkpoint: n.store.Checkpoint, CheckpointIndex: n.store.CheckpointIndex, Replicated: true,
		Sign: func(b []byte) []byte { return ed25519.Sign(w.signing, b) }, Now: func() int64 { return w.now + skew },
	})
	n.space.start(n.store, n.cycle)
	resume, end := iter.Pull(n.decide)
	cycle := n.cycle
	n.resume, n.end = resume, func() {
		end()
		cycle.Close()
	}
}

func (n *clusterNode) raftConfig(log *raftlog.Log, applied uint64, group cluster.Group) cluster.RaftConfig {
	return cluster.RaftConfig{
		ID: n.id, Log: log, Applied: applied, Group: group, Logger: slog.New(slog.DiscardHandler),
		Await: n.members.Await(n.id), Send: n.send, SendState: func(to uint64) { n.needs = append(n.needs, to) },
		Outdated: func(is bool) { n.file.outdated = is }, WasOutdated: n.file.outdated, Misplaced: n.misplaced,
		Diverged: n.diverge, WasDiverged: n.file.diverged,
	}
}

func (n *clusterNode) diverge() {
	if n.world.restores == 0 {
		n.world.t.Fatalf("node %d says that its cluster lacks changes", n.id)
	}
	n.world.stories["diverged nodes"]++
	n.file.diverged = true
}

// failed is a start that did not succeed.
func (n *clusterNode) failed(err error) {
	if !expectedFault(err) {
		n.world.t.Fatalf("node %d does not start: %v", n.id, err)
	}
	n.disks = n.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Crash(n.world.r) })
}

func (n *clusterNode) send(to uint64, _ bool, body []byte) {
	r := n.world.r
	for range 1 + r.IntN(20)/19 {
		n.world.network.mail = append(n.world.network.mail, clusterLetter{n, n.id, to, body, r.IntN(1 + r.IntN(6))})
	}
}

// Follow implements [cluster.State].
func (n *clusterNode) Follow(entries []raftlog.Entry, done func()) {
	n.orders = append(n.orders, func(y *decider.Cycle) error {
		defer done()
		var list []decider.Final
		for i := range entries {
			c, err := entries[i].Content()
			if err != nil {
				return err
			}
			list = append(list, decider.Final{Index: entries[i].Index, Time: c.Time, Effects: c.Effects})
		}
		return y.Follow(list)
	})
}

// Lead implements [cluster.State].
func (n *clusterNode) Lead(term uint64) {
	n.world.leaders++
	if a := n.world.acked; !n.left && n.world.restores == 0 && n.lacks(a, term) {
		n.world.t.Fatalf("node %d leads, and lacks entry %d of term %d, which was acknowledged", n.id, a.index, a.term)
	}
	n.orders = append(n.orders, func(y *decider.Cycle) error {
		y.Lead()
		n.leads = term
		return y.Run([]decider.Work{decider.Func(func(core *engine.Core) { n.noteReign(core, term) })})
	})
}

// noteReign writes the first entry of a leader. The very first one has the founders.
func (n *clusterNode) noteReign(core *engine.Core, term uint64) {
	members, err := cluster.ParseMembers(core.Object(membersAt))
	if err != nil {
		members = must(cluster.ParseMembers(n.members.Encode()))
	}
	if n.part.Leading() == term && members.NoteReign(n.part.Reign(core.UnixNano())) {
		core.PutObject(membersAt, members.Encode())
	}
}

// StopLeading implements [cluster.State].
func (n *clusterNode) StopLeading() {
	n.leads = 0
	n.orders = append(n.orders, func(y *decider.Cycle) error { y.StopLeading(); n.leads = 0; return nil })
}

// Buffer implements [engine.Journal].
func (n *clusterNode) Buffer() []byte { return nil }

// Append implements [engine.Journal].
func (n *clusterNode) Append(kind uint8, _ uint64, time int64, body []byte) (index uint64, err error) {
	settled, outcome := false, error(nil)
	content := raftlog.Content{Time: time, Change: n.change, Effects: body}
	if n.change != nil {
		kind, n.change = raftlog.KindMembers, nil
	}
	for n.doubts = true; n.stalls; {
		if !n.pause(struct{}{}) {
			return 0, cluster.ErrInDoubt
		}
	}
	term := n.part.Leading()
	index, err = n.part.Propose(kind, content, func(err error) {
		settled, outcome = true, err
		if err == nil {
			n.alone = n.part.Alone()
		}
	})
	if err != nil {
		return 0, err
	}
	for !settled {
		if !n.pause(struct{}{}) {
			return 0, cluster.ErrInDoubt
		}
	}
	if n.doubts = outcome != nil; !n.doubts && !n.left {
		n.world.acked = acked{index, term}
	}
	return index, outcome
}

// decide is the node's decider.
func (n *clusterNode) decide(pause func(struct{}) bool) {
	for n.pause = pause; n.err == nil; {
		switch {
		case len(n.orders) > 0:
			f := n.orders[0]
			n.orders = n.orders[1:]
			n.err = f(n.cycle)
		case n.leads > 0:
			var work []decider.Work
			if n.cycle.Core().Edit.Current().Projects == nil || len(n.cycle.Core().Edit.Current().Projects) < 2 {
				work = append(work, decider.Func(importLicense))
			} else if n.edit != nil {
				work, n.edit = append(work, n.edit), nil
			} else if n.world.r.IntN(30) == 0 {
				work = append(work, n.tend())
			} else if n.world.deletions.hasWork() && n.world.r.IntN(8) == 0 {
				work = n.world.deletions.work()
			} else if len(n.inbox) > 0 {
				some := 1 + n.world.r.IntN(len(n.inbox))
				work = append(work, &clusterBatch{node: n, term: n.leads, asks: n.inbox[:some]})
				n.inbox = n.inbox[some:]
			}
			n.err = n.cycle.Run(work)
		default:
			n.inbox = nil // answered 100
			n.err = n.cycle.Run(nil)
		}
		if n.err == nil && !pause(struct{}{}) {
			return
		}
	}
}

// live lets a node do what it has to.
func (n *clusterNode) live() {
	r := n.world.r
	if r.IntN(4) == 0 {
		n.part.Tick()
		n.work()
	}
	if n.part != nil && r.IntN(20) == 0 {
		n.connect()
	}
	if n.part != nil && n.leads > 0 && n.misplaced() && r.IntN(50) == 0 {
		n.giveWay(func(next *clusterNode) bool { return !next.misplaced() })
	}
	if n.part != nil && n.leads > 0 && r.IntN(50) == 0 && n.meetsStuck() {
		n.endTerm()
	}
	if r.IntN(n.world.renewSteps) == 0 {
		n.file.starts = n.file.starts.Next(time.Unix(0, n.world.now))
	}
	if n.isWitness() {
		n.keep()
		return
	}
	if n.part != nil && r.IntN(3) > 0 {
		_, _ = n.resume()
		n.work()
	}
	if n.part == nil {
		return
	}
	if n.err != nil {
		if expectedFault(n.err) {
			n.crash()
		} else if errors.Is(n.err, cluster.ErrInDoubt) || errors.Is(n.err, cluster.ErrNotLeader) {
			n.world.doubts++
			n.stop()
		} else {
			n.world.t.Fatalf("node %d: %v", n.id, n.err)
		}
		return
	}
	for range r.IntN(3) {
		select {
		case f := <-n.writer:
			f()
		default:
		}
	}
	if r.IntN(10) == 0 {
		n.lookAtDisk()
	}
	if n.look(); n.removed {
		n.stop()
		n.ended = true
		if n.world.restores > 0 && n.seen > n.joined && !n.isListed() { // the operator asked for that
			n.world.writeOff()
		}
		return
	}
	n.hear()
	n.compare()
	if len(n.needs) > 0 {
		to := n.needs[0]
		n.needs = n.needs[1:]
		n.sendState(to)
	}
}

func (n *clusterNode) work() {
	if n.part == nil {
		return
	}
	if err := n.part.Work(); err != nil {
		if !expectedFault(err) {
			n.world.t.Fatalf("node %d: %v", n.id, err)
		}
		n.crash()
	}
}

// crash is a power cut.
func (n *clusterNode) crash() {
	n.world.crashes++
	n.end()
	n.part = nil
	n.disks = n.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Crash(n.world.r) })
}

// stop ends the process, which starts again with what is on disk.
func (n *clusterNode) stop() {
	n.end()
	n.part = nil
	n.disks = n.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Kill() })
}

// sendState gives a node the whole state, as a backup of this one has it.
func (n *clusterNode) sendState(id uint64) {
	own, to := raftlog.State{}, n.world.reached(n, id)
	if to != nil && to.isWitness() {
		n.sendBase(to)
		return
	}
	if to != nil && to.part != nil {
		own = to.store.Log.State()
	}
	if to == nil || to.part == nil || !to.knows(n.id) || !n.part.Leads() || own.Term > n.store.Log.State().Term || n.world.network.closed[to.machine] > 0 {
		n.part.StateSent(id, errors.New("it does not take it"))
		return
	}
	if !to.mayGiveUp(n, n.id) {
		n.part.StateSent(id, cluster.ErrDiverged)
		return
	}
	n.world.states++
	to.stop()
	to.takeState(n, own)
	n.part.StateSent(id, nil)
}

// mayGiveUp is [cluster.Member.MayGiveUp].
func (n *clusterNode) mayGiveUp(leader *clusterNode, id uint64) bool {
	known := n.members
	if n.isWitness() {
		data, _ := n.keeps.Members()
		if members, err := cluster.ParseMembers(data); err == nil {
			known = members
		}
	}
	if !n.part.Diverged() && !n.part.Undoes(leader.part.Reigns(leader.members.Reigns), known.Reigns) {
		return true
	}
	n.part.Diverge(id)
	return false
}

// takeState gives a stopped node the state of another one, and leaves it its vote.
func (n *clusterNode) takeState(from *clusterNode, own raftlog.State) {
	n.disks = from.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Clone() })
	state := from.store.Log.State()
	if state.Vote = 0; own.Term == state.Term {
		state.Vote = own.Vote
	}
	if n.start(); n.part == nil {
		return
	}
	if err := n.store.Log.Append(state, nil); err != nil {
		n.world.t.Fatal(err)
	}
	n.stop()
	n.start()
}

// compare holds the pages against those of the first node that was at the same entry.
func (n *clusterNode) compare() {
	if n.leads > 0 || n.doubts || n.err != nil || n.left || n.world.r.IntN(10) > 0 {
		return // a leader's pages are those of its next entry
	}
	at := entryAt{index: n.store.Core.Index()}
	if n.world.restores > 0 { // there may be several histories
		var err error
		at.time, err = n.store.Log.Time(n.store.Log.LastContent(at.index))
		if err != nil {
			return
		}
	}
	first, known := n.world.pages[at]
	if !known {
		n.world.pages[at] = pagesAt{n.id, n.pages()}
		return
	}
	n.world.compared++
	if !slices.Equal(first.sums, n.pages()) {
		n.world.t.Fatalf("nodes %d and %d have other pages at entry %d", first.node, n.id, at.index)
	}
}

// pages are the checksums of a node's pages.
func (n *clusterNode) pages() (sums []uint32) {
	for id := range uint8(engine.Tables) {
		t := n.store.Core.Tables().Table(id)
		for p := range t.Pages() {
			page := *t.Page(uint32(p))
			sums = append(sums, page.Seal())
		}
	}
	return sums
}
