package storage

import (
	"errors"

	"muster/storage/journal"
)

// unsyncedDisk is the journal's directory under [Options.Unsynced].
type unsyncedDisk struct{ ownedDisk }

// Create implements [journal.Disk].
func (d unsyncedDisk) Create(name string) (journal.File, error) {
	f, err := d.ownedDisk.Create(name)
	return unsyncedFile{f}, err
}

// Open implements [journal.Disk].
func (d unsyncedDisk) Open(name string, writable bool) (journal.File, error) {
	f, err := d.ownedDisk.Open(name, writable)
	if !writable {
		return f, err
	}
	return unsyncedFile{f}, err
}

type unsyncedFile struct{ journal.File }

// Sync leaves its work to Close.
func (unsyncedFile) Sync() error { return nil }

// Close implements [io.Closer].
func (f unsyncedFile) Close() error { return errors.Join(f.File.Sync(), f.File.Close()) }
