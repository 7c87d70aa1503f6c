package raftlog

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sort"
	"sync"

	"muster/storage/journal"
)

const (
	// recordBytesMax is from how many bytes on the entries of one Append get a further
	// record.
	recordBytesMax = 4 << 20
	// recentBytesMax is how much of the newest entries is held in memory, for nodes that
	// are a little behind. Others are read from disk.
	recentBytesMax = 32 << 20
	// markEvery is how many records go between two that are remembered by their index.
	markEvery = 64
)

// All stands for the last entry of a log, see [Open].
const All = ^uint64(0)

// ErrReleased is returned for entries that are not kept any more.
var ErrReleased = journal.ErrReleased

// Log is an open log. One goroutine uses it, but for Release and Between, which any may call.
type Log struct {
	journal     *journal.Journal
	recordBytes int // recordBytesMax, or less for small segments
	state       State
	last        uint64
	oldest      uint64   // entry that Open met first
	commit      uint64   // last entry that Open found marked as final
	segment     uint64   // first record of the segment that Append wrote to last
	recent      []Entry  // the newest ones, without a gap
	held        int      // bytes of recent
	lastRead    struct { // of those from disk
		index uint64
		time  int64
	}

	mu    sync.Mutex // guards what follows
	first uint64     // oldest entry whose term is known; those behind it can be read
	terms []start    // which term begins with which entry, in order
	marks []mark     // where entries can be found, in order
}

type start struct{ index, term uint64 }

// mark says that the entries from an index on are in that record or a later one.
type mark struct{ index, record uint64 }

// Open opens the log in a journal. apply is called in order for the final entries above
// from, the index up to which the caller has them; their slices are valid during the call.
// durable is the newest entry that the caller may have some effects of: it was final.
//
// Entries that are not known to be final stay in the log: whoever leads decides on them.
// With [All] for durable, they all are taken as final.
func Open(opt journal.Options, from, durable uint64, apply func(index uint64, c Content) error) (*Log, error) {
	r := recovery{Log: &Log{}, from: from, apply: apply}
	j, err := journal.Open(opt, journal.Kept, r.record)
	if err != nil {
		return nil, err
	}
	r.journal = j
	r.recordBytes = int(min(recordBytesMax, cmp.Or(opt.SegmentBytes, journal.SegmentBytesDefault)/2))
	if err := r.finish(durable); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return r.Log, nil
}

// Verify reads a log without changing anything, and checks all that Open checks. last is
// its last final entry.
func Verify(opt journal.Options, from, durable uint64, apply func(index uint64, c Content) error) (report journal.Report, last uint64, err error) {
	r := recovery{Log: &Log{}, from: from, apply: apply}
	if report, err = journal.Verify(opt, r.record); err == nil {
		err = r.finish(durable)
	}
	return report, r.state.Commit, err
}

// recovery reads a log.
type recovery struct {
	*Log
	from  uint64
	apply func(uint64, Content) error
	open  []Entry // not known to be final
}

func (r *recovery) record(e journal.Entry) error {
	switch e.Kind {
	case KindEffects: // of a single server: final when it was written
		if r.state.Term > 0 {
			return fmt.Errorf("record %d is of a single server, behind those of a cluster: %w", e.Index, errRecord)
		}
		if r.oldest == 0 {
			r.oldest = e.Index
		}
		r.first, r.last, r.state.Commit = e.Index, e.Index, e.Index
		r.terms = []start{{e.Index, 0}}
		return r.final(e.Index, Content{Time: e.Time, Effects: e.Body})
	case RecordKind:
	default:
		return fmt.Errorf("record %d is of kind %d: %w", e.Index, e.Kind, errRecord)
	}
	state, err := parse(e.Body, func(entry Entry) error {
		if entry.Index <= r.state.Commit || entry.Index > r.last+1 && r.last > 0 {
			return fmt.Errorf("entry %d stands behind entry %d, of which %d are final: %w", entry.Index, r.last, r.state.Commit, errRecord)
		}
		if r.oldest == 0 || entry.Index < r.oldest {
			r.oldest = entry.Index
		}
		r.noteAt(&entry, e.Index)
		for len(r.open) > 0 && r.open[len(r.open)-1].Index >= entry.Index {
			r.open = r.open[:len(r.open)-1]
		}
		entry.Data = slices.Clone(entry.Data)
		r.open = append(r.open, entry)
		r.hold(entry)
		return nil
	})
	if err != nil {
		return err
	}
	r.state = state
	return r.finals()
}

// finish takes as final what the caller has already: nothing else was ever given to it.
func (r *recovery) finish(durable uint64) error {
	r.commit = r.state.Commit
	if durable == All {
		durable = r.last
	}
	durable = max(durable, r.from)
	if r.last < durable || r.oldest > r.from+1 {
		return &journal.DamageError{Reason: fmt.Sprintf("the log has the entries %d to %d, and those from %d to %d had been made durable", r.oldest, r.last, r.from+1, durable)}
	}
	r.state.Commit = max(r.state.Commit, durable)
	return r.finals()
}

// finals gives out the entries that have become final.
func (r *recovery) finals() error {
	for len(r.open) > 0 && r.open[0].Index <= r.state.Commit {
		c, err := r.open[0].Content()
		if err == nil {
			err = r.final(r.open[0].Index, c)
		}
		if err != nil {
			return err
		}
		r.open = r.open[1:]
	}
	return nil
}

func (r *recovery) final(index uint64, c Content) error {
	if index <= r.from {
		return nil
	}
	return r.apply(index, c)
}

// Append makes a state and entries durable, in order; an entry whose index is not above
// the last one replaces that and all behind it. An error is final, see [journal.ErrInDoubt].
// The entries are kept: their slices must not change.
func (l *Log) Append(state State, entries []Entry) error {
	for done := false; !done; {
		n, size := 0, 0
		for ; n < len(entries) && (n == 0 || size+entries[n].Size() < l.recordBytes); n++ {
			size += entries[n].Size()
		}
		now := state
		if n < len(entries) { // the last final entry may be in a later record
			now.Commit = l.state.Commit
		}
		body := now.append(l.journal.Buffer())
		for i := range entries[:n] {
			body = entries[i].append(body)
		}
		record, err := l.journal.Append(RecordKind, state.Term, 0, body)
		if err != nil {
			return err
		}
		l.segment = l.journal.SegmentStart()
		for _, e := range entries[:n] {
			l.noteAt(&e, record)
			l.hold(e)
		}
		entries = entries[n:]
		done = len(entries) == 0
	}
	l.state = state
	return nil
}

// noteAt notes that an entry is in a record, and that the entries after it are gone.
func (l *Log) noteAt(e *Entry, record uint64) {
	index, term := e.Index, e.Term
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case e.Kind == KindBegin:
		l.first = index
	case index == 1: // nothing is before it
		l.first = 0
	case l.last == 0, index < l.first: // the latter replaces one whose record is gone
		l.first = index
	}
	for len(l.terms) > 0 && l.terms[len(l.terms)-1].index >= index {
		l.terms = l.terms[:len(l.terms)-1]
	}
	if n := len(l.terms); n == 0 || l.terms[n-1].term != term {
		l.terms = append(l.terms, start{index, term})
	}
	if index <= l.lastRead.index {
		l.lastRead.index = 0
	}
	replaced := index <= l.last
	for len(l.marks) > 0 && l.marks[len(l.marks)-1].index >= index {
		l.marks = l.marks[:len(l.marks)-1]
	}
	// With a mark at the start of each segment, Release can give up the one before it.
	n := len(l.marks)
	if n == 0 || replaced || record >= l.marks[n-1].record+markEvery || l.marks[n-1].record < l.segment {
		l.marks = append(l.marks, mark{index, record})
	}
	l.last = index
}

// hold keeps an entry in memory, and lets older ones go.
func (l *Log) hold(e Entry) {
	for n := len(l.recent); n > 0 && l.recent[n-1].Index >= e.Index; n-- {
		l.held -= l.recent[n-1].Size()
		l.recent = l.recent[:n-1]
	}
	l.recent = append(l.recent, e)
	for l.held += e.Size(); l.held > recentBytesMax && len(l.recent) > 1; {
		l.held -= l.recent[0].Size()
		l.recent[0] = Entry{}
		l.recent = l.recent[1:]
	}
}

// State is what was written last.
func (l *Log) State() State { return l.state }

// Last is the index of the last entry, 0 if there never was one.
func (l *Log) Last() uint64 { return l.last }

// First is the index of the oldest entry whose term is known; those behind it can be read.
func (l *Log) First() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first
}

// OldestAtOpen is the oldest entry that Open found in the files, 0 if there was none.
func (l *Log) OldestAtOpen() uint64 { return l.oldest }

// FinalAtOpen is the last entry that Open found marked as final in the files.
func (l *Log) FinalAtOpen() uint64 { return l.commit }

// Term is the term of an entry from First to Last.
func (l *Log) Term(index uint64) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if index < l.first {
		return 0, ErrReleased
	}
	n := sort.Search(len(l.terms), func(i int) bool { return l.terms[i].index > index })
	if n == 0 {
		return 0, nil // an empty log
	}
	return l.terms[n-1].term, nil
}

// LastBegan is the first entry of the newest term.
func (l *Log) LastBegan() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.terms) == 0 {
		return 0
	}
	return l.terms[len(l.terms)-1].index
}

// Time is when an entry was made, in Unix nanoseconds; 0 for one without content. Two leaders
// of the same term, of which one had lost its memory, make entries at different times.
func (l *Log) Time(index uint64) (int64, error) {
	if index < max(1, l.First()) || index > l.last {
		return 0, ErrReleased
	}
	if index == l.lastRead.index && l.lastRead.time != 0 {
		return l.lastRead.time, nil
	}
	list, err := l.Entries(index, index+1, 1)
	if err != nil {
		return 0, err
	}
	if list[0].Kind == KindBegin && len(list[0].Data) == 0 { // it only marks where the log of a witness begins
		return 0, ErrReleased
	}
	c, err := list[0].Content()
	return c.Time, err
}

// LastContent is the last entry with content up to an index. One that is not kept any more counts as such.
func (l *Log) LastContent(index uint64) uint64 {
	for {
		time, err := l.Time(index)
		if err != nil || time != 0 {
			return index
		}
		index--
	}
}

// End is where a log ends. It says how complete the log is, as in a vote of Raft.
type End struct{ Term, Index uint64 }

// End is the log's last entry.
func (l *Log) End() (End, error) {
	term, err := l.Term(l.last)
	return End{term, l.last}, err
}

// Succeed lets the log, which came from another node, take the place of one with this state
// and this end. The node must not forget for whom it voted; and a log that was long under way
// must not undo entries that a later leader has got acknowledged.
func (l *Log) Succeed(own State, end End) error {
	state := l.state
	last, err := l.End()
	switch {
	case err != nil:
		return err
	case own.Term > state.Term:
		return fmt.Errorf("the log is of term %d, and this node knows of term %d", state.Term, own.Term)
	case last.Term < end.Term || last.Term == end.Term && last.Index < end.Index:
		return fmt.Errorf("the log ends at entry %d of term %d, and this node has entry %d of term %d", last.Index, last.Term, end.Index, end.Term)
	}
	state.Vote = 0
	if own.Term == state.Term {
		state.Vote = own.Vote
	}
	return l.Append(state, nil)
}

// From gives the contents of the entries from one on.
func (l *Log) From(next uint64) iter.Seq2[Content, error] { return contents(l.Entries, next, l.last+1) }

// Between gives the contents of the final entries from lo up to and without hi. It reads them from the disk.
func (l *Log) Between(lo, hi uint64) iter.Seq2[Content, error] { return contents(l.read, lo, hi) }

func contents(read func(lo, hi uint64, bytes int) ([]Entry, error), next, end uint64) iter.Seq2[Content, error] {
	return func(yield func(Content, error) bool) {
		for next < end {
			list, err := read(next, end, fromBytes)
			if err != nil {
				yield(Content{}, err)
				return
			}
			for i := range list {
				if !yield(list[i].Content()) {
					return
				}
			}
			next += uint64(len(list))
		}
	}
}

// fromBytes is how much From reads at a time.
const fromBytes = 1 << 20

// Entries returns the entries from lo up to and without hi, fewer if they have more than
// so many bytes, but at least one.
func (l *Log) Entries(lo, hi uint64, bytes int) ([]Entry, error) {
	if n := len(l.recent); n > 0 && l.recent[0].Index <= lo {
		some := l.recent[lo-l.recent[0].Index : hi-l.recent[0].Index]
		size := 0
		for i := range some {
			if size += some[i].Size(); size > bytes && i > 0 {
				return slices.Clone(some[:i]), nil
			}
		}
		return slices.Clone(some), nil
	}
	list, err := l.read(lo, hi, bytes)
	if err != nil {
		return nil, err
	}
	end := &list[len(list)-1]
	c, err := end.Content()
	l.lastRead.index, l.lastRead.time = end.Index, c.Time
	return list, err
}

// read is Entries from disk.
func (l *Log) read(lo, hi uint64, bytes int) (list []Entry, err error) {
	l.mu.Lock()
	n := sort.Search(len(l.marks), func(i int) bool { return l.marks[i].index > lo })
	if lo < l.first || n == 0 {
		l.mu.Unlock()
		return nil, ErrReleased
	}
	from := l.marks[n-1].record
	l.mu.Unlock()
	size := 0
	take := func(e Entry) error {
		if e.Index != lo || lo == hi {
			return nil
		}
		term, err := l.Term(lo)
		if err != nil || e.Term != term { // a term has one entry of an index: this is it, or one that was replaced
			return err
		}
		if size += e.Size(); size > bytes && len(list) > 0 {
			hi = lo
			return nil
		}
		e.Data = slices.Clone(e.Data)
		list, lo = append(list, e), lo+1
		return nil
	}
	var fault error
	last := from
	err = l.journal.Read(from, func(r journal.Entry) bool {
		last = r.Index
		_, fault = parse(r.Body, take)
		return fault == nil && lo < hi
	})
	if err = errors.Join(err, fault); err == nil && len(list) == 0 {
		err = fmt.Errorf("entry %d is not in the log: %w", lo, errRecord)
	}
	if err != nil {
		return nil, err
	}
	l.markAt(mark{lo, last})
	return list, nil
}

// markAt remembers where a read ended: the next one goes on from there.
func (l *Log) markAt(m mark) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := sort.Search(len(l.marks), func(i int) bool { return l.marks[i].index >= m.index })
	if n == len(l.marks) || l.marks[n].index > m.index {
		l.marks = slices.Insert(l.marks, n, m)
	}
}

// Release gives up entries below an index. Those that share a segment of the journal with
// later ones stay.
func (l *Log) Release(below uint64) error {
	l.mu.Lock()
	n := sort.Search(len(l.marks), func(i int) bool { return l.marks[i].index > below })
	if n == 0 {
		l.mu.Unlock()
		return nil
	}
	record := l.marks[n-1].record
	l.mu.Unlock()
	if err := l.journal.Release(record); err != nil {
		return err
	}
	kept := l.journal.FirstIndex()
	l.mu.Lock()
	defer l.mu.Unlock()
	gone := sort.Search(len(l.marks), func(i int) bool { return l.marks[i].record >= kept })
	if gone == 0 || gone == len(l.marks) {
		return nil
	}
	l.marks = l.marks[gone:]
	l.first = l.marks[0].index
	for len(l.terms) > 1 && l.terms[1].index < l.first {
		l.terms = l.terms[1:]
	}
	return nil
}

// Journal is where the log is kept.
func (l *Log) Journal() *journal.Journal { return l.journal }

// Close seals the journal.
func (l *Log) Close() error { return l.journal.Close() }
