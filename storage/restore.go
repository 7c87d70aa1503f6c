package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster/internal/files"
	"muster/internal/inplace"
	"muster/internal/owner"
	"muster/storage/journal"
)

// Restore makes a data directory at path of a backup. The backup is unpacked and handed to check, which may refuse it.
// Only then it takes its place. The former content, if replace allows that, is kept in the folder that is returned,
// "" if there was none: beside the directory, or inside one that can't be renamed, such as a mount point.
// If path is a link, its target is replaced. The new files belong to the owner of the former directory, or else of
// its parent. The restored directory is a copy, unless check calls [MarkReal].
func Restore(r io.Reader, path string, replace bool, opt Options, check func(unpacked string) error) (before string, err error) {
	if err := owner.CheckLink(path); err != nil {
		return "", err
	}
	to := restoring{path: linkTarget(path), replace: replace, backup: r, opt: opt, check: check}
	if files.IsMountPoint(to.path) || exists(to.path) && writable(filepath.Dir(to.path)) != nil {
		return to.inPlace()
	}
	return to.byRename()
}

// restoring has the arguments of [Restore].
type restoring struct {
	path    string
	replace bool
	backup  io.Reader
	opt     Options
	check   func(unpacked string) error
}

// unpack fills an empty directory with the checked backup.
func (r restoring) unpack(dir string) error {
	u := &unpacking{dir: dir}
	if err := u.run(r.backup, r.opt); err != nil {
		return err
	}
	if err := RestoredCopy.write(dir); err != nil {
		return err
	}
	if err := r.check(dir); err != nil {
		return err
	}
	return noteRestore(dir, r.path, u.info.Made, r.opt)
}

// byRename unpacks the backup beside the directory, and exchanges the two.
func (r restoring) byRename() (before string, err error) {
	entries, err := os.ReadDir(r.path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	if len(entries) > 0 {
		before = beforeRestore(r.path)
		if err := r.checkReplaceable(); err != nil {
			return "", err
		}
		if exists(before) {
			return "", fmt.Errorf("%s has what an earlier restore replaced, and any backups of that server: move it away, then restore again", before)
		}
		held, err := lockOnly(r.path)
		if err != nil {
			return "", err
		}
		defer held.Close()
	}
	unpacked := r.path + ".restoring"
	if err := os.RemoveAll(unpacked); err != nil {
		return "", err
	}
	defer os.RemoveAll(unpacked)
	if err := os.Mkdir(unpacked, 0o700); err != nil { // a missing parent may be a disk that is not mounted
		return "", err
	}
	if err := r.unpack(unpacked); err != nil {
		return "", err
	}
	if err := handOver(unpacked, r.path); err != nil {
		return "", err
	}
	if before != "" {
		if err := os.Rename(r.path, before); err != nil {
			return "", err
		}
	} else if err := os.Remove(r.path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err // an empty directory goes
	}
	if err := os.Rename(unpacked, r.path); err != nil {
		return before, err
	}
	return before, journal.Dir(filepath.Dir(r.path)).SyncDir()
}

// entriesOf is a data directory as package inplace sees it.
func entriesOf(path string) inplace.Dir {
	return inplace.Dir{Path: path, Mark: "FORMAT", Replaces: func(string) bool { return true }}
}

// inPlace unpacks the backup inside the directory, and exchanges its entries.
func (r restoring) inPlace() (before string, err error) {
	dir := entriesOf(r.path)
	old, err := dir.Old()
	if err == nil && (len(old) > 0 || dir.Pending()) {
		err = r.checkReplaceable()
	}
	if err != nil {
		return "", err
	}
	held, err := lockOnly(r.path)
	if err != nil {
		return "", err
	}
	defer held.Close()
	if err := errors.Join(owner.Hand(held.file(files.LockName), r.path), dir.Finish()); err != nil {
		return "", err
	}
	for _, path := range Nested(r.path) { // a server may run there
		nested, err := lockOnly(path)
		if err != nil {
			return "", err
		}
		defer nested.Close()
	}
	return dir.Restore(r.unpack)
}

// checkReplaceable says why a directory that is not empty must stay as it is.
func (r restoring) checkReplaceable() error {
	d := &Dir{Path: r.path}
	switch {
	case !r.replace:
		return fmt.Errorf("%s is not empty: name a new directory, or say --replace; the old content is then kept", r.path)
	case files.IsMountPoint(d.file("journal")): // after a reboot, the old journal would hide the restored one
		return inplace.MountedError(d.file("journal"))
	case !isDataDir(r.path) && !entriesOf(r.path).Pending():
		return fmt.Errorf("%s is no muster data directory%s", r.path, nestedHint(r.path))
	}
	return nil
}

// lockOnly locks a directory and reads nothing: it may be damaged, or of a newer version.
func lockOnly(path string) (*Dir, error) {
	d := &Dir{Path: path}
	if err := d.take(false); err != nil {
		return nil, unusable(path, err)
	}
	return d, nil
}

// linksMax is how many links are followed, as by Linux.
const linksMax = 40

// linkTarget follows the links at the end of a path. The target need not exist: a restore may have moved it away.
func linkTarget(path string) string {
	path = filepath.Clean(path)
	for range linksMax {
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			parent, _ := filepath.EvalSymlinks(filepath.Dir(path)) // it holds the link
			target = filepath.Join(parent, target)
		}
		path = filepath.Clean(target)
	}
	return path
}

// handOver gives an unpacked backup the owner of the directory that it replaces.
func handOver(unpacked, path string) error {
	for _, former := range []string{path, beforeRestore(path)} { // the second after an interrupted restore
		if exists(former) {
			return owner.Hand(unpacked, former)
		}
	}
	return owner.Hand(unpacked, filepath.Dir(path))
}

// noteRestore writes into the identity that it comes from a backup: a device may know more.
// Restores that the directory in its place knows of stay known.
func noteRestore(unpacked, path string, made time.Time, opt Options) error {
	d := &Dir{Path: unpacked}
	f, err := d.readIdentity()
	if err != nil {
		return err
	}
	for _, former := range append(Nested(path), path) {
		before, err := (&Dir{Path: former}).readIdentity()
		if err != nil || !bytes.Equal(before.SigningKey, f.SigningKey) {
			continue
		}
		for _, r := range before.Restores {
			if !slices.Contains(f.Restores, r) {
				f.Restores = append(f.Restores, r)
			}
		}
	}
	f.Restores = append(f.Restores, Restored{Time: opt.Now.Unix(), Backup: made.Unix(), Reason: opt.Reason})
	return d.writeIdentity(&f)
}

// beforeRestore is the path of the former directory after a backup has replaced it.
func beforeRestore(path string) string { return linkTarget(path) + ".before-restore" }

// checkRestored refuses to begin a new directory in the place of one that a restore has moved away.
func checkRestored(path string) error {
	entries, err := os.ReadDir(path)
	if len(entries) > 0 || err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := checkMovedByParent(path); err != nil {
		return err
	}
	before := beforeRestore(path)
	if _, err := os.Stat(before); err != nil {
		return nil
	}
	return fmt.Errorf("nothing is in %s, and %s holds what was there before a restore. If that was cut short, restore "+
		"again, or rename it back; move it away if a new server or node is to begin here", path, before)
}

func exists(path string) bool { _, err := os.Lstat(path); return err == nil }
