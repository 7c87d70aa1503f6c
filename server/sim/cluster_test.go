package sim

import (
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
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
// byte for byte. [HA-1] [HA-2] [HA-3]
func TestCluster(t *testing.T) {
	proof.Slow(t)
	began, total, seeds, first := time.Now(), clusterTally{}, 0, proof.FirstSeed(t, *simFirst)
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
	rare := total.states > 0 && total.promoted > 0 && total.removed > 0 && total.met > 0 && total.clones > 0 && total.restored > 0 && total.kept > 0 // the rarest comes once in 13 seeds
	rare = rare && total.displaced > 0 && total.promotedTwice > 0
	if seeds >= 20 && !common || seeds >= 150 && !rare {
		t.Error("the simulation has lost its edge")
	}
}

// clusterTally says how much happened.
type clusterTally struct {
	crashes, leaders, answers, doubts, states, compared, minutes int
	changes, removed, joined, promoted, recovered, met           int
	clones, restored, kept, displaced, promotedTwice             int
}

func (a *clusterTally) add(b clusterTally) {
	a.crashes, a.leaders, a.answers = a.crashes+b.crashes, a.leaders+b.leaders, a.answers+b.answers
	a.doubts, a.states, a.compared, a.minutes = a.doubts+b.doubts, a.states+b.states, a.compared+b.compared, a.minutes+b.minutes
	a.changes, a.removed, a.joined = a.changes+b.changes, a.removed+b.removed, a.joined+b.joined
	a.promoted, a.recovered, a.met = a.promoted+b.promoted, a.recovered+b.recovered, a.met+b.met
	a.clones, a.restored, a.kept = a.clones+b.clones, a.restored+b.restored, a.kept+b.kept
	a.displaced, a.promotedTwice = a.displaced+b.displaced, a.promotedTwice+b.promotedTwice
}

func (a clusterTally) String() string {
	return fmt.Sprintf("%d crashes, %d leaders, %d answers, %d batches in doubt, %d whole states sent, %d states compared, %d minutes closed, %d changes of members, %d nodes removed, %d joined, %d promotions, %d recoveries, %d old nodes met by a device, %d clones, %d nodes put back, %d nodes that kept what the others lost",
		a.crashes, a.leaders, a.answers, a.doubts, a.states, a.compared, a.minutes, a.changes, a.removed, a.joined, a.promoted, a.recovered, a.met, a.clones, a.restored, a.kept) +
		fmt.Sprintf(", %d clones displaced, %d promotions on both sides", a.displaced, a.promotedTwice)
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
	pages   map[uint64]pagesAt
	calm    bool
	form    clusterForm

	// The newest entry and term in which a device was answered.
	index, term uint64
	acked       acked
	due         func(s story, leader, node, third *clusterNode) // a story that is to begin
	story       func()                                          // one step of the story that is under way, nil without one
	endStory    func()

	// After a node was put back to a snapshot:
	keeper     *clusterNode     // has changes that the others may lack
	keeperKnew uint64           // the last entry that it knew to be final when it returned
	forked     uint64           // the last entry that they have in common, 0: nothing is lacking
	before     []*clusterDevice // that have made these changes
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
		network: newClusterNetwork(), pages: map[uint64]pagesAt{},
	}
	if err := w.ring.Add(simVendor().Public()); err != nil {
		t.Fatal(err)
	}
	w.shape(seed)
	founders := w.form.founders(w.r)
	for i, f := range founders.Nodes {
		n := &clusterNode{world: w, machine: i, id: f.ID, disks: simMachine{simdisk.New(), simdisk.New()}, members: founders, file: newNodeFile()}
		w.nodes = append(w.nodes, n)
		n.start()
	}
	w.devices = w.newDevices(1)
	return w
}

func (w *clusterWorld) newDevices(first int) (list []*clusterDevice) {
	for i := range 14 {
		d := &clusterDevice{world: w, scans: i%2 == 0}
		d.uuid[0] = byte(i + first)
		list = append(list, d)
	}
	return list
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
	case w.calm || w.story != nil:
	case w.r.IntN(60) == 0:
		w.misfortune(w.nodes[w.r.IntN(len(w.nodes))])
	case w.due != nil:
		w.beginStory()
	case w.form == threeNodes && w.r.IntN(750) == 0:
		stories := []func(story, *clusterNode, *clusterNode, *clusterNode){
			w.cloneNode, w.cloneFirst, w.restoreNode, w.restoreBlindly,
		}
		w.due = stories[w.r.IntN(len(stories))]
	}
}

func (w *clusterWorld) misfortune(n *clusterNode) {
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
		if w.step(); w.isForked() {
			return
		}
	}
	w.calm = true
	w.network.heal()
	for range 1500 {
		w.step()
	}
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
	if seats > clusterSeats+1 {
		w.t.Errorf("%d seats were granted of %d", seats, clusterSeats)
	}
	leader := w.leader()
	if leader == nil {
		w.t.Fatal("no node leads")
	}
	for _, n := range w.nodes {
		if n.left || n.isWitness() || !leader.knows(n.id) {
			continue
		}
		if n.part == nil {
			w.t.Fatalf("node %d is down", n.id)
		}
		uses := n.uses()
		if r := n.store.Core.Rewinds(); len(r) > 0 {
			w.t.Errorf("node %d says that it was put back to an older copy: %+v", n.id, r)
		}
		w.minutes = max(w.minutes, int(n.store.Core.Minutes()))
		if uses != uint64(made) {
			w.t.Errorf("node %d counts %d reports, %d were made", n.id, uses, made)
		}
	}
	if w.form == mainStandby && w.promoted == 0 {
		w.promoteBoth(w.nodes[0], w.nodes[1], made)
	}
}
