package cluster_test

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"muster/storage/cluster"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

var raftSeeds = flag.Uint64("seeds", 100, "seeds that TestNodesAgree runs")

// network is a few nodes in one goroutine, and what is between them.
type network struct {
	t       *testing.T
	r       *rand.Rand
	nodes   []*machine // by id - 1
	mail    []letter
	cut     map[[2]uint64]bool // directions in which nothing arrives
	leaders map[uint64]uint64  // by term
	final   []uint64           // values, by index; the first ones to be final are right
	told    []uint64           // values that were acknowledged
	next    uint64
	states  []*state

	misplaced uint64 // a node that the others don't reach at its address, 0: none
}

// state is a whole state on its way to a node.
type state struct {
	from, to *machine
	sender   *cluster.Raft // if it has ended, the line is broken
	copyIn   int           // steps until it is copied, and then until it arrives
	arriveIn int
	disk     *simdisk.Disk
	kept     []uint64
}

type letter struct {
	to   uint64
	body []byte
	due  int
	from uint64
}

// machine is a disk and, while it runs, Raft. Its state is a list of values.
type machine struct {
	net     *network
	id      uint64
	segment int64 // bytes of a file of its log
	disk    *simdisk.Disk
	log     *raftlog.Log
	raft    *cluster.Raft // nil: it is down
	values  []uint64      // by index
	group   cluster.Group
	asked   map[uint64]uint64 // values proposed and not final yet, by index
	kept    []uint64          // values that a checkpoint has
	needs   []uint64          // nodes that wait for a state
}

func (m *machine) start() {
	t := m.net.t
	t.Helper()
	m.values, m.asked, m.needs = slices.Clone(m.kept), map[uint64]uint64{}, nil
	var err error
	m.log, err = raftlog.Open(journal.Options{Disk: m.disk, SegmentBytes: m.segment, Inline: true}, uint64(len(m.kept)), 0, m.apply)
	if err != nil {
		t.Fatal(err)
	}
	m.raft, err = cluster.NewRaft(cluster.RaftConfig{
		ID: m.id, Log: m.log, Applied: uint64(len(m.values)), Group: m.group, Logger: slog.New(slog.DiscardHandler),
		Send:      m.send,
		Misplaced: func() bool { return m.id == m.net.misplaced },
		SendState: func(to uint64) { m.needs = append(m.needs, to) },
	})
	if err != nil {
		t.Fatal(err)
	}
}

// send also checks that a vote is in the log before it goes out. A second vote in one term would take a crash
// at the right moment, which few seeds have.
func (m *machine) send(to uint64, _ bool, body []byte) {
	message := &pb.Message{}
	if err := proto.Unmarshal(body, message); err != nil {
		m.net.t.Fatal(err)
	}
	kept, term := m.log.State(), message.GetTerm()
	written := kept.Term > term || kept.Term == term && kept.Vote == to
	if message.GetType() == pb.MsgVoteResp && !message.GetReject() && !written {
		m.net.t.Fatalf("node %d votes for %d in term %d, and its log has %+v", m.id, to, term, kept)
	}
	m.net.post(m.id, to, body)
}

// apply takes over a final entry.
func (m *machine) apply(index uint64, c raftlog.Content) error {
	if index != uint64(len(m.values)+1) {
		m.net.t.Fatalf("node %d is given entry %d behind %d", m.id, index, len(m.values))
	}
	value := uint64(0)
	if len(c.Effects) > 0 {
		value = binary.LittleEndian.Uint64(c.Effects)
	}
	m.values = append(m.values, value)
	if index > uint64(len(m.net.final)) {
		m.net.final = append(m.net.final, value)
	}
	if m.net.final[index-1] != value {
		m.net.t.Fatalf("entry %d is %d on node %d and %d elsewhere", index, value, m.id, m.net.final[index-1])
	}
	return nil
}

func (m *machine) work() {
	if m.raft == nil {
		return
	}
	err := m.raft.Work(func(e raftlog.Entry) error {
		c, err := e.Content()
		if err != nil {
			return err
		}
		if value, ok := m.asked[e.Index]; ok {
			delete(m.asked, e.Index)
			if len(c.Effects) > 0 && binary.LittleEndian.Uint64(c.Effects) == value {
				m.net.told = append(m.net.told, value)
			}
		}
		return m.apply(e.Index, c)
	})
	if errors.Is(err, simdisk.ErrPowerOff) {
		m.crash()
		return
	}
	if err != nil {
		m.net.t.Fatal(err)
	}
	if term := m.raft.Leading(); term > 0 {
		if leader := m.net.leaders[term]; leader != 0 && leader != m.id {
			m.net.t.Fatalf("nodes %d and %d lead in term %d", leader, m.id, term)
		}
		m.net.leaders[term] = m.id
	}
}

func (m *machine) crash() {
	m.disk, m.raft = m.disk.Crash(m.net.r), nil
}

// sendState begins to send the whole state of the node that leads.
func (m *machine) sendState(to *machine) {
	if !m.raft.Leads() {
		m.raft.StateSent(to.id, cluster.ErrNotLeader)
		return
	}
	m.net.states = append(m.net.states, &state{from: m, to: to, sender: m.raft, copyIn: m.net.r.IntN(300), arriveIn: m.net.r.IntN(100)})
}

// carry brings states on their way a step further.
func (n *network) carry() {
	n.states = slices.DeleteFunc(n.states, func(s *state) bool {
		switch {
		case s.from.raft != s.sender:
			return true
		case s.copyIn > 0:
			s.copyIn--
			return false
		case s.disk == nil:
			s.disk, s.kept = s.from.disk.Clone(), slices.Clone(s.from.kept)
			return false
		case s.arriveIn > 0:
			s.arriveIn--
			return false
		}
		s.sender.StateSent(s.to.id, s.install())
		return true
	})
}

// install has a state take the place of a node's own, as storage.Dir.Replace does.
func (s *state) install() error {
	t, to := s.from.net.t, s.to
	t.Helper()
	if to.raft == nil {
		return errors.New("the node is down")
	}
	log, err := raftlog.Open(journal.Options{Disk: s.disk, SegmentBytes: to.segment, Inline: true}, uint64(len(s.kept)), 0, func(uint64, raftlog.Content) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	end, err := to.log.End()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.Succeed(to.log.State(), end), log.Close()); err != nil {
		return err
	}
	to.disk, to.kept = s.disk, s.kept
	to.start()
	return nil
}

func (n *network) post(from, to uint64, body []byte) {
	for range 1 + n.r.IntN(20)/19 {
		n.mail = append(n.mail, letter{to, body, n.r.IntN(1 + n.r.IntN(6)), from})
	}
}

func (n *network) deliver() {
	mail := n.mail
	n.mail = nil
	for _, l := range mail {
		to := n.nodes[l.to-1]
		switch {
		case l.due > 0:
			l.due--
			n.mail = append(n.mail, l)
		case n.cut[[2]uint64{l.from, l.to}], n.r.IntN(50) == 0, to.raft == nil:
		default:
			if err := to.raft.Receive(l.body); err != nil {
				n.t.Fatal(err)
			}
			to.work()
		}
	}
}

// propose has whoever leads take a value.
func (n *network) propose() {
	for _, m := range n.nodes {
		if m.raft == nil || m.raft.Leading() == 0 {
			continue
		}
		n.next++
		index, err := m.raft.Propose(raftlog.KindEffects, raftlog.Content{Time: 1, Effects: binary.LittleEndian.AppendUint64(nil, n.next)})
		if err == nil {
			m.asked[index] = n.next
		}
		m.work()
	}
}

func (n *network) fault(m *machine) {
	switch k := n.r.IntN(9); {
	case k == 0 && m.raft != nil:
		m.crash()
	case k == 1 && m.raft != nil:
		m.disk.PowerOffAt(1 + n.r.IntN(4))
	case k <= 4 && m.raft == nil:
		m.start()
		m.work()
	case k == 5:
		n.cut[[2]uint64{m.id, 1 + n.r.Uint64N(uint64(len(n.nodes)))}] = true
	case k == 6:
		clear(n.cut)
	case k == 7 && m.raft != nil && m.raft.Leading() > 0:
		m.raft.Transfer(1+n.r.Uint64N(uint64(len(n.nodes))), 0)
		m.work()
	case k == 8 && m.raft != nil: // a checkpoint
		m.kept = slices.Clone(m.values)
		if err := m.log.Release(uint64(len(m.kept))); err != nil && !errors.Is(err, simdisk.ErrPowerOff) {
			n.t.Fatal(err)
		}
	}
}

func (n *network) step(faults bool) {
	for _, m := range n.nodes {
		if m.raft == nil && !faults {
			m.start()
		}
		if m.raft != nil && n.r.IntN(4) == 0 {
			m.raft.Tick()
			m.work()
		}
		if faults && n.r.IntN(120) == 0 {
			n.fault(m)
		}
		if m.raft != nil && len(m.needs) > 0 {
			to := n.nodes[m.needs[0]-1]
			m.needs = m.needs[1:]
			m.sendState(to)
		}
	}
	n.carry()
	n.deliver()
	if n.r.IntN(3) == 0 {
		n.propose()
	}
}

// What was acknowledged once is final on all nodes, whatever happens to machines, disks
// and lines; a term has one leader. [HA-1]
func TestNodesAgree(t *testing.T) {
	if testing.Short() {
		*raftSeeds = min(*raftSeeds, 20)
	}
	for seed := range *raftSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n := threeVoters(t, seed)
			for range 3000 {
				n.step(true)
			}
			clear(n.cut)
			for _, m := range n.nodes {
				m.disk.PowerOffAt(0) // no more
			}
			for range 1000 {
				n.step(false)
			}
			for _, value := range n.told {
				if !slices.Contains(n.final, value) {
					t.Errorf("value %d was acknowledged and is lost", value)
				}
			}
			for _, m := range n.nodes {
				if behind := len(n.final) - len(m.values); behind > 30 {
					t.Errorf("node %d is %d entries behind of %d", m.id, behind, len(n.final))
				}
			}
			if len(n.told) < 100 {
				t.Errorf("only %d values were acknowledged", len(n.told))
			}
		})
	}
}
