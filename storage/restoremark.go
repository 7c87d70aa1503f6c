package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/storage/journal"
)

// RestoreMark says as what a backup was restored [OPS-8]. A restore can't change the state, so it leaves the mark in a
// file. The server moves it into the state, which all nodes of a cluster share.
type RestoreMark string

// The marks.
const (
	NotRestored  RestoreMark = ""     // or by a release up to 1.3, or the state has the mark by now
	RestoredCopy RestoreMark = "copy" // contacts nobody
	RestoredReal RestoreMark = "real" // also if the backup is that of a copy
)

const restoreMarkFile = "restored-as"

// MarkReal is for the function that checks an unpacked backup in [Restore]. Without it, the backup becomes a copy.
func MarkReal(unpacked string) error { return RestoredReal.write(unpacked) }

func (m RestoreMark) write(dir string) error {
	return WriteFile(filepath.Join(dir, restoreMarkFile), []byte(m))
}

// RestoreMark reads the mark. A damaged one is that of a copy.
func (d *Dir) RestoreMark() (RestoreMark, error) {
	text, err := os.ReadFile(d.file(restoreMarkFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return NotRestored, nil
	case err != nil:
		return NotRestored, unusable(d.Path, err)
	case RestoreMark(text) == RestoredReal:
		return RestoredReal, nil
	}
	return RestoredCopy, nil
}

// RemoveRestoreMark removes the mark durably, once the state has it.
func (d *Dir) RemoveRestoreMark() error {
	if err := os.RemoveAll(d.file(restoreMarkFile)); err != nil {
		return fmt.Errorf("%w; let the server write into its data directory", err)
	}
	return journal.Dir(d.Path).SyncDir()
}
