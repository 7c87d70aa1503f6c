//go:build unix

package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"muster/internal/testing/proof"
	"muster/internal/testing/tamper"
)

// Each file of an open store is deleted, moved and replaced, one at a time. No second process gets the directory, and
// after a kill or a clean stop all that was written is there.
func TestTamperedFiles(t *testing.T) {
	proof.Slow(t)
	for how, harm := range tamper.Ways {
		for _, name := range []string{File, File + "-wal", File + "-shm", vaultFile, "lock"} {
			t.Run(name+" "+how, func(t *testing.T) {
				dir := t.TempDir()
				s := open(t, dir)
				sealed := s.Seal([]byte("a code"))
				add(t, s, customer{Organization: "before"})
				if err := harm(filepath.Join(dir, name)); err != nil {
					t.Fatal(err)
				}
				if _, _, err := Open(dir); !errors.Is(err, ErrLocked) {
					t.Errorf("a second process: %v", err)
				}
				if name == "lock" && how == "replaced" { // an earlier release may have locked the new one
					if err := s.Write(t.Context(), nothing); err == nil {
						t.Error("the store is written, though another process may use it")
					}
					return
				}
				for n := range 5 {
					add(t, s, customer{Organization: fmt.Sprint(n)})
					mustCount(t, s, 2+n)
				}
				killed := t.TempDir()
				if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
				mustHave(t, killed, 6, sealed)
				if err := os.Remove(filepath.Join(dir, File)); err != nil {
					t.Fatal(err)
				}
				if err := s.Close(); err != nil {
					t.Error(err)
				}
				mustHave(t, dir, 6, sealed)
			})
		}
	}
}

func mustHave(t *testing.T, dir string, customers int, sealed []byte) {
	t.Helper()
	s, _, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	mustCount(t, s, customers)
	if _, closed := s.Open(sealed); err != nil || closed != nil {
		t.Error(err, closed)
	}
	if err := Check(t.Context(), filepath.Join(dir, File)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

func mustCount(t *testing.T, s *Store, customers int) {
	t.Helper()
	err := s.Read(t.Context(), func(tx *Tx) error {
		n, _, err := Value[int](tx, "SELECT count(*) FROM customers")
		if n != customers {
			t.Errorf("%d customers, want %d", n, customers)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// The database can't get its name back for a while. Its connection has all data until then.
func TestNameIsTaken(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	add(t, s, customer{Organization: "before"})
	path := filepath.Join(dir, File)
	if err := errors.Join(os.Remove(path), os.MkdirAll(filepath.Join(path, "something"), 0o700)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := s.Write(t.Context(), nothing); err == nil {
			t.Error("a change is durable, though the database has no file")
		}
		mustCount(t, s, 1)
	}
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
	add(t, s, customer{Organization: "after"})
	mustCount(t, s, 2)
	killed := t.TempDir()
	if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	mustHave(t, killed, 2, s.Seal(nil))
}

// The key comes back, also when it is deleted before the first change.
func TestKeyIsDeletedFirst(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	sealed := s.Seal([]byte("a code"))
	if err := os.Remove(filepath.Join(dir, vaultFile)); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	mustHave(t, dir, 0, sealed)
}
