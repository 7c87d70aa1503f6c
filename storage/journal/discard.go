package journal

import (
	"errors"
	"io/fs"
	"math"
)

// Discard prepares the removal of all entries so far from the disk. An Append soon begins a new segment, and Release
// deletes the files of the earlier ones instead of keeping them for reuse. Any goroutine may call it.
func (j *Journal) Discard() error {
	j.releasing.Lock()
	defer j.releasing.Unlock()
	for name := j.spare.released.take(); name != ""; name = j.spare.released.take() {
		if err := j.opt.Disk.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			j.spare.released.put(name)
			return err
		}
	}
	j.discarded.Store(j.newest().number)
	j.spare.allow(math.MaxInt64)
	return nil
}

// SegmentStart returns the index of the first entry of the newest segment. Any goroutine may call it.
func (j *Journal) SegmentStart() uint64 { return j.newest().first }

func (j *Journal) newest() segment {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.segments[len(j.segments)-1]
}

// leaveDiscarded ends a discarded segment once the next one is ready, so that no answer waits for its zeros.
func (j *Journal) leaveDiscarded() error {
	if j.active.number > j.discarded.Load() || j.at.index < j.active.first {
		return nil
	}
	j.spare.allow(math.MaxInt64)
	if !j.opt.Inline && len(j.spare.made) == 0 {
		return nil
	}
	err := j.roll()
	if errors.Is(err, ErrNoSegment) { // the entry still fits into this one
		return nil
	}
	return err
}
