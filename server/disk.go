package server

import (
	"context"
	"log/slog"
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/internal/problems"
)

// watching is the goroutine that looks at the disk. It stops serving before that is full: what is
// decided must have room in the journal, and Badger does not live through a full disk.
type watching struct {
	quit chan struct{}
	done chan struct{}

	guard *DiskGuard
}

// Purges and checkpoints leave diskMargin bytes free, for Badger's own files and the journal's growth.
const diskMargin = 32 << 20

// diskEvery is how often free space is looked at. At the fastest journal that was
// measured, far less than the default floor is written meanwhile.
const diskEvery = time.Second

// watchDisk watches the free space, the clock and the refusals, until stopDisk.
func (s *Server) watchDisk() {
	s.watching.quit, s.watching.done = make(chan struct{}), make(chan struct{})
	s.watching.guard = NewDiskGuard(s.Store, s.Decider.Stats, s.config.DiskFloor, diskMargin)
	s.lookAtDisk()
	go func() {
		defer close(s.watching.done)
		tick := time.NewTicker(diskEvery)
		defer tick.Stop()
		for {
			select {
			case <-s.watching.quit:
				return
			case <-tick.C:
				s.lookAtDisk()
				s.storeCorrection()
				s.freeSpace()
				if s.refused.looks++; s.refused.looks%refusalsEvery == 0 {
					s.lookAtRefusals()
				}
			}
		}
	}()
}

// stopDisk ends watching, if it was begun. It looks once more: the last checkpoint
// needs room.
func (s *Server) stopDisk() {
	if s.watching.quit == nil {
		return
	}
	close(s.watching.quit)
	<-s.watching.done
	s.watching.quit = nil
	s.storeCorrection()
	s.lookAtDisk()
}

// lookAtDisk suspends and resumes serving.
func (s *Server) lookAtDisk() {
	free, err := s.free()
	s.Problems.Note(spaceUnknown, err)
	if err != nil {
		s.Notices.Tell(slog.LevelWarn, "disk", 1, "can't see how much room there is on the disk, so a full one would go unnoticed; see that the data directory is there and can be read", "error", err)
		return
	}
	s.Disk.Free.Store(free)
	switch low := s.watching.guard.Look(free); {
	case low == s.Disk.Low.Load():
	case low:
		s.Log.Error("the disk is nearly full: devices are answered 100 until there is room again; free space, or move the data directory", "data", s.config.Data, "free", free, "floor", s.config.DiskFloor)
		s.suspend(true)
	default:
		s.Log.Info("there is room on the disk again: devices are served", "free", free)
		s.suspend(false)
	}
	s.lookAtFiles()
}

var purgeFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "erasure", Text: "deleted data can't be removed from the files",
	Advice: "free space on the disk of the data directory, and let the server write there",
}

// freeSpace does the work that the guard names.
func (s *Server) freeSpace() {
	work, err := s.watching.guard.Next()
	s.Problems.Note(purgeFails, err)
	s.Purging.Store(work.Entry)
	s.PurgeFails.Store(err != nil)
	if work.Entry {
		go writeEntry(s.Decider) // a cluster's commit may take long, and the disk has to be watched meanwhile
	}
	if work.Checkpoint {
		s.Decider.Between(func(y *decider.Cycle) error {
			y.Hasten()
			return nil
		})
	}
}

func writeEntry(d *decider.Decider) {
	ctx, cancel := context.WithTimeout(context.Background(), diskEvery)
	defer cancel()
	_ = d.Do(ctx, func(c *engine.Core) error { // it fails on a follower, which gets its entries from the leader
		c.AdvancePurge()
		return nil
	})
}

// lookAtFiles rewrites files that were deleted or moved, before a start needs them.
func (s *Server) lookAtFiles() {
	gone, err := s.Dir.PutBack()
	if missing := s.Store.Missing(s.Dir); len(missing) > 0 {
		gone = append(gone, missing...)
		s.Decider.Between(func(y *decider.Cycle) error {
			y.Renew()
			return nil
		})
	}
	s.Problems.Note(filesGone("files"), err)
	s.tellGone(gone, err)
	if s.Store.Log == nil { // the other nodes of a cluster have the entries, too
		s.Decider.Between(func(*decider.Cycle) error {
			name, err := s.Store.Journal.PutBack()
			s.Problems.Note(filesGone("journal"), err)
			if name != "" {
				s.tellGone([]string{name}, err)
			}
			return nil
		})
	}
}

var spaceUnknown = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "space", Text: "a full disk would go unnoticed",
	Advice: "check that the data directory is there and can be read",
}

func filesGone(subject string) problems.Lasting {
	return problems.Lasting{
		Kind: problems.DataDirectory, Subject: subject, Urgent: true,
		Text:   "files of the data directory are gone, and can't be written again",
		Advice: "let the server write into its data directory, and take a backup before it stops",
	}
}

func (s *Server) tellGone(files []string, err error) {
	if err != nil {
		s.Notices.Tell(slog.LevelError, "files", 1, "files of the data directory are gone and could not be written again: back up this server before it stops", "error", err)
	} else if len(files) > 0 {
		s.Notices.Tell(slog.LevelWarn, "files", 1, "somebody has deleted or moved files of the data directory: they are written again; see that no job cleans up there", "files", files)
	}
}

func (s *Server) suspend(low bool) {
	s.Disk.Low.Store(low)
	if !low {
		s.serve()
		return
	}
	s.Service.Suspend()
	if s.Replica != nil {
		s.Replica.GiveWay()
	}
}
