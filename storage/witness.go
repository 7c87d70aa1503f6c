package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"muster/engine"
	"muster/engine/catalog"
	"muster/storage/journal"
	"muster/storage/raftlog"
)

// Witness is the storage of a node that votes and has no state [HA-2]: the log, and the list of the
// cluster's members. It implements [muster/storage/cluster.State].
type Witness struct {
	Log *raftlog.Log

	media  Media
	opt    Options
	giving sync.Mutex // held while entries of the log are given up
	purge  purge      // guarded by giving

	mu   sync.Mutex  // guards what follows
	base witnessBase // its index is that of the last final entry
}

// witnessBase is where the log of a witness begins to count, in a file of its own.
type witnessBase struct {
	Index   uint64 `json:"index"`             // entry up to which the members are known
	Members []byte `json:"members"`           // see [muster/storage/cluster.Members]
	Erasure uint64 `json:"erasure,omitempty"` // the newest entry that has erased something
	// Anew restarts the log with that entry, after that state.
	Anew *raftlog.State `json:"anew,omitempty"`
	Term uint64         `json:"term,omitempty"` // of the entry, for Anew
}

const witnessFile = "witness.json"

var membersKey = catalog.ObjectKey{Kind: catalog.ObjectMembers, ID: 1}

// OpenWitness opens what a witness keeps in a data directory.
func (d *Dir) OpenWitness(opt Options) (*Witness, error) {
	if err := os.MkdirAll(d.file("journal"), 0o700); err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	return RecoverWitness(Media{Journal: d.owned("journal"), Manifest: d.owned("")}, opt)
}

// RecoverWitness opens what a witness keeps. It uses the journal and the manifest's
// directory of m.
func RecoverWitness(m Media, opt Options) (*Witness, error) {
	w, base := &Witness{media: m, opt: opt}, witnessBase{}
	b, err := readFile(m.Manifest, witnessFile)
	if err == nil {
		err = json.Unmarshal(b, &base)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s in %s: %w; remove this witness from the cluster, and join it again", witnessFile, m.Manifest, err)
	}
	if base.Anew != nil {
		return w, w.begin(base)
	}
	w.setBase(base)
	return w, w.open(base.Index)
}

func (w *Witness) open(from uint64) (err error) {
	w.Log, err = raftlog.Open(journal.Options{Disk: w.media.Journal, SegmentBytes: w.opt.SegmentBytes, Inline: w.media.Inline}, from, 0, w.final)
	if err != nil {
		return fmt.Errorf("journal in %s: %w", w.media.Journal, err)
	}
	w.purge.done.Store(max(w.Log.OldestAtOpen(), 1) - 1)
	return nil
}

// final takes note of a final entry.
func (w *Witness) final(index uint64, c raftlog.Content) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.base.Index = index
	if len(c.Effects) == 0 {
		return nil
	}
	members, err := engine.ObjectIn(c.Effects, membersKey)
	if err != nil {
		return fmt.Errorf("entry %d: %w", index, err)
	}
	if members != nil {
		w.base.Members = append([]byte(nil), members...)
	}
	erases, err := engine.IsErasure(c.Effects)
	if erases {
		w.base.Erasure = index
	}
	return err
}

// Members are the nodes of the cluster as the last final entry has them, and its index.
// There are none before Begin.
func (w *Witness) Members() (members []byte, index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.base.Members, w.base.Index
}

// Follow implements [muster/storage/cluster.State].
func (w *Witness) Follow(entries []raftlog.Entry, done func()) {
	defer done()
	for i := range entries {
		c, err := entries[i].Content()
		if err == nil {
			err = w.final(entries[i].Index, c)
		}
		if err != nil {
			w.opt.Log.Error("a change of the cluster's members can't be read: install the muster that the other nodes have", "error", err)
		}
	}
}

// Lead implements [muster/storage/cluster.State]. A witness decides nothing.
func (w *Witness) Lead(uint64) {}

// StopLeading implements [muster/storage/cluster.State].
func (w *Witness) StopLeading() {}

// Begin restarts the log after an entry of that index and term, where the cluster
// had those members. state is what this node must not forget. A crash leaves either log.
func (w *Witness) Begin(state raftlog.State, index, term uint64, members []byte) error {
	w.giving.Lock()
	defer w.giving.Unlock()
	if err := w.Log.Close(); err != nil {
		return err
	}
	state.Commit = index
	base := witnessBase{Index: index, Members: members, Anew: &state, Term: term}
	if err := w.write(base); err != nil {
		return err
	}
	return w.begin(base)
}

func (w *Witness) begin(base witnessBase) error {
	names, err := w.media.Journal.List()
	for _, name := range names {
		err = errors.Join(err, w.media.Journal.Remove(name))
	}
	if err := errors.Join(err, w.media.Journal.SyncDir()); err != nil {
		return err
	}
	w.setBase(witnessBase{}) // the log is empty
	if err := w.open(0); err != nil {
		return err
	}
	if err := w.Log.Append(*base.Anew, []raftlog.Entry{{Index: base.Index, Term: base.Term, Kind: raftlog.KindBegin}}); err != nil {
		return err
	}
	base.Anew, base.Term = nil, 0
	w.setBase(base)
	return w.write(base)
}

func (w *Witness) setBase(base witnessBase) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.base = base
}

func (w *Witness) write(base witnessBase) error {
	b, err := json.Marshal(&base)
	if err != nil {
		return err
	}
	return replaceFile(w.media.Manifest, witnessFile, b)
}

// Release gives up entries below an index, which all other nodes have. Any goroutine may
// call it.
func (w *Witness) Release(below uint64) error {
	w.giving.Lock()
	defer w.giving.Unlock()
	w.mu.Lock()
	base := w.base
	w.mu.Unlock()
	if err := w.write(base); err != nil {
		return err
	}
	return w.Log.Release(min(below, base.Index))
}

// Close seals the journal.
func (w *Witness) Close() error { return w.Log.Close() }
