package released

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"muster/internal/testing/proof"
	"muster/internal/testing/testclock"
)

var (
	record = flag.String("record", "", "make the folder of this release")
	commit = flag.String("today", "", "a commit whose programs take the place of this tree's: to record it, or to see a test fail")
)

// buildsDir has the programs that the tests build.
var buildsDir string

// todaysTree has the sources of today's programs.
var todaysTree = filepath.Join("..", "..", "..")

func TestMain(m *testing.M) {
	flag.Parse()
	var err error
	if buildsDir, err = os.MkdirTemp("", "muster-released-"); err != nil {
		panic(err)
	}
	if *commit != "" {
		todaysTree = filepath.Join(buildsDir, "sources")
		if err := export(*commit, todaysTree); err != nil {
			panic(err)
		}
	}
	code := proof.SlowMain(m)
	os.RemoveAll(buildsDir)
	os.Exit(code)
}

// export writes the sources of a commit into a directory.
func export(commit, tree string) error {
	const script = `mkdir -p "$0" && git -C "$(git rev-parse --show-toplevel)" archive "$1" | tar -x -C "$0" && test -f "$0/go.mod"`
	if out, err := exec.Command("sh", "-c", script, tree, commit).CombinedOutput(); err != nil {
		return fmt.Errorf("git has no commit %s here: %w: %s", commit, err, out)
	}
	return nil
}

var building sync.Mutex

// buildOnce returns a folder of programs. The first test that needs the folder builds them.
func buildOnce(t *testing.T, folder string, build func(programs)) programs {
	t.Helper()
	building.Lock()
	defer building.Unlock()
	p := programs{filepath.Join(buildsDir, folder)}
	if _, err := os.Stat(p.path("muster")); err != nil {
		check(t, os.MkdirAll(p.dir, 0o755))
		build(p)
	}
	return p
}

var commands = []string{"./cmd/muster", "./cmd/muster-vendor"}

// todays are the programs of this tree.
func todays(t *testing.T) programs {
	t.Helper()
	return buildOnce(t, "today", func(p programs) { p.build(t, todaysTree, commands...) })
}

// shifted are today's programs and the applications of testdata/recorder, with a clock that [setClock] sets.
func shifted(t *testing.T) programs {
	t.Helper()
	return buildOnce(t, "shifted", func(p programs) {
		p.build(t, ".", p.clockFlag(t), "./testdata/recorder/app", "./testdata/recorder/start")
		p.build(t, todaysTree, slices.Concat([]string{p.clockFlag(t)}, commands)...)
	})
}

// lastPrograms are those of the last release, the only earlier commit that the tests build. [setClock] sets their
// clock too.
func lastPrograms(t *testing.T) programs {
	t.Helper()
	return buildOnce(t, "last", func(p programs) {
		tree := t.TempDir()
		if err := export(lastRelease(t).commit, tree); err != nil {
			t.Skip(err)
		}
		p.buildWithRecorder(t, tree, p.clockFlag(t))
	})
}

// buildWithRecorder builds the programs of an exported tree, and the applications of testdata/recorder with its SDK.
func (p programs) buildWithRecorder(t *testing.T, tree string, flags ...string) {
	t.Helper()
	check(t, os.CopyFS(filepath.Join(tree, "recorder"), os.DirFS(filepath.Join("testdata", "recorder"))))
	p.build(t, tree, slices.Concat(flags, []string{"-trimpath", proof.Unoptimized, "./recorder/..."}, commands)...)
}

func (p programs) clockFlag(t *testing.T) string {
	t.Helper()
	overlay, err := testclock.BuildFlag(p.dir)
	check(t, err)
	return overlay
}

// build runs "go build" in a source tree.
func (p programs) build(t *testing.T, tree string, args ...string) {
	t.Helper()
	build := exec.Command("go", append([]string{"build", "-o", p.dir + string(filepath.Separator)}, args...)...)
	build.Dir, build.Env = tree, proof.BuildEnv()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build %v: %v\n%s", args, err, out)
	}
}
