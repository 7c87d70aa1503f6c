package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"muster/internal/files"
	"muster/storage/journal"
	"muster/storage/raftlog"
)

// A node of a cluster that is far behind gets the whole state of the one that leads, as a
// backup. It is unpacked in a directory inside the data directory while the node goes on;
// when that has stopped, its files take the places of those that are there. A crash at any
// moment leaves either state, whole.

const (
	receivedDir  = "received"
	receivedFile = "complete" // in it: the state is whole, and takes its place at the next start
)

// replacedFiles are what a state consists of.
var replacedFiles = []string{manifestName, "journal", "state"}

// Receive unpacks a state that another node sends.
func (d *Dir) Receive(r io.Reader, opt Options) error {
	if err := os.RemoveAll(d.file(receivedDir)); err != nil {
		return err
	}
	u := &unpacking{dir: d.file(receivedDir)}
	if err := u.run(r, opt); err != nil {
		removed := os.RemoveAll(u.dir) // it may have filled the disk
		return errors.Join(fmt.Errorf("the state that another node sends: %w", err), removed)
	}
	return nil
}

// Replace puts a received state in the place of this one, whose log had this state and this
// end. The store is closed, and opened again afterwards.
func (d *Dir) Replace(own raftlog.State, end raftlog.End) error {
	options := journal.Options{Disk: journal.Dir(filepath.Join(d.file(receivedDir), "journal"))}
	m, err := readManifest(journal.Dir(d.file(receivedDir)))
	if err != nil {
		return err
	}
	log, err := raftlog.Open(options, m.begin, m.begin, func(uint64, raftlog.Content) error { return nil })
	if err != nil {
		return err
	}
	if err := errors.Join(log.Succeed(own, end), log.Close()); err != nil {
		return err
	}
	if err := WriteFile(filepath.Join(d.file(receivedDir), receivedFile), nil); err != nil {
		return err
	}
	return d.finishReplace()
}

// finishReplace puts the files of a complete received state in their places, also where
// that was begun before.
func (d *Dir) finishReplace() error {
	if _, err := os.Stat(filepath.Join(d.file(receivedDir), receivedFile)); errors.Is(err, fs.ErrNotExist) {
		return os.RemoveAll(d.file(receivedDir)) // it was not whole
	} else if err != nil {
		return err
	}
	for _, name := range replacedFiles {
		from := filepath.Join(d.file(receivedDir), name)
		if _, err := os.Stat(from); errors.Is(err, fs.ErrNotExist) {
			continue // it is in its place
		}
		if err := replaceWith(d.file(name), from); err != nil {
			return err
		}
	}
	if err := journal.Dir(d.Path).SyncDir(); err != nil {
		return err
	}
	return os.RemoveAll(d.file(receivedDir))
}

// replaceWith moves a file or folder into the place of another. It can be repeated after a crash.
func replaceWith(path, from string) error {
	if filepath.Base(path) == "journal" && (files.IsMountPoint(path) || linkTarget(path) != path) {
		return refill(path, from)
	}
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	return os.Rename(from, path)
}

// refill is replaceWith for a journal on a disk of its own, which stays there.
func refill(dir, from string) error {
	old, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range slices.DeleteFunc(old, fs.DirEntry.IsDir) { // such as lost+found
		if err := os.Remove(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	if err := copyDurably(from, dir); err != nil {
		return err
	}
	if err := os.Rename(from, from+".copied"); err != nil { // a half-removed folder must not be copied again
		return err
	}
	return journal.Dir(filepath.Dir(from)).SyncDir()
}

// copyDurably copies the files of a folder into another. Each has at most fileMax bytes.
func copyDurably(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(from, e.Name()))
		if err != nil {
			return err
		}
		if err := WriteFile(filepath.Join(to, e.Name()), data); err != nil {
			return err
		}
	}
	return nil
}
