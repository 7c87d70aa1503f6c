//go:build unix

package storage

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func accept(string) error { return nil }

// restoreInPlace restores as if the directory were a mount point.
func restoreInPlace(backup []byte, path string, replace bool) (before string, err error) {
	return restoring{path: path, replace: replace, backup: bytes.NewReader(backup), opt: verifyOptions(), check: accept}.inPlace()
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want an error with %q", err, words)
	}
}

func TestRestoreInPlace(t *testing.T) {
	b := newBed(t)
	b.put(kind, 1, "backed up")
	backup := b.backup()
	b.put(kind, 1, "later")
	if _, err := restoreInPlace(backup, b.path, true); !errors.Is(err, ErrLocked) {
		t.Errorf("while the server runs: %v", err)
	}
	b.close()
	own := filepath.Join(b.path, "backups", "monday")
	makeFiles(t, own)
	_, err := restoreInPlace(backup, b.path, false)
	wantError(t, err, "--replace")
	before, err := restoreInPlace(backup, b.path, true)
	if err != nil || !exists(own) {
		t.Fatalf("the server's own backup is there: %v, %v", exists(own), err)
	}
	b.open()
	if got := b.object(kind, 1); got != "backed up" || RestoredInside(b.path) != "" {
		t.Errorf("the server has %q, and a restore inside at %q", got, RestoredInside(b.path))
	}
	b.close()
	b.path = before
	b.open()
	if got := b.object(kind, 1); got != "later" {
		t.Errorf("the kept directory has %q", got)
	}
}

func TestRestoreInPlaceLeavesOtherDisksAlone(t *testing.T) {
	disk := t.TempDir()
	makeFiles(t, filepath.Join(disk, "photos", "1.jpg"))
	_, err := restoreInPlace(newBed(t).backup(), disk, true)
	wantError(t, err, "no muster data directory")
	if entries, _ := os.ReadDir(disk); len(entries) != 1 {
		t.Errorf("the disk has %v now", entries)
	}
}

// The manual of 1.1.0 restored a volume into its folder "restored".
func TestVolumeWithTwoDirectories(t *testing.T) {
	b := newBed(t)
	backup, inner := b.backup(), filepath.Join(b.path, "restored")
	b.close()
	if _, err := Restore(bytes.NewReader(backup), inner, false, verifyOptions(), accept); err != nil {
		t.Fatal(err)
	}
	if got := RestoredInside(b.path); got != inner {
		t.Errorf("the restore is found at %q, want %q", got, inner)
	}
	served, err := OpenDir(inner)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := restoreInPlace(backup, b.path, true); !errors.Is(err, ErrLocked) {
		t.Errorf("while the inner directory is served: %v", err)
	}
	served.Close()
	if _, err := restoreInPlace(backup, b.path, true); err != nil || RestoredInside(b.path) != "" {
		t.Fatalf("a restore inside is left at %q: %v", RestoredInside(b.path), err)
	}
	_, err = OpenDir(inner)
	wantError(t, err, "name "+b.path+" with --data")
}

func TestNoNewServerWhereARestoreMovedOneAway(t *testing.T) {
	b := newBed(t)
	backup, inner := b.backup(), filepath.Join(b.path, "restored")
	b.close()
	for _, path := range []string{inner, b.path} {
		if _, err := Restore(bytes.NewReader(backup), path, true, verifyOptions(), accept); err != nil {
			t.Fatal(err)
		}
	}
	_, err := OpenDir(inner)
	wantError(t, err, "name "+b.path+" with --data")
}

func TestCheckedBackupIsNoRestoreInside(t *testing.T) {
	b := newBed(t)
	inner := filepath.Join(b.path, "test")
	if _, err := Restore(bytes.NewReader(b.backup()), inner, false, verifyOptions(), accept); err != nil {
		t.Fatal(err)
	}
	if got := RestoredInside(b.path); got != "" {
		t.Errorf("%s counts before a server has run in it", got)
	}
	makeFiles(t, filepath.Join(inner, "local.token"))
	if got := RestoredInside(b.path); got != inner {
		t.Errorf("after a start: got %q, want %q", got, inner)
	}
}

func TestEmptyVolumeWithRestoredFolder(t *testing.T) {
	volume := t.TempDir()
	inner := filepath.Join(volume, "restored")
	if _, err := Restore(bytes.NewReader(newBed(t).backup()), inner, false, verifyOptions(), accept); err != nil {
		t.Fatal(err)
	}
	_, err := OpenDir(volume)
	wantError(t, err, "a backup was restored into "+inner)
}
