package spool

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"muster/client"
	"muster/internal/files"
)

// directory is a directory with folders: that of an application, or one of its parts. It knows no license key.
type directory struct {
	path string
	disk files.Disk
}

// dir is the directory in which a process has its folder.
func (o *Options) dir() directory { return directory{o.Dir, o.Disk} }

// inHome is a default directory, or one of its parts.
func inHome(path string) directory { return directory{path, files.InHome(path)} }

func (d directory) file(name string) string { return filepath.Join(d.path, name) }

func (d directory) part(name string) directory { return directory{d.file(name), d.disk} }

func (d directory) folderPath(number int) string { return d.file(strconv.Itoa(number)) }

const asideName = "damaged"

func (d directory) asidePath() string { return d.file(asideName) }

// gate is held during the search for a folder, so that no other process finds one busy that
// is only looked at. The end of ctx ends the wait for another process.
func (d directory) gate(ctx context.Context) (gate io.Closer, err error) {
	err = new(lockWait).take(ctx, d, func() (err error) {
		gate, err = d.disk.Lock(d.gatePath())
		return err
	})
	return gate, err
}

func (d directory) gatePath() string { return d.file("lock") }

// replace writes a file beside the folders. The caller holds the gate.
func (d directory) replace(path, kind string, v any) error {
	if err := write(d.disk, path, kind, v); err != nil {
		return fmt.Errorf("%w: %w", client.ErrNotKept, err)
	}
	return nil
}

// states reads the states of the folders by their numbers, without their locks.
func (d directory) states() iter.Seq2[int, *kept] {
	return func(yield func(int, *kept) bool) {
		for n := 1; n <= foldersAll; n++ {
			k := &kept{}
			if read(d.disk, filepath.Join(d.folderPath(n), stateName), stateName, k) == nil && !yield(n, k) {
				return
			}
		}
	}
}

// allStates are the states of the folders, and those that the Java SDK keeps in the same directory.
func (d directory) allStates() (all []*kept) {
	for _, k := range d.states() {
		all = append(all, k)
	}
	return append(all, d.javaStates()...)
}

// hasMany says whether the directory has more folders than the device has live streams.
func (d directory) hasMany() bool {
	_, err := d.disk.List(d.folderPath(foldersLive + 1))
	return err == nil
}

// entries lists the paths in a directory whose names begin with a prefix.
func entries(dir, prefix string) (paths []string) {
	all, _ := os.ReadDir(dir)
	for _, entry := range all {
		if strings.HasPrefix(entry.Name(), prefix) {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}
