package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
)

// resumesMax is how many places are remembered where a Read stopped: the next one, which
// goes on from there, need not read the segment from its begin.
const resumesMax = 8

// resume is where an entry stands.
type resume struct {
	index   uint64
	segment uint64
	offset  int64
}

// ErrReleased is returned for entries that are not kept any more.
var ErrReleased = errors.New("journal: the entry was released")

// Read calls visit for the durable entries from that index on, in order, until visit
// returns false. Any goroutine may call it; Append and Release may run meanwhile.
// [ErrReleased] means that the first one is gone.
func (j *Journal) Read(from uint64, visit func(Entry) (more bool)) error {
	at, err := j.find(from)
	if err != nil {
		return err
	}
	var win window
	for next, last := at.index, j.LastIndex(); next <= last; {
		s, ok := j.kept(at.segment)
		if !ok {
			return ErrReleased
		}
		file, err := j.opt.Disk.Open(s.name(), false)
		if errors.Is(err, fs.ErrNotExist) {
			return ErrReleased
		}
		if err != nil {
			return fmt.Errorf("journal: open %s: %w", s.name(), err)
		}
		more := true
		if err = win.reset(file, s.name()); err == nil {
			next, more, err = j.readSegment(&win, s, &at, from, last, visit)
		}
		if err = errors.Join(err, file.Close()); err != nil || !more {
			return err
		}
		at = resume{next, at.segment + 1, pageBytes}
	}
	return nil
}

// find is the nearest known place from which an entry can be reached.
func (j *Journal) find(index uint64) (at resume, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if index < j.segments[0].first {
		return at, ErrReleased
	}
	for _, s := range slices.Backward(j.segments) {
		if s.first <= index {
			at = resume{s.first, s.number, pageBytes}
			break
		}
	}
	for _, r := range j.resumes {
		if r.index <= index && r.index > at.index {
			at = r
		}
	}
	return at, nil
}

// kept is a segment by its number.
func (j *Journal) kept(number uint64) (segment, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if first := j.segments[0].number; number >= first && number < first+uint64(len(j.segments)) {
		return j.segments[number-first], true
	}
	return segment{}, false
}

// readSegment visits the entries of one segment, from a place up to the index last, and
// returns the index of the one behind them.
func (j *Journal) readSegment(
	win *window, s segment, at *resume, from, last uint64, visit func(Entry) bool,
) (next uint64, more bool, err error) {
	for at.offset+sectorBytes <= s.bytes && at.index <= last {
		sector, err := win.bytes(at.offset, sectorBytes)
		if err != nil {
			return 0, false, err
		}
		h, ok := parseHeader(sector, s, at.offset)
		if !ok { // the segment ends before its file does
			break
		}
		raw, err := win.bytes(at.offset, entryBytes(int(h.length)))
		if err != nil {
			return 0, false, err
		}
		if _, ok := entryCRC(raw); !ok || h.kind != KindSeal && h.index != at.index {
			return 0, false, &DamageError{s.name(), at.offset, fmt.Sprintf("entry %d can't be read back", at.index)}
		}
		here := *at
		at.offset += int64(len(raw))
		if h.kind == KindSeal {
			continue
		}
		at.index++
		if h.index >= from && !visit(Entry{h.index, h.term, h.time, h.kind, raw[headerBytes:][:h.length]}) {
			j.remember(here)
			return at.index, false, nil
		}
	}
	return at.index, true, nil
}

// remember keeps where the last entry of a Read stands, instead of the oldest such place.
func (j *Journal) remember(at resume) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.resumes = append(j.resumes, at)
	if len(j.resumes) > resumesMax {
		j.resumes = slices.Delete(j.resumes, 0, 1)
	}
}

// Entry is one record of the journal. Body is valid until the callback that was
// given the entry returns.
type Entry struct {
	Index uint64
	Term  uint64
	Time  int64 // nanoseconds since 1970 UTC, as the appender said
	Kind  uint8
	Body  []byte
}

// Report says what a journal holds. If there is damage it covers what lies before.
type Report struct {
	Segments   int
	Bytes      int64  // of the segment files
	FirstIndex uint64 // of the first entry that is there, or will be; 0 without segments
	LastIndex  uint64
	Entries    uint64 // seals not counted
	Sealed     bool   // the last thing written is the seal of a clean stop
	Torn       Torn
}

// Torn is a tail that was being written when the process ended and was never
// acknowledged. Bytes is 0 if there is none.
type Torn struct {
	File   string
	Offset int64
	Bytes  int64
}

// Verify reads a whole journal without changing anything, checks all that Open
// checks and calls visit for each entry. The error is a *DamageError where
// acknowledged entries are lost, and the Report then says how far the journal is
// intact. On a journal in use, the entry being written looks torn. An error of
// visit ends the walk and is returned as it is.
func Verify(opt Options, visit func(Entry) error) (Report, error) {
	opt, err := opt.checked()
	if err != nil {
		return Report{}, err
	}
	w := walk{disk: opt.Disk, visit: visit}
	err = w.run()
	return w.report, err
}
