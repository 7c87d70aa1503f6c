package spool

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"muster/client"
	"muster/internal/files"
	"muster/license"
	"muster/protocol"
)

// sheetsMax bounds the sheets of a folder, 16 MiB: 262,144 lines, half a year of
// three modules that are used in every slot.
const sheetsMax = 4096

// ErrFull means that so much usage waits that no more is taken.
var ErrFull = fmt.Errorf("%d sheets of usage wait for the server: connect, and send them", sheetsMax)

// ErrClosed means that the spool was closed.
var ErrClosed = errors.New("the license client is closed")

// kept is what the state file holds.
type kept struct {
	State client.State `json:"state"`
	// Servers are the handshake keys of the license key it was used with: a stream
	// and the number of an item mean something to those servers alone.
	Servers []string `json:"servers"`
	// Taken is the newest sheet whose lines are in State's queue or were
	// acknowledged. So were all before it.
	Taken uint64 `json:"taken"`
	// LeftSeat says that a release has ended the grant of this folder only: the seat has stayed with other programs.
	LeftSeat bool `json:"leftSeat,omitempty"`
}

// sheet is usage that waits: the lines of one report.
type sheet struct {
	Number uint64          `json:"number"`
	Item   uint32          `json:"item"`
	Lines  []protocol.Line `json:"lines"`
}

func sum(lines []protocol.Line) (n uint64) {
	for _, l := range lines {
		n += uint64(l.Count)
	}
	return n
}

// folder is what one process has on disk. Its lock is held as long as it is open, but that of a shared folder only
// while its files are read or written, see reopen.
type folder struct {
	inMemory bool   // and has no path
	path     string // changes under mu and the gate, see restore
	disk     files.Disk

	yields  bool      // others may change the files while this process waits for the server
	sending io.Closer // held by the process that sends from a shared folder

	mu     sync.Mutex
	lock   files.DirLock // nil: others may change a shared folder
	seen   []byte        // its state file, as it was when that began
	stale  bool          // the disk is right, and not what follows
	kept   kept
	begun  bool     // there is a state on disk
	sheets []sheet  // that were not taken, in order
	open   bool     // the last one may be added to
	spent  []string // files of sheets that were taken, until the state is kept that has their lines
	taken  []usage  // what those lines count
	// grant and proof belong to another application or project.
	grant, proof []byte
	closed       bool
}

// usage is how much was used of an item.
type usage struct {
	item uint32
	uses uint64
}

const stateName = "state"

func sheetName(number uint64) string { return "sheet-" + strconv.FormatUint(number, 10) }

// openFolder locks a folder and reads it. What is damaged is set aside in aside,
// and told by damage. [files.ErrLocked]: another process has it.
func openFolder(path, aside string, d files.Disk) (f *folder, damage, err error) {
	lock, err := d.LockDir(path)
	if err != nil {
		return nil, nil, err
	}
	return readLocked(path, aside, d, lock)
}

func readLocked(path, aside string, d files.Disk, lock files.DirLock) (f *folder, damage, err error) {
	f = &folder{path: path, disk: d, lock: lock, sending: free{}}
	// What a process that was killed has just renamed is seen, and may not be durable.
	if err = d.SyncDir(path); err == nil {
		damage, err = f.read(aside)
	}
	if err != nil {
		return nil, nil, errors.Join(err, lock.Close())
	}
	return f, damage, nil
}

// readIdle reads a folder that has nothing to send, to repair or to remove; nil if it has. It needs no lock and no
// sync: if a power cut brings back an earlier state, a later process sends that.
func readIdle(path string, d files.Disk) *folder {
	names, err := d.List(path)
	needsWork := func(name string) bool {
		return strings.HasPrefix(name, "sheet-") || strings.HasSuffix(name, files.BesideSuffix)
	}
	if err != nil || slices.ContainsFunc(names, needsWork) {
		return nil
	}
	f := &folder{path: path, disk: d, sending: free{}}
	err = read(d, f.file(stateName), stateName, &f.kept)
	if err != nil && !missing(err) || f.waits() {
		return nil
	}
	f.begun = err == nil
	return f
}

// openToCompare is openFolder without the sync of an idle folder. The caller syncs the folder that it goes on with.
func openToCompare(path, aside string, d files.Disk) (f *folder, damage, err error) {
	lock, err := d.LockDir(path)
	if err != nil {
		return nil, nil, err
	}
	f = readIdle(path, d)
	if f == nil {
		return readLocked(path, aside, d, lock)
	}
	f.lock = lock
	return f, nil, nil
}

func (f *folder) file(name string) string { return filepath.Join(f.path, name) }

// errOvertaken means that a shared folder on disk differs from this process's copy of it, as after a failed write.
// Everything is on disk: begin again with that.
var errOvertaken = errors.New("another process has sent this usage")

// release lets other processes change a shared folder, while this one waits for the server. The caller holds mu.
func (f *folder) release() {
	if f.yields && f.lock != nil {
		f.seen, _ = f.disk.Read(f.file(stateName)) // there may be none yet
		_ = f.lock.Close()
		f.lock = nil
	}
}

// reopen takes the files of a shared folder again, with the usage that others have added. The caller holds mu.
func (f *folder) reopen() error {
	if f.lock != nil || f.closed {
		return nil
	}
	err := new(lockWait).take(context.Background(), directory{f.path, f.disk}, func() error {
		lock, err := f.disk.LockDir(f.path)
		if err == nil {
			f.lock = lock
		}
		return err
	})
	if err != nil {
		return err
	}
	err = f.reread()
	if err != nil {
		_ = f.lock.Close()
		f.lock = nil
	}
	return err
}

// reread reads the usage in a shared folder that others may have changed.
func (f *folder) reread() error {
	state, err := f.disk.Read(f.file(stateName))
	switch {
	case err != nil && !missing(err):
		return err
	case f.stale || !bytes.Equal(state, f.seen):
		return errOvertaken
	}
	sheets, damage, err := f.readSheets(filepath.Join(filepath.Dir(f.path), asideName))
	if err == nil {
		f.sheets, f.open = sheets, false
	}
	return errors.Join(err, damage)
}

// read reads the state and the sheets that it says were not taken. Without a
// state nothing says which those are: then all is set aside.
func (f *folder) read(aside string) (damage, err error) {
	path := f.file(stateName)
	lost := read(f.disk, path, stateName, &f.kept)
	switch {
	case lost == nil:
	case errors.Is(lost, ErrDamaged):
		f.kept = kept{}
	case !errors.Is(lost, os.ErrNotExist):
		return nil, lost
	}
	sheets, damage, err := f.readSheets(aside)
	switch {
	case err != nil:
		return nil, err
	case lost == nil:
		f.sheets, f.open, f.begun = sheets, len(sheets) > 0, true
		return damage, nil
	case errors.Is(lost, os.ErrNotExist) && len(sheets) == 0:
		return damage, nil
	case errors.Is(lost, os.ErrNotExist):
		lost = fmt.Errorf("%s: %w: it is missing", path, ErrDamaged)
	}
	uses := uint64(0)
	for _, s := range sheets {
		uses += sum(s.Lines)
	}
	damage = errors.Join(damage, fmt.Errorf("%w; a count of %d that may not have been sent yet is not sent", lost, uses))
	return damage, f.setAside(aside, stateName, sheets)
}

// readSheets reads the sheets that were not taken, in order, and removes what a
// process that was killed has left.
func (f *folder) readSheets(aside string) (sheets []sheet, damage, err error) {
	names, err := f.disk.List(f.path)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		digits, isSheet := strings.CutPrefix(name, "sheet-")
		number, bad := strconv.ParseUint(digits, 10, 64)
		s := sheet{}
		switch {
		case strings.HasSuffix(name, files.BesideSuffix), isSheet && bad == nil && number <= f.kept.Taken:
			_ = f.disk.Remove(f.file(name)) // else next time
			continue
		case !isSheet || bad != nil:
			continue
		}
		bad = read(f.disk, f.file(name), "sheet", &s)
		if bad == nil && s.Number != number {
			bad = fmt.Errorf("%s: %w: it is sheet %d", f.file(name), ErrDamaged, s.Number)
		}
		switch {
		case bad == nil:
			sheets = append(sheets, s)
		case !errors.Is(bad, ErrDamaged):
			return nil, nil, bad
		default:
			damage = errors.Join(damage, fmt.Errorf("%w; what it counts is not sent", bad))
			if err := f.setAside(aside, name, nil); err != nil {
				return nil, nil, err
			}
		}
	}
	slices.SortFunc(sheets, func(a, b sheet) int { return int(a.Number) - int(b.Number) })
	return sheets, damage, nil
}

// look reads a folder without its lock, and leaves the files as they are. The state comes last: it says which sheets were
// taken meanwhile.
func (f *folder) look() error {
	names, err := f.disk.List(f.path)
	if err != nil {
		return err
	}
	for _, name := range names {
		s := sheet{}
		isSheet := strings.HasPrefix(name, "sheet-") && !strings.HasSuffix(name, files.BesideSuffix)
		if isSheet && read(f.disk, f.file(name), "sheet", &s) == nil {
			f.sheets = append(f.sheets, s)
		}
	}
	err = read(f.disk, f.file(stateName), stateName, &f.kept)
	f.sheets = slices.DeleteFunc(f.sheets, func(s sheet) bool { return s.Number <= f.kept.Taken })
	return err
}

// setAside moves files out of the folder: one by name, and sheets. The sheets go
// first: as long as the damaged state is there, they are not read.
func (f *folder) setAside(aside, name string, sheets []sheet) error {
	if err := files.MakeDir(f.disk, aside); err != nil {
		return err
	}
	names := make([]string, 0, len(sheets)+1)
	for _, s := range sheets {
		names = append(names, sheetName(s.Number))
	}
	for _, n := range append(names, name) {
		to := filepath.Join(aside, filepath.Base(f.path)+"-"+n)
		if err := f.disk.Rename(f.file(n), to); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// write replaces a file of the folder.
func (f *folder) write(name, kind string, v any) error {
	if f.closed {
		return ErrClosed
	}
	if f.inMemory {
		return nil
	}
	if err := f.lock.Check(); err != nil {
		return err
	}
	return write(f.disk, f.file(name), kind, v)
}

// keep stores the client's state, and with it which sheets were taken; the files
// of those go then.
func (f *folder) keep(state client.State) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.reopen(); err != nil {
		return err
	}
	defer f.release()
	next := f.kept
	next.State = state
	if len(state.Grant) > 0 {
		f.grant, f.proof, next.LeftSeat = nil, nil, false
	} else if len(f.grant) > 0 {
		next.State.Grant, next.State.Proof = f.grant, f.proof
	}
	if err := f.writeState(&next); err != nil {
		f.stale = f.yields // the sheet is still on disk
		return err
	}
	for _, name := range f.spent {
		_ = f.disk.Remove(f.file(name)) // obsolete; opening the folder tries again
	}
	f.spent, f.taken = nil, nil
	return nil
}

// mark keeps the time that the client has seen, if the one that is kept lies further back than
// step. If the folder's files are in use, it does not wait; the next call marks.
// A refusal of the disk is not reported: nothing else depends on it. While the state on disk
// lacks usage that was taken from sheets, it is not written: it would say that the sheets were taken.
func (f *folder) mark(now client.Times, step time.Duration) {
	if !f.mu.TryLock() {
		return
	}
	defer f.mu.Unlock()
	next := f.kept
	if f.closed || len(f.spent) > 0 || len(next.State.Grant) == 0 || now.Seen <= next.State.Seen+uint64(step.Milliseconds()) {
		return
	}
	if f.reopen() != nil {
		return
	}
	defer f.release()
	next.State.Seen, next.State.SeenBoot, next.State.SeenStart = now.Seen, now.SeenBoot, now.SeenStart
	_ = f.writeState(&next)
}

// writeState replaces the state. The caller holds mu.
func (f *folder) writeState(next *kept) error {
	written := *next
	if written.State.Credit == creditElsewhere {
		written.State.Credit = client.Credit{}
	}
	if err := f.write(stateName, stateName, &written); err != nil {
		return err
	}
	f.kept, f.begun = *next, true
	return nil
}

// add counts usage; it is on disk when add returns nil. Of what is limited, it counts no more
// than is left.
func (f *folder) add(item uint32, line protocol.Line, limit *client.Credit) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if limit != nil && uint64(line.Count) > f.left(limit) {
		return client.ErrCredit
	}
	if f.open {
		last := f.sheets[len(f.sheets)-1]
		if lines, ok := with(last.Lines, line); ok && last.Item == item {
			last.Lines = lines
			if err := f.write(sheetName(last.Number), "sheet", &last); err != nil {
				return err
			}
			f.sheets[len(f.sheets)-1] = last
			return nil
		}
	}
	if len(f.sheets) == sheetsMax {
		return ErrFull
	}
	if !f.begun { // sheets without a state are taken for damage
		if err := f.writeState(&f.kept); err != nil {
			return err
		}
	}
	next := sheet{Number: f.newest() + 1, Item: item, Lines: []protocol.Line{line}}
	if err := f.write(sheetName(next.Number), "sheet", &next); err != nil {
		return err
	}
	f.sheets, f.open = append(f.sheets, next), true
	return nil
}

// undo takes back what an add that failed may have left on disk. It is for a folder that is read
// again before the next add.
func (f *folder) undo() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.disk.Remove(f.file(sheetName(f.newest() + 1))); err != nil && !missing(err) {
		return err
	}
	if len(f.sheets) == 0 {
		return f.disk.SyncDir(f.path)
	}
	last := f.sheets[len(f.sheets)-1]
	return f.write(sheetName(last.Number), "sheet", &last)
}

func (f *folder) newest() uint64 {
	if n := len(f.sheets); n > 0 {
		return f.sheets[n-1].Number
	}
	return f.kept.Taken
}

// with is a copy of lines with more counted, each in the line of its slot and module if there is room; false if they
// are too many for a report.
func with(lines []protocol.Line, more ...protocol.Line) ([]protocol.Line, bool) {
	lines = slices.Clone(lines)
	for _, l := range more {
		i := slices.IndexFunc(lines, func(have protocol.Line) bool {
			return have.Slot == l.Slot && have.Module == l.Module && have.Count <= protocol.MaxLineCount-l.Count
		})
		if i < 0 {
			lines = append(lines, l)
		} else {
			lines[i].Count += l.Count
		}
	}
	return lines, len(lines) <= protocol.MaxReportLines
}

// oldest are the sheets to send next. Nothing is added to them from now on: other processes find them again in a shared
// folder when they were taken, and kept.
func (f *folder) oldest() ([]sheet, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.reopen(); err != nil {
		return nil, err
	}
	if len(f.sheets) == 0 {
		f.release()
	}
	f.open = false
	return slices.Clip(f.sheets), nil
}

// take takes the oldest sheet from what waits. It is taken on
// disk when the state is kept that has its lines in its queue: see keep.
func (f *folder) take() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.kept.Taken = f.sheets[0].Number
	f.spent = append(f.spent, sheetName(f.sheets[0].Number))
	f.taken = append(f.taken, usage{f.sheets[0].Item, sum(f.sheets[0].Lines)})
	f.sheets = f.sheets[1:]
}

// unsent counts what no server has acknowledged.
func (f *folder) unsent() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.waiting(func(uint32) bool { return true })
}

// waiting counts what is not acknowledged of some items. The caller holds mu.
func (f *folder) waiting(of func(item uint32) bool) (n uint64) {
	add := func(item uint32, uses uint64) {
		if of(item) {
			n += uses
		}
	}
	for _, t := range f.taken {
		add(t.item, t.uses)
	}
	for _, s := range f.sheets {
		add(s.Item, sum(s.Lines))
	}
	for _, ch := range f.kept.State.Queue {
		add(ch.Item, sum(ch.Lines))
	}
	return n
}

// left is how much of an item may still be used before it is reported [SCAN-4]. newest is what
// the client was told last; its state may not be on disk yet, and until it is, this folder does not
// show what it says of reports. The caller holds mu.
func (f *folder) left(newest *client.Credit) uint64 {
	credit := f.kept.State.Credit
	if credit.Item != newest.Item {
		credit = *newest
	}
	waits := f.waiting(func(item uint32) bool { return item == credit.Item })
	return max(uint64(credit.Uses), waits) - waits
}

// goOn takes over a shared folder that was opened again, if it is as this one was closed.
func (f *folder) goOn(from *folder) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if state, err := f.disk.Read(f.file(stateName)); err != nil || f.stale || !bytes.Equal(state, f.seen) {
		return false
	}
	f.closed, f.sending, f.lock, f.sheets, f.open = false, from.sending, from.lock, from.sheets, false
	f.release()
	return true
}

// credited says whether the server sets uses aside for the stream of this folder [SCAN-4].
func (f *folder) credited() bool {
	return f.kept.State.Stream != 0 && f.kept.State.Credit.Item != 0
}

func (f *folder) isClosed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.closed
}

// lastSheet is the number of the newest sheet so far.
func (f *folder) lastSheet() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.newest()
}

// pending says whether a sheet up to a number was not made a report yet.
func (f *folder) pending(last uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.sheets) > 0 && f.sheets[0].Number <= last
}

// waits says whether the folder has something to send.
func (f *folder) waits() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.sheets) > 0 || len(f.kept.State.Queue) > 0
}

// serves says whether a server of this license key is one that the folder was
// used with.
func (f *folder) serves(key *parsedKey) bool {
	return slices.ContainsFunc(key.servers, func(s string) bool { return slices.Contains(f.kept.Servers, s) })
}

// servers are the handshake keys of a license key.
func servers(key license.LicenseKey) (list []string) {
	for _, a := range key.Addresses {
		list = append(list, hex.EncodeToString(a.HandshakeKey[:]))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// close gives the folder to whoever wants it next.
func (f *folder) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	if f.lock == nil {
		return f.sending.Close()
	}
	return errors.Join(f.lock.Close(), f.sending.Close())
}
