package cluster_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"muster/storage/journal"
	"muster/storage/journal/simdisk"
)

// slowDisk takes time for each sync.
type slowDisk struct {
	journal.Disk
	syncs atomic.Int32
}

type slowFile struct {
	journal.File
	disk *slowDisk
}

func (d *slowDisk) Create(name string) (journal.File, error) {
	f, err := d.Disk.Create(name)
	return slowFile{f, d}, err
}

func (d *slowDisk) Open(name string, writable bool) (journal.File, error) {
	f, err := d.Disk.Open(name, writable)
	return slowFile{f, d}, err
}

func (f slowFile) Sync() error {
	f.disk.syncs.Add(1)
	time.Sleep(100 * time.Millisecond)
	return f.File.Sync()
}

// All messages that arrive during a sync are stored by the next one: a follower with a slow disk keeps up. [HA-1]
func TestOneSyncForManyMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &slowDisk{Disk: simdisk.New()}
		m, log := runFollower(t, disk)
		disk.syncs.Store(0)
		for i := range uint64(20) {
			m.Receive(entryOfLeader(t, i+1, 0))
			synctest.Wait() // the first one is being stored
		}
		time.Sleep(300 * time.Millisecond)
		m.Close()
		if syncs := disk.syncs.Load(); log.Last() != 20 || syncs != 2 {
			t.Errorf("%d of 20 entries are stored, by %d syncs", log.Last(), syncs)
		}
	})
}
