package released

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"muster/internal/testing/testclock"
)

// recordingLasts is more than "make keep" takes, from the license's activation on.
const recordingLasts = 10 * time.Minute

var activatedLine = regexp.MustCompile(`(?m)^Activated: (\S+)`)

// buildShifted is buildIn for programs whose clock [atRecording] sets.
func buildShifted(dir, tree string, packages ...string) error {
	flag, err := testclock.BuildFlag(dir)
	if err != nil {
		return err
	}
	return buildIn(dir, tree, append([]string{flag}, packages...)...)
}

var shiftedPrograms = sync.OnceValues(func() (programs, error) {
	p := programs{filepath.Join(todaysDir, "shifted")}
	if err := os.Mkdir(p.dir, 0o755); err != nil {
		return p, err
	}
	return p, buildShifted(p.dir, todaysTree, "./cmd/muster", "./cmd/muster-vendor")
})

// atRecording returns today's programs, which run for the rest of the test at the time when a release was recorded.
// Recorded data ages: forecasts appear, and licenses end.
func atRecording(t *testing.T, release string) programs {
	t.Helper()
	line := activatedLine.FindSubmatch(read(t, filepath.Join(release, "license.lic")))
	activated, err := time.Parse(time.RFC3339, string(line[1]))
	if err != nil {
		t.Fatal(err)
	}
	p, err := shiftedPrograms()
	if err != nil {
		t.Fatal(err)
	}
	shift, err := testclock.ShiftTo(activated.Add(recordingLasts))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(testclock.Variable, fmt.Sprint(shift))
	return p
}
