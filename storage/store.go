package storage

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/table"
	"muster/storage/journal"
	"muster/storage/raftlog"
)

// Options are what a store is opened with.
type Options struct {
	// Core is the engine's configuration; Alloc is set here.
	Core engine.Config
	Log  *slog.Logger // required
	// SegmentBytes is the journal's segment size, 0 for 64 MiB.
	SegmentBytes int64
	// Replicated says that the journal holds the log of a cluster's node, see
	// [muster/storage/raftlog]: the core follows it. [Dir.Open] sets it.
	Replicated bool
	// Now and Reason are when a backup is restored, and why; [Restore] alone reads them.
	Now    time.Time
	Reason string
	// Step is called with each step of [Verify], such as "reading the journal". It may be nil.
	Step func(string)
	// Alone says that no other node is asked: all entries of the log are final.
	Alone bool
	// Unsynced syncs the journal's files only when they are closed, so a crash of the machine may damage the directory.
	// It is for invented data that has to be written quickly; [Dir.Open] alone reads it.
	Unsynced bool
}

// Media is what a store is kept on: a data directory, or the disk of a simulation.
type Media struct {
	Journal journal.Disk
	// Generations are the stores of pages and objects.
	Generations Generations
	// Manifest is the directory of the manifest.
	Manifest journal.Disk
	// Inline makes journal segments when they are needed, see [journal.Options].
	Inline bool
	// Writer runs the work of writing checkpoints, in order, until the channel is
	// closed: on a goroutine of its own, or whenever a simulation says.
	Writer func(work <-chan func())
}

// Store is the open state of a data directory.
type Store struct {
	Core       *engine.Core
	Journal    *journal.Journal
	Log        *raftlog.Log // in the journal; nil for a single server
	Checkpoint engine.Checkpointer
	// CheckpointIndex is the journal index at which the checkpoint that was
	// loaded began, 0 if there was none.
	CheckpointIndex uint64

	files   journal.Disk            // of the manifest
	last    atomic.Pointer[written] // checkpoint that is complete
	checked uint32                  // version up to which its values were read
	loaded  int64                   // bytes of those values
	check   *checkpointer
	keeping keeping
	purge   purge
	memory  *mappings                    // of the state's pages; nil where they are not this package's
	newer   map[catalog.ObjectKey]uint64 // objects of an unfinished pass, with their index
	// durable is the newest journal entry that a page or object was copied with:
	// they are copied when it is durable, so the journal has to reach it.
	durable uint64
}

// written is a checkpoint that is complete: its manifest, and where its pages are.
type written struct {
	manifest []byte
	pages    Pages
	named    bool // the manifest is in its file
}

// Open recovers the state of a data directory.
func (d *Dir) Open(opt Options) (*Store, error) {
	memory := &mappings{}
	opt.Core.Alloc, opt.Replicated = memory.alloc, d.Replicated
	if err := os.MkdirAll(d.file("journal"), 0o700); err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	var disk journal.Disk = d.owned("journal")
	if opt.Unsynced {
		disk = unsyncedDisk{d.owned("journal")}
	}
	s, err := Recover(Media{
		Journal: disk, Generations: newBadgerGenerations(d.file("state"), d.lock, opt.Log), Manifest: d.owned(""),
		Writer: func(work <-chan func()) {
			go func() {
				for f := range work {
					f()
				}
			}()
		},
	}, opt)
	if err == nil {
		s.memory = memory
	}
	return s, err
}

// Recover recovers the state: pages of the last checkpoint, then the journal
// behind it.
func Recover(m Media, opt Options) (*Store, error) {
	last, err := readManifest(m.Manifest)
	if err != nil {
		return nil, err
	}
	pages, err := m.Generations.Open(last.generation)
	if err != nil {
		return nil, err
	}
	s := &Store{Core: engine.New(opt.Core), CheckpointIndex: last.begin, files: m.Manifest}
	s.last.Store(&written{last.encode(), pages, last.begin > 0})
	err = s.load(last, m.Manifest)
	if err == nil {
		err = pages.Unload() // a large state was mapped into memory
	}
	if err == nil {
		err = s.openJournal(m, opt)
	}
	if err != nil {
		return nil, errors.Join(err, pages.Close())
	}
	// A process that was killed may have left an unfinished generation, for which the disk may be too full to begin a new one.
	// The manifest has to be durable before the others go.
	if err = m.Manifest.SyncDir(); err == nil {
		err = m.Generations.Retain(last.generation)
	}
	if err != nil {
		opt.Log.Warn("files that no checkpoint needs could not be removed; the next checkpoint tries again", "error", err)
	}
	s.check = newCheckpointer(m, s, last, opt.Log)
	s.Checkpoint = s.check
	s.findPurged()
	return s, nil
}

// load takes over what a checkpoint consists of.
func (s *Store) load(m *manifest, dir journal.Disk) error {
	if err := errors.Join(s.loadPages(m), s.loadObjects(m)); err != nil {
		return fmt.Errorf("state in %s: %w; check the disk and restore the data directory from a backup", dir, err)
	}
	return nil
}

// scan visits the values of a prefix.
func (s *Store) scan(prefix byte, visit func(key, value []byte, version uint32) error) error {
	return s.last.Load().pages.Scan(prefix, func(i Item) error {
		version := uint32(i.Version())
		s.checked = max(s.checked, version)
		s.loaded += i.ValueSize()
		return i.Value(func(value []byte) error { return visit(i.Key(), value, version) })
	})
}

// loadPages takes over every page, each checked against itself and the manifest.
func (s *Store) loadPages(m *manifest) error {
	for t, rows := range m.rows {
		s.Core.Tables().SetRows(uint8(t), rows)
	}
	found := [engine.Tables]int{}
	err := s.scan(pagePrefix, func(key, value []byte, version uint32) error {
		id := pageID(key)
		crc, err := checkPage(id, value)
		if err != nil {
			return err
		}
		p := (*table.Page)(value)
		s.durable = max(s.durable, p.Index())
		marks := m.pages[id.Table]
		inCheckpoint := id.Number < uint32(len(marks))
		if inCheckpoint {
			found[id.Table]++
			if err := checkMark(marks[id.Number], pageMark{index: p.Index(), crc: crc}); err != nil {
				return fmt.Errorf("page %d of table %d: %w", id.Number, id.Table, err)
			}
			marks[id.Number].version = version
		}
		return s.Core.Tables().Load(id, p, inCheckpoint)
	})
	if err != nil {
		return err
	}
	for t, marks := range m.pages {
		if found[t] != len(marks) {
			return fmt.Errorf("table %d has %d of the %d pages of its manifest", t, found[t], len(marks))
		}
	}
	return nil
}

// checkMark compares what the manifest says with what was found: the very copy,
// or a newer one from a pass that did not finish.
func checkMark(want, got pageMark) error {
	switch {
	case got.index < want.index:
		return fmt.Errorf("holds journal index %d, the checkpoint wrote %d: a write was lost", got.index, want.index)
	case got.index == want.index && got.crc != want.crc:
		return fmt.Errorf("checksum %08x, the checkpoint wrote %08x: damaged", got.crc, want.crc)
	}
	return nil
}

// loadObjects takes over the catalog objects that the manifest vouches for. One
// that is newer than the checkpoint was copied by a pass that did not finish;
// nothing vouches for its bytes, so the journal has to bring it, see checkObjects.
func (s *Store) loadObjects(m *manifest) error {
	found := 0
	s.newer = map[catalog.ObjectKey]uint64{}
	err := s.scan(objectPrefix, func(key, value []byte, version uint32) error {
		k := objectID(key)
		if len(value) < 8 {
			return fmt.Errorf("object %v is cut short", k)
		}
		index := objectIndex(value)
		s.durable = max(s.durable, index)
		want, known := m.objects[k]
		if known {
			found++
			m.objects[k] = pageMark{want.index, want.crc, version}
		}
		if index > m.begin {
			s.newer[k] = index
			return nil
		}
		if err := checkMark(want, pageMark{index: index, crc: crc32.Checksum(value, castagnoli)}); err != nil || !known {
			return fmt.Errorf("object %v: %w", k, cmp.Or(err, errNotInManifest))
		}
		data, err := objectData(value)
		if err != nil {
			return fmt.Errorf("object %v: %w", k, err)
		}
		s.Core.LoadObject(catalog.Object{Key: k, Index: index, Data: data})
		return nil
	})
	if err == nil && found != len(m.objects) {
		err = fmt.Errorf("%d of %d catalog objects of the manifest are there", found, len(m.objects))
	}
	return err
}

var errNotInManifest = errors.New("the checkpoint did not write it: damaged")

// checkObjects makes sure that the journal brought what loadObjects left to it.
func (s *Store) checkObjects() error {
	for k, index := range s.newer {
		if !s.Core.HasObject(k) {
			return fmt.Errorf("object %v names journal entry %d, which does not have it: damaged; restore the data directory from a backup", k, index)
		}
	}
	return nil
}

// openJournal replays the entries after the checkpoint and starts the core.
func (s *Store) openJournal(m Media, opt Options) (err error) {
	options := journal.Options{Disk: m.Journal, SegmentBytes: opt.SegmentBytes, Inline: m.Inline}
	if opt.Replicated {
		durable := s.durable
		if opt.Alone {
			durable = raftlog.All
		}
		s.Log, err = raftlog.Open(options, s.CheckpointIndex, durable, s.follow)
	} else {
		options.Durable = s.durable
		s.Journal, err = journal.Open(options, s.CheckpointIndex, s.replay)
	}
	if err != nil {
		return fmt.Errorf("journal in %s: %w", m.Journal, err)
	}
	start, last := s.Core.Start, uint64(0)
	if opt.Replicated {
		s.Journal, start, last = s.Log.Journal(), s.Core.Follow, s.Log.State().Commit
	} else {
		last = s.Journal.LastIndex()
	}
	if torn := s.Journal.Found.Torn; torn.Bytes > 0 {
		opt.Log.Warn("the journal ended in an entry that was never acknowledged, as after a power cut or kill; it was dropped", "file", torn.File, "offset", torn.Offset, "bytes", torn.Bytes)
	}
	if err := errors.Join(s.checkObjects(), start(last)); err != nil {
		return errors.Join(err, s.Journal.Close())
	}
	return nil
}

func (s *Store) replay(e journal.Entry) error {
	if e.Kind != engine.EntryKind {
		return fmt.Errorf("journal entry %d is of kind %d: it was written by a newer muster", e.Index, e.Kind)
	}
	return s.Core.Replay(e.Index, e.Time, e.Body)
}

// follow replays a final entry of a cluster's log.
func (s *Store) follow(index uint64, c raftlog.Content) error {
	return s.Core.Replay(index, c.Time, c.Effects)
}

// Settle waits until nothing of a checkpoint is being written any more. It is for a store
// whose decider has ended in the middle of one, before Close.
func (s *Store) Settle() { s.check.settle() }

// Forget gives the memory of a closed store back, for a process that goes on with another.
// Later reads of the state find zeros.
func (s *Store) Forget() {
	if s.memory != nil {
		s.memory.forget()
	}
}

// Close seals the journal and closes the pages. The decider has ended before. It waits for
// backups under way, whose writers the caller has closed.
func (s *Store) Close() error {
	s.keeping.open.Lock()
	s.check.stop()
	return errors.Join(s.Journal.Close(), s.check.pages.Close(), s.last.Load().pages.Close())
}

// mappings are the pages that the tables of one state have.
type mappings struct {
	mu  sync.Mutex
	all [][]byte
}

var tableBytes atomic.Int64

// TableBytes is the memory of the tables of all stores in this process. On Linux, it is outside of Go's heap.
func TableBytes() uint64 { return uint64(tableBytes.Load()) }

func (m *mappings) alloc(bytes int) []byte {
	pages := pageMemory(bytes)
	tableBytes.Add(int64(bytes))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = append(m.all, pages)
	return pages
}

func (m *mappings) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, pages := range m.all {
		forget(pages)
		tableBytes.Add(-int64(len(pages)))
	}
	m.all = nil
}

// Begin continues a node's log as a cluster of one, at a time in unix nanoseconds. leaves says that other nodes may
// go on with this state too: see [engine.Core.Separate]. put writes the members of the cluster.
func (s *Store) Begin(now int64, self uint64, leaves bool, put func(*engine.Core)) error {
	core, state := s.Core, s.Log.State()
	state.Term, state.Vote = state.Term+1, self
	write := func(kind uint8) error {
		content := raftlog.Content{Time: core.UnixNano(), Effects: core.Close()}
		state.Commit = core.Index()
		data := raftlog.AppendContent(nil, raftlog.KindEffects, content)
		err := s.Log.Append(state, []raftlog.Entry{{Index: core.Index(), Term: state.Term, Kind: kind, Data: data}})
		if err == nil {
			core.Publish()
		}
		return err
	}
	core.Lead()
	core.Begin(now, nil)
	if leaves {
		err := core.Separate(func() error {
			if err := write(raftlog.KindEffects); err != nil {
				return err
			}
			core.Begin(now, nil)
			return nil
		})
		if err != nil {
			return err
		}
	}
	put(core)
	if err := write(raftlog.KindBegin); err != nil {
		return err
	}
	core.StopLeading()
	return nil
}
