package store

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// older makes the database of a directory as version 0.3.0-pre did, in format 2, with a customer in it.
func older(t *testing.T) (dir string) { return inFormat(t, 2) }

// inFormat makes a database in an earlier format, with the customer 200001, and fills it.
func inFormat(t *testing.T, format int, statements ...string) (dir string) {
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
	if err := (&Upgrade{To: format}).apply(db, dir, Vault{}, names[:format], slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	const customer = `INSERT INTO customers (doc) VALUES ('{"organization": "200001", "name": "Acme"}');`
	if _, err := db.Exec(customer + strings.Join(statements, ";")); err != nil {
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
	if u == nil || u.From != 2 || u.To <= 2 {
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

func TestNoUpgradeWithoutBackup(t *testing.T) { // [OPS-9]
	dir := older(t)
	obstacle := filepath.Join(dir, "format-2.backup")
	if err := os.MkdirAll(filepath.Join(obstacle, "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	wantRefusal(t, dir, "the database keeps its format")
	if format, known := formatOf(t, filepath.Join(dir, File)); format != 2 || known != 1 {
		t.Errorf("the database has format %d and %d customers", format, known)
	}
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	if open(t, dir).Upgraded == nil {
		t.Error("the next start has not upgraded")
	}
}

// The charts of the first page include what earlier versions sold.
func TestUpgradeCountsSales(t *testing.T) {
	dir := older(t)
	db, err := connect(filepath.Join(dir, File), "rw")
	if err != nil {
		t.Fatal(err)
	}
	for i, fields := range []string{
		`"state": "active", "revision": 1, "activated": 172800`, `"state": "ended", "revision": 0`,
		`"state": "active", "revision": 0, "trial": "first"`, `"state": "draft", "revision": 0`,
	} {
		const doc = `{"license": "L%d", "codeHash": "%[1]d", "organization": "200001",
			"created": 86400, "expires": 0, %s}`
		if _, err := db.Exec("INSERT INTO entitlements (doc) VALUES (?)", fmt.Sprintf(doc, i, fields)); err != nil {
			t.Fatal(err)
		}
	}
	db.Close()
	var got []string
	err = open(t, dir).Read(t.Context(), func(tx *Tx) (err error) {
		got, err = Values[string](tx, "SELECT concat_ws(' ', day, kind, n) FROM daily_sales ORDER BY day, kind")
		return err
	})
	if want := []string{"1 sold 2", "1 trial 1", "2 activated 1", "2 first use 1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("days, kinds and counts are %q, want %q (%v)", got, want, err)
	}
}

func TestUpgradeLogsItsSteps(t *testing.T) {
	for dir, want := range map[string]bool{older(t): true, t.TempDir(): false} {
		var log strings.Builder
		s, _, err := OpenLogged(dir, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		for _, step := range []string{"backs up the database first", "step=2 steps="} {
			if strings.Contains(log.String(), step) != want {
				t.Errorf("%q is wanted: %v, in the log %q", step, want, &log)
			}
		}
	}
}
