//go:build unix

package storage

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func makeFiles(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(name), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReceivedJournalStaysOnItsDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	makeFiles(t, "disk/1.log", "disk/lost+found/x", "data/received/journal/7.log", "data/received/complete")
	if err := errors.Join(os.Symlink("../disk", "data/journal"), (&Dir{Path: "data"}).finishReplace()); err != nil {
		t.Fatal(err)
	}
	got, _ := filepath.Glob("*/*")
	if want := []string{"data/journal", "disk/7.log", "disk/lost+found"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if text, err := os.ReadFile("data/journal/7.log"); string(text) != "data/received/journal/7.log" {
		t.Errorf("the journal has %q: %v", text, err)
	}
}

func TestInterruptedRestoreBehindLink(t *testing.T) {
	t.Chdir(t.TempDir())
	makeFiles(t, "disk/data.before-restore/FORMAT")
	if err := os.Symlink("disk/data", "data"); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenDir("data/"); err == nil || !strings.Contains(err.Error(), "restore again") {
		t.Errorf("got %v, want the advice to restore again", err)
	}
}
