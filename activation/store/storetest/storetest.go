// Package storetest opens stores for tests. A new store runs all migrations, which takes longer than most tests. So they
// run once per process, and each test gets a copy of the empty database.
package storetest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"muster/activation/store"
)

// Open opens the store in an existing directory, or a new store there.
func Open(dir string) (*store.Store, error) {
	path := filepath.Join(dir, store.File)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		data, err := emptyDatabase()
		if err != nil {
			return nil, err
		}
		if err := os.WriteFile(path, data, 0o600); err != nil {
			return nil, err
		}
	}
	s, _, err := store.Open(dir)
	return s, err
}

var emptyDatabase = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "muster-storetest-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, _, err := store.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := s.Close(); err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(dir, store.File))
})
