package api

import (
	"io"
	"os"

	"muster/activation/access"
	"muster/activation/store"
	"muster/internal/web"
)

func (s *Server) backupRoutes() []route {
	return []route{
		{Method: "GET", Path: "/api/v1/backup", Needs: access.Owner, Handler: plain(downloadBackup, database),
			Summary: "Download a backup of everything; the signing key in it is sealed"},
	}
}

// downloadBackup answers with a backup that was checked: nothing is sent before.
func downloadBackup(x *apiRequest) error {
	file, err := x.Backup(x.r.Context())
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	defer file.Close()
	err = x.Store.Write(x.r.Context(), func(tx *store.Tx) error {
		return x.record(tx, "server.backup", "server", nil, map[string]bool{"read": true})
	})
	if err != nil {
		return err
	}
	x.w.Header().Set("Content-Type", "application/vnd.sqlite3")
	x.w.Header().Set("Content-Disposition", `attachment; filename="activation-backup.db"`)
	if _, err := io.Copy(web.Patient(x.w), file); err != nil && x.r.Context().Err() == nil { // else the reader has gone
		x.breakOff(err)
	}
	return nil
}
