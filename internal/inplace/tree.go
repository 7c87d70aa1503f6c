package inplace

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"muster/internal/files"
	"muster/internal/owner"
)

// tree is an open data directory. No link leads out of it, so its owner can't make root move other files.
// Each change is durable when it returns, so a power cut keeps the order of the steps too.
type tree struct{ *os.Root }

// renameIn is replaced by tests.
var renameIn = (*os.Root).Rename

func openTree(path string) (tree, error) {
	root, err := os.OpenRoot(path)
	return tree{root}, err
}

func (t tree) has(name string) (bool, error) {
	_, err := t.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (t tree) list(folder string) (names []string, err error) {
	entries, err := fs.ReadDir(t.FS(), folder)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// makeDirs makes the folders that are missing, for the directory's owner.
func (t tree) makeDirs(folders ...string) error {
	for _, folder := range folders {
		err := t.Mkdir(folder, 0o700)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return err
		}
		if err := errors.Join(owner.Hand(filepath.Join(t.Name(), folder), t.Name()), t.sync(filepath.Dir(folder))); err != nil {
			return err
		}
	}
	return nil
}

func (t tree) move(names []string, from, to string) error {
	for _, name := range names {
		if err := t.rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}
	return nil
}

func (t tree) rename(from, to string) error {
	if err := renameIn(t.Root, from, to); err != nil {
		return err
	}
	return errors.Join(t.sync(filepath.Dir(to)), t.sync(filepath.Dir(from)))
}

func (t tree) sync(folder string) error { return files.OS{}.SyncDir(filepath.Join(t.Name(), folder)) }
