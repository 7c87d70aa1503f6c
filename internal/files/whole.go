package files

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// WriteWhole makes a new file that is complete or missing, whenever the process ends. write creates and syncs it under
// a name that ends in ".partial", and that no other writer has. If path exists, the error is [fs.ErrExist].
func WriteWhole(path string, write func(partial string) error) error {
	if err := checkFree(path); err != nil {
		return err
	}
	partial := path + "." + rand.Text()[:6] + ".partial"
	defer os.Remove(partial)
	if err := write(partial); err != nil {
		return err
	}
	if err := checkFree(path); err != nil {
		return err
	}
	if err := rename(partial, path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}

func checkFree(path string) error {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(err, error(&fs.PathError{Op: "create", Path: path, Err: fs.ErrExist}))
	}
	return nil
}
