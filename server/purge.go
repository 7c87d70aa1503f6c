package server

import (
	"context"

	"muster/engine"
	"muster/engine/decider"
	"muster/internal/problems"
	"muster/storage"
)

var purgeFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "erasure", Text: "files with erased names can't be deleted",
	Advice: "let the server write into its data directory",
}

// purge takes the next step that removes erased names from this node's files [SALE-7].
func (s *Server) purge() {
	if s.Disk.Low.Load() {
		s.Purging.Store(false)
		return
	}
	step, err := s.Store.Purge(s.Decider.Stats.Erasure.Load())
	s.Problems.Note(purgeFails, err)
	s.Purging.Store(err == nil && step != storage.PurgeDone && step != storage.PurgeBackup)
	if s.Purging.Load() {
		go advancePurge(s.Decider, step) // a cluster's commit may take long, and the disk has to be watched meanwhile
	}
}

func advancePurge(d *decider.Decider, step storage.PurgeStep) {
	ctx, cancel := context.WithTimeout(context.Background(), diskEvery)
	defer cancel()
	_ = d.Do(ctx, func(c *engine.Core) error { // it fails on a follower, which gets its entries from the leader
		c.AdvancePurge()
		return nil
	})
	if step == storage.PurgeCheckpoint {
		d.Between(func(y *decider.Cycle) error {
			y.Hasten()
			return nil
		})
	}
}
