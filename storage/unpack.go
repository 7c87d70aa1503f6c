package storage

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"muster/storage/journal"
)

// ErrNotABackup means that a file is no backup of this format, or was cut short.
var ErrNotABackup = errors.New("not a whole muster backup")

// A backup may come from anywhere, so the sizes in it are not trusted.
const (
	windowMax = 8 << 20   // of its compression; twice that of the encoder's
	fileMax   = 256 << 20 // of a file in it; a segment of the journal has 64 MiB
	roomKept  = 256 << 20 // on the disk, for whatever else is there
)

// unpacking is a backup on its way into a new or empty directory.
type unpacking struct {
	dir      string
	info     BackupInfo
	complete bool
}

var segmentName = regexp.MustCompile(`^journal/[0-9a-f]{16}\.log$`)

func (u *unpacking) run(r io.Reader, opt Options) error {
	if err := os.MkdirAll(filepath.Join(u.dir, "journal"), 0o700); err != nil {
		return err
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
		return fmt.Errorf("the disk has %d MB left, and %q needs %d MB with a reserve: make room, "+
			"for example by removing what earlier restores kept, or restore to another one with --data", free/1e6, h.Name, (h.Size+roomKept)/1e6)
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
