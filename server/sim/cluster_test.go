package sim

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"testing/cryptotest"
	"time"

	"muster/internal/testing/proof"
	"muster/license"
	"muster/storage/journal/simdisk"
)

// TestCluster runs clusters of all forms, see clusterForm. Its nodes are each with the real engine, log, checkpoints and recovery,
// over a simulated network, disks and clocks, in one goroutine. What was acknowledged is
// there on whichever node leads later, nothing is there twice, no limit is passed, no
// leader answers after its successor has, and nodes at the same entry have the same pages,
// byte for byte. After restores, each confirmed change is served, or kept by a diverged node.
// [HA-1] [HA-2] [HA-3] [HA-12]
func TestCluster(t *testing.T) {
	proof.Slow(t)
	began, total, seeds, first := time.Now(), newClusterTally(), 0, proof.FirstSeed(t, *simFirst)
	wanted := int(*simSeeds)
	if proof.Race {
		wanted = min(wanted, 10)
	}
	for n := range proof.Rounds(wanted) {
		seed := first + uint64(n)
		ok := t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			cryptotest.SetGlobalRandom(t, seed)
			w := newClusterWorld(t, seed)
			w.run()
			total.add(w.clusterTally)
		})
		if !ok {
			t.Fatalf("after %d seeds and %v: seed %d\nreproduce: go test ./server/sim -count=1 -run '^TestCluster$' -seed %d -seeds 1", n+1, time.Since(began).Round(time.Millisecond), seed, seed)
		}
		if seeds = n + 1; seeds%100 == 0 {
			fmt.Printf("%d seeds, %.0f a second: %v\n", seeds, float64(seeds)/time.Since(began).Seconds(), total)
		}
	}
	t.Logf("%d seeds: %v", seeds, total)
	common := total.crashes > 0 && total.leaders >= seeds && total.doubts > 0 && total.compared > 0 && total.minutes > 0 && total.recovered > 0 && total.joined > 0
	rare := total.states > 0 && total.promoted > 0 && total.removed > 0 && total.met > 0 && total.clones > 0 && total.restored > 0
	rare = rare && total.displaced > 0 && total.promotedTwice > 0 && len(total.stories) >= storiesSeen
	if seeds >= 20 && !common || seeds >= 400 && !rare {
		t.Error("the simulation has lost its edge")
	}
}

// storiesSeen is how many different stories and outcomes a few hundred seeds have.
const storiesSeen = 14

// clusterTally says how much happened.
type clusterTally struct {
	crashes, leaders, answers, doubts, states, compared, minutes int
	changes, removed, joined, promoted, recovered, met           int
	clones, restored, displaced, promotedTwice                   int
	stories                                                      map[string]int
}

func newClusterTally() clusterTally { return clusterTally{stories: map[string]int{}} }

func (a *clusterTally) add(b clusterTally) {
	a.crashes, a.leaders, a.answers = a.crashes+b.crashes, a.leaders+b.leaders, a.answers+b.answers
	a.doubts, a.states, a.compared, a.minutes = a.doubts+b.doubts, a.states+b.states, a.compared+b.compared, a.minutes+b.minutes
	a.changes, a.removed, a.joined = a.changes+b.changes, a.removed+b.removed, a.joined+b.joined
	a.promoted, a.recovered, a.met = a.promoted+b.promoted, a.recovered+b.recovered, a.met+b.met
	a.clones, a.restored = a.clones+b.clones, a.restored+b.restored
	a.displaced, a.promotedTwice = a.displaced+b.displaced, a.promotedTwice+b.promotedTwice
	for name, n := range b.stories {
		a.stories[name] += n
	}
}

func (a clusterTally) String() string {
	stories := ""
	for _, name := range slices.Sorted(maps.Keys(a.stories)) {
		stories += fmt.Sprintf(", %d %s", a.stories[name], name)
	}
	return fmt.Sprintf("%d crashes, %d leaders, %d answers, %d batches in doubt, %d whole states sent, %d states compared, %d minutes closed, %d changes of members, %d nodes removed, %d joined, %d promotions, %d recoveries, %d old nodes met by a device, %d clones, %d nodes put back",
		a.crashes, a.leaders, a.answers, a.doubts, a.states, a.compared, a.minutes, a.changes, a.removed, a.joined, a.promoted, a.recovered, a.met, a.clones, a.restored) +
		fmt.Sprintf(", %d clones displaced, %d promotions on both sides", a.displaced, a.promotedTwice) + stories
}

// clusterWorld is a seed's world.
type clusterWorld struct {
	clusterTally
	t       *testing.T
	r       *rand.Rand
	now     int64 // unix nanoseconds
	ring    *license.KeyRing
	signing ed25519.PrivateKey
	nodes   []*clusterNode // one on each machine
	network clusterNetwork
	devices []*clusterDevice
	pages   map[entryAt]pagesAt
	ledger  *clusterLedger
	made    int // devices
	calm    bool
	form    clusterForm

	purges    bool // an operator deletes data now and then, and disks get nearly full
	deletions simDeletions

	// The newest entry and term in which a device was answered.
	index, term uint64
	acked       acked
	due         func(s story, leader, node, third *clusterNode) // a story that is to begin
	story       func()                                          // one step of the story that is under way, nil without one
	endStory    func()
	stormy      bool // the story has other misfortunes too

	blind      bool // nodes may be restored while the others are off
	renewSteps int  // between two notes of a start: a younger snapshot is not recognized by them
	restores   int  // how often they were
}

// entryAt names an entry. After a restore, that takes the time of the last change up to it.
type entryAt struct {
	index uint64
	time  int64
}

// pagesAt is the state at an entry, as the first node had it that was looked at.
type pagesAt struct {
	node uint64
	sums []uint32
}

const (
	clusterSteps   = 2500
	clusterSegment = 64 << 10
	clusterSeats   = 10 // quota of the item that counts devices
)

func newClusterWorld(t *testing.T, seed uint64) *clusterWorld {
	w := &clusterWorld{
		t: t, r: rand.New(rand.NewPCG(seed, 5)), now: modelStart * 1e9, ring: &license.KeyRing{}, signing: ed25519.NewKeyFromSeed(make([]byte, 32)),
		network: newClusterNetwork(), pages: map[entryAt]pagesAt{}, ledger: newClusterLedger(), clusterTally: newClusterTally(),
	}
	if err := w.ring.Add(simVendor().Public()); err != nil {
		t.Fatal(err)
	}
	w.shape(seed)
	w.renewSteps = []int{300, 10_000}[w.r.IntN(2)]
	founders := w.form.founders(w.r)
	for i, f := range founders.Nodes {
		n := &clusterNode{world: w, machine: i, id: f.ID, disks: simMachine{simdisk.New(), simdisk.New()}, members: founders, file: newNodeFile()}
		w.nodes = append(w.nodes, n)
		n.start()
	}
	w.devices = w.newDevices()
	return w
}

func (w *clusterWorld) newDevices() (list []*clusterDevice) {
	for i := range 14 {
		list = append(list, w.newDevice(i%2 == 0))
	}
	return list
}

func (w *clusterWorld) newDevice(scans bool) *clusterDevice {
	w.made++
	return &clusterDevice{world: w, scans: scans, uuid: [16]byte{byte(w.made), byte(w.made >> 8)}}
}

// step is one step of the world.
func (w *clusterWorld) step() {
	w.now += w.r.Int64N(4e9)
	if w.story != nil {
		w.story()
	}
	for _, n := range w.nodes {
		if n.part == nil {
			if n.off--; !n.ended && (w.calm || n.off <= 0 && w.r.IntN(40) == 0) {
				n.start()
			}
			continue
		}
		if n.frozen > 0 && !w.calm {
			n.frozen--
			continue
		}
		n.live()
	}
	w.deliver()
	if w.story == nil && (w.r.IntN(150) == 0 || w.calm && w.r.IntN(15) == 0) {
		w.operate()
	}
	for _, d := range w.devices {
		if w.r.IntN(4) == 0 {
			d.next()
		}
	}
	switch {
	case w.calm || w.story != nil && !w.stormy:
	case w.r.IntN(60) == 0:
		w.misfortune(w.nodes[w.r.IntN(len(w.nodes))])
	case w.story != nil:
	case w.due != nil && w.restores == 0 && w.r.IntN(750) > 0:
		w.beginDue()
	case w.due != nil || w.r.IntN(500) == 0:
		w.due = nil
		w.chooseStory()
	}
}

func (w *clusterWorld) misfortune(n *clusterNode) {
	if w.purges {
		n.space.change(w.r, n.disks)
		w.deletions.deleting = w.r.IntN(3) == 0
	}
	switch k := w.r.IntN(9); {
	case k == 0 && n.part != nil:
		n.crash()
	case k == 1 && n.part != nil:
		n.disks.journal.PowerOffAt(1 + w.r.IntN(6))
	case k == 2 && n.part != nil:
		n.disks.state.FailAt(simdisk.OpWrite, 1+w.r.IntN(6), syscall.EIO)
	case k <= 6:
		w.disturb(n)
	case k == 8:
		n.frozen = w.r.IntN(300)
	case k == 7 && n.part != nil && n.part.Leading() > 0:
		n.part.Transfer(w.nodes[w.r.IntN(len(w.nodes))].id, 0)
		n.work()
	}
}

func (w *clusterWorld) run() {
	defer func() {
		if w.story != nil {
			w.endStory()
		}
		for _, n := range w.nodes {
			if n.part != nil {
				n.end()
			}
		}
	}()
	for n := 0; n < clusterSteps || w.story != nil; n++ {
		w.step()
	}
	w.calm, w.deletions.deleting = true, false
	for _, n := range w.nodes {
		n.space.other = 0
	}
	w.network.heal()
	s := story{w.t, w.step}
	s.wait(500)
	w.cancelDiskFaults()
	s.wait(1000)
	w.story, w.endStory = func() {}, func() {} // no more misfortunes, and no operator
	leader := w.awaitLeader(s)
	w.mustKeepAll(leader)
	if leader != nil {
		w.mustAnswerAll()
		w.mustPurge(s)
		w.mustAgree(s, w.awaitLeader(s))
		leader = w.awaitLeader(s)
	}
	switch {
	case w.restores > 0:
		w.followManual(s, leader)
	case w.form == mainStandby && w.promoted == 0:
		w.promoteBoth(s, w.nodes[0], w.nodes[1], int(leader.uses()))
	}
}

// awaitLeader waits for the end of an election, which a calm cluster has too, by chance. It may find no leader.
func (w *clusterWorld) awaitLeader(s story) *clusterNode {
	for n := 0; n < 500 && w.leader() == nil; n++ {
		s.step()
	}
	return w.leader()
}

// mustAnswerAll checks the devices at the end of a run.
func (w *clusterWorld) mustAnswerAll() {
	made, seats := 0, 0
	for _, d := range w.devices {
		if d.open != nil {
			w.t.Errorf("device %d is not answered", d.uuid[0])
		}
		made += d.acked
		if d.acked != d.made {
			w.t.Errorf("device %d made %d reports, %d were acknowledged", d.uuid[0], d.made, d.acked)
		}
		if !d.scans && d.item != 0 {
			seats++
		}
	}
	if w.restores > 0 { // some devices were served in another history
		_, made = w.ledger.uses(batchesOf(w.leader().store.Core))
	} else if r := w.leader().store.Core.Rewinds(); len(r) > 0 {
		w.t.Errorf("the leader says that it was put back to an older copy: %+v", r)
	}
	if seats > clusterSeats+1 {
		w.t.Errorf("%d seats were granted of %d", seats, clusterSeats)
	}
	if uses := w.leader().uses(); uses != uint64(made) {
		w.t.Errorf("the leader counts %d reports, %d were made", uses, made)
	}
}

// mustAgree checks that all members but the diverged ones have the same state on their disks.
func (w *clusterWorld) mustAgree(s story, leader *clusterNode) {
	nodes := slices.DeleteFunc(slices.Clone(w.nodes), func(n *clusterNode) bool {
		isGone := n.ended && w.restores > 0 // a restore has undone its removal, and the status advises another one
		return n.left || isGone || n.isWitness() || n.file.diverged || !leader.knows(n.id)
	})
	for _, n := range nodes {
		if n.part == nil {
			w.t.Fatalf("node %d is down", n.id)
		}
		n.stalls = true
	}
	s.until(func() bool { // all have noted that all entries are final
		lags := func(n *clusterNode) bool { return n.log().State().Commit != leader.log().Last() }
		return !slices.ContainsFunc(nodes, lags)
	})
	want := leader.copy()
	want.read()
	w.minutes = int(want.store.Core.Minutes())
	for _, n := range nodes {
		got := n.copy()
		got.read()
		sameBatches := batchesOf(got.store.Core).Cmp(batchesOf(want.store.Core)) == 0
		if !sameBatches || !slices.Equal(got.pages(), want.pages()) {
			w.t.Errorf("node %d ends with %d uses, and another state than its leader with %d", n.id, got.uses(), want.uses())
		}
		n.stalls = false
	}
}
