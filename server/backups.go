package server

import (
	"cmp"
	"fmt"
	"path/filepath"

	"muster/admin/backups"
	"muster/storage"
)

// BackupsFolder is the default folder of backups, in the data directory, where a service may write in any case.
const BackupsFolder = "backups"

// backupMemoFile is in the data directory: see [backups.Folder.Memo].
const backupMemoFile = "backup-folder.json"

// backupMargin is the room that a backup leaves above the disk's floor, in bytes: two segments of the journal.
const backupMargin = 128 << 20

func (s *Server) backupFolder() *backups.Folder {
	path := cmp.Or(s.config.BackupDir, s.Path(BackupsFolder))
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	return &backups.Folder{
		Path: path, Server: s.Identity.Public.UUID().String()[:8], Memo: s.Path(backupMemoFile), Room: s.roomForBackup,
		Default: s.config.BackupDir == "",
	}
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
