package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"muster/engine/table"
	"muster/internal/testing/proof"
)

// A large state is read in parts, with Badger closed in between. Each page comes once and in order.
func TestScanInBackground(t *testing.T) {
	proof.Slow(t)
	db, err := openBadger(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const valueBytes, parts = 1 << 20, 3
	const pages = (parts-1)*scanPartBytes/valueBytes + 2
	value := make([]byte, valueBytes)
	for n := range uint32(pages) {
		binary.BigEndian.PutUint32(value, n)
		if _, err := db.Put([]KeyValue{{pageKey(table.PageID{Number: n}), value}}); err != nil {
			t.Fatal(err)
		}
	}
	damaged := errors.New("the last page is damaged")
	for _, want := range []error{nil, damaged} {
		next, opened := uint32(0), map[*badger.DB]bool{}
		err := db.ScanInBackground(pagePrefix, func(i Item) error {
			opened[db.db] = true
			return i.Value(func(value []byte) error {
				if got := binary.BigEndian.Uint32(value); got != next {
					return fmt.Errorf("got page %d, want %d", got, next)
				}
				next++
				if next == pages {
					return want
				}
				return nil
			})
		})
		if !errors.Is(err, want) || next != pages || len(opened) != parts {
			t.Errorf("got %d pages in %d parts and error %v, want %d, %d and %v", next, len(opened), err, pages, parts, want)
		}
	}
}
