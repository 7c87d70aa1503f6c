package storage

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"muster/internal/files"
)

// badgerGenerations implements [Generations] in a directory. Number 0 is what releases
// before generations wrote: files in the directory itself. Each other one has a
// directory of its own there.
type badgerGenerations struct {
	path string
	lock files.DirLock
	log  *slog.Logger
	mu   sync.Mutex
	open map[uint32]*badgerPages
}

func newBadgerGenerations(path string, lock files.DirLock, log *slog.Logger) *badgerGenerations {
	return &badgerGenerations{path: path, lock: lock, log: log, open: map[uint32]*badgerPages{}}
}

// generationPath is the path of a generation in the directory of the state.
func generationPath(state string, number uint32) string {
	if number == 0 {
		return state
	}
	return filepath.Join(state, strconv.FormatUint(uint64(number), 10))
}

// Open implements [Generations]. One that is there is checked first.
func (g *badgerGenerations) Open(number uint32) (Pages, error) {
	path := generationPath(g.path, number)
	if err := errors.Join(os.MkdirAll(path, 0o700), checkFiles(path)); err != nil {
		return nil, err
	}
	pages, err := openBadger(path, g.log)
	if err != nil {
		return nil, err
	}
	pages.lock = g.lock
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open[number] = pages
	return pages, nil
}

// Retain implements [Generations]. One that is still in use goes later: when a backup has
// read it, or when Badger has ended, which may wait for a disk that fails.
func (g *badgerGenerations) Retain(numbers ...uint32) error {
	entries, err := os.ReadDir(g.path)
	if err != nil {
		return err
	}
	others := map[uint32][]string{} // what each consists of
	for _, e := range entries {
		number, err := strconv.ParseUint(e.Name(), 10, 32)
		if err != nil && !e.IsDir() {
			number = 0
		} else if err != nil {
			continue // not ours
		}
		if n := uint32(number); !slices.Contains(numbers, n) {
			others[n] = append(others[n], filepath.Join(g.path, e.Name()))
		}
	}
	for number, files := range others {
		if g.end(number) {
			err = errors.Join(err, removeAll(files))
		}
	}
	return err
}

func removeAll(files []string) (err error) {
	for _, name := range files {
		err = errors.Join(err, os.RemoveAll(name))
	}
	return err
}

// errReplaced is what the use of a generation ends with that is not retained.
var errReplaced = errors.New("a newer checkpoint has replaced it")

// end ends the use of a generation. It reports whether its files are free.
func (g *badgerGenerations) end(number uint32) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	pages := g.open[number]
	if pages == nil {
		return true
	}
	if !pages.using.TryLock() {
		return false
	}
	defer pages.using.Unlock()
	if pages.replace() {
		delete(g.open, number)
		return true
	}
	return false
}

// Generations keeps the pages and objects of checkpoints, in one store after the
// other. A generation is only added to: nothing in it is moved, compacted or removed,
// because the library that writes it can lose what it moves and report success (Badger
// 4.9.6, levels.go, subcompact). When most of a generation is obsolete, the next
// checkpoint writes everything into a new one, and the old one goes when that has been
// read back.
type Generations interface {
	// Open opens a generation, or makes it.
	Open(number uint32) (Pages, error)
	// Retain removes all other generations.
	Retain(numbers ...uint32) error
}

// Pages keeps pages and catalog objects by key.
type Pages interface {
	// Put stores values durably, all or none, and returns the version that they have
	// from now on. Each call has a higher one.
	Put(list []KeyValue) (version uint64, err error)
	// Scan visits the newest version of every key of a prefix. The item is valid
	// during the call only.
	Scan(prefix byte, visit func(Item) error) error
	// ScanInBackground is Scan for a server that is serving: it takes longer, but holds little
	// memory and yields the CPU. No Put may run beside it.
	ScanInBackground(prefix byte, visit func(Item) error) error
	// Unload makes sure that all is where the next Scan reads it, and gives back the
	// memory that reading and writing took. Put and Scan may follow.
	Unload() error
	// Size is how many bytes values take on the disk, obsolete ones too, and how many files
	// have to be opened to find them.
	Size() (bytes int64, files int, err error)
	// Close ends the use of it.
	Close() error
}

// KeyValue is one value to put.
type KeyValue struct{ Key, Value []byte }

// Item is what [Pages.Scan] finds. Its value is read only when it is asked for.
type Item interface {
	Key() []byte
	Version() uint64
	ValueSize() int64
	Value(read func([]byte) error) error
}
