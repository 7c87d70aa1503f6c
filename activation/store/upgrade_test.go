package store

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// older makes the database of a directory as version 0.3.0-pre did, in format 2, with a customer in it.
func older(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	names, err := fs.Glob(migrationFiles, "migrations/*.sql")
	if err != nil {
		t.Fatal(err)
	}
	db, err := connect(filepath.Join(dir, File), "rwc")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := (&Upgrade{To: 2}).apply(db, dir, names[:2]); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Exec(`INSERT INTO customers (doc) VALUES ('{"organization": "200001", "name": "Acme"}')`); err != nil {
		t.Fatal(err)
	}
	return dir
}

// formatOf is the format of a database, and how many customers are in it.
func formatOf(t *testing.T, path string) (format, known int) {
	t.Helper()
	db, err := connect(path, "ro")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.QueryRow("SELECT user_version, (SELECT count(*) FROM customers) FROM pragma_user_version").Scan(&format, &known); err != nil {
		t.Fatal(err)
	}
	return format, known
}

// Before the format changes, the database is kept as it was, once.
func TestUpgrade(t *testing.T) {
	dir := older(t)
	cutOff := filepath.Join(dir, "format-2.backup.new") // by a power failure during the first try
	if err := os.WriteFile(cutOff, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir)
	u := s.Upgraded
	if u == nil || u.From != 2 || u.To <= 2 || u.Err != nil {
		t.Fatalf("%+v", u)
	}
	if format, known := formatOf(t, u.Backup); format != 2 || known != 1 {
		t.Errorf("the backup has format %d and %d customers", format, known)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if format, known := formatOf(t, filepath.Join(dir, File)); format != u.To || known != 1 {
		t.Errorf("the database has format %d and %d customers", format, known)
	}
	if again := open(t, dir).Upgraded; again != nil {
		t.Errorf("the second start: %+v", again)
	}
	if fresh := open(t, t.TempDir()).Upgraded; fresh != nil {
		t.Errorf("a new directory: %+v", fresh)
	}
}

// A server starts also where there can be no backup, as on a full disk.
func TestUpgradeWithoutBackup(t *testing.T) {
	dir := older(t)
	if err := os.MkdirAll(filepath.Join(dir, "format-2.backup", "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir)
	if u := s.Upgraded; u == nil || u.Err == nil {
		t.Errorf("%+v", u)
	}
	if format, known := formatOf(t, filepath.Join(dir, File)); format <= 2 || known != 1 {
		t.Errorf("the database has format %d and %d customers", format, known)
	}
}
