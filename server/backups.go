package server

import (
	"fmt"

	"muster/internal/backups"
	"muster/storage"
)

// backupMargin is the room that a backup leaves above the disk's floor, in bytes: two segments of the journal.
const backupMargin = 128 << 20

func (s *Server) backupFolder() *backups.Folder {
	f := backups.NewFolder(s.config.BackupDir, s.Path(""), s.Identity.Public.UUID().String()[:8])
	f.Room = s.roomForBackup
	return f
}

// roomForBackup stops a backup before it takes the room that the server needs to serve devices.
// A folder that has room while the data directory has none is on another disk.
func (s *Server) roomForBackup() error {
	needed := s.config.DiskFloor + backupMargin
	free, err := s.free()
	if err == nil && free < needed && s.config.BackupDir != "" {
		free, err = (&storage.Dir{Path: s.config.BackupDir}).Free()
	}
	if err == nil && free < needed {
		return fmt.Errorf("the disk has %d MB left, and the server needs %d MB to serve devices; "+
			"free space, or name a folder on another disk in the setting backup-dir", free/1e6, needed/1e6)
	}
	return err
}
