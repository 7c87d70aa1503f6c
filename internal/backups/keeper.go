package backups

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"muster/internal/problems"
	"muster/internal/web"
)

// Server is what a [Keeper] backs up. In a cluster the leader writes the backups, into its own folder. All nodes know
// the schedule and the last result.
type Server interface {
	// State reads the stored state, which is zero at first.
	State(ctx context.Context) (State, error)
	// Edit changes that state, and writes the returned entry into the audit, unless it is nil.
	Edit(ctx context.Context, change func(*State) *AuditEntry) error
	// Audited reports whether the audit log has an entry of a kind.
	Audited(ctx context.Context, what string) (bool, error)
	// WriteBackup writes a backup of everything.
	WriteBackup(ctx context.Context, w io.Writer) error
	// Leads reports whether this process is the one that writes backups now.
	Leads() bool
	// Zone is that of the schedule.
	Zone(ctx context.Context) *time.Location
	// Clocks returns the server's time, and the machine's if that is earlier. Backups with a later date than the
	// second may have it from a wrong clock.
	Clocks() (now, earlier time.Time)
}

// AuditEntry is a change as the audit has it.
type AuditEntry struct {
	Who, What     string
	Before, After any
}

// Config is what a [Keeper] is made of.
type Config struct {
	Server    Server
	Folder    *Folder
	Clustered bool
	Log       *slog.Logger
	Problems  *problems.Board
}

// Keeper writes a server's backups into its folder: on request and by schedule [OPS-5].
type Keeper struct {
	Config

	writing sync.Mutex              // held while a backup goes into the folder
	started sync.Once               // the first look at the folder
	failure atomic.Pointer[Failure] // of this node; a full disk may keep it out of the state
	known   atomic.Pointer[State]   // as it was read last, for metrics
	due     time.Time               // since when a backup is due on this node, zero if none is; only for CheckOverdue
}

// Status is the schedule of backups, and how the last ones went.
type Status struct {
	Schedule
	Last    time.Time `json:"last,omitzero"`     // when the last complete backup was made, also a downloaded one
	Failure *Failure  `json:"failure,omitempty"` // why the last scheduled backup failed; missing if it did not
}

// Failure says why a scheduled backup failed.
type Failure struct {
	Time  time.Time `json:"time"`  // when the backup was tried
	Error string    `json:"error"` // what happened, and what to do
}

const (
	// Poll is how often a server calls [Keeper.BackUpIfDue] and [Keeper.CheckOverdue].
	Poll = time.Minute
	// Retry is the pause after a scheduled backup that failed.
	Retry = time.Hour
	// TimeMax is how long a caller may have to wait for a backup into the folder.
	TimeMax = time.Hour
)

func (k *Keeper) now() time.Time {
	now, _ := k.Server.Clocks()
	return now.UTC().Truncate(time.Second)
}

func (k *Keeper) localTime(ctx context.Context) time.Time { return k.now().In(k.Server.Zone(ctx)) }

// Read returns the stored state, with a failure that could not be stored.
func (k *Keeper) Read(ctx context.Context) (State, error) {
	s, err := k.Server.State(ctx)
	if err != nil {
		return s, err
	}
	s.fillDefaults()
	own := k.failure.Load()
	if own != nil && !k.lastGood(&s.Status).After(own.Time) && s.Every != Off && k.Server.Leads() {
		s.Failure = own
	}
	k.known.Store(new(s))
	return s, nil
}

// Status is nil while the state can't be read.
func (k *Keeper) Status(ctx context.Context) *Status {
	s, err := k.Read(ctx)
	if err != nil {
		return nil
	}
	return &s.Status
}

// lastGood is the time of the last backup, or zero if a wrong clock has dated it in the future.
func (k *Keeper) lastGood(s *Status) time.Time {
	if s.Last.After(k.now()) {
		return time.Time{}
	}
	return s.Last
}

func (k *Keeper) edit(ctx context.Context, change func(*State) *AuditEntry) error {
	defer k.Status(ctx) // metrics show the change at once
	return k.Server.Edit(ctx, func(s *State) *AuditEntry {
		s.fillDefaults()
		return change(s)
	})
}

// NoteDownload makes a complete download the last backup. After an error, an older one counts as the last.
func (k *Keeper) NoteDownload(ctx context.Context, began time.Time) {
	_ = k.edit(ctx, func(s *State) *AuditEntry {
		s.Last = began
		return nil
	})
}

// scheduleName is the name in the audit log for what the keeper does by itself.
const scheduleName = "schedule"

// BackUpIfDue removes the backups that have to go, and writes the scheduled one.
func (k *Keeper) BackUpIfDue(ctx context.Context) {
	s, err := k.Read(ctx)
	if err != nil || k.avoidsFolder(&s) {
		return
	}
	k.tidy(ctx, &s)
	if !k.Server.Leads() {
		return
	}
	k.started.Do(k.prepareFolder)
	// An older leader may have stored its default since the start. After an error, the next call tries again.
	_ = k.settle(ctx)
	if !k.isDue(ctx) || !k.writing.TryLock() { // in this order, since the lock refuses backups on request
		return
	}
	defer k.writing.Unlock()
	if _, err := k.write(ctx, scheduleName, true); err != nil && ctx.Err() == nil {
		k.noteFailure(ctx, err)
	}
}

func (k *Keeper) isDue(ctx context.Context) bool {
	s, err := k.Read(ctx)
	now := k.localTime(ctx)
	return err == nil && !k.avoidsFolder(&s) && s.next(now).Equal(now)
}

// tidy runs on each node. It removes expired backups, and spare ones whose room the server needs by now.
func (k *Keeper) tidy(ctx context.Context, s *State) {
	err := k.removeExpired(s)
	if err == nil && s.Every != Off && k.Folder.dataDiskIsShort() {
		err = k.fit(ctx, s)
	}
	k.Problems.Note(tidyingFails, err)
}

// fit removes the spare backups for which the disk has no room.
func (k *Keeper) fit(ctx context.Context, s *State) error {
	_, earlier := k.Server.Clocks()
	removed, err := k.Folder.fit(earlier, s.SetBy == byDefault)
	if removed {
		k.noteCrowded(ctx, s)
	}
	return err
}

// noteCrowded follows the removal of spare backups. It is a problem if the operator has asked for more of them.
func (k *Keeper) noteCrowded(ctx context.Context, s *State) {
	k.Log.Info("the oldest scheduled backups were removed, to keep room on the disk", "folder", k.Folder.Path)
	if s.SetBy == byOperator && k.Server.Leads() {
		_ = k.edit(ctx, func(s *State) *AuditEntry { // after an error, the next removal notes it
			s.Crowded = true
			return nil
		})
	}
}

// prepareFolder removes the incomplete backups from before the start. It marks a folder that an older release has used.
func (k *Keeper) prepareFolder() {
	k.writing.Lock()
	defer k.writing.Unlock()
	k.Folder.RemovePartial()
	_ = k.Folder.Remember() // the next backup reports a folder that can't be used
}

// write adds a backup to the folder, and then removes the oldest. Before, it removes only those above the number to
// keep, and those whose room it needs.
func (k *Keeper) write(ctx context.Context, who string, scheduled bool) (File, error) {
	s, err := k.Read(ctx)
	if err != nil {
		return File{}, err
	}
	if k.avoidsFolder(&s) {
		return File{}, k.refusal()
	}
	_, earlier := k.Server.Clocks()
	_ = k.Folder.Trim(s.Keep, earlier) // Write reports a folder that can't be used
	file, crowded, err := k.writeMakingRoom(ctx, scheduled)
	if err != nil {
		return file, web.Conflict("no backup was written to %s: %v", k.Folder.Path, err)
	}
	if s, err = k.noteWritten(ctx, who, file); err != nil {
		return file, err
	}
	if crowded {
		k.noteCrowded(ctx, &s)
	}
	k.prune(ctx, file, &s)
	return file, nil
}

// writeMakingRoom removes twice as many spare backups after each try that had no room, so it needs few tries.
func (k *Keeper) writeMakingRoom(ctx context.Context, scheduled bool) (file File, removed bool, err error) {
	backup := func(w io.Writer) error { return k.Server.WriteBackup(ctx, w) }
	for count := 1; ; count *= 2 {
		file, err = k.Folder.Write(ctx, k.now(), scheduled, backup)
		_, earlier := k.Server.Clocks()
		if !lacksRoom(err) || !k.Folder.removeSpares(earlier, count) {
			return file, count > 1, err
		}
	}
}

// noteWritten also returns the state, whose schedule may have changed meanwhile.
func (k *Keeper) noteWritten(ctx context.Context, who string, file File) (after State, err error) {
	err = k.edit(ctx, func(s *State) *AuditEntry {
		s.Last, s.Failure, s.Crowded = file.Time, nil, false
		if file.Scheduled {
			s.Scheduled = file.Time
		}
		after = *s
		k.failure.Store(nil)
		return &AuditEntry{who, "server.backup", nil, map[string]string{"file": file.Name}}
	})
	return after, err
}

func (k *Keeper) prune(ctx context.Context, added File, s *State) {
	_, earlier := k.Server.Clocks()
	err := k.Folder.Prune(added, s.Keep, earlier)
	if err == nil && s.Every != Off {
		err = k.fit(ctx, s)
	}
	k.Problems.Note(k.PruningFails(), err)
	if err != nil {
		k.Log.Warn("old backups could not be removed; remove them manually", "error", err)
	}
}

func (k *Keeper) noteFailure(ctx context.Context, err error) {
	k.Log.Error("the scheduled backup failed; it is tried again in an hour", "error", err)
	failure := &Failure{k.now(), err.Error()}
	k.failure.Store(failure)
	_ = k.edit(ctx, func(s *State) *AuditEntry { // if this fails too, only this node shows the failure
		s.Failure = failure
		return nil
	})
}
