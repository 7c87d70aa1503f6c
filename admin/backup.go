package admin

import (
	"net/http"
	"time"

	"muster/admin/access"
	"muster/engine"
	"muster/internal/web"
	"muster/internal/web/rest"
)

// backupAPI is backups.
type backupAPI struct{ *shared }

func (a *backupAPI) routes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/backup", Needs: access.ScopeWrite, Handler: rest.Plain(a.sendBackup, zstdFile),
			Leaderless: true,
			Summary:    "Back the data directory up while it is served; the backup holds the server's private keys"},
	}
}

// sendBackup streams a backup [OPS-5]. One that fails on the way breaks the
// connection off, so that the client notices that the file is incomplete.
func (a *backupAPI) sendBackup(w http.ResponseWriter, r *http.Request) error {
	if err := a.recordBackup(r); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/zstd")
	w.Header().Set("Content-Disposition", `attachment; filename="muster-backup.tar.zst"`)
	if err := a.Backup(web.Patient(w)); err != nil {
		a.Log.Error("a backup broke off; what came of it is not whole, take another", "error", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

// electionTime is how long a majority of nodes may take to agree on a leader.
const electionTime = 5 * time.Second

// recordBackup writes into the audit that a backup is taken. Without a leader the server's log gets
// a line instead: the last node that is left needs backups most. Shortly after the loss of a leader it refuses, since the
// others may elect one that has newer changes.
func (a *backupAPI) recordBackup(r *http.Request) error {
	if !a.leaderless() {
		return a.Do(r.Context(), func(c *engine.Core) error { return a.record(c, r, "server.backup", "server", nil, read{true}) })
	}
	if at := a.Cluster.AsOf(); at.IsZero() || a.Now()-at.UnixNano() < int64(electionTime) {
		return noLeader()
	}
	a.Log.Warn("a backup is sent without an entry in the audit, since this node sees no leader", "by", callerName(r))
	return nil
}
