// Package owner keeps a data directory usable by its service after root has worked in it, as in a restore under sudo.
package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"muster/internal/files"
)

// MakeDir makes a directory and its parents, unless they exist. Each new one belongs to the owner of its parent:
// see [Hand].
func MakeDir(path string) error {
	path = filepath.Clean(path)
	parent := filepath.Dir(path)
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || parent == path {
		return err
	}
	if err := MakeDir(parent); err != nil {
		return err
	}
	if err := files.MakeDir(files.OS{}, path); err != nil {
		return err
	}
	return Hand(path, parent)
}

// Explain adds a remedy to an error about a file of a data directory that this process may not use.
func Explain(dir string, err error) error {
	if err == nil {
		return nil
	}
	// Badger and SQLite pass such errors on as text.
	text, remedy := err.Error(), Remedy(dir)
	denied := strings.Contains(text, fs.ErrPermission.Error()) && strings.Contains(text, filepath.Clean(dir))
	if !denied || strings.Contains(text, remedy) {
		return err
	}
	return fmt.Errorf("%w; %s", err, remedy)
}
