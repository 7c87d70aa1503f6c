package files

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// WriteWhole makes a new file that is complete or missing, whenever the process ends. write creates and syncs it under
// a name that ends in ".partial", and that no other writer has. If path exists, the error is [fs.ErrExist].
func WriteWhole(path string, write func(partial string) error) error {
	if err := checkFree(path); err != nil {
		return err
	}
	removePartials(path)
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

var partialSuffix = regexp.MustCompile(`^(\.[A-Z2-7]{6})?\.partial$`)

// removePartials removes what killed writers have left. A writer that still runs then fails, and leaves no file.
func removePartials(path string) {
	entries, _ := os.ReadDir(filepath.Dir(path)) // the writer reports a missing folder
	for _, e := range entries {
		suffix, ours := strings.CutPrefix(e.Name(), filepath.Base(path))
		if ours && partialSuffix.MatchString(suffix) && e.Type().IsRegular() {
			_ = os.Remove(filepath.Join(filepath.Dir(path), e.Name()))
		}
	}
}

func checkFree(path string) error {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(err, error(&fs.PathError{Op: "create", Path: path, Err: fs.ErrExist}))
	}
	return nil
}
