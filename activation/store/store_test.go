package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"muster/internal/chain"
)

type customer struct {
	Organization string   `json:"organization"`
	Name         string   `json:"name"`
	Contacts     []string `json:"contacts"`
}

var customers = Kind[customer]{"customers"}

func open(t *testing.T, dir string) *Store {
	t.Helper()
	s, _, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func write(t *testing.T, s *Store, change func(*Tx) error) {
	t.Helper()
	if err := s.Write(t.Context(), change); err != nil {
		t.Fatal(err)
	}
}

func add(t *testing.T, s *Store, c customer) {
	t.Helper()
	write(t, s, func(tx *Tx) error {
		if _, err := customers.Add(tx, &c); err != nil {
			return err
		}
		return Audit.Record(tx, chain.Entry{Who: "test", What: "customer.create", Target: c.Organization}, nil, c)
	})
}

// Objects are found by generated columns and by words, also after they changed.
func TestKind(t *testing.T) {
	s := open(t, t.TempDir())
	add(t, s, customer{"200001", "Acme Röntgen GmbH", []string{"ann@acme.example"}})
	add(t, s, customer{"200002", "Beta Ltd", nil})
	write(t, s, func(tx *Tx) error {
		row, found, err := customers.One(tx, "organization = ?", "200002")
		if err != nil || !found {
			t.Fatal(found, err)
		}
		row.V.Name = "Gamma Ltd"
		return customers.Put(tx, &row)
	})
	found := func(words string) string {
		var names []string
		err := s.Read(t.Context(), func(tx *Tx) error {
			list, err := customers.All(tx, "id IN (SELECT rowid FROM customer_search WHERE customer_search MATCH ?) ORDER BY id", words)
			for _, row := range list {
				names = append(names, row.V.Name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(names, ", ")
	}
	for words, want := range map[string]string{"ac*": "Acme Röntgen GmbH", "rontgen": "Acme Röntgen GmbH", "2000*": "Acme Röntgen GmbH, Gamma Ltd", "beta": "", "gamma": "Gamma Ltd", "ann": "Acme Röntgen GmbH"} {
		if got := found(words); got != want {
			t.Errorf("%s finds %q, want %q", words, got, want)
		}
	}
}

// A change that fails leaves nothing, and Done waits for a commit.
func TestWrite(t *testing.T) {
	s := open(t, t.TempDir())
	done := false
	err := s.Write(t.Context(), func(tx *Tx) error {
		tx.Done = append(tx.Done, func() { done = true })
		if _, err := customers.Add(tx, &customer{Organization: "1"}); err != nil {
			return err
		}
		return os.ErrInvalid
	})
	if !errors.Is(err, os.ErrInvalid) || done {
		t.Error(err, done)
	}
	_ = s.Read(t.Context(), func(tx *Tx) error {
		if n, _, err := Value[int](tx, "SELECT count(*) FROM customers"); n != 0 || err != nil {
			t.Errorf("%d customers, %v", n, err)
		}
		return nil
	})
}

// Changes at the same time share commits, and each stands or falls by itself.
func TestTogether(t *testing.T) {
	s := open(t, t.TempDir())
	const n = 200
	var done atomic.Int32
	var flight sync.WaitGroup
	for i := range n {
		flight.Go(func() {
			defer func() {
				if (recover() != nil) != (i%10 == 1) {
					t.Errorf("change %d panics, or does not", i)
				}
			}()
			err := s.Write(t.Context(), func(tx *Tx) error {
				tx.Done = append(tx.Done, func() { done.Add(1) })
				if _, err := customers.Add(tx, &customer{Organization: fmt.Sprint(i)}); err != nil {
					return err
				}
				switch i % 10 {
				case 0:
					return os.ErrInvalid
				case 1:
					panic("a fault of the program")
				}
				return nil
			})
			if (err != nil) != (i%10 == 0) {
				t.Errorf("change %d: %v", i, err)
			}
		})
	}
	flight.Wait()
	_ = s.Read(t.Context(), func(tx *Tx) error {
		if kept, _, err := Value[int32](tx, "SELECT count(*) FROM customers"); kept != n*8/10 || done.Load() != kept || err != nil {
			t.Errorf("%d customers, %d done, %v", kept, done.Load(), err)
		}
		return nil
	})
}

func TestOneProcess(t *testing.T) {
	dir := t.TempDir()
	open(t, dir)
	if _, _, err := Open(dir); !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "stop it first") {
		t.Errorf("a second process: %v", err)
	}
}

// A backup is taken while the server writes, holds no secret that opens anything, and is
// put back when nothing is wrong with it.
func TestBackup(t *testing.T) {
	dir, to := t.TempDir(), filepath.Join(t.TempDir(), "backup.db")
	s := open(t, dir)
	sealed := s.Seal([]byte("a code"))
	for i := range 100 {
		add(t, s, customer{Organization: fmt.Sprint(i)})
	}
	if err := Backup(t.Context(), dir, to); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(to); err != nil || info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
		t.Errorf("%v, %v", info, err)
	}
	if err := Backup(t.Context(), dir, to); err == nil || !strings.Contains(err.Error(), "exists already") {
		t.Errorf("over a file: %v", err)
	}
	restored := t.TempDir()
	if _, err := Restore(t.Context(), to, restored, Restoring{Check: nothing, Change: nothing}); err != nil {
		t.Fatal(err)
	}
	again := open(t, restored)
	if _, err := again.Open(sealed); !errors.Is(err, ErrSealed) {
		t.Errorf("a code opens elsewhere: %v", err)
	}
	if opened, err := s.Open(sealed); err != nil || string(opened) != "a code" {
		t.Errorf("%q, %v", opened, err)
	}
	// The server writes it again. Windows removes no open file.
	if err := os.Remove(filepath.Join(restored, File)); err != nil && runtime.GOOS != "windows" {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), to, restored, Restoring{Check: nothing, Change: nothing}); !errors.Is(err, ErrLocked) {
		t.Errorf("over a directory in use: %v", err)
	}
	if err := again.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), to, restored, Restoring{Check: nothing, Change: nothing}); err == nil || !strings.Contains(err.Error(), "there is a database already") {
		t.Errorf("over a database: %v", err)
	}
	left := filepath.Join(t.TempDir(), File+"-wal") // of a database that was deleted alone
	if err := os.WriteFile(left, []byte("changes"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), to, filepath.Dir(left), Restoring{Check: nothing, Change: nothing}); err == nil || !strings.Contains(err.Error(), "part of one: "+left+";") {
		t.Errorf("over a log that is left: %v", err)
	}
	broken := func(tx *Tx) error { return tx.Run("DELETE FROM audit WHERE number = 5") }
	elsewhere := t.TempDir()
	if _, err := Restore(t.Context(), to, elsewhere, Restoring{Check: nothing, Change: broken}); err == nil || !strings.Contains(err.Error(), "audit") {
		t.Errorf("a restore that breaks the audit log: %v", err)
	}
	if _, err := Restore(t.Context(), to, elsewhere, Restoring{Check: nothing, Change: nothing}); err != nil {
		t.Errorf("after a restore that failed: %v", err)
	}
}

// What was altered in a backup is found.
func TestCheck(t *testing.T) {
	dir, to := t.TempDir(), filepath.Join(t.TempDir(), "backup.db")
	s := open(t, dir)
	for i := range 10 {
		add(t, s, customer{Organization: fmt.Sprint(i), Name: "Acme"})
	}
	if err := Backup(t.Context(), dir, to); err != nil {
		t.Fatal(err)
	}
	for name, statement := range map[string]string{
		"audit": `UPDATE audit SET line = replace(line, 'Acme', 'Beta') WHERE number = 4`,
		"after": `DELETE FROM audit WHERE number = 5`,
	} {
		altered := filepath.Join(t.TempDir(), "altered.db")
		data, err := os.ReadFile(to)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(altered, data, 0o600); err != nil {
			t.Fatal(err)
		}
		db, err := connect(altered, "rwc")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := db.Exec(statement); err != nil {
			t.Fatal(err)
		}
		db.Close()
		if err := Check(context.Background(), altered); err == nil || !strings.Contains(err.Error(), "audit") {
			t.Errorf("%s: %v", name, err)
		}
	}
	data, _ := os.ReadFile(to)
	half := filepath.Join(t.TempDir(), "half.db")
	if err := os.WriteFile(half, data[:len(data)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Check(context.Background(), half); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("half of it: %v", err)
	}
	if err := Check(context.Background(), to); err != nil {
		t.Error(err)
	}
}

// A database of a later version is not touched.
func TestNewerFormat(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	if _, err := s.writing.db.Exec("PRAGMA user_version = 1000"); err != nil {
		t.Fatal(err)
	}
	s.Close()
	if _, _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "newer version") {
		t.Errorf("%v", err)
	}
}

func nothing(*Tx) error { return nil }
