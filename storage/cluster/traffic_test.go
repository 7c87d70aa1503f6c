package cluster_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"muster/storage/cluster"
	"muster/storage/journal/simdisk"
)

// steady is three nodes, of which the first leads, on a network without faults of its own.
type steady struct {
	*network
	leader *machine
}

func newSteady(t *testing.T) *steady {
	n := &network{t: t, r: rand.New(rand.NewPCG(1, 4)), leaders: map[uint64]uint64{}}
	for id := range uint64(3) {
		m := &machine{net: n, id: id + 1, disk: simdisk.New(), segment: 1 << 20, group: cluster.Group{Voters: []uint64{1, 2, 3}}}
		n.nodes = append(n.nodes, m)
		m.start()
	}
	s := &steady{n, n.nodes[0]}
	for s.leader.raft.Leading() == 0 {
		s.tick()
		s.exchange(0)
	}
	return s
}

func (s *steady) tick() {
	s.leader.raft.Tick()
	s.leader.work()
}

// exchange delivers messages until there are none, and counts them. Those of node except, and for it, are lost.
func (s *steady) exchange(except uint64) (messages int) {
	for ; len(s.mail) > 0; messages++ {
		l := s.mail[0]
		s.mail = slices.DeleteFunc(s.mail, func(other letter) bool { return &other.body[0] == &l.body[0] }) // also its double
		if l.to == except || l.from == except {
			continue
		}
		if err := s.nodes[l.to-1].raft.Receive(l.body); err != nil {
			s.t.Fatal(err)
		}
		s.nodes[l.to-1].work()
	}
	return messages
}

func (s *steady) allHaveApplied(when string) {
	s.t.Helper()
	for _, m := range s.nodes {
		if len(m.values) != len(s.final) {
			s.t.Errorf("%s, node %d has applied %d of %d entries", when, m.id, len(m.values), len(s.final))
		}
	}
}

// While entries follow each other closely, each takes one message to a follower and one back. The
// followers learn at once that a single entry is final; of the last of many, with the next heartbeat.
func TestMessagesOfAnEntry(t *testing.T) {
	s := newSteady(t)
	s.propose()
	s.exchange(0)
	s.allHaveApplied("after a single entry")
	for range 10 {
		s.propose()
		if messages := s.exchange(0); messages != 4 {
			t.Errorf("an entry took %d messages, want 4", messages)
		}
	}
	s.tick()
	s.exchange(0)
	s.allHaveApplied("after a heartbeat")
}

// A follower has lost more messages than Raft sends without an answer, and the leader does not know.
// It catches up although the traffic goes on, and its answers to heartbeats come late.
func TestCatchingUpUnderTraffic(t *testing.T) {
	s := newSteady(t)
	for range 300 {
		s.propose()
		s.exchange(3)
	}
	for range 3 {
		s.tick()
		for range 2 {
			s.propose()
			late := slices.DeleteFunc(slices.Clone(s.mail), func(l letter) bool { return l.to != 3 })
			s.exchange(3)
			s.mail = late
		}
		s.exchange(0)
	}
	if lacks := s.leader.raft.Lacks(3); lacks > 0 {
		t.Errorf("the follower still lacks %d entries", lacks)
	}
}

// A node answers a late heartbeat of an earlier term. The leader must not conclude that the node has no entries.
func TestLateHeartbeatCausesNoStateTransfer(t *testing.T) {
	s := newSteady(t)
	for s.leader.log.First() == 0 {
		s.propose()
		s.exchange(0)
		if err := s.leader.log.Release(s.leader.log.Last()); err != nil {
			t.Fatal(err)
		}
	}
	s.propose()
	s.exchange(0)
	heartbeat := func() letter {
		s.tick()
		return s.mail[slices.IndexFunc(s.mail, func(l letter) bool { return l.to == 3 })]
	}
	late := heartbeat()
	for _, ids := range [][2]uint64{{1, 2}, {2, 1}} {
		s.nodes[ids[0]-1].raft.Transfer(ids[1], 0)
		s.nodes[ids[0]-1].work()
		s.exchange(3)
	}
	s.mail = []letter{heartbeat(), late}
	s.exchange(0)
	if len(s.leader.needs) > 0 {
		t.Errorf("nodes %v are sent the whole state, want only the missing entries", s.leader.needs)
	}
	s.allHaveApplied("after the late heartbeat")
}
