package storage

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/klauspost/compress/zstd"

	"muster/internal/owner"
	"muster/storage/journal"
)

// ErrNotABackup means that a file is no backup of this format, or was cut short.
var ErrNotABackup = errors.New("not a whole muster backup")

// Restore makes a data directory at path of a backup. It is unpacked beside path
// and handed to check, which may refuse it; only then it takes its place. What
// was there before, if replace says that it may be replaced, is kept under the
// name that is returned, "" if there was nothing. If path is a link, its target is replaced.
// The new files belong to the owner of the former directory, or else of its parent.
func Restore(r io.Reader, path string, replace bool, opt Options, check func(unpacked string) error) (before string, err error) {
	if err := owner.CheckLink(path); err != nil {
		return "", err
	}
	path = linkTarget(path)
	held, err := vacant(path, replace)
	if err != nil {
		return "", err
	}
	if held != nil {
		defer held.Close()
	}
	unpacked := path + ".restoring"
	if err := os.RemoveAll(unpacked); err != nil {
		return "", err
	}
	defer os.RemoveAll(unpacked)
	u := &unpacking{dir: unpacked}
	if err = u.run(r, opt); err != nil {
		return "", err
	}
	if err = check(unpacked); err != nil {
		return "", err
	}
	if err = noteRestore(unpacked, held, u.info.Made, opt); err != nil {
		return "", err
	}
	if err := handOver(unpacked, path); err != nil {
		return "", err
	}
	if held != nil {
		before = beforeRestore(path)
		if err := os.Rename(path, before); err != nil {
			if errors.Is(err, syscall.EBUSY) { // a part of the same disk is mounted there
				err = errors.Join(errMount(path), err)
			}
			return "", err
		}
	} else if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err // an empty directory goes
	}
	if err := os.Rename(unpacked, path); err != nil {
		return before, err
	}
	return before, journal.Dir(filepath.Dir(path)).SyncDir()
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
func noteRestore(unpacked string, held *Dir, made time.Time, opt Options) error {
	d := &Dir{Path: unpacked}
	f, err := d.readIdentity()
	if err != nil {
		return err
	}
	if held != nil {
		if before, err := held.readIdentity(); err == nil && bytes.Equal(before.SigningKey, f.SigningKey) {
			for _, r := range before.Restores {
				if !slices.Contains(f.Restores, r) {
					f.Restores = append(f.Restores, r)
				}
			}
		}
	}
	f.Restores = append(f.Restores, Restored{Time: opt.Now.Unix(), Backup: made.Unix(), Reason: opt.Reason})
	return d.writeIdentity(&f)
}

// beforeRestore is the path of the former directory after a backup has replaced it.
func beforeRestore(path string) string { return linkTarget(path) + ".before-restore" }

// checkRestored refuses to begin a new directory in the place of one that a restore
// has moved away, and was killed before it put the restored one there.
func checkRestored(path string) error {
	entries, err := os.ReadDir(path)
	if len(entries) > 0 || err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil
	}
	before := beforeRestore(path)
	if _, err := os.Stat(before); err != nil {
		return nil
	}
	return fmt.Errorf("nothing is in %s, and %s holds what was there before a restore that was cut short: restore again, or rename it back; remove it if a new server is to begin here", path, before)
}

// vacant says whether a restored directory may take the place of what is at
// path. A data directory there is returned locked.
func vacant(path string, replace bool) (*Dir, error) {
	entries, err := os.ReadDir(path)
	switch {
	case isMount(path):
		return nil, errMount(path)
	case errors.Is(err, os.ErrNotExist) || err == nil && len(entries) == 0:
		return nil, nil
	case err != nil:
		return nil, err
	case !replace:
		return nil, fmt.Errorf("%s is not empty: name a new directory, or say --replace; the old content is then kept beside it", path)
	}
	if before := beforeRestore(path); exists(before) {
		return nil, fmt.Errorf("%s has what an earlier restore replaced, and any backups of that server: move it away, then restore again", before)
	}
	d := &Dir{Path: path}
	if mounted := d.file("journal"); isMount(mounted) { // after a reboot, the old journal would hide the restored one
		return nil, fmt.Errorf("a disk is mounted at %s: unmount it, take it out of /etc/fstab, and restore again", mounted)
	}
	if !exists(d.file("FORMAT")) && !exists(d.file("identity.json")) {
		return nil, fmt.Errorf("%s is no muster data directory", path)
	}
	if err = d.take(false); err != nil { // that is all: it may be damaged, or of a newer version
		return nil, unusable(path, err)
	}
	return d, nil
}

func exists(path string) bool { _, err := os.Lstat(path); return err == nil }

func errMount(path string) error {
	return fmt.Errorf("%s is where a disk or volume is mounted, which can't be replaced as a whole: restore into a new directory on it, such as %s, and name that in the setting data", path, filepath.Join(path, "restored"))
}

// A backup may come from anywhere, so the sizes in it are not trusted.
const (
	windowMax = 8 << 20   // of its compression; twice that of the encoder's
	fileMax   = 256 << 20 // of a file in it; a segment of the journal has 64 MiB
	roomKept  = 256 << 20 // on the disk, for whatever else is there
)

// unpacking is a backup on its way into a directory.
type unpacking struct {
	dir      string
	info     BackupInfo
	complete bool
}

var segmentName = regexp.MustCompile(`^journal/[0-9a-f]{16}\.log$`)

func (u *unpacking) run(r io.Reader, opt Options) error {
	for _, dir := range []string{u.dir, filepath.Join(u.dir, "journal")} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
	}
	compressed, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowMax))
	if err != nil {
		return err
	}
	defer compressed.Close()
	pages, err := openBadger(filepath.Join(u.dir, "state"), opt.Log)
	if err != nil {
		return err
	}
	state, in := io.Pipe()
	loaded := make(chan error, 1)
	go func() {
		err := loadState(state, pages.db)
		state.CloseWithError(err)
		loaded <- err
	}()
	err = u.files(tar.NewReader(compressed), in)
	in.CloseWithError(err)              // nil: the end of the state
	if failed := <-loaded; err == nil { // else it is the same error
		err = failed
	}
	return errors.Join(err, pages.Close(), journal.Dir(filepath.Join(u.dir, "journal")).SyncDir(), journal.Dir(u.dir).SyncDir())
}

// files writes the backup's files to the directory, and the state to in.
func (u *unpacking) files(archive *tar.Reader, in io.Writer) error {
	for first := true; ; first = false {
		h, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrNotABackup, err)
		}
		if err := u.checkRoom(h); err != nil {
			return err
		}
		if first {
			err = u.begin(h, archive)
		} else {
			err = u.file(h, archive, in)
		}
		if err != nil {
			return err
		}
	}
	if !u.complete {
		return fmt.Errorf("%w: its end is missing", ErrNotABackup)
	}
	return nil
}

// checkRoom refuses a file for which there is no room.
func (u *unpacking) checkRoom(h *tar.Header) error {
	free, err := (&Dir{Path: u.dir}).Free()
	switch {
	case err != nil:
		return err
	case h.Size > fileMax:
		return fmt.Errorf("%w: %q has %d bytes", ErrNotABackup, h.Name, h.Size)
	case uint64(h.Size)+roomKept > free:
		return fmt.Errorf("the disk has %d MB left, and %q needs %d MB: restore to another one with --data", free/1e6, h.Name, h.Size/1e6)
	}
	return nil
}

func (u *unpacking) begin(h *tar.Header, r io.Reader) error {
	if h.Name != backupInfoFile || json.NewDecoder(io.LimitReader(r, 1<<10)).Decode(&u.info) != nil {
		return ErrNotABackup
	}
	if u.info.Format != backupFormat {
		return fmt.Errorf("the backup is of format %d, this muster reads %d: use the version that made it, or a newer one", u.info.Format, backupFormat)
	}
	return nil
}

func (u *unpacking) file(h *tar.Header, r io.Reader, in io.Writer) error {
	switch {
	case strings.HasPrefix(h.Name, "state/"):
		_, err := io.Copy(in, r)
		return err
	case h.Name == backupLastFile:
		u.complete = true
		return nil
	case slices.Contains(onceInBackups, h.Name):
		return nil
	case h.Typeflag != tar.TypeReg || !slices.Contains(inBackups, h.Name) && h.Name != manifestName && !segmentName.MatchString(h.Name):
		return fmt.Errorf("%w: it holds %q", ErrNotABackup, h.Name)
	}
	f, err := os.OpenFile(filepath.Join(u.dir, filepath.FromSlash(h.Name)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	if err != nil {
		err = fmt.Errorf("%w: %s: %w", ErrNotABackup, h.Name, err)
	}
	return errors.Join(err, f.Sync(), f.Close())
}
