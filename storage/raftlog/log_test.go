package raftlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"muster/internal/testing/proof"
	"muster/storage/journal"
	"muster/storage/journal/simdisk"
	"muster/storage/raftlog"
)

// naive is a log as a slice.
type naive struct {
	entries []raftlog.Entry // [0] is the last one of the single server
	state   raftlog.State
}

func (n *naive) last() uint64 { return n.entries[len(n.entries)-1].Index }

func (n *naive) at(index uint64) raftlog.Entry { return n.entries[index-n.entries[0].Index] }

// next makes what an agreement may bring: entries that go on from any that is not final.
func (n *naive) next(r *rand.Rand) (raftlog.State, []raftlog.Entry) {
	s := n.state
	from := n.last() + 1
	if r.IntN(3) == 0 {
		s.Term, s.Vote = s.Term+1, r.Uint64N(4)
		from -= r.Uint64N(n.last() - s.Commit + 1)
	}
	var entries []raftlog.Entry
	for i := range r.Uint64N(6) {
		e := raftlog.Entry{Index: from + i, Term: s.Term, Kind: raftlog.KindEffects}
		if i > 0 || s.Term == n.state.Term { // the first of a term has none
			c := raftlog.Content{Time: r.Int64(), Effects: make([]byte, r.IntN(2000))}
			if r.IntN(10) == 0 {
				e.Kind, c.Change = raftlog.KindMembers, []byte("change")
			}
			for i := range c.Effects {
				c.Effects[i] = byte(r.Uint32())
			}
			e.Data = raftlog.AppendContent(nil, e.Kind, c)
		}
		entries = append(entries, e)
	}
	last := n.last()
	if len(entries) > 0 {
		last = entries[len(entries)-1].Index
	}
	if r.IntN(2) == 0 {
		s.Commit += r.Uint64N(last - s.Commit + 1)
	}
	return s, entries
}

func (n *naive) append(s raftlog.State, entries []raftlog.Entry) {
	n.state = s
	for _, e := range entries {
		n.entries = append(n.entries[:e.Index-n.entries[0].Index:e.Index-n.entries[0].Index], e)
	}
}

// final is an entry that was given when a log was opened.
type final struct {
	index uint64
	raftlog.Content
}

// opened is a log, and the final entries that it gave when it was opened.
func opened(disk *simdisk.Disk, from uint64) (*raftlog.Log, []final, error) {
	var list []final
	log, err := raftlog.Open(journal.Options{Disk: disk, SegmentBytes: 64 << 10, Inline: true}, from, 0, func(index uint64, c raftlog.Content) error {
		list = append(list, final{index, raftlog.Content{Time: c.Time, Change: bytes.Clone(c.Change), Effects: bytes.Clone(c.Effects)}})
		return nil
	})
	return log, list, err
}

// A log that entries are replaced in is, after any power cut, what it was when Append
// returned last, or when it would have returned next.
func TestLogAgainstSlice(t *testing.T) {
	seeds := 150
	if testing.Short() {
		seeds = 30
	}
	for _, seed := range proof.Sample(seeds, seeds/5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 3))
			disk := simdisk.New()
			single, err := journal.Open(journal.Options{Disk: disk, Inline: true, SegmentBytes: 64 << 10}, 0, nil)
			if err != nil {
				t.Fatal(err)
			}
			model := naive{}
			for range 3 {
				index, err := single.Append(raftlog.KindEffects, 0, 7, []byte("single"))
				if err != nil {
					t.Fatal(err)
				}
				model.entries = []raftlog.Entry{{Index: index, Kind: raftlog.KindEffects}}
			}
			model.state.Commit = model.last()
			if err := single.Close(); err != nil {
				t.Fatal(err)
			}
			log, _, err := opened(disk, 0)
			if err != nil {
				t.Fatal(err)
			}
			released := uint64(0)
			for range 200 {
				s, entries := model.next(r)
				if r.IntN(30) == 0 {
					log, model = crashed(t, r, &disk, log, model, s, entries, released)
					continue
				}
				if err := log.Append(s, entries); err != nil {
					t.Fatal(err)
				}
				model.append(s, entries)
				if r.IntN(30) == 0 {
					released = max(released, s.Commit-min(s.Commit, r.Uint64N(20)))
					if err := log.Release(released); err != nil {
						t.Fatal(err)
					}
				}
				mustHold(t, r, log, &model)
			}
		})
	}
}

// crashed cuts the power while a write is under way, or behind it.
func crashed(t *testing.T, r *rand.Rand, disk **simdisk.Disk, log *raftlog.Log, model naive, s raftlog.State, entries []raftlog.Entry, from uint64) (*raftlog.Log, naive) {
	t.Helper()
	next := naive{slices.Clone(model.entries), model.state}
	next.append(s, entries)
	if r.IntN(2) == 0 {
		if err := log.Append(s, entries); err != nil {
			t.Fatal(err)
		}
		model = next
	} else {
		(*disk).PowerOffAt((*disk).Calls() + 1 + r.IntN(3))
		if log.Append(s, entries) == nil {
			model = next
		}
	}
	*disk = (*disk).Crash(r)
	log, list, err := opened(*disk, from)
	if err != nil {
		t.Fatal(err)
	}
	if log.State() != model.state || log.Last() != model.last() {
		model = next
	}
	if log.State() != model.state || log.Last() != model.last() {
		t.Fatalf("after a power cut the log ends at %d with %+v, want %d with %+v", log.Last(), log.State(), model.last(), model.state)
	}
	for _, e := range list {
		if e.index <= model.entries[0].Index {
			continue // of the single server
		}
		want := model.at(e.index)
		if c, err := want.Content(); err != nil || !cmp.Equal(c, e.Content, emptyIsNil) {
			t.Fatalf("entry %d came back as %v, want %v", e.index, e.Content, c)
		}
	}
	if n := uint64(len(list)); n != model.state.Commit-from {
		t.Fatalf("%d final entries above %d, want %d", n, from, model.state.Commit-from)
	}
	return log, model
}

var emptyIsNil = cmp.Comparer(func(a, b []byte) bool { return bytes.Equal(a, b) })

func mustHold(t *testing.T, r *rand.Rand, log *raftlog.Log, model *naive) {
	t.Helper()
	if log.Last() != model.last() || log.State() != model.state {
		t.Fatalf("the log ends at %d with %+v, want %d with %+v", log.Last(), log.State(), model.last(), model.state)
	}
	for index := log.First(); index <= log.Last(); index++ {
		if term, err := log.Term(index); err != nil || term != model.at(index).Term {
			t.Fatalf("entry %d has term %d, %v, want %d", index, term, err, model.at(index).Term)
		}
	}
	if log.First() == log.Last() {
		return
	}
	lo := log.First() + 1 + r.Uint64N(log.Last()-log.First())
	hi := lo + 1 + r.Uint64N(log.Last()-lo+1)
	for _, read := range []func(uint64, uint64, int) ([]raftlog.Entry, error){log.Entries, log.EntriesOnDisk} {
		got, err := read(lo, hi, r.IntN(5000))
		if err != nil || len(got) == 0 || len(got) > int(hi-lo) {
			t.Fatalf("entries %d to %d: %d, %v", lo, hi-1, len(got), err)
		}
		for i, e := range got {
			if diff := cmp.Diff(model.at(lo+uint64(i)), e, emptyIsNil); diff != "" {
				t.Fatal(diff)
			}
		}
	}
	if _, err := log.Term(log.First() - 1); !errors.Is(err, raftlog.ErrReleased) {
		t.Errorf("the term of an entry that was released is %v", err)
	}
}
