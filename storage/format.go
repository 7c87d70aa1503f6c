package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// The newest formats of the data directory. A newer one is refused before anything in the directory is read. Whatever a
// released muster would refuse or misread gets a new number, so that the older program reports a newer format.
const (
	formatSingle     = 8
	formatReplicated = 11
)

// replicatedIn has all formats, and says whether the journal of each holds the log of a cluster's node. The numbers'
// digits differ in two bits at least, so a flipped bit is never another format.
var replicatedIn = map[int]bool{
	1: false, 2: true, // the state is one store
	4: false, 7: true, // the state has [Generations]
	formatSingle: false, formatReplicated: true, // it may hold loans, device licenses and the terms of 0.3.0
}

// formatLine is the content of DATA/FORMAT.
func formatLine(version int) []byte {
	return fmt.Appendf(nil, "muster data directory, format %d\n", version)
}

// gate checks the format version, or writes it into an empty directory.
func (d *Dir) gate() error {
	err := d.checkFormat()
	if errors.Is(err, fs.ErrNotExist) {
		return d.initialize()
	}
	return err
}

// checkFormat says whether this muster reads the directory. [fs.ErrNotExist]
// means that it has no format.
func (d *Dir) checkFormat() error {
	got, err := os.ReadFile(d.file("FORMAT"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is no muster data directory: %w", d.Path, err)
	case err != nil:
		return unusable(d.Path, err)
	}
	var version int
	fmt.Sscanf(string(got), "muster data directory, format %d", &version)
	replicated, known := replicatedIn[version]
	switch {
	case !bytes.Equal(got, formatLine(version)) || version <= formatReplicated && !known:
		return fmt.Errorf("data directory %s: its file FORMAT says %.60q, which no muster has written: it is damaged; check the disk and restore the data directory from a backup", d.Path, got)
	case version > formatReplicated:
		return fmt.Errorf("data directory %s is of format %d, this muster reads up to %d: start the version that wrote it, or a newer one", d.Path, version, formatReplicated)
	}
	d.format, d.Replicated = version, replicated
	return nil
}

// IsReplicated says whether a data directory belongs to a node of a cluster.
func IsReplicated(path string) bool {
	d := &Dir{Path: path}
	return d.checkFormat() == nil && d.Replicated
}

func (d *Dir) initialize() error {
	entries, err := os.ReadDir(d.Path)
	if err != nil {
		return unusable(d.Path, err)
	}
	for _, e := range entries {
		if e.Name() != "lock" && e.Name() != "lost+found" {
			return fmt.Errorf("data directory %s holds %q but no FORMAT file: it is not a muster data directory; name an empty or new one", d.Path, e.Name())
		}
	}
	return d.setFormat()
}

// setFormat makes the directory one of the newest format.
func (d *Dir) setFormat() error {
	d.format = formatSingle
	if d.Replicated {
		d.format = formatReplicated
	}
	return WriteFile(d.file("FORMAT"), formatLine(d.format))
}

// Replicate makes the directory that of a cluster's node, for good: no muster before
// clusters reads it any more.
func (d *Dir) Replicate() error {
	d.Replicated = true
	return d.setFormat()
}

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
		if err := d.backupInto(name, s, now); err != nil {
			log.Error("no backup was made before the change of the format: the only way back to the older muster is a backup of your own",
				"error", err)
		} else {
			log.Info("the way back to the older muster is \"muster restore\" with this backup; remove it when you don't need it any more", "backup", name)
		}
	}
	return d.setFormat()
}

// backupInto writes a backup to a file in the directory, if there is room for it.
func (d *Dir) backupInto(name string, s *Store, now time.Time) error {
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
	err = d.Backup(f, s, now, func(read func()) error { read(); return nil })
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name+".new"))
	}
	return os.Rename(name+".new", name) // setFormat syncs the directory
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
