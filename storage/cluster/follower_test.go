package cluster_test

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"muster/storage/cluster"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

// runFollower runs node 2 of three. The caller closes it.
func runFollower(t *testing.T, disk journal.Disk) (*cluster.Member, *raftlog.Log) {
	t.Helper()
	log, err := raftlog.Open(journal.Options{Disk: disk, SegmentBytes: 64 << 10, Inline: true}, 0, 0, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := cluster.NewMember(cluster.RaftConfig{
		ID: 2, Log: log, Group: cluster.Group{Voters: []uint64{1, 2, 3}}, Logger: slog.New(slog.DiscardHandler),
		Send: func(uint64, bool, []byte) {}, SendState: func(uint64) {},
	}, &told{})
	if err != nil {
		t.Fatal(err)
	}
	go m.Run()
	return m, log
}

// entryOfLeader is a message of node 1 in term 1, with one entry and the index of the last final one.
func entryOfLeader(t *testing.T, index, final uint64) []byte {
	t.Helper()
	entry := &pb.Entry{Index: &index, Term: new(uint64(1))}
	if index > 1 {
		entry.Data = raftlog.AppendContent(nil, raftlog.KindEffects, raftlog.Content{Time: int64(index)})
	}
	message, err := proto.Marshal(&pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(1)),
		Index: new(index - 1), LogTerm: new(min(index-1, 1)), Commit: &final, Entries: []*pb.Entry{entry},
	})
	if err != nil {
		t.Fatal(err)
	}
	return message
}

// A leader names its reign before its second entry. A follower stops only if it had such an entry before it asked.
func TestEntryOvertakesReigns(t *testing.T) { // [HA-1]
	synctest.Test(t, func(t *testing.T) {
		m, _ := runFollower(t, simdisk.New())
		defer m.Close()
		m.Receive(entryOfLeader(t, 1, 1))
		synctest.Wait()
		askSender := func() ([]cluster.Reign, error) {
			m.Receive(entryOfLeader(t, 2, 2))
			synctest.Wait()
			return []cluster.Reign{{Term: 1, Began: 1, Index: 2}}, nil
		}
		if err := m.MayReplace(askSender, nil); err == nil || errors.Is(err, cluster.ErrLacks) {
			t.Fatalf("with an entry that overtook the answer: %v, want the state declined", err)
		}
		if err := m.MayReplace(askSender, nil); !errors.Is(err, cluster.ErrLacks) {
			t.Errorf("with an entry from before the question: %v, want ErrLacks", err)
		}
	})
}
