// Package inplace restores a data directory by exchanging its entries, since a mount point can't be renamed.
//
// Whoever locks the directory calls [Dir.Finish] first, and may then call [Dir.Restore]. So after a kill at any step,
// a server gets either the old content or the new one, whole.
//
// The state of a restore is the name of the new content's folder, below .muster-restoring:
//
//	unpacked  the old content is in force, and this folder can be dropped
//	checked   the new content is in force, and the old entries are moving out
//	arriving  the new entries are moving in
//
// The old entries end in before-restore/1, those of the next restore in before-restore/2, and so on.
package inplace

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"muster/internal/files"
	"muster/internal/owner"
)

// Folders of a data directory that a restore leaves in place.
const (
	KeptFolder    = "before-restore" // what restores have replaced
	BackupsFolder = "backups"        // the default place of the server's own backups
)

const (
	work     = ".muster-restoring"
	unpacked = work + "/unpacked"
	checked  = work + "/checked"
	arriving = work + "/arriving"
	replaced = work + "/replaced" // the old entries, until all new ones have arrived
)

// ErrUnfinished means that the new content is in force, but not in its place yet.
var ErrUnfinished = errors.New("a restore is not finished")

// Dir is a data directory.
type Dir struct {
	Path string
	// Mark is the file by which programs recognize the directory. It leaves first and arrives last, so that those
	// that don't call [Dir.Finish] never read a mixture.
	Mark string
	// Replaces says whether a restore moves an entry out. The lock, backups, lost+found and mount points always stay.
	Replaces func(name string) bool
}

func (d Dir) at(name string) string { return filepath.Join(d.Path, name) }

// Old lists the entries that a restore would move out.
func (d Dir) Old() ([]string, error) {
	names, err := files.OS{}.List(d.Path)
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.Contains([]string{files.LockName, "lost+found", work, KeptFolder, BackupsFolder}, name) ||
			!d.Replaces(name) || files.IsMountPoint(d.at(name))
	}), err
}

// Pending says whether the new content is in force, but not in its place yet.
func (d Dir) Pending() bool {
	return slices.ContainsFunc([]string{checked, arriving}, func(state string) bool {
		_, err := os.Lstat(d.at(state))
		return err == nil
	})
}

// Restore replaces the entries by those that fill writes into an empty folder. It returns the folder that has the old
// entries, "" if there were none. After an error, nothing has changed, unless it is [ErrUnfinished].
func (d Dir) Restore(fill func(folder string) error) (kept string, err error) {
	t, err := openTree(d.Path)
	if err != nil {
		return "", err
	}
	defer t.Close()
	refused := d.commit(t, fill)
	kept, err = d.finish(t)
	return kept, errors.Join(refused, err)
}

// commit puts the new content in force.
func (d Dir) commit(t tree, fill func(folder string) error) error {
	if err := t.RemoveAll(unpacked); err != nil {
		return fmt.Errorf("%s is left from a restore that was interrupted: %w; restore as root, or remove it", d.at(unpacked), err)
	}
	if err := t.makeDirs(work, unpacked); err != nil {
		return err
	}
	if err := fill(d.at(unpacked)); err != nil {
		return err
	}
	if err := d.checkMovable(t); err != nil {
		return err
	}
	if err := owner.Hand(d.at(work), d.Path); err != nil { // the service may have to finish what root began
		return err
	}
	return t.rename(unpacked, checked)
}

// checkMovable finds what would stop a restore halfway.
func (d Dir) checkMovable(t tree) error {
	old, err := d.Old()
	if err != nil {
		return err
	}
	for _, name := range old {
		if err := files.CheckMovable(d.at(name)); err != nil {
			return err
		}
	}
	names, err := t.list(unpacked)
	for _, name := range names {
		if files.IsMountPoint(d.at(name)) {
			return MountedError(d.at(name))
		}
	}
	return err
}

// MountedError refuses a restore because of a mount point inside the data directory.
func MountedError(path string) error {
	return fmt.Errorf("a disk is mounted at %s: unmount it, take it out of /etc/fstab, and restore again", path)
}

// Finish completes a pending restore, and drops any other that was interrupted.
func (d Dir) Finish() error {
	if _, err := os.Lstat(d.at(work)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	t, err := openTree(d.Path)
	if err != nil {
		return err
	}
	defer t.Close()
	_, err = d.finish(t)
	return err
}

func (d Dir) finish(t tree) (kept string, err error) {
	if err := d.moveOut(t); err != nil {
		return "", d.unfinished(err)
	}
	if kept, err = d.moveIn(t); err != nil {
		return "", d.unfinished(err)
	}
	_ = t.RemoveAll(work) // what root had unpacked when it was killed must not keep the service from starting
	return kept, t.sync(".")
}

func (d Dir) unfinished(err error) error {
	return fmt.Errorf("%s: %w: %w; remove the cause, and start the server to finish it", d.Path, ErrUnfinished, err)
}

// moveOut leads from the state checked to the state arriving.
func (d Dir) moveOut(t tree) error {
	if there, err := t.has(checked); !there {
		return err
	}
	old, err := d.Old()
	if err == nil && len(old) > 0 {
		err = t.makeDirs(replaced)
	}
	if err != nil {
		return err
	}
	if err := t.move(d.markFirst(old), ".", replaced); err != nil {
		return err
	}
	return t.rename(checked, arriving)
}

// moveIn ends the state arriving.
func (d Dir) moveIn(t tree) (kept string, err error) {
	if there, err := t.has(arriving); !there {
		return "", err
	}
	names, err := t.list(arriving)
	if err != nil {
		return "", err
	}
	names = d.markFirst(names)
	slices.Reverse(names)
	if err := t.move(names, arriving, "."); err != nil {
		return "", err
	}
	if there, err := t.has(replaced); !there {
		return "", err
	}
	if kept, err = nextKept(t); err != nil {
		return "", err
	}
	return d.at(kept), t.rename(replaced, kept)
}

func (d Dir) markFirst(names []string) []string {
	if i := slices.Index(names, d.Mark); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	return names
}

// nextKept has a higher number than the folders of earlier restores.
func nextKept(t tree) (string, error) {
	if err := t.makeDirs(KeptFolder); err != nil {
		return "", err
	}
	names, err := t.list(KeptFolder)
	highest := 0
	for _, name := range names {
		if n, err := strconv.Atoi(name); err == nil {
			highest = max(highest, n)
		}
	}
	return filepath.Join(KeptFolder, strconv.Itoa(highest+1)), err
}
