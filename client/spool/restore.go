package spool

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"muster/internal/files"
	"muster/internal/sdkspec/sentences"
)

// Cleaning tools and people delete the directory under running programs. A process is the only writer of its folder and
// has it in memory, so each use that it writes back counts once. Shared folders and those of ended
// processes are lost: another process may have sent from them since this one looked.

// ErrDeleted is the problem of a program that has written its state back into a deleted directory.
var ErrDeleted = errors.New("the directory was deleted")

// deleted is an [ErrDeleted] with its path.
type deleted string

func (d deleted) Error() string {
	return fmt.Sprintf(sentences.DirectoryDeleted, string(d)) + ": " + sentences.DirectoryDeletedRemedy
}

func (deleted) Unwrap() error { return ErrDeleted }

// copies are the files beside the folders that a process writes back, by path.
type copies struct {
	restores atomic.Uint64 // counts how often they were needed

	mu    sync.Mutex
	files map[string][]byte
}

// restore writes back what was deleted. A failure shows in the next call that writes.
func (s *Spool) restore() { _ = s.tryRestore() }

// restoring makes a call, and makes it again if it has failed in a deleted directory.
func (s *Spool) restoring(call func() error) error {
	before := s.copies.restores.Load()
	err := call()
	if err == nil {
		return nil
	}
	if failure := s.tryRestore(); failure != nil {
		return failure
	}
	if s.copies.restores.Load() != before { // also by another goroutine
		return call()
	}
	return err
}

func (s *Spool) tryRestore() error {
	s.copies.mu.Lock()
	defer s.copies.mu.Unlock()
	o := s.here()
	gone := s.copyFiles(o)
	_, err := o.Disk.List(o.Dir)
	whole := missing(err)
	if s.closed.Load() || !whole && len(gone) == 0 && s.own().intact() {
		return nil
	}
	folder, err := s.writeBack(o, gone)
	if errors.Is(err, files.ErrLost) {
		return nil // it was replaced and not deleted: the calls that write say so
	}
	if err != nil {
		return fmt.Errorf("files of %s were deleted, and can't be written again: %w", o.Dir, err)
	}
	if whole {
		s.report(deleted(o.Dir))
	} else if folder != "" {
		s.report(deleted(folder))
	}
	s.forgetShared()
	s.copies.restores.Add(1)
	return nil
}

// copyFiles renews the copies, and returns the paths of those whose file is gone.
func (s *Spool) copyFiles(o *Options) (gone []string) {
	if s.copies.files == nil {
		s.copies.files = map[string][]byte{}
	}
	home := o.home()
	paths := []string{home.file(deviceName), home.file(hardBoundName), o.endingsPath(), s.loanPath()}
	if o.hosted != nil && filepath.Dir(o.hosted.file.path) == filepath.Clean(home.path) {
		paths = append(paths, o.hosted.file.path)
	}
	for _, path := range paths {
		data, err := o.Disk.Read(path)
		if err == nil {
			s.copies.files[path] = data
		} else if missing(err) && s.copies.files[path] != nil {
			gone = append(gone, path)
		}
	}
	return gone
}

// writeBack returns the former path of this process's folder, if it has written that back too.
func (s *Spool) writeBack(o *Options, gone []string) (folder string, err error) {
	if err := files.MakeDir(o.Disk, o.Dir); err != nil {
		return "", err
	}
	if o.User != "" { // all users share the device's files
		gate, err := o.home().gate(context.Background())
		if err != nil {
			return "", err
		}
		defer gate.Close()
	}
	gate, err := o.dir().gate(context.Background())
	if err != nil {
		return "", err
	}
	defer gate.Close()
	if s.alone != nil && s.alone.client != nil { // first: a device file without the counts is damage
		if err := s.alone.change(nil); err != nil {
			return "", err
		}
	}
	for _, path := range gone {
		if _, err := o.Disk.Read(path); missing(err) { // else another process was faster
			if err := files.Replace(o.Disk, path, s.copies.files[path]); err != nil {
				return "", err
			}
		}
	}
	own := s.own()
	if own.intact() {
		return "", nil
	}
	folder = own.path
	return folder, own.writeBack(o)
}

// forgetShared forgets what this process knew of the shared folders. A credit that was in one needs a check-in.
func (s *Spool) forgetShared() {
	s.mu.Lock()
	s.aside = aside{}
	s.mu.Unlock()
	s.presence.mu.Lock()
	s.presence.grant = nil
	s.presence.mu.Unlock()
	s.showPresence()
	s.wake()
}

// intact says whether the folder of a process is still on disk, with its state.
func (f *folder) intact() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inMemory || f.closed {
		return true
	}
	names, err := f.disk.List(f.path)
	return !errors.Is(f.lock.Check(), files.ErrLost) && (!f.begun || err != nil || slices.Contains(names, stateName))
}

// writeBack writes the folder of a process again, in another place if it has lost its own. The caller holds the gate.
func (f *folder) writeBack(o *Options) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	if err := f.lock.Check(); err != nil {
		if f.hasCopy() {
			return err
		}
		if err := f.move(o); err != nil {
			return err
		}
	}
	for _, waiting := range f.sheets {
		if err := f.write(sheetName(waiting.Number), "sheet", &waiting); err != nil {
			return err
		}
	}
	return f.writeState(&f.kept) // last: until then the folder is not intact, and this is tried again
}

// hasCopy says whether the folder's path has this process's state, as after somebody has replaced the folder by a copy.
// Another process may send from that.
func (f *folder) hasCopy() bool {
	there := kept{}
	if read(f.disk, f.file(stateName), stateName, &there) != nil {
		return false
	}
	a, b := &there.State, &f.kept.State
	return a.UUID == b.UUID && a.Stream == b.Stream && (a.Stream != 0 || a.Times.Seen == b.Times.Seen)
}

// move takes a folder that does not exist yet, best the former one. A former one that was moved away, as to the
// trash, is emptied first: its usage would count again if it came back.
func (f *folder) move(o *Options) error {
	path := f.path
	for n := 1; !f.isFree(path); n++ {
		if n > foldersMax {
			return ErrTaken
		}
		path = o.dir().folderPath(n)
	}
	if err := files.MakeDir(f.disk, path); err != nil {
		return err
	}
	lock, err := f.disk.LockDir(path)
	if err != nil {
		return err
	}
	if former, ok := f.lock.(files.Clearer); ok {
		if err := former.Clear(); err != nil {
			return errors.Join(err, lock.Close())
		}
	}
	_ = f.lock.Close()
	f.path, f.lock, f.begun = path, lock, true
	return nil
}

// isFree says whether a folder is missing or empty. One that a process has locked has the lock's file.
func (f *folder) isFree(path string) bool {
	names, err := f.disk.List(path)
	return missing(err) || err == nil && len(names) == 0
}
