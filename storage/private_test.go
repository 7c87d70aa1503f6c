//go:build unix

package storage

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// A data directory that others can read is theirs no more once it is opened.
func TestDataDirectoryIsMadePrivate(t *testing.T) {
	b := newBed(t)
	b.close()
	if err := os.Chmod(b.path, 0o755); err != nil {
		t.Fatal(err)
	}
	b.open()
	info, err := os.Stat(b.path)
	if err != nil || info.Mode().Perm() != 0o700 || !b.dir.WasOpen {
		t.Errorf("mode %v, %v; was open: %v", info.Mode(), err, b.dir.WasOpen)
	}
	b.close()
	b.open()
	if b.dir.WasOpen {
		t.Error("it is said to have been open again")
	}
}

// In a directory of another user, as a mounted volume is, each file has to be private;
// where one can't be made so, the directory is refused with what to do.
func TestDataDirectoryOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a directory to another user")
	}
	const other = 65534
	path := filepath.Join(t.TempDir(), "data")
	if err := os.Mkdir(path, 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, 0o777); err != nil {
		t.Fatal(err)
	}
	open := func() error { return as(other, func() error { d, err := OpenDir(path); return closed(d, err) }) }
	for dir := filepath.Dir(path); dir != "/"; dir = filepath.Dir(dir) {
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm()&0o001 == 0 {
			if err := os.Chmod(dir, info.Mode().Perm()|0o011); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := open(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(path, "identity.json"), nil, 0o644); err != nil { // root's
		t.Fatal(err)
	}
	if err := open(); err == nil || !strings.Contains(err.Error(), "chown -R") {
		t.Errorf("a file that others can read: %v", err)
	}
}

func closed(d *Dir, err error) error {
	if err != nil {
		return err
	}
	return d.Close()
}

// as does something as another user.
func as(uid int, do func() error) error {
	if err := syscall.Setreuid(-1, uid); err != nil {
		return err
	}
	defer func() { _ = syscall.Setreuid(-1, 0) }()
	return do()
}
