package server

import (
	"muster/internal/backups"
	"muster/internal/diskspace"
)

// backupMargin is the room that a backup leaves above the disk's floor, in bytes: two segments of the journal.
const backupMargin = 128 << 20

func (s *Server) backupFolder() *backups.Folder {
	f := backups.NewFolder(s.config.BackupDir, s.Path(""), s.Identity.Public.UUID().String()[:8])
	f.Needs = func() uint64 { // a checkpoint may write the whole state a second time
		return s.config.DiskFloor + backupMargin + diskspace.Used(s.Path("state"))
	}
	if s.config.Free != nil {
		f.Measure = func(dir string) (space diskspace.Space, err error) {
			if space, err = diskspace.Of(dir); err == nil {
				space.Free, err = s.config.Free()
			}
			return space, err
		}
	}
	return f
}
