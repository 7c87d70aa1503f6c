package replica_test

import (
	"errors"
	"io"
	"strings"
	"testing"

	"muster/admin"
	"muster/engine"
	"muster/internal/testing/proof"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// A backup keeps the journal, so it ends when the disk gets low. One that begins on a low disk is made. [OPS-10]
func TestBackupGivesWay(t *testing.T) {
	t.Parallel()
	m := newMember(t, "a")
	m.config.Admin = "127.0.0.1:0"
	m.start()
	err := m.node().Plane.API.Backup(t.Context(), writerFunc(func(p []byte) (int, error) {
		m.free.Store(0)
		proof.Until(t, "the disk is low", m.node().Disk.Low.Load)
		return len(p), nil
	}))
	if err == nil || !strings.Contains(err.Error(), "free space there") {
		t.Errorf("a backup while the disk fills: %v, want it to end with the remedy", err)
	}
	if err := m.node().Plane.API.Backup(t.Context(), io.Discard); err != nil {
		t.Errorf("a backup of a low disk: %v", err)
	}
}

// A node without a leader can't purge its files, so it makes no backup with the deleted data. [OPS-7] [OPS-9]
func TestNoBackupOfDeletedData(t *testing.T) {
	t.Parallel()
	all := startThree(t)
	last := all[0]
	last.end()
	last.config.Admin = "127.0.0.1:0"
	last.start()
	last.free.Store(1 << 20) // too little for a purge, which would be quick
	proof.Until(t, "it knows that", func() bool { return last.node().Disk.Free.Load() == 1<<20 })
	proof.Until(t, "it has an erasure", func() bool {
		_ = leaderOf(t, all).node().Decider.Do(t.Context(), func(c *engine.Core) error { c.NoteErasure(); return nil })
		return last.node().Decider.Stats.Erasure.Load() > 0
	})
	for _, m := range without(all, last) {
		m.end()
	}
	last.free.Store(1 << 30)
	var err error
	proof.Until(t, "it has stopped leading", func() bool { // it starts again for that
		err = last.node().Plane.API.Backup(t.Context(), io.Discard)
		return !errors.Is(err, admin.ErrUnavailable)
	})
	if err == nil || !strings.Contains(err.Error(), "without a leader") {
		t.Fatalf("%v, want a refusal that names the cause", err)
	}
	without(all, last)[0].start()
	proof.Until(t, "a backup is made with a leader", func() bool {
		return last.node().Plane.API.Backup(t.Context(), io.Discard) == nil
	})
}
