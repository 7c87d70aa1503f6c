package journal

import (
	"errors"
	"io/fs"
	"math"
)

// Discard makes Release delete the files of all segments so far, instead of keeping them for reuse. It deletes the
// files that wait for reuse. Any goroutine may call it.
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
	return nil
}

// Discarding reports whether a segment is kept that Discard has given up. Any goroutine may call it.
func (j *Journal) Discarding() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.segments[0].number <= j.discarded.Load()
}

// EndSegment makes an Append begin a new segment as soon as one is ready. That takes up to SegmentBytes on the disk.
// Any goroutine may call it.
func (j *Journal) EndSegment() {
	j.ending.Store(j.newest().number)
	j.spare.allow(math.MaxInt64)
}

// Ending reports whether EndSegment waits for an Append. It is false again if the new segment could not be made.
// Any goroutine may call it.
func (j *Journal) Ending() bool { return j.ending.Load() == j.newest().number }

// SegmentBytes returns the size of new segments.
func (j *Journal) SegmentBytes() int64 { return j.opt.SegmentBytes }

// SegmentStart returns the index of the first entry of the newest segment. Any goroutine may call it.
func (j *Journal) SegmentStart() uint64 { return j.newest().first }

func (j *Journal) newest() segment {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.segments[len(j.segments)-1]
}

// endEarly carries EndSegment out once the next segment is ready, so that no answer waits for its zeros.
func (j *Journal) endEarly() error {
	if j.ending.Load() != j.active.number || j.at.index < j.active.first || !j.spare.hurry(j.active.number+1) {
		return nil
	}
	err := j.roll()
	if errors.Is(err, ErrNoSegment) { // the entry still fits into this one
		j.ending.Store(0)
		return nil
	}
	return err
}
