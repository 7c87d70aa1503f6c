package judge

import (
	"bytes"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"muster/internal/files"
)

// disk is a device's disk, in memory.
type disk struct {
	mu    sync.Mutex
	dirs  map[string]map[string]*file // a nil file is a directory
	locks map[string]bool
}

type file struct{ bytes.Buffer }

func (*file) Close() error { return nil }
func (*file) Sync() error  { return nil }

func newDisk() *disk { return &disk{dirs: map[string]map[string]*file{}, locks: map[string]bool{}} }

func (d *disk) enter() (leave func()) {
	d.mu.Lock()
	return d.mu.Unlock
}

func (d *disk) parent(path string) (dir map[string]*file, name string) {
	before, name := filepath.Split(path)
	return d.dirs[before[:max(0, len(before)-1)]], name
}

func (d *disk) put(path string, f *file) error {
	dir, name := d.parent(path)
	if dir == nil {
		return fs.ErrNotExist
	}
	dir[name] = f
	return nil
}

func (d *disk) Create(path string) (files.File, error) {
	defer d.enter()()
	f := &file{}
	return f, d.put(path, f)
}

func (d *disk) Read(path string) ([]byte, error) {
	defer d.enter()()
	dir, name := d.parent(path)
	if dir[name] == nil {
		return nil, fs.ErrNotExist
	}
	return bytes.Clone(dir[name].Bytes()), nil
}

func (d *disk) List(path string) ([]string, error) {
	defer d.enter()()
	if d.dirs[path] == nil {
		return nil, fs.ErrNotExist
	}
	return slices.Sorted(maps.Keys(d.dirs[path])), nil
}

func (d *disk) MakeDir(path string) error {
	defer d.enter()()
	if d.dirs[path] == nil {
		d.dirs[path] = map[string]*file{}
		_ = d.put(path, nil) // the top one has no parent
	}
	return nil
}

func (d *disk) Rename(from, to string) error {
	defer d.enter()()
	dir, name := d.parent(from)
	f, ok := dir[name]
	if !ok {
		return fs.ErrNotExist
	}
	if f == nil {
		d.dirs[to] = d.dirs[from]
		delete(d.dirs, from)
	}
	delete(dir, name)
	return d.put(to, f)
}

func (d *disk) Remove(path string) error {
	defer d.enter()()
	dir, name := d.parent(path)
	delete(dir, name)
	return nil
}

func (d *disk) SyncDir(string) error { return nil }

func (d *disk) Lock(path string) (io.Closer, error) { return d.lock(path) }

func (d *disk) LockDir(path string) (files.DirLock, error) {
	return d.lock(filepath.Join(path, "lock"))
}

func (d *disk) lock(path string) (files.DirLock, error) {
	defer d.enter()()
	dir, name := d.parent(path)
	switch {
	case dir == nil:
		return nil, fs.ErrNotExist
	case d.locks[path]:
		return nil, files.ErrLocked
	case dir[name] == nil:
		dir[name] = &file{}
	}
	d.locks[path] = true
	return lock(sync.OnceFunc(func() {
		defer d.enter()()
		delete(d.locks, path)
	})), nil
}

type lock func()

func (l lock) Check() error { return nil }

func (l lock) Close() error {
	l()
	return nil
}
