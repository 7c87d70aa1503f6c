package storage

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"muster/internal/diskspace"
)

// Upgrading says how a directory gets the newest format.
type Upgrading struct {
	Backup bool   // write a backup in the old format into the directory first: the old program restores it
	Floor  uint64 // bytes that this backup leaves free
	Now    time.Time
	Log    *slog.Logger
}

// Upgrade gives a directory that an older muster wrote the newest format, which that one can't open. If the backup
// fails, the format stays [OPS-9]. Call it with an open store that nothing writes to.
func (d *Dir) Upgrade(s *Store, how Upgrading) error {
	if d.format == formatSingle || d.format == formatReplicated {
		return nil
	}
	if how.Backup {
		name := d.file(fmt.Sprintf("format-%d.backup", d.format))
		if err := d.backupInto(name, s, how); err != nil {
			return fmt.Errorf("data directory %s keeps its format, since the upgrade's backup failed: %w; free space on "+
				"that disk, or take a backup with the older muster and set upgrade-backup to false", d.Path, err)
		}
		how.Log.Info("the way back to the older muster is \"muster restore\" with this backup; "+
			"it expires like the scheduled backups", "backup", name)
	}
	how.Log.Warn("this muster changes the format of the data directory: older ones can't open it any more",
		"data", d.Path, "format", d.format)
	return d.setFormat()
}

// backupInto writes a backup to a file in the directory.
func (d *Dir) backupInto(name string, s *Store, how Upgrading) error {
	f, err := os.OpenFile(name+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	size := diskspace.Used(d.file("state")) + diskspace.Used(d.file("journal"))
	how.Log.Info("the upgrade backs up the data directory first", "megabytes", size/1e6)
	w := &upgradeWriter{Upgrading: how, to: f, dir: d, size: size, last: time.Now()}
	err = d.Backup(w, s, how.Now, func(read func()) error { read(); return nil })
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil {
		err = os.Chtimes(name+".new", time.Time{}, how.Now) // it expires by this clock, and not by a file server's
	}
	if err != nil {
		return errors.Join(err, os.Remove(name+".new"))
	}
	return os.Rename(name+".new", name) // setFormat syncs the directory
}

// logEvery is the time between two lines about a long backup.
const logEvery = 5 * time.Second

// upgradeWriter stops the upgrade's backup at the floor, and logs how much is written.
type upgradeWriter struct {
	Upgrading
	to      io.Writer
	dir     *Dir
	size    uint64 // of the data, before compression
	written uint64
	last    time.Time
}

func (w *upgradeWriter) Write(b []byte) (int, error) {
	free, err := w.dir.Free()
	if err != nil {
		return 0, err
	}
	if free < w.Floor+uint64(len(b)) {
		return 0, fmt.Errorf("the disk has %d MB left, and the backup and the server need up to %d MB",
			(free+w.written)/1e6, (w.size+w.Floor)/1e6+1)
	}
	w.written += uint64(len(b))
	if time.Since(w.last) >= logEvery {
		w.last = time.Now()
		w.Log.Info("the upgrade is still backing up", "writtenMegabytes", w.written/1e6)
	}
	return w.to.Write(b)
}
