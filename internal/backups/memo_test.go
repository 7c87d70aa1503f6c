package backups

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// guarded is a folder with a memo, into which a test writes one backup a day.
type guarded struct {
	Folder
	t   *testing.T
	day time.Time
}

func newGuarded(t *testing.T) *guarded {
	dir := t.TempDir()
	folder := Folder{Path: filepath.Join(dir, "backups"), Server: "AB12", Memo: filepath.Join(dir, "memo")}
	return &guarded{folder, t, time.Date(2026, 1, 1, 4, 0, 0, 0, time.UTC)}
}

func (g *guarded) backUp(want error) {
	g.t.Helper()
	g.day = g.day.AddDate(0, 0, 1)
	if _, err := g.Write(g.t.Context(), g.day, true, func(io.Writer) error { return nil }); !errors.Is(err, want) {
		g.t.Fatalf("the backup gives %v, want %v", err, want)
	}
}

func (g *guarded) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *guarded) remove(pattern string) {
	paths, err := filepath.Glob(filepath.Join(g.Path, pattern))
	g.must(err)
	for _, path := range paths {
		g.must(os.Remove(path))
	}
}

// replace puts an empty folder in the place of this one, and returns where that is now.
func (g *guarded) replace() (away string) {
	away = filepath.Join(g.t.TempDir(), "away")
	g.must(os.Rename(g.Path, away))
	g.must(os.Mkdir(g.Path, 0o700))
	return away
}

// renumber gives the folder another ID, as mounting its disk again may do.
func (g *guarded) renumber() { g.must(os.CopyFS(g.Path, os.DirFS(g.replace()))) }

func TestOneSignOfTheFolderIsEnough(t *testing.T) {
	for sign, removeOthers := range map[string]func(*guarded){
		"mark":    func(g *guarded) { g.remove("muster-*"); g.renumber() },
		"backups": func(g *guarded) { g.remove(".muster-*"); g.renumber() },
		"ID":      func(g *guarded) { g.remove("*") },
	} {
		t.Run(sign, func(t *testing.T) {
			g := newGuarded(t)
			for range 3 {
				g.backUp(nil)
				removeOthers(g)
			}
			g.replace()
			g.backUp(ErrReplaced)
		})
	}
}

func TestEachBackupRenewsTheMark(t *testing.T) {
	g := newGuarded(t)
	g.backUp(nil)
	mark, old := filepath.Join(g.Path, g.readMemo().Mark), time.Unix(1e9, 0)
	g.must(os.Chtimes(mark, old, old))
	g.backUp(nil)
	if info, err := os.Stat(mark); err != nil || info.ModTime().Equal(old) {
		t.Errorf("the mark is %v, %v; want a newer time", info, err)
	}
}

func TestDisksTakeTurns(t *testing.T) {
	g := newGuarded(t)
	g.backUp(nil)
	other := g.replace()
	g.backUp(ErrReplaced)
	g.must(g.Forget())
	for range 4 {
		g.backUp(nil)
		next := other
		other = g.replace()
		g.must(os.CopyFS(g.Path, os.DirFS(next)))
	}
}

func TestDefaultFolderMayBeMovedAway(t *testing.T) {
	g := newGuarded(t)
	g.backUp(nil) // with a memo, as 1.0.0 wrote it for every folder
	g.Default = true
	g.must(os.RemoveAll(g.Path))
	g.backUp(nil)
	g.replace()
	g.backUp(nil)
}
