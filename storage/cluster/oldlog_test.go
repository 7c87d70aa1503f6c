package cluster_test

import (
	"log/slog"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"muster/storage/cluster"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

// A node whose disk was put back to an older state lacks what it had acknowledged. It does not vote until it has
// everything again. [HA-1]
func TestOutdatedNodeDoesNotVote(t *testing.T) {
	log, err := raftlog.Open(journal.Options{Disk: journal.Dir(t.TempDir()), SegmentBytes: 64 << 10, Inline: true}, 0, 0, func(uint64, raftlog.Content) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	answers := 0
	raft, err := cluster.NewRaft(cluster.RaftConfig{
		ID: 2, Log: log, Group: cluster.Group{Voters: []uint64{1, 2, 3}}, Logger: slog.New(slog.DiscardHandler),
		Send: func(uint64, bool, []byte) { answers++ }, SendState: func(uint64) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	hears := func(m *pb.Message) (answered bool) {
		t.Helper()
		m.To, answers = new(uint64(2)), 0
		body, err := proto.Marshal(m)
		if err == nil {
			err = raft.Receive(body)
		}
		if err == nil {
			err = raft.Work(func(raftlog.Entry) error { return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
		return answers > 0
	}
	vote := func(term, index uint64) *pb.Message {
		return &pb.Message{Type: pb.MsgPreVote.Enum(), From: new(uint64(3)), Term: new(term), LogTerm: new(term), Index: new(index)}
	}
	if !hears(vote(5, 0)) {
		t.Error("a node does not vote")
	}
	beat := &pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(uint64(1)), Term: new(uint64(5)), Commit: new(uint64(2))}
	hears(beat)
	for _, other := range []uint64{1, 3} { // they name their terms
		hears(&pb.Message{Type: pb.MsgPreVoteResp.Enum(), From: new(other), Term: new(uint64(5)), Reject: new(true)})
	}
	hears(beat)
	if is, stuck := raft.Outdated(); !is || !stuck {
		t.Errorf("the leader counts on two entries that are lost: outdated %v, stuck %v", is, stuck)
	}
	if hears(vote(6, 9)) {
		t.Error("an outdated node votes")
	}
	for i := range 100 {
		if raft.Tick(); answers > 0 {
			t.Fatalf("an outdated node asks for votes after %d ticks", i)
		}
	}
	entry := func(index, term uint64) *pb.Entry { return &pb.Entry{Index: new(index), Term: new(term)} }
	next := func(prev, prevTerm, commit uint64, entries ...*pb.Entry) *pb.Message {
		return &pb.Message{Type: pb.MsgApp.Enum(), From: new(uint64(3)), Term: new(uint64(7)), Index: new(prev), LogTerm: new(prevTerm), Commit: new(commit), Entries: entries}
	}
	hears(next(0, 0, 2, entry(1, 5), entry(2, 5)))
	if is, stuck := raft.Outdated(); !is || stuck {
		t.Errorf("the next leader sends what is lost, and more may be: outdated %v, stuck %v", is, stuck)
	}
	hears(next(2, 5, 3, entry(3, 7)))
	if is, _ := raft.Outdated(); is {
		t.Error("a node that has everything does not vote")
	}
}

// A main that waits for its standby without end does so for the next standby too. [HA-3]
func TestNextStandbyIsWaitedForAsLong(t *testing.T) {
	m := &cluster.Members{Next: 2, Nodes: []cluster.Node{{ID: 1, Name: "a", Address: "a:1"}}, Group: cluster.Group{Voters: []uint64{1}}}
	add := func(name string) uint64 {
		id, _, err := m.Add(cluster.Node{Name: name, Address: name + ":1", Key: cluster.KeyOf(cluster.NewSeed()), Kind: cluster.Standby}, time.Unix(1, 0))
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	first := add("b")
	if m.Patience != cluster.PatienceDefault {
		t.Errorf("at first it waits for %d s", m.Patience)
	}
	m.Patience = 0
	if _, err := m.Remove(first); err != nil {
		t.Fatal(err)
	}
	if add("c"); m.Patience != 0 {
		t.Errorf("for the next standby it waits for %d s only", m.Patience)
	}
}

// When no further change follows, a node notes that the last one is final. After a power cut it knows what it must not
// replace. [HA-1]
func TestLastChangeIsNotedAsFinal(t *testing.T) {
	log, err := raftlog.Open(journal.Options{Disk: simdisk.New(), SegmentBytes: 64 << 10, Inline: true}, 0, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	raft, err := cluster.NewRaft(cluster.RaftConfig{ID: 1, Log: log, Group: cluster.Group{Voters: []uint64{1}}, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	for range cluster.Ticks(3) {
		raft.Tick()
		if err := raft.Work(func(raftlog.Entry) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	if final := log.State().Commit; final == 0 || final != log.Last() {
		t.Errorf("of %d entries, %d are noted as final", log.Last(), final)
	}
}
