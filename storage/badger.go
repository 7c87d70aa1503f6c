package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"muster/engine/catalog"
	"muster/engine/table"
	"muster/internal/files"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Keys in Badger: 'p' table page-number for pages, 'o' kind id for objects,
// numbers big-endian so that a scan meets them in order.
const (
	pagePrefix   = 'p'
	objectPrefix = 'o'
)

func pageKey(id table.PageID) []byte {
	return binary.BigEndian.AppendUint32([]byte{pagePrefix, id.Table}, id.Number)
}

func objectKey(k catalog.ObjectKey) []byte {
	return binary.BigEndian.AppendUint32([]byte{objectPrefix, byte(k.Kind)}, k.ID)
}

// badgerPages implements [Pages] with one Badger. Between checkpoints it is closed:
// open, it holds memory and files.
type badgerPages struct {
	path string
	lock files.DirLock // of the data directory; nil: the pages are a copy
	log  *badgerLog
	// Readers and writers share using; whoever closes Badger holds it alone.
	using   sync.RWMutex
	opening sync.Mutex
	db      *badger.DB // nil: closed
	lost    error      // it was replaced, or could not be closed: no call succeeds any more
	closing *closing   // nil: no Badger is being closed
	files   fileSet
	mapped  atomic.Int64 // bytes of values since Badger was opened, by a backup too
}

const (
	// valueLogFrom is the size in bytes from which a value is stored in the value log.
	valueLogFrom = 1 << 10
	// reopenBytes is how much is put before Badger is opened again, because the files
	// that it maps count as the server's memory. It is also the size of a file of the
	// value log: Badger reads the last one when it opens.
	reopenBytes = 32 << 20
	// closeTime is how long Badger may take to close. Where it can't write a table it
	// tries again for ever.
	closeTime = time.Minute
	// replaceTime is how long one that was replaced may take before something else is
	// done meanwhile.
	replaceTime = time.Second
)

// openBadger opens the page store. Pages are values of 4 KiB written in large
// transactions and read only at start: no caches, no filters, no compression.
// They are stored in Badger's value log, where each is written once; the tables hold
// only their positions. Compaction and the collection of obsolete values are off, see
// [Generations].
func openBadger(path string, log *slog.Logger) (*badgerPages, error) {
	db := &badgerPages{path: path, log: &badgerLog{log: log}}
	if _, err := db.use(); err != nil {
		return nil, err
	}
	return db, nil
}

// use returns Badger, opened if it is closed.
func (db *badgerPages) use() (*badger.DB, error) {
	db.opening.Lock()
	defer db.opening.Unlock()
	return db.open()
}

// open is use for a caller that holds opening.
func (db *badgerPages) open() (*badger.DB, error) {
	if db.db != nil || db.lost != nil {
		return db.db, db.lost
	}
	if err := removeEmptyLogs(db.path); err != nil {
		return nil, db.failed(err)
	}
	if _, err := unlistTables(db.path); err != nil {
		return nil, db.failed(err)
	}
	opened, err := badger.Open(db.options())
	if err != nil {
		return nil, db.failed(err) // it has cleaned up
	}
	if err := db.failed(nil); err != nil {
		return nil, errors.Join(err, opened.Close())
	}
	db.db = opened
	db.mapped.Store(0)
	return opened, nil
}

func (db *badgerPages) options() badger.Options {
	return badger.DefaultOptions(db.path).
		WithSyncWrites(true).
		WithCompression(options.None).
		WithBlockCacheSize(0).
		WithIndexCacheSize(0).
		WithMemTableSize(8 << 20).
		WithNumMemtables(2).
		WithNumCompactors(0).
		WithCompactL0OnClose(false).
		WithNumLevelZeroTablesStall(1 << 20). // nothing makes them fewer
		WithBloomFalsePositive(0).
		WithValueThreshold(valueLogFrom).
		WithValueLogFileSize(reopenBytes).
		WithDetectConflicts(false).
		WithMetricsEnabled(false).
		WithLogger(db.log)
}

// backUp writes Badger's backup stream. It needs no room on the disk.
func (db *badgerPages) backUp(w io.Writer) error {
	db.using.RLock()
	opened, done, err := db.useToRead()
	if err == nil {
		_, err = opened.Backup(w, 0)
		err = errors.Join(err, done())
	}
	db.using.RUnlock()
	return errors.Join(err, db.Unload())
}

// useToRead returns the open Badger, or else one that creates no file, and a function that ends its use. A checkpoint
// may open another Badger beside the latter, since it only adds files. Windows would refuse that: Badger truncates its
// last value log when it opens, and the file is mapped.
func (db *badgerPages) useToRead() (opened *badger.DB, done func() error, err error) {
	db.opening.Lock()
	defer db.opening.Unlock()
	if db.db != nil || db.lost != nil || runtime.GOOS == "windows" {
		opened, err = db.open()
		return opened, func() error { return nil }, err
	}
	opened, err = badger.Open(db.options().WithReadOnly(true).WithBypassLockGuard(true))
	if err != nil {
		return nil, nil, db.failed(err)
	}
	return opened, opened.Close, nil
}

// failed adds what Badger has only logged to the error of a call: it goes on after a
// failed sync of its value log, for example (value.go, write).
func (db *badgerPages) failed(err error) error {
	if err = errors.Join(err, db.log.takeError()); err != nil {
		return fmt.Errorf("state in %s: %w", db.path, err)
	}
	return nil
}

// Unload implements [Pages]. While a backup reads, Badger stays open.
func (db *badgerPages) Unload() error {
	if !db.using.TryLock() {
		return nil
	}
	defer db.using.Unlock()
	return db.Close()
}

// Close implements [Pages]. Badger is opened again when it is needed.
func (db *badgerPages) Close() error {
	db.opening.Lock()
	defer db.opening.Unlock()
	switch {
	case errors.Is(db.lost, errReplaced):
		return nil
	case db.db == nil:
		return db.lost
	}
	db.end()
	select {
	case <-db.closing.done:
		err := db.closing.err
		db.closing = nil
		db.files.note(db.path)
		if err = db.failed(err); err != nil {
			return err
		}
		if err := noteTables(db.path); err != nil { // all is written, and the next Close notes them
			db.log.log.Warn("which tables the state has could not be noted", "path", db.path, "error", err)
		}
		return nil
	case <-time.After(closeTime): // it goes on, and so its files stay
		db.lost = db.failed(fmt.Errorf("what is in memory could not be written within %v", closeTime))
		return db.lost
	}
}

// closing is a Badger that is being closed.
type closing struct {
	done chan struct{}
	err  error // when that is done
}

// end begins to close Badger.
func (db *badgerPages) end() {
	c := &closing{done: make(chan struct{})}
	go func(opened *badger.DB) {
		defer close(c.done)
		c.err = opened.Close()
	}(db.db)
	db.db, db.closing = nil, c
}

// replace ends the use for good. It reports whether Badger is closed; if not, that goes on
// in the background: its memory is not needed any more.
func (db *badgerPages) replace() bool {
	db.opening.Lock()
	defer db.opening.Unlock()
	db.lost = fmt.Errorf("state in %s: %w", db.path, errReplaced)
	if db.db != nil {
		db.end()
	}
	if db.closing == nil {
		return true
	}
	select {
	case <-db.closing.done:
		db.closing = nil
		return true
	case <-time.After(replaceTime):
		return false
	}
}

// Put implements [Pages], with one transaction.
func (db *badgerPages) Put(list []KeyValue) (version uint64, err error) {
	if db.lock != nil {
		if err := db.lock.Check(); err != nil {
			return 0, err
		}
	}
	if db.mapped.Load() >= reopenBytes {
		if err := db.Unload(); err != nil {
			return 0, err
		}
	}
	db.using.RLock()
	defer db.using.RUnlock()
	opened, err := db.use()
	if err != nil {
		return 0, err
	}
	err = opened.Update(func(txn *badger.Txn) error {
		for _, kv := range list {
			db.mapped.Add(int64(len(kv.Value)))
			if err := txn.Set(kv.Key, kv.Value); err != nil {
				return err
			}
		}
		return nil
	})
	// One goroutine puts, so the highest version is that of this transaction.
	return opened.MaxVersion(), db.failed(err)
}

// Size implements [Pages].
func (db *badgerPages) Size() (bytes int64, files int, err error) {
	values, err := filesWith(db.path, ".vlog")
	if err != nil {
		return 0, 0, err
	}
	for _, name := range values {
		info, err := os.Stat(name)
		if err != nil {
			return 0, 0, err
		}
		bytes += info.Size()
	}
	tables, err := filesWith(db.path, ".sst")
	return bytes, len(values) + len(tables), err
}

// badgerLog passes Badger's messages on, information as debug messages. It keeps errors
// for the call that caused them.
type badgerLog struct {
	log    *slog.Logger
	errors atomic.Pointer[string] // the first one
}

func (l *badgerLog) takeError() error {
	if said := l.errors.Swap(nil); said != nil {
		return errors.New(*said)
	}
	return nil
}

func (l *badgerLog) say(level slog.Level, format string, a []any) string {
	said := "badger: " + strings.TrimSpace(fmt.Sprintf(format, a...))
	l.log.Log(context.Background(), level, said)
	return said
}

// Errorf implements [badger.Logger].
func (l *badgerLog) Errorf(f string, a ...any) {
	said := l.say(slog.LevelError, f, a)
	l.errors.CompareAndSwap(nil, &said)
}

// Warningf implements [badger.Logger].
func (l *badgerLog) Warningf(f string, a ...any) { l.say(slog.LevelWarn, f, a) }

// Infof implements [badger.Logger].
func (l *badgerLog) Infof(f string, a ...any) { l.say(slog.LevelDebug, f, a) }

// Debugf implements [badger.Logger].
func (l *badgerLog) Debugf(f string, a ...any) { l.say(slog.LevelDebug, f, a) }
