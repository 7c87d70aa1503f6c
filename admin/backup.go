package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin/access"
	"muster/admin/alerts"
	"muster/admin/objects"
	"muster/admin/usage"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/backups"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

// backupAPI sends backups, and is the [backups.Server] of the keeper that writes them into the server's folder.
type backupAPI struct {
	*shared
	keeper *backups.Keeper
	kind   *objects.Kind[backupState]
	zones  *zoneAPI

	editing sync.Mutex                     // so that only one edit stores the restore
	restore atomic.Pointer[PendingRestore] // nil once the state has it
}

// PendingRestore is a restore that the state does not know of yet [OPS-8].
type PendingRestore struct {
	Copy   bool         // the operator has not said that this is the real server
	Stored func() error // is called once the state has it
}

// applyTo accepts a nil restore.
func (r *PendingRestore) applyTo(s backups.State) backups.State {
	if r != nil {
		s.Restored = r.Copy
	}
	return s
}

func newBackupAPI(p *shared, store *objects.Store, zones *zoneAPI) *backupAPI {
	a := &backupAPI{shared: p, kind: objects.NewKind[backupState](store, catalog.ObjectBackups), zones: zones}
	a.restore.Store(p.Restore)
	a.keeper = &backups.Keeper{Config: backups.Config{
		Server: a, Folder: p.Backups, Clustered: p.Clustered, Log: p.Log, Problems: p.Problems,
	}}
	return a
}

func (a *backupAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/backup", Needs: access.ScopeWrite, Handler: rest.Plain(a.sendBackup, zstdFile),
			Leaderless: true,
			Summary:    "Download a backup of the running server; it holds the server's private keys"},
		{Method: "GET", Path: "/api/v1/backups", Needs: access.ScopeRead, Handler: rest.Gives(a.keeper.List),
			OnLeader: true, Leaderless: true, Summary: "Show the backup schedule, and list the backups in the server's folder"},
		{Method: "POST", Path: "/api/v1/backups", Needs: access.ScopeWrite,
			Handler: rest.Plain(a.keeper.BackUpNow, backups.File{}), Status: 201, Query: rest.Query{rest.NewFolder},
			Summary: "Write a backup into the server's folder"},
		{Method: "GET", Path: "/api/v1/backups/{name}", Needs: access.ScopeWrite,
			Handler: rest.Plain(a.sendFile, zstdFile), Leaderless: true,
			Summary: "Download a backup from the server's folder"},
		{Method: "PUT", Path: "/api/v1/backup-schedule", Needs: access.ScopeWrite, Handler: rest.JSON(a.keeper.SetSchedule),
			Summary: "Set the backup schedule, and how many backups to keep"},
		{Method: "POST", Path: "/api/v1/go-live", Needs: access.ScopeWrite, Handler: rest.Does(a.keeper.GoLive),
			Summary: "Make a restored copy the real server, which contacts others"},
	}
}

// backupState is the one object of its kind.
type backupState backups.State

const backupStateID = 1

func backupStateOf(list []objects.Object[backupState]) backups.State {
	if len(list) == 0 {
		return backups.State{}
	}
	return backups.State(list[0].V)
}

func (a *backupAPI) State(ctx context.Context) (backups.State, error) {
	restore := a.restore.Load() // first: afterwards, a nil could go with the state from before its edit
	list, err := a.kind.All(ctx)
	return restore.applyTo(backupStateOf(list)), err
}

func (a *backupAPI) Edit(ctx context.Context, change func(*backups.State) *backups.AuditEntry) error {
	a.editing.Lock()
	defer a.editing.Unlock()
	restore := a.restore.Load()
	err := a.kind.Edit(ctx, func(c *engine.Core, list []objects.Object[backupState]) error {
		s := restore.applyTo(backupStateOf(list))
		if e := change(&s); e != nil {
			if err := a.audit.Record(c, e.Who, e.What, "server", e.Before, e.After); err != nil {
				return err
			}
		}
		return a.kind.Put(c, backupStateID, new(backupState(s)))
	})
	if err != nil || restore == nil {
		return err
	}
	if err := restore.Stored(); err != nil {
		return err
	}
	a.restore.Store(nil)
	return nil
}

// storeRestore makes sure that the state has the pending restore. Any other edit stores it too.
func (a *backupAPI) storeRestore(ctx context.Context) error {
	if a.restore.Load() == nil {
		return nil
	}
	return a.Edit(ctx, func(*backups.State) *backups.AuditEntry { return nil })
}

func (a *backupAPI) Audited(ctx context.Context, what string) (bool, error) {
	page, err := a.audit.Search(ctx, &chain.Filter{Search: what}, 0, 1)
	return len(page.Entries) > 0, err
}

func (a *backupAPI) WriteBackup(ctx context.Context, w io.Writer) error { return a.Backup(ctx, w) }

func (a *backupAPI) Leads() bool { return a.Catalog() != nil && a.Leader() == nil }

func (a *backupAPI) Zone(ctx context.Context) *time.Location {
	zone, _ := a.zones.zone(ctx) // UTC after an error
	location, err := usage.LocationOf(zone.Zone)
	if err != nil {
		return time.UTC
	}
	return location
}

func (a *backupAPI) Clocks() (now, earlier time.Time) {
	now = time.Unix(0, a.Now())
	return now, now.Add(min(a.ClockOffset(), 0))
}

func (a *backupAPI) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { a.poll(ctx, backups.Poll, a.keeper.CheckOverdue) })
	a.poll(ctx, backups.Poll, a.keeper.BackUpIfDue)
}

// measures has the failure of the scheduled backup, for alerts.
func (a *backupAPI) measures(ctx context.Context) ([]alerts.Measure, error) {
	s, err := a.keeper.Read(ctx)
	if err != nil || s.Failure == nil {
		return nil, err
	}
	return []alerts.Measure{{Rule: alerts.Backup, Subject: "server", Value: 1, Note: s.Failure.Error}}, nil
}

func (a *backupAPI) sendFile(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("name")
	file, err := a.keeper.Open(name)
	if err != nil {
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
	web.AnswerWithin(w, backups.TimeMax) // it may wait for a purge
	backup := func(w io.Writer) error { return a.Backup(r.Context(), w) }
	if err := a.send(w, r, "muster-backup.tar.zst", backup); err != nil || a.Leader() != nil {
		return err
	}
	a.keeper.NoteDownload(r.Context(), began)
	return nil
}

// send streams a backup. One that fails after its first byte breaks the connection off, so that the client notices
// that the file is incomplete.
func (a *backupAPI) send(w http.ResponseWriter, r *http.Request, name string, backup func(io.Writer) error) error {
	if err := a.recordBackup(r); err != nil {
		return err
	}
	file := &attachment{w: web.Patient(w), name: name}
	err := backup(file)
	if err != nil && file.begun {
		a.Log.Error("a backup broke off; what came of it is not whole, take another", "error", err)
		panic(http.ErrAbortHandler)
	}
	if err != nil && !errors.Is(err, ErrUnavailable) {
		return web.Conflict("no backup was made: %v", err)
	}
	return err
}

// attachment sets the headers of a backup with its first byte. Until then, the answer can be an error.
type attachment struct {
	w     http.ResponseWriter
	name  string
	begun bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if !a.begun {
		a.begun = true
		a.w.Header().Set("Content-Type", "application/zstd")
		a.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", a.name))
	}
	return a.w.Write(p)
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
	a.Log.Warn("a backup is sent without an entry in the audit log, since this node sees no leader", "by", callerName(r))
	return nil
}
