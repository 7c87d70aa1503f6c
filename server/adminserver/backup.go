package adminserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"muster/admin"
	"muster/engine"
)

func (s licenseServer) Backup(ctx context.Context, w io.Writer) error {
	if err := s.awaitPurge(ctx); err != nil {
		return err
	}
	if !s.DiskLow() {
		w = untilDiskLow{w, s}
	}
	return s.server.Dir.Backup(w, s.server.Store, time.Now(), s.between)
}

// between runs f while nothing is written to the journal.
func (s licenseServer) between(f func()) error {
	if r := s.config.Replica; r != nil {
		return r.Between(f)
	}
	return s.server.Decider.Do(context.Background(), func(*engine.Core) error {
		f()
		return nil
	})
}

const (
	// purgeWait bounds how long a backup waits for deleted data to leave the files. Two purges of the largest state
	// take about ten minutes.
	purgeWait = 30 * time.Minute
	// obstacleWait is how long it waits for a purge that can't go on, as during an election.
	obstacleWait = 10 * time.Second
)

// awaitPurge waits until the files are free of all that was deleted before the call [OPS-7].
func (s licenseServer) awaitPurge(ctx context.Context) error {
	erasure, began := s.server.Decider.Stats.Erasure.Load(), time.Now()
	for unhindered := began; s.PurgedThrough() < erasure; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.server.Decider.Done():
			return admin.ErrUnavailable
		case <-time.After(100 * time.Millisecond):
		}
		switch obstacle := s.purgeObstacle(); {
		case time.Since(began) > purgeWait:
			return refuseBackup(fmt.Sprintf("the server has not removed it within %v. Try again when no other backup "+
				"runs", purgeWait))
		case obstacle == "":
			unhindered = time.Now()
		case time.Since(unhindered) > obstacleWait:
			return refuseBackup(obstacle)
		}
	}
	return nil
}

// purgeObstacle says why a purge can't go on, and what helps. It is empty if there is none.
func (s licenseServer) purgeObstacle() string {
	r := s.config.Replica
	switch {
	case s.server.PurgeFails.Load() || s.CheckpointFails():
		return "the server can't rewrite its files. Free space on the disk of the data directory, let the server " +
			"write there, and try again"
	case s.server.Purging.Load() && r != nil && !r.GetsEntries():
		return "this node can't remove it without a leader. Try again when it has one, or stop it and copy its data " +
			"directory"
	}
	return ""
}

func refuseBackup(cause string) error {
	return fmt.Errorf("it would contain data that was deleted, and %s", cause)
}

var errBackupGaveWay = errors.New("the disk of the data directory has become nearly full, and the journal is not " +
	"released during a backup; free space there, and try again")

// untilDiskLow ends a backup when the disk gets low. The journal grows for as long as a slow reader takes [OPS-10].
type untilDiskLow struct {
	to     io.Writer
	server licenseServer
}

func (w untilDiskLow) Write(p []byte) (int, error) {
	if w.server.DiskLow() {
		return 0, errBackupGaveWay
	}
	return w.to.Write(p)
}
