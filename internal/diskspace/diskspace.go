// Package diskspace measures the space of file systems and directories.
package diskspace

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Space is that of a file system, in bytes.
type Space struct {
	Free  uint64 // for this process
	Total uint64
}

// Of measures the file system of a directory.
func Of(dir string) (Space, error) {
	space, err := measure(dir)
	if err != nil {
		return Space{}, fmt.Errorf("free space of %s: %w", dir, err)
	}
	return space, nil
}

// Nearest is an absolute path if it exists, and else the nearest directory above it that exists.
func Nearest(path string) string {
	for {
		if _, err := os.Stat(path); err == nil || filepath.Dir(path) == path {
			return path
		}
		path = filepath.Dir(path)
	}
}

// Used is the size of a file, or of the files below a directory, in bytes. It leaves out files that vanish meanwhile,
// or can't be read.
func Used(path string) (bytes uint64) {
	_ = filepath.WalkDir(path, func(_ string, e fs.DirEntry, err error) error { // the function returns no error
		if err != nil || e.IsDir() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			bytes += uint64(info.Size())
		}
		return nil
	})
	return bytes
}
