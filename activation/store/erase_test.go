package store

import (
	"os"
	"path/filepath"
	"testing"
)

// While a reader keeps the write-ahead log, purges that fail add nothing to it. [OPS-10]
func TestPurgeBesideAReader(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	logBytes := func() int64 {
		info, err := os.Stat(filepath.Join(dir, File+"-wal"))
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	err := s.Read(t.Context(), func(reader *Tx) error {
		_, err := reader.PurgeIsDue() // its snapshot begins here
		write(t, s, func(tx *Tx) error {
			if err := tx.Run("PRAGMA busy_timeout = 1"); err != nil {
				return err
			}
			return tx.FinishErasure()
		})
		before := logBytes()
		if err := s.Purge(); err == nil || logBytes() != before {
			t.Errorf("a purge: %v, and the log grows from %d to %d bytes; want a failure without growth", err, before, logBytes())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Purge(); err != nil {
		t.Errorf("a purge without the reader: %v", err)
	}
}
