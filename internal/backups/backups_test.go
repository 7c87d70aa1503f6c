package backups

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"muster/internal/diskspace"
)

var monday = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

func content(w io.Writer) error {
	_, err := w.Write(make([]byte, 3<<20))
	return err
}

func add(t *testing.T, f *Folder, day int, scheduled bool) File {
	t.Helper()
	file, err := f.Write(t.Context(), monday.AddDate(0, 0, day), scheduled, content)
	if err = errors.Join(err, f.Prune(file, 2, file.Time)); err != nil {
		t.Fatal(err)
	}
	return file
}

func holds(t *testing.T, f *Folder, want ...string) {
	t.Helper()
	var names []string
	entries, err := os.ReadDir(f.Path)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if slices.Sort(want); err != nil || !slices.Equal(names, want) {
		t.Errorf("the folder holds %q, want %q; %v", names, want, err)
	}
}

func TestPruneRemovesOnlyOwnOldBackups(t *testing.T) {
	f := &Folder{Path: t.TempDir(), Server: "AB12"}
	foreign := []string{"notes.partial", "muster-CD34-2020-01-01-000000Z.tar.zst", "2020-01-01-000000Z.tar.zst"}
	for _, name := range foreign {
		if err := os.WriteFile(filepath.Join(f.Path, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	manual := add(t, f, 0, false)
	add(t, f, 1, true)
	second, third := add(t, f, 2, true), add(t, f, 3, true)
	holds(t, f, append(foreign, manual.Name, second.Name, third.Name)...)
	setBack := add(t, f, -100, true)
	holds(t, f, append(foreign, manual.Name, setBack.Name, second.Name, third.Name)...)
	for _, name := range append(foreign, "../"+filepath.Base(f.Path)+"/"+third.Name, "") {
		if _, err := f.Open(name); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("Open(%q): %v", name, err)
		}
	}
}

func TestFailedBackupLeavesNothing(t *testing.T) {
	f := &Folder{Path: filepath.Join(t.TempDir(), "new"), Server: "AB12"}
	older := add(t, f, 0, true)
	f.Measure = func(string) (diskspace.Space, error) { return diskspace.Space{Total: 1 << 30}, nil }
	if _, err := f.Write(t.Context(), older.Time, true, content); !lacksRoom(err) {
		t.Errorf("on a full disk: %v", err)
	}
	f.Measure = nil
	ctx, stop := context.WithCancel(t.Context())
	_, err := f.Write(ctx, monday.Add(time.Hour), true, func(w io.Writer) error {
		err := content(w)
		if list, _ := f.List(); !slices.Equal(list, []File{older}) { // as after a kill at this point
			t.Errorf("half a backup is listed: %v", list)
		}
		stop()
		return errors.Join(err, content(w))
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("at a stop: %v", err)
	}
	holds(t, f, older.Name)
}

func TestNext(t *testing.T) {
	now := monday.In(time.FixedZone("", 3600))
	for _, c := range []struct {
		every string
		last  time.Time
		want  string
	}{
		{Off, time.Time{}, "Mon 00:00"},
		{Daily, time.Time{}, "Mon 13:00"},
		{Daily, now.Add(-9 * time.Hour), "Tue 04:00"},
		{Daily, now.Add(-10 * time.Hour), "Mon 13:00"},
		{Daily, now.AddDate(1, 0, 0), "Mon 13:00"},
		{Weekly, now.AddDate(0, 0, -1), "Sun 04:00"},
		{Weekly, now.AddDate(0, 0, -2), "Mon 13:00"},
	} {
		s := Schedule{Every: c.every}
		if got := s.Next(c.last, now).Format("Mon 15:04"); got != c.want {
			t.Errorf("%s after %s: %s, want %s", c.every, c.last, got, c.want)
		}
	}
}
