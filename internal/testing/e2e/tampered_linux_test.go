package e2e

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/cmd/muster/program"
	"muster/internal/testing/proof"
	"muster/internal/testing/tamper"
)

// Each file of a running server is deleted, moved and replaced, one at a time. No second server starts on the
// directory. Everything that was acknowledged is there at the next start, once, or an error names the cause.
func TestTamperedFiles(t *testing.T) {
	proof.Long(t)
	for how, harm := range tamper.Ways {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			w := tamperedWorld(t)
			done := map[string]bool{}
			for next := w.nextFile(done); next != ""; next = w.nextFile(done) {
				done[kindOf(next)] = true
				if err := harm(filepath.Join(w.server.DataDir(), next)); err != nil && !errors.Is(err, fs.ErrNotExist) { // a checkpoint may have removed it
					t.Fatal(err)
				}
				outcome := "whole"
				if !w.outlives(len(done)%2 == 0) {
					outcome, w = "an error: "+strings.TrimSpace(w.says()), tamperedWorld(t)
				}
				t.Logf("%s %s: %s", next, how, outcome)
				if t.Failed() {
					return
				}
			}
		})
	}
}

func tamperedWorld(t *testing.T) *failingWorld {
	w := &failingWorld{t: t, o: crashServer(t, t.TempDir())}
	w.o.Stderr, w.o.Binary = &w.stderr, builtWith(t, "manycheckpoints")
	w.begin()
	return w
}

// kindOf is a file's path without the numbers in it, which change all the time.
func kindOf(path string) string {
	return regexp.MustCompile("[0-9a-f]*[0-9][0-9a-f]*").ReplaceAllString(path, "N")
}

// nextFile is a file of the data directory that was not tampered with yet.
func (w *failingWorld) nextFile(done map[string]bool) (name string) {
	err := fs.WalkDir(os.DirFS(w.server.DataDir()), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && !done[kindOf(path)] && e.Name() != tamper.Moved {
			name = path
			return fs.SkipAll
		}
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return name
}

// outlives goes on after a file was tampered with. False: the server, or the next one, has ended with an error.
func (w *failingWorld) outlives(killed bool) bool {
	_ = w.load() // an error: the server has ended
	if _, err := w.server.Counts(w.t.Context()); err == nil {
		w.mustRefuseSecond()
	} else if <-w.server.Ended(); !strings.Contains(w.says(), "moved or replaced") {
		w.t.Errorf("the server has ended, and does not say why: %s", w.says())
	}
	if killed {
		w.server.Kill()
		<-w.server.Ended()
	} else {
		w.stop()
	}
	w.says()
	if err := w.server.Restart(w.o); err != nil {
		if w.says() == "" {
			w.t.Errorf("the server does not start, and says nothing: %v", err)
		}
		return false
	}
	w.mustBeWhole()
	return true
}

// mustRefuseSecond starts a second server on the directory.
func (w *failingWorld) mustRefuseSecond() {
	second := exec.Command(w.o.Binary, "serve", "--data", w.server.DataDir(), "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0")
	timeout := time.AfterFunc(time.Minute, func() { _ = second.Process.Kill() })
	defer timeout.Stop()
	said, err := second.CombinedOutput()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != program.ExitLocked {
		w.t.Errorf("a second server on the directory: %v\n%s", err, said)
	}
}

// The journal of a server without work is deleted, and the server is killed after it could see that.
func TestDeletedJournalWithoutWork(t *testing.T) {
	proof.Long(t)
	w := &failingWorld{t: t, o: crashServer(t, t.TempDir())}
	w.o.Stderr = &w.stderr
	w.begin()
	segments, err := filepath.Glob(filepath.Join(w.server.DataDir(), "journal", "*.log"))
	if err != nil || len(segments) == 0 {
		t.Fatal(segments, err)
	}
	newest := segments[len(segments)-1]
	if err := os.Remove(newest); err != nil {
		t.Fatal(err)
	}
	back, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	proof.Eventually(back, func() bool { _, err := os.Stat(newest); return err == nil }) // what follows shows if not
	w.server.Kill()
	<-w.server.Ended()
	if err := w.server.Restart(w.o); err != nil {
		t.Fatalf("%v: %s", err, w.says())
	}
	w.mustBeWhole()
}
