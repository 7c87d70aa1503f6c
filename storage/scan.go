package storage

import (
	"errors"
	"math"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"muster/internal/priority"
)

// scanPartBytes is how much a scan in the background reads before Badger is opened again, see reopenBytes.
const scanPartBytes = 2 * reopenBytes

// Scan implements [Pages].
func (db *badgerPages) Scan(prefix byte, visit func(Item) error) error {
	_, err := db.scanPart([]byte{prefix}, math.MaxInt64, visit)
	return err
}

// ScanInBackground implements [Pages]. Most states fit into the first part, which has the caller's priority.
func (db *badgerPages) ScanInBackground(prefix byte, visit func(Item) error) error {
	next, err := db.scanPart([]byte{prefix}, scanPartBytes, visit)
	if next == nil || err != nil {
		return err
	}
	var rest sync.WaitGroup
	rest.Go(func() {
		priority.Set(priority.Low)
		for next != nil && err == nil {
			if err = db.Unload(); err == nil {
				next, err = db.scanPart(next, scanPartBytes, visit)
			}
		}
	})
	rest.Wait()
	return err
}

// scanPart visits the keys of a prefix from one of them on, until so many bytes of values were read. It returns the
// next key, or nil at the end.
func (db *badgerPages) scanPart(from []byte, bytes int64, visit func(Item) error) (next []byte, err error) {
	db.using.RLock()
	defer db.using.RUnlock()
	opened, err := db.use()
	if err != nil {
		return nil, err
	}
	var visited error // has its own words
	err = opened.View(func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: from[:1]})
		defer it.Close()
		item := &countedItem{}
		for it.Seek(from); it.Valid() && visited == nil && item.read < bytes; it.Next() {
			item.Item = it.Item()
			visited = visit(item)
		}
		if it.Valid() {
			next = it.Item().KeyCopy(nil)
		}
		return nil
	})
	return next, errors.Join(visited, db.failed(err))
}

// countedItem is the current item of a scan.
type countedItem struct {
	*badger.Item
	read int64 // bytes of all values so far
}

// Value implements [Item].
func (i *countedItem) Value(read func([]byte) error) error {
	i.read += i.ValueSize()
	return i.Item.Value(read)
}
