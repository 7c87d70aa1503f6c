package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"muster/storage"
	"muster/storage/cluster"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

// clusterForm is which nodes a cluster has.
type clusterForm int

const (
	threeNodes  clusterForm = iota
	withWitness             // the third one votes, and has no state [HA-2]
	mainStandby             // [HA-3]
	fiveNodes
)

func (f clusterForm) String() string {
	return [...]string{"of three", "with a witness", "of a pair", "of five"}[f]
}

// voters is how many nodes vote while all are members.
func (f clusterForm) voters() int { return [...]int{3, 3, 1, 5}[f] }

// shape chooses the form of a seed's cluster, and whether restores may cost it confirmed changes.
func (w *clusterWorld) shape(seed uint64) {
	w.blind, w.purges = seed/6%2 == 1, seed%5 < 2
	switch seed % 6 {
	case 3:
		w.form = withWitness
	case 4:
		w.form = mainStandby
	case 5:
		w.form = fiveNodes
	}
}

// founders are the nodes that a cluster begins with.
func (f clusterForm) founders(r *rand.Rand) *cluster.Members {
	m := &cluster.Members{Cluster: "c", Epoch: 1, Next: 4, Group: cluster.Group{Voters: []uint64{1, 2, 3}}}
	if f == mainStandby {
		m.Next, m.Patience, m.Group = 3, 4*r.IntN(2), cluster.Group{Voters: []uint64{1}, Learners: []uint64{2}}
	}
	if f == fiveNodes {
		m.Next, m.Group.Voters = 6, []uint64{1, 2, 3, 4, 5}
	}
	for id := uint64(1); id < m.Next; id++ {
		name := fmt.Sprint("machine ", id-1)
		m.Nodes = append(m.Nodes, cluster.Node{ID: id, Name: name, Address: name, Key: cluster.Key{byte(id)}})
	}
	switch f {
	case withWitness:
		m.Nodes[2].Kind = cluster.Witness
	case mainStandby:
		m.Nodes[1].Kind = cluster.Standby
	}
	return m
}

// group is who agreed on entries when the last one was applied.
func (n *clusterNode) group() cluster.Group {
	if members, err := cluster.ParseMembers(n.store.Core.Object(membersAt)); err == nil {
		return members.Group
	}
	return n.members.Group // nothing was
}

func (n *clusterNode) isWitness() bool { return n.world.form == withWitness && n.id == 3 }

func (n *clusterNode) startWitness() {
	w := n.world
	m, err := n.disks.media(func(<-chan func()) {})
	if err == nil {
		n.keeps, err = storage.RecoverWitness(m, n.options())
	}
	if err != nil {
		n.failed(err)
		return
	}
	n.end = func() {}
	_, applied := n.keeps.Members()
	config := n.raftConfig(n.keeps.Log, applied, n.members.Group)
	config.Witness, config.Misplaced = true, nil
	n.part, err = cluster.NewParticipant(config, n.keeps)
	if err != nil {
		w.t.Fatal(err)
	}
}

// keep has the witness give up what the others have, as its process does.
func (n *clusterNode) keep() {
	if n.part == nil {
		return
	}
	if len(n.needs) > 0 {
		n.part.StateSent(n.needs[0], errors.New("a witness has none"))
		n.needs = n.needs[1:]
	}
	if n.world.r.IntN(50) > 0 {
		return
	}
	_, below := n.keeps.Members()
	for _, other := range n.world.nodes[:2] {
		if other.store == nil {
			return
		}
		below = min(below, other.store.Core.Index())
	}
	step, err := n.keeps.Purge(simVolume)
	n.world.deletions.needsEntry = n.world.deletions.needsEntry || step == storage.PurgeEntry && !n.file.diverged
	if err = errors.Join(err, n.keeps.Release(below)); err != nil {
		if !expectedFault(err) {
			n.world.t.Fatal(err)
		}
		n.crash()
	}
}

// sendBase tells a witness where its log begins.
func (n *clusterNode) sendBase(to *clusterNode) {
	index, term := n.part.Final()
	sends := n.part.Leads() && n.store.Core.Index() >= index
	if to.part == nil || !sends || to.keeps.Log.State().Term > n.part.Term() || !to.mayGiveUp(n, n.id) {
		n.part.StateSent(to.id, errors.New("it does not take it"))
		return
	}
	n.world.states++
	state := raftlog.State{Term: n.part.Term()}
	if own := to.keeps.Log.State(); own.Term == state.Term {
		state.Vote = own.Vote
	}
	to.part = nil
	err := to.keeps.Begin(state, index, term, n.store.Core.Object(membersAt))
	if err != nil {
		if !expectedFault(err) {
			n.world.t.Fatal(err)
		}
		to.disks = to.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Crash(n.world.r) })
	} else {
		to.disks = to.disks.each(func(d *simdisk.Disk) *simdisk.Disk { return d.Kill() })
	}
	to.start()
	n.part.StateSent(to.id, err)
}
