package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"muster/engine"
	"muster/engine/table"
	"muster/internal/errno"
	"muster/internal/fips"
	"muster/internal/inplace"
	"muster/internal/owner"
	"muster/storage/journal"
	"muster/storage/raftlog"
)

// Found is what [Verify] found in a data directory.
type Found struct {
	// Checkpoint is the journal index at which the last complete checkpoint
	// began, 0 if there was none.
	Checkpoint uint64
	Pages      int // of the checkpoint
	Objects    int // of the checkpoint
	Journal    journal.Report
	// Core is the state that it all adds up to, nil if that can't be said.
	Core *engine.Core
}

// ErrUnchecked means that [Verify] could not do its work, which says nothing about the data.
var ErrUnchecked = errors.New("it could not be checked")

// Verify reads the whole data directory at path and checks all that a start
// checks, without changing anything in it: pages against themselves and the
// manifest, every journal entry, and that they add up. The error says what is
// damaged, unless it is [ErrUnchecked]; the findings up to there are returned with it. The state is looked at
// in a copy, for Badger writes when it opens: the directory for temporary files
// needs room for DATA/state.
func Verify(path string, opt Options) (Found, error) {
	f, err := verifyDir(&Dir{Path: path}, opt)
	if err != nil && !errors.Is(err, ErrUnchecked) && (errors.Is(err, errNewer) || errno.OfMachine(err)) {
		err = unchecked(owner.Explain(path, err))
	}
	return f, err
}

func (o *Options) step(name string) {
	if o.Step != nil {
		o.Step(name)
	}
}

func unchecked(err error) error { return fmt.Errorf("%w: %w", ErrUnchecked, err) }

func verifyDir(d *Dir, opt Options) (f Found, err error) {
	path := d.Path
	if entriesOf(path).Pending() {
		return f, unchecked(fmt.Errorf("%s: %w; start the server to finish it", path, inplace.ErrUnfinished))
	}
	if err := d.checkFormat(); err != nil {
		return f, err
	}
	if err := d.take(true); err != nil {
		return f, unchecked(fmt.Errorf("data directory %s: %w", path, err))
	}
	defer d.Close()
	if err := fips.CheckDeviceProtocol(); err != nil {
		return f, unchecked(err)
	}
	server, err := d.readIdentity()
	if err != nil {
		return f, err
	}
	identity, err := server.identity(server.lastMachine(), false)
	if err != nil {
		return f, err
	}
	last, err := readManifest(journal.Dir(path))
	if err != nil {
		return f, err
	}
	state := generationPath(d.file("state"), last.generation)
	if err := checkFiles(state); err != nil {
		return f, err
	}
	opt.Core.Server, opt.Core.TokenKey, opt.Replicated = identity.Public, identity.TokenKey, d.Replicated
	opt.step("copying the state")
	copied, err := copyState(state, filepath.Dir(filepath.Clean(path)))
	if err != nil {
		return f, err
	}
	defer os.RemoveAll(copied)
	memory, err := allowed(copied) // before Badger makes and removes files there
	if err != nil {
		return f, unchecked(err)
	}
	pages, err := openBadger(copied, opt.Log)
	if err != nil {
		return f, fmt.Errorf("copy of %s: %w", state, err)
	}
	defer func() { err = errors.Join(err, pages.Close()) }()
	return verify(opt, Media{Manifest: journal.Dir(path), Journal: journal.Dir(d.file("journal"))}, pages, memory)
}

// verify is Recover without a trace. What it reads may be of a backup that anybody has
// made. Loading and replaying take it as it is, for they have to be fast; so a panic on
// the way means here that no muster has written this, and memory is bounded.
func verify(opt Options, m Media, pages Pages, memory *allowance) (f Found, err error) {
	defer func() {
		if p := recover(); p != nil {
			f.Core, err = nil, fmt.Errorf("state in %s: no muster has written this: %v", m.Manifest, p)
		}
	}()
	opt.Core.Alloc = memory.alloc
	s := &Store{Core: engine.New(opt.Core)}
	s.last.Store(&written{pages: pages})
	last, err := readManifest(m.Manifest)
	if err != nil {
		return f, err
	}
	f.Checkpoint, f.Objects = last.begin, len(last.objects)
	for t, marks := range last.pages {
		f.Pages += len(marks)
		if int(last.rows[t]) > len(marks)*table.RowsPerPage {
			return f, fmt.Errorf("manifest in %s: table %d has %d rows on %d pages: damaged", m.Manifest, t, last.rows[t], len(marks))
		}
	}
	opt.step("checking the state")
	broken := s.load(last, m.Manifest)
	opt.step("checking the journal")
	var walked error
	end := uint64(0)
	if options := (journal.Options{Disk: m.Journal}); opt.Replicated {
		f.Journal, end, walked = raftlog.Verify(options, last.begin, s.durable, func(index uint64, c raftlog.Content) error {
			if broken != nil {
				return nil
			}
			memory.left += allowedReplayed * len(c.Effects)
			return s.follow(index, c)
		})
	} else {
		f.Journal, walked = journal.Verify(options, func(e journal.Entry) error {
			if broken != nil || e.Index <= last.begin {
				return nil
			}
			memory.left += allowedReplayed * len(e.Body)
			return s.replay(e)
		})
		end = f.Journal.LastIndex
	}
	if durable := max(last.begin, s.durable); walked == nil && end < durable {
		walked = fmt.Errorf("it ends at entry %d, the checkpoint holds entry %d: entries are missing; restore the data directory from a backup", end, durable)
	}
	if walked != nil {
		walked = fmt.Errorf("journal in %s: %w", m.Journal, walked)
	}
	if err := errors.Join(broken, walked); err != nil {
		return f, err
	}
	if err := errors.Join(s.checkObjects(), s.Core.Start(end)); err != nil {
		return f, err
	}
	f.Core = s.Core
	return f, nil
}

// allowance is how much memory the state may take that is verified, bytes.
type allowance struct{ left int }

const (
	allowedFree     = 512 << 20 // rings of the latest records, and what tables grow by
	allowedReplayed = 64        // for a byte of the journal: 40 may begin a device's 38 rows of slots
)

// allowed is the allowance for the pages in a directory.
func allowed(state string) (*allowance, error) {
	a := &allowance{left: allowedFree}
	entries, err := os.ReadDir(state)
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return nil, err
		}
		a.left += int(info.Size())
	}
	return a, err
}

func (a *allowance) alloc(n int) []byte {
	if a.left -= n; a.left < 0 {
		panic("it adds up to more than it can hold")
	}
	return make([]byte, n)
}

// copyState copies a state into a new temporary directory. A container may have no place for those, or a small one:
// then the copy goes into the directory spare.
func copyState(state, spare string) (string, error) {
	var failures []error
	for _, parent := range []string{os.TempDir(), spare} {
		copied, err := os.MkdirTemp(parent, "muster-verify-")
		if err != nil {
			failures = append(failures, err)
			continue
		}
		if err = copyFiles(state, copied); err == nil {
			return copied, nil
		}
		_ = os.RemoveAll(copied)
		if failed, ok := errors.AsType[*fs.PathError](err); ok && strings.HasPrefix(failed.Path, state) {
			return "", damagedFile(failed.Path, failed.Err)
		}
		failures = append(failures, err)
	}
	return "", unchecked(fmt.Errorf("the check needs a copy of %s: %w; set TMPDIR to a folder with room for it", state, failures[0]))
}

// copyFiles copies the files of a directory, but for Badger's own lock.
func copyFiles(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		if e.Name() == "LOCK" || !e.Type().IsRegular() {
			continue
		}
		if err := copyFile(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return err
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
