package storage

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/klauspost/compress/zstd"

	"muster/storage/journal"
	"muster/storage/raftlog"
)

// ErrNotABackup means that a file is no backup of this format, or was cut short.
var ErrNotABackup = errors.New("not a whole muster backup")

// Restore makes a data directory at path of a backup. It is unpacked beside path
// and handed to check, which may refuse it; only then it takes its place. What
// was there before, if replace says that it may be replaced, is kept under the
// name that is returned, "" if there was nothing.
func Restore(r io.Reader, path string, replace bool, opt Options, check func(unpacked string) error) (before string, err error) {
	path = filepath.Clean(path)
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
func beforeRestore(path string) string { return filepath.Clean(path) + ".before-restore" }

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
	if isMount(path) {
		return nil, errMount(path)
	}
	d := &Dir{Path: path}
	if !exists(d.file("FORMAT")) {
		return nil, fmt.Errorf("%s is no muster data directory", path)
	}
	if err = d.take(false); err != nil { // that is all: it may be damaged, or of a newer version
		return nil, unusable(path, err)
	}
	return d, nil
}

func exists(path string) bool { _, err := os.Lstat(path); return err == nil }

func errMount(path string) error {
	return fmt.Errorf("%s is where a disk or volume is mounted, which can't be replaced as a whole: restore into a new directory on it, such as %s, and have the server use that", path, filepath.Join(path, "restored"))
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
func (u *unpacking) files(files *tar.Reader, in io.Writer) error {
	for first := true; ; first = false {
		h, err := files.Next()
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
			err = u.begin(h, files)
		} else {
			err = u.file(h, files, in)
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
		return fmt.Errorf("the state that another node sends: %w", err)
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
		if err := os.RemoveAll(d.file(name)); err != nil {
			return err
		}
		if err := os.Rename(from, d.file(name)); err != nil {
			return err
		}
	}
	if err := journal.Dir(d.Path).SyncDir(); err != nil {
		return err
	}
	return os.RemoveAll(d.file(receivedDir))
}
