package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/access"
	"muster/admin/backups"
	"muster/admin/objects"
	"muster/admin/usage"
	"muster/engine"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// backupAPI sends backups, and writes them into the server's folder: on request and by schedule [OPS-5].
// In a cluster the leader does both, with its own folder. All nodes know the schedule and the last result.
type backupAPI struct {
	*shared
	kind  *objects.Kind[backupState]
	zones *zoneAPI

	writing sync.Mutex                    // held while a backup goes into the folder
	started sync.Once                     // the first look at the folder
	failure atomic.Pointer[BackupFailure] // of this node; a full disk may keep it out of the state
	known   atomic.Pointer[BackupStatus]  // as it was read last, for metrics
}

func (a *backupAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/backup", Needs: access.ScopeWrite, Handler: rest.Plain(a.sendBackup, zstdFile),
			Leaderless: true,
			Summary:    "Back the data directory up while it is served; the backup holds the server's private keys"},
		{Method: "GET", Path: "/api/v1/backups", Needs: access.ScopeRead, Handler: rest.Gives(a.list),
			OnLeader: true, Leaderless: true, Summary: "Show the schedule of backups, and those in the server's folder"},
		{Method: "POST", Path: "/api/v1/backups", Needs: access.ScopeWrite, Handler: rest.Plain(a.backUpNow, backups.File{}),
			Status: 201, Query: []string{"newFolder"},
			Summary: "Write a backup into the server's folder; with newFolder=true also if that was replaced"},
		{Method: "GET", Path: "/api/v1/backups/{name}", Needs: access.ScopeWrite,
			Handler: rest.Plain(a.sendFile, zstdFile), Leaderless: true,
			Summary: "Download a backup from the server's folder"},
		{Method: "PUT", Path: "/api/v1/backup-schedule", Needs: access.ScopeWrite, Handler: rest.JSON(a.setSchedule),
			Summary: "Set how often the server backs itself up, and how many backups it keeps"},
	}
}

// BackupStatus is the schedule of backups, and how the last ones went.
type BackupStatus struct {
	backups.Schedule
	Last    time.Time      `json:"last,omitzero"`     // of the last complete backup, also a downloaded one
	Failure *BackupFailure `json:"failure,omitempty"` // of the last scheduled backup
}

// BackupFailure says why a scheduled backup failed.
type BackupFailure struct {
	Time  time.Time `json:"time"`
	Error string    `json:"error"`
}

// BackupList is the server's folder of backups.
type BackupList struct {
	BackupStatus
	Next      time.Time      `json:"next,omitzero"` // of the next scheduled backup
	Zone      string         `json:"zone"`          // of the schedule
	Folder    string         `json:"folder"`
	Clustered bool           `json:"clustered"`       // the folder is that of the node that leads
	Files     []backups.File `json:"files"`           // newest first
	Error     string         `json:"error,omitempty"` // why the folder can't be read
	// Replaced says that the folder that had the backups is gone. A backup with newFolder=true accepts that.
	Replaced bool `json:"replaced,omitempty"`
}

// backupState is the one object of its kind.
type backupState struct {
	BackupStatus
	Scheduled time.Time `json:"scheduled,omitzero"` // the last scheduled backup; its file may have been moved away
}

const backupStateID = 1

func backupStateOf(list []objects.Object[backupState]) (s backupState) {
	if len(list) > 0 {
		s = list[0].V
	}
	s.Every, s.Keep = cmp.Or(s.Every, backups.Off), cmp.Or(s.Keep, backups.KeepDefault)
	return s
}

func (a *backupAPI) state(ctx context.Context) (backupState, error) {
	list, err := a.kind.All(ctx)
	s := backupStateOf(list)
	own := a.failure.Load()
	if own != nil && !a.lastGood(&s.BackupStatus).After(own.Time) && s.Every != backups.Off && a.Leader() == nil {
		s.Failure = own
	}
	if err == nil {
		a.known.Store(new(s.BackupStatus))
	}
	return s, err
}

// lastGood is the time of the last backup, or zero if a wrong clock has dated it in the future.
func (a *backupAPI) lastGood(s *BackupStatus) time.Time {
	if s.Last.Unix() > a.now() {
		return time.Time{}
	}
	return s.Last
}

func (a *backupAPI) edit(ctx context.Context, change func(*engine.Core, *backupState) error) error {
	defer a.status(ctx) // metrics show the change at once
	return a.kind.Edit(ctx, func(c *engine.Core, list []objects.Object[backupState]) error {
		s := backupStateOf(list)
		if err := change(c, &s); err != nil {
			return err
		}
		return a.kind.Put(c, backupStateID, &s)
	})
}

// status is nil while the state can't be read.
func (a *backupAPI) status(ctx context.Context) *BackupStatus {
	s, err := a.state(ctx)
	if err != nil {
		return nil
	}
	return &s.BackupStatus
}

// localTime is the time in the server's zone.
func (a *backupAPI) localTime(ctx context.Context) time.Time {
	zone, _ := a.zones.zone(ctx) // UTC after an error
	location, err := usage.LocationOf(zone.Zone)
	if err != nil {
		location = time.UTC
	}
	return time.Unix(a.now(), 0).In(location)
}

func (a *backupAPI) list(r *http.Request) (BackupList, error) {
	s, err := a.state(r.Context())
	if err != nil {
		return BackupList{}, err
	}
	now := a.localTime(r.Context())
	list := BackupList{
		BackupStatus: s.BackupStatus, Next: s.next(now).UTC(), Zone: now.Location().String(),
		Folder: a.Backups.Path, Clustered: a.Clustered,
	}
	if list.Files, err = a.Backups.List(); err != nil {
		list.Error = "the folder of backups can't be read: " + err.Error()
		list.Replaced = errors.Is(err, backups.ErrReplaced)
	}
	return list, nil
}

// backupRetry is the pause after a scheduled backup that failed.
const backupRetry = time.Hour

// next is when the next scheduled backup is due, zero for never.
func (s *backupState) next(now time.Time) time.Time {
	if f := s.Failure; f != nil && !f.Time.After(now) && now.Sub(f.Time) < backupRetry {
		return f.Time.Add(backupRetry)
	}
	return s.Next(s.Scheduled, now)
}

func (a *backupAPI) setSchedule(r *http.Request, in backups.Schedule) (backups.Schedule, error) {
	if !slices.Contains([]string{backups.Off, backups.Daily, backups.Weekly}, in.Every) {
		return in, web.Invalid("every",
			"%q is no schedule of backups; choose off, daily or weekly", in.Every)
	}
	if in.Keep < 0 || in.Keep > backups.KeepMax {
		return in, web.Invalid("keep",
			"the server can't keep %d backups; choose 1 to %d", in.Keep, backups.KeepMax)
	}
	err := a.edit(r.Context(), func(c *engine.Core, s *backupState) error {
		before := s.Schedule
		in.Keep = cmp.Or(in.Keep, before.Keep)
		s.Schedule, s.Failure = in, nil
		a.failure.Store(nil)
		return a.record(c, r, "server.backup-schedule", "server", before, in)
	})
	return in, err
}

// BackupTimeMax is how long a caller may have to wait for a backup into the folder.
const BackupTimeMax = time.Hour

func (a *backupAPI) backUpNow(w http.ResponseWriter, r *http.Request) error {
	newFolder, err := web.Flag(r.URL.Query(), "newFolder")
	if err != nil {
		return err
	}
	if !a.writing.TryLock() {
		return web.Conflict("another backup is being written; wait until it is in the list")
	}
	defer a.writing.Unlock()
	if newFolder {
		if err := a.Backups.Forget(); err != nil {
			return err
		}
	}
	web.AnswerWithin(w, BackupTimeMax)
	file, err := a.write(r.Context(), callerName(r), false)
	if err != nil {
		return err
	}
	return web.WriteJSON(w, http.StatusCreated, file)
}

// write adds a backup to the folder, and then removes the oldest. Before, it removes only those above the number to
// keep: so an operator can make room on a full disk by lowering that number.
func (a *backupAPI) write(ctx context.Context, who string, scheduled bool) (backups.File, error) {
	s, err := a.state(ctx)
	if err != nil {
		return backups.File{}, err
	}
	_ = a.Backups.Trim(s.Keep, a.earlierClock()) // Write reports a folder that can't be used
	file, err := a.Backups.Write(ctx, words.UnixTime(a.now()), scheduled, a.Backup)
	if err != nil {
		return file, web.Conflict("no backup was written to %s: %v", a.Backups.Path, err)
	}
	keep := 0
	err = a.edit(ctx, func(c *engine.Core, s *backupState) error {
		if s.Last, s.Failure, keep = file.Time, nil, s.Keep; scheduled {
			s.Scheduled = file.Time
		}
		a.failure.Store(nil)
		return a.audit.Record(c, who, "server.backup", "server", nil, map[string]string{"file": file.Name})
	})
	if err != nil {
		return file, err
	}
	err = a.Backups.Prune(file, keep, a.earlierClock())
	a.Problems.Note(pruningFails, err)
	if err != nil {
		a.Log.Warn("old backups could not be removed; remove them by hand", "error", err)
	}
	return file, nil
}

var pruningFails = problems.Lasting{
	Kind: problems.DataDirectory, Subject: "backups", Page: "settings/backup", Text: "old backups can't be removed",
	Advice: `remove them by hand, and run "muster backups now"`,
}

// earlierClock is the server's time, or the machine's while that is behind. Backups with a later date may have it from
// a wrong clock.
func (a *backupAPI) earlierClock() time.Time {
	return time.Unix(0, a.Now()).Add(min(a.ClockOffset(), 0))
}

// backupsPoll is how often the schedule is looked at.
const backupsPoll = time.Minute

func (a *backupAPI) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watch := backupWatch{backupAPI: a}
	watching.Go(func() { a.poll(ctx, backupsPoll, watch.look) })
	a.poll(ctx, backupsPoll, a.backUpIfDue)
}

// prepareFolder removes the incomplete backups from before the start. It marks a folder that an older release has used.
func (a *backupAPI) prepareFolder() {
	a.Backups.RemovePartial()
	_ = a.Backups.Remember() // the next backup reports a folder that can't be used
}

func (a *backupAPI) backUpIfDue(ctx context.Context) {
	if a.Catalog() == nil || a.Leader() != nil || !a.writing.TryLock() {
		return
	}
	defer a.writing.Unlock()
	a.started.Do(a.prepareFolder)
	s, err := a.state(ctx)
	if now := a.localTime(ctx); err != nil || !s.next(now).Equal(now) {
		return
	}
	if _, err = a.write(ctx, "schedule", true); err != nil && ctx.Err() == nil {
		a.noteFailure(ctx, err)
	}
}

func (a *backupAPI) noteFailure(ctx context.Context, err error) {
	a.Log.Error("the scheduled backup failed; it is tried again in an hour", "error", err)
	failure := &BackupFailure{words.UnixTime(a.now()), err.Error()}
	a.failure.Store(failure)
	_ = a.edit(ctx, func(_ *engine.Core, s *backupState) error { // if this fails too, only this node shows the failure
		s.Failure = failure
		return nil
	})
}

func (a *backupAPI) sendFile(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	file, err := a.Backups.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return web.NotFound("there is no backup %q; take a name from the list", name)
	} else if err != nil {
		return err
	}
	defer file.Close()
	return a.send(w, r, name, func(w io.Writer) error {
		_, err := io.Copy(w, file)
		return err
	})
}

func (a *backupAPI) sendBackup(w http.ResponseWriter, r *http.Request) error {
	began := words.UnixTime(a.now())
	if err := a.send(w, r, "muster-backup.tar.zst", a.Backup); err != nil || a.Leader() != nil {
		return err
	}
	// The backup is complete in any case. After an error, an older one counts as the last.
	_ = a.edit(r.Context(), func(_ *engine.Core, s *backupState) error {
		s.Last = began
		return nil
	})
	return nil
}

// send streams a backup. One that fails on the way breaks the connection off, so that the client notices that the
// file is incomplete.
func (a *backupAPI) send(w http.ResponseWriter, r *http.Request, name string, backup func(io.Writer) error) error {
	if err := a.recordBackup(r); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/zstd")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
	if err := backup(web.Patient(w)); err != nil {
		a.Log.Error("a backup broke off; what came of it is not whole, take another", "error", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

// electionTime is how long a majority of nodes may take to agree on a leader.
const electionTime = 5 * time.Second

// recordBackup writes into the audit that a backup is taken. Without a leader the server's log gets
// a line instead: the last node that is left needs backups most. Shortly after the loss of a leader it refuses,
// since the others may elect one that has newer changes.
func (a *backupAPI) recordBackup(r *http.Request) error {
	if !a.leaderless() {
		return a.Do(r.Context(), func(c *engine.Core) error {
			return a.record(c, r, "server.backup", "server", nil, read{true})
		})
	}
	if at := a.Cluster.AsOf(); at.IsZero() || a.Now()-at.UnixNano() < int64(electionTime) {
		return noLeader()
	}
	a.Log.Warn("a backup is sent without an entry in the audit, since this node sees no leader", "by", callerName(r))
	return nil
}
