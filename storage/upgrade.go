package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// Upgrade gives a directory that an older muster wrote the newest format. That one can't
// open it any more, so with keep a backup in the old format is written into the directory
// before: the old program restores it. Call it with an open store that nothing writes to.
func (d *Dir) Upgrade(s *Store, keep bool, now time.Time, log *slog.Logger) error {
	if d.format == formatSingle || d.format == formatReplicated {
		return nil
	}
	name := d.file(fmt.Sprintf("format-%d.backup", d.format))
	log.Warn("this muster changes the format of the data directory: older ones can't open it any more",
		"data", d.Path, "format", d.format)
	if keep {
		if err := d.backupInto(name, s, now, log); err != nil {
			log.Error("no backup was made before the change of the format: the only way back to the older muster is a backup of your own",
				"error", err)
		} else {
			log.Info("the way back to the older muster is \"muster restore\" with this backup; remove it when you don't need it any more", "backup", name)
		}
	}
	return d.setFormat()
}

// backupInto writes a backup to a file in the directory, if there is room for it.
func (d *Dir) backupInto(name string, s *Store, now time.Time, log *slog.Logger) error {
	state, stateErr := treeBytes(d.file("state"))
	journal, journalErr := treeBytes(d.file("journal"))
	if err := errors.Join(stateErr, journalErr); err != nil {
		return err
	}
	size := 2 * (state + journal) // the server needs room too
	if free, err := d.Free(); err != nil || free < size {
		return errors.Join(err, fmt.Errorf("%s needs up to %d MB, and the disk has %d MB left", name, size/1e6, free/1e6))
	}
	f, err := os.OpenFile(name+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	log.Info("the upgrade backs up the data directory first", "megabytes", (state+journal)/1e6)
	err = d.Backup(&logged{to: f, log: log, last: time.Now()}, s, now, func(read func()) error { read(); return nil })
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name+".new"))
	}
	return os.Rename(name+".new", name) // setFormat syncs the directory
}

// logEvery is the time between two lines about a long backup.
const logEvery = 5 * time.Second

// logged logs how much of the upgrade's backup is written.
type logged struct {
	to    io.Writer
	log   *slog.Logger
	last  time.Time
	bytes int64
}

func (l *logged) Write(b []byte) (int, error) {
	l.bytes += int64(len(b))
	if time.Since(l.last) >= logEvery {
		l.last = time.Now()
		l.log.Info("the upgrade is still backing up", "writtenMegabytes", l.bytes/1e6)
	}
	return l.to.Write(b)
}

// treeBytes is how much the files below a directory take.
func treeBytes(path string) (n uint64, err error) {
	err = filepath.WalkDir(path, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			n += uint64(info.Size())
		}
		return err
	})
	return n, err
}
