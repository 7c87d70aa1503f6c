package backups

import (
	"cmp"
	"context"
	"time"
)

// State is what a server stores for its keeper.
type State struct {
	Status
	Scheduled time.Time `json:"scheduled,omitzero"` // the last scheduled backup; its file may have been moved away
	// Created is the server's first start; zero if that was with a release up to 1.3.
	Created time.Time `json:"created,omitzero"`
	// SetBy says where the schedule comes from: byDefault or byOperator. Releases up to 1.3 left it out.
	SetBy string `json:"setBy,omitempty"`
	// Crowded says that the disk had no room for the number of backups that the operator has chosen.
	Crowded bool `json:"crowded,omitempty"`
	// Restored says that the data is a restored copy, see restored.go.
	Restored bool `json:"restored,omitempty"`
}

// Values of [State.SetBy].
const (
	byDefault  = "default"
	byOperator = "operator"
)

// scheduleSet is the audit log's name for a change of the schedule.
const scheduleSet = "server.backup-schedule"

// fillDefaults makes the schedule daily, unless the operator has set one [OPS-9].
func (s *State) fillDefaults() {
	s.Keep = cmp.Or(s.Keep, KeepDefault)
	switch {
	case s.Every == "":
		s.Every, s.SetBy = Daily, byDefault
	case s.SetBy == "" && !s.mayBeFormerDefault():
		s.SetBy = byOperator
	}
}

// mayBeFormerDefault is true for the state that releases up to 1.3 stored with a manual backup: it has their default.
func (s *State) mayBeFormerDefault() bool {
	return s.Schedule == Schedule{Off, KeepDefault} && s.Scheduled.IsZero() && !s.Last.IsZero()
}

// settle asks the audit log whether the operator has chosen such a schedule.
func (k *Keeper) settle(ctx context.Context) error {
	s, err := k.Read(ctx)
	if err != nil || s.SetBy != "" {
		return err
	}
	chosen, err := k.Server.Audited(ctx, scheduleSet)
	if err != nil {
		return err
	}
	return k.edit(ctx, func(s *State) *AuditEntry {
		if chosen || s.SetBy != "" {
			s.SetBy = byOperator
			return nil
		}
		before := s.Schedule
		s.Every, s.SetBy = Daily, byDefault
		return &AuditEntry{scheduleName, scheduleSet, before, s.Schedule}
	})
}

// Start prepares the state at a server's start. isNew says that this start has created the data directory.
func (k *Keeper) Start(ctx context.Context, isNew bool) error {
	if !isNew {
		err := k.settle(ctx)
		if why := k.WhyHeld(); why != "" {
			k.Log.Warn(why)
		}
		return err
	}
	return k.edit(ctx, func(s *State) *AuditEntry {
		s.Created = k.now()
		return nil
	})
}

// next is when the next scheduled backup is due, zero for never.
func (s *State) next(now time.Time) time.Time {
	if f := s.Failure; f != nil && !f.Time.After(now) && now.Sub(f.Time) < Retry {
		return f.Time.Add(Retry)
	}
	if !s.Scheduled.IsZero() || s.SetBy != byDefault || s.Created.IsZero() || s.Created.After(now) {
		return s.Next(s.Scheduled, now)
	}
	filled := s.Created.Add(fillTime).In(now.Location())
	if now.Before(filled) {
		now = filled
	}
	return s.Next(filled, now)
}

// fillTime is how long a new server gets no scheduled backup. Its first one is then made at the regular hour: a backup
// of an empty server is worthless, and would push a good one out of the folder.
const fillTime = time.Hour
