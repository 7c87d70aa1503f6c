package inplace

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
)

type content map[string]string

var (
	stays = content{"lock": "", "lost+found/x": "", "backups/monday": "backup", "secret": "key"}
	first = content{"A": "1", "MARK": "1", "journal/1.log": "1", "only-first": "1"}
	next  = content{"A": "2", "MARK": "2", "journal/2.log": "2"}
)

func (c content) write(folder string) error {
	files := fstest.MapFS{}
	for name, text := range c {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return os.CopyFS(folder, files)
}

func (c content) in(folder string) content {
	moved := content{}
	for name, text := range c {
		moved[folder+"/"+name] = text
	}
	return moved
}

func join(parts ...content) content {
	all := content{}
	for _, part := range parts {
		maps.Copy(all, part)
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func dirWith(t *testing.T, parts ...content) Dir {
	d := Dir{Path: t.TempDir(), Mark: "MARK", Replaces: func(name string) bool { return name != "secret" }}
	must(t, join(parts...).write(d.Path))
	return d
}

func read(t *testing.T, path string) content {
	c := content{}
	must(t, fs.WalkDir(os.DirFS(path), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(path, name))
		c[name] = string(text)
		return err
	}))
	return c
}

func want(t *testing.T, d Dir, parts ...content) {
	t.Helper()
	if got := read(t, d.Path); !maps.Equal(got, join(parts...)) {
		t.Errorf("got %v, want %v", got, join(parts...))
	}
}

func TestEachRestoreKeepsWhatItReplaces(t *testing.T) {
	d := dirWith(t, stays)
	for _, step := range []struct {
		content
		kept string
	}{{first, ""}, {next, d.at("before-restore/1")}, {first, d.at("before-restore/2")}} {
		if kept, err := d.Restore(step.write); err != nil || kept != step.kept {
			t.Fatalf("kept %q, want %q: %v", kept, step.kept, err)
		}
	}
	want(t, d, stays, first, first.in("before-restore/1"), next.in("before-restore/2"))
}

func TestRefusedRestoreChangesNothing(t *testing.T) {
	d, refusal := dirWith(t, stays, first), errors.New("no backup")
	_, err := d.Restore(func(folder string) error { return errors.Join(next.write(folder), refusal) })
	if !errors.Is(err, refusal) || errors.Is(err, ErrUnfinished) {
		t.Errorf("got %v, want only the refusal", err)
	}
	want(t, d, stays, first)
}

// killAfter runs f until it has made so many renames, and says whether it was killed.
func killAfter(renames int, f func()) (killed bool) {
	defer func() { renameIn = (*os.Root).Rename }()
	renameIn = func(root *os.Root, from, to string) error {
		if killed = renames == 0; killed {
			runtime.Goexit()
		}
		renames--
		return root.Rename(from, to)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f()
	}()
	<-ended
	return killed
}

// The restore is killed before each rename, and so is each start that follows.
func TestKilledAtEachStep(t *testing.T) {
	for renames, killed := 0, true; killed; renames++ {
		d := dirWith(t, stays, first)
		killed = killAfter(renames, func() { _, _ = d.Restore(next.write) })
		if d.Pending() != (killed && renames > 0) {
			t.Errorf("after %d renames, pending is %v", renames, d.Pending())
		}
		for again := true; again; again = killAfter(1, func() { _ = d.Finish() }) {
			visible := read(t, d.Path)
			maps.DeleteFunc(visible, func(name, _ string) bool { return strings.Contains(name, "restor") })
			whole := maps.Equal(visible, join(stays, first)) || maps.Equal(visible, join(stays, next))
			if visible["MARK"] != "" && !whole {
				t.Errorf("after %d renames, an older program would read %v", renames, visible)
			}
		}
		if renames == 0 {
			want(t, d, stays, first)
		} else {
			want(t, d, stays, next, first.in("before-restore/1"))
		}
	}
}

func TestNoLinkLeadsOutside(t *testing.T) {
	d, other := dirWith(t), dirWith(t, first)
	must(t, os.Mkdir(d.at(work), 0o700))
	if err := os.Symlink(other.Path, d.at(arriving)); err != nil {
		t.Skipf("no links here: %v", err)
	}
	if err := d.Finish(); err == nil {
		t.Error("a link to another directory was accepted")
	}
	want(t, other, first)
}
