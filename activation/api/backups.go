package api

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"muster/activation/access"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/backups"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/internal/words"
)

func (s *Server) backupRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/backup", Needs: access.Owner, Handler: plain(downloadBackup, database),
			Summary: "Download a full backup; its signing key is sealed"},
		{Method: "GET", Path: "/api/v1/backups", Needs: access.Auditor, Handler: rest.Gives(s.backups.List),
			Summary: "Show the backup schedule, and list the backups in the server's folder"},
		{Method: "POST", Path: "/api/v1/backups", Needs: access.Owner, Status: 201, Query: rest.Query{rest.NewFolder},
			Handler: rest.Plain(s.backups.BackUpNow, backups.File{}),
			Summary: "Write a backup into the server's folder"},
		{Method: "GET", Path: "/api/v1/backups/{name}", Needs: access.Owner, Handler: plain(downloadKeptBackup, database),
			Summary: "Download a backup from the server's folder"},
		{Method: "PUT", Path: "/api/v1/backup-schedule", Needs: access.Owner, Handler: rest.JSON(s.backups.SetSchedule),
			Summary: "Set the backup schedule, and how many backups to keep"},
		{Method: "POST", Path: "/api/v1/go-live", Needs: access.Owner, Handler: rest.Does(s.backups.GoLive),
			Summary: "Make a restored copy the real server, which contacts others"},
	}
}

// withBackup makes a checked backup, and removes it after its use.
func (s *Server) withBackup(ctx context.Context, use func(io.Reader) error) error {
	file, err := s.Backup(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	defer file.Close()
	return use(file)
}

func downloadBackup(x *apiRequest) error {
	began := words.UnixTime(x.unix())
	err := x.withBackup(x.r.Context(), func(backup io.Reader) error { return x.sendBackup("activation-backup.db", backup) })
	if err == nil && x.r.Context().Err() == nil {
		x.backups.NoteDownload(context.WithoutCancel(x.r.Context()), began)
	}
	return err
}

func downloadKeptBackup(x *apiRequest) error {
	name := x.r.PathValue("name")
	file, err := x.backups.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return x.sendBackup(name, file)
}

func (x *apiRequest) sendBackup(name string, backup io.Reader) error {
	err := x.Store.Write(x.r.Context(), func(tx *store.Tx) error {
		return x.record(tx, "server.backup", "server", nil, map[string]bool{"read": true})
	})
	if err != nil {
		return err
	}
	x.w.Header().Set("Content-Type", "application/vnd.sqlite3")
	x.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
	if _, err := io.Copy(web.Patient(x.w), backup); err != nil && x.r.Context().Err() == nil { // else the reader has gone
		x.breakOff(err)
	}
	return nil
}

// backedUp is the server as a [backups.Server].
type backedUp struct{ *Server }

const backupsSetting = "backups"

// RestoredAsCopy is [Restored] for a server that contacts nobody until it goes live [OPS-8].
func RestoredAsCopy(tx *store.Tx) error {
	if err := Restored(tx); err != nil {
		return err
	}
	return markCopy(tx, true)
}

// mayContact refuses a request that has to reach somebody, while this server is a restored copy. Customers and visitors
// can't follow the advice for the staff.
func (x *apiRequest) mayContact() error {
	err := x.backups.Hold(x.r.Context())
	if err != nil && (x.route.Needs == codeHolder || x.route.Needs == access.Nobody) {
		return notReady("your vendor's server can't do this at the moment; try again later, or ask your vendor")
	}
	return err
}

func markCopy(tx *store.Tx, isCopy bool) error {
	var state backups.State
	if err := tx.Setting(backupsSetting, &state); err != nil || state.Restored == isCopy {
		return err
	}
	state.Restored = isCopy
	return tx.Set(backupsSetting, state)
}

func (s backedUp) State(ctx context.Context) (state backups.State, err error) {
	err = s.Store.Read(ctx, func(tx *store.Tx) error { return tx.Setting(backupsSetting, &state) })
	return state, err
}

func (s backedUp) Edit(ctx context.Context, change func(*backups.State) *backups.AuditEntry) error {
	return s.Store.Write(ctx, func(tx *store.Tx) error {
		var state backups.State
		if err := tx.Setting(backupsSetting, &state); err != nil {
			return err
		}
		e := change(&state)
		if err := tx.Set(backupsSetting, state); err != nil || e == nil {
			return err
		}
		return sale.Clerk{Office: s.office, Who: e.Who}.Audit(tx, e.What, "server", e.Before, e.After)
	})
}

func (s backedUp) Audited(ctx context.Context, what string) (found bool, err error) {
	err = s.Store.Read(ctx, func(tx *store.Tx) error {
		page, err := store.Audit.Search(tx, &chain.Filter{Search: what}, 0, 1)
		found = len(page.Entries) > 0
		return err
	})
	return found, err
}

func (s backedUp) WriteBackup(ctx context.Context, w io.Writer) error {
	if err := s.Backups.CheckDataDisk(); err != nil { // the backup is made and checked there first
		return err
	}
	return s.withBackup(ctx, func(backup io.Reader) error {
		_, err := io.Copy(w, backup)
		return err
	})
}

func (backedUp) Leads() bool { return true }

func (backedUp) Zone(context.Context) *time.Location { return time.UTC }

func (s backedUp) Clocks() (now, earlier time.Time) {
	now = time.Unix(0, s.Now())
	return now, now
}
