package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/internal/files"
)

// People delete or move files of a running server, and so do jobs that clean up old logs. Its memory still has
// what the next start needs: small files are written again, and a checkpoint of everything replaces the others.

// PutBack writes those small files again without which a server does not start, and returns the names of those that
// were gone. One goroutine may call it.
func (d *Dir) PutBack() (names []string, err error) {
	if err := d.lock.Check(); err != nil {
		return nil, err
	}
	if d.small == nil {
		d.small = files.NewCopies(d.Path, "FORMAT", "identity.json", "cluster.json")
	}
	return d.small.PutBack()
}

// Missing names files of the checkpoint and of the journal that are gone. The remedy is a checkpoint of everything:
// [muster/engine/decider.Cycle.Renew]. For the file that the journal writes to there is
// [muster/storage/journal.Journal.PutBack].
func (s *Store) Missing(d *Dir) (names []string) {
	last := s.last.Load()
	if db, ok := last.pages.(*badgerPages); ok {
		names = db.missing()
	}
	if last.named && !exists(d.file(manifestName)) {
		names = append(names, d.file(manifestName))
	}
	for _, name := range s.Journal.Missing() {
		names = append(names, filepath.Join(d.file("journal"), name))
	}
	if s.last.Load() != last { // a checkpoint has just removed them
		return nil
	}
	return names
}

// fileSet are the files that Badger needs to open a directory again. It adds files, and removes none that holds something.
type fileSet struct {
	mu    sync.Mutex
	names []string
}

// note adds the files that a Badger has made that was closed.
func (f *fileSet) note(path string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, size := range regularFiles(path) {
		ext := filepath.Ext(name)
		needed := ext == ".vlog" && size > logHeaderBytes || ext == ".sst" || name == "MANIFEST" || name == "KEYREGISTRY"
		if needed && !slices.Contains(f.names, name) {
			f.names = append(f.names, name)
		}
	}
}

// missing names the files that are gone.
func (db *badgerPages) missing() (names []string) {
	db.files.mu.Lock()
	defer db.files.mu.Unlock()
	for _, name := range db.files.names {
		path := filepath.Join(db.path, name)
		if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() { // a listing would need a free descriptor
			names = append(names, path)
		}
	}
	return names
}

// regularFiles are those of a directory with their sizes. What can't be read is missing.
func regularFiles(path string) map[string]int64 {
	entries, _ := os.ReadDir(path)
	sizes := make(map[string]int64, len(entries))
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			sizes[e.Name()] = info.Size()
		}
	}
	return sizes
}

// JournalBegun notes that there is a journal under the identity: from now on a missing
// one is a loss.
func (d *Dir) JournalBegun() error {
	f, err := d.readIdentity()
	if err != nil || !f.New {
		return err
	}
	f.New = false
	return d.writeIdentity(&f)
}

// AcceptLoss lets a server begin again at zero whose journal is missing. That is kept
// in its identity for good. What a last checkpoint has left moves into the folder "lost".
func (d *Dir) AcceptLoss(now time.Time) error {
	f, err := d.readIdentity()
	switch {
	case err != nil:
		return err
	case !d.Fresh:
		return fmt.Errorf("data directory %s has a journal: nothing is lost, start the server", d.Path)
	case f.New:
		return fmt.Errorf("data directory %s: its server has not begun yet, nothing is lost", d.Path)
	case d.Replicated:
		return fmt.Errorf("data directory %s is that of a cluster's node: the other nodes have everything; remove this one (\"muster cluster remove\") and join it again with an empty directory", d.Path)
	}
	if err := d.setAside(); err != nil {
		return err
	}
	f.New, f.Losses = true, append(f.Losses, now.Unix())
	return d.writeIdentity(&f)
}

// setAside moves the rest of a state away: without its journal it is useless to a
// server that begins again.
func (d *Dir) setAside() error {
	lost := d.file("lost")
	if err := errors.Join(os.RemoveAll(lost), os.Mkdir(lost, 0o700)); err != nil {
		return err
	}
	for _, name := range []string{manifestName, "state"} {
		if err := os.Rename(d.file(name), filepath.Join(lost, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
