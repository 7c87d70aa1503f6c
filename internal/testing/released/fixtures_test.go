package released

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/internal/testing/testclock"
)

// release is a line of testdata/releases.txt. Its version is also the name of its folder.
type release struct{ version, commit string }

var releasesFile = filepath.Join("testdata", "releases.txt")

// releases are all recorded ones, the oldest first.
func releases(t *testing.T) (list []release) {
	t.Helper()
	for line := range strings.Lines(string(read(t, releasesFile))) {
		version, commit, _ := strings.Cut(strings.TrimSpace(line), " ")
		list = append(list, release{version, commit})
	}
	return list
}

func lastRelease(t *testing.T) release {
	t.Helper()
	all := releases(t)
	return all[len(all)-1]
}

func (r release) file(name ...string) string {
	return filepath.Join("testdata", r.version, filepath.Join(name...))
}

func (r release) has(name string) bool {
	_, err := os.Stat(r.file(name))
	return err == nil
}

// accepted are the lines that list what was changed on purpose after the release.
func (r release) accepted(t *testing.T) []string {
	t.Helper()
	if !r.has("accepted") {
		return nil
	}
	return strings.Split(string(read(t, r.file("accepted"))), "\n")
}

// withEach runs a subtest for each release that has a fixture. The last release has all fixtures.
func withEach(t *testing.T, fixture string, test func(*testing.T, release)) {
	t.Helper()
	for _, r := range releases(t) {
		if r.has(fixture) || r == lastRelease(t) {
			t.Run(r.version, func(t *testing.T) { test(t, r) })
		}
	}
}

// Files that an archive has beside the directories of the programs.
const (
	timeFile    = "recorded"
	answersFile = "answers.json"
)

// pack writes a directory into an archive, with the current time. No program may be running on the directory.
func pack(t *testing.T, dir, archive string) {
	t.Helper()
	write(t, filepath.Join(dir, timeFile), []byte(time.Now().UTC().Add(time.Second).Format(time.RFC3339)))
	tar(t, "-czf", archive, "--sparse", "--owner=0", "--group=0", "--numeric-owner", "-C", dir, ".")
}

// unpack extracts an archive into a new directory, and sets the clock to the time of its recording.
func unpack(t *testing.T, archive string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tar(t, "-xzf", archive, "-C", dir)
	setClock(t, string(read(t, filepath.Join(dir, timeFile))), 0)
	return dir
}

func tar(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("tar %v: %v\n%s", args, err, out)
	}
}

var activatedLine = regexp.MustCompile(`(?m)^Activated: (\S+)`)

// setClockToBackups sets the clock to a time shortly after the release's backups were recorded.
func (r release) setClockToBackups(t *testing.T) {
	t.Helper()
	const recordingLasts = 10 * time.Minute // at most, from the license's activation on
	setClock(t, string(activatedLine.FindSubmatch(read(t, r.file("license.lic")))[1]), recordingLasts)
}

// setClock sets the clock of the programs from [shifted] and [lastPrograms] for the rest of the test.
// Recorded data ages: forecasts appear, and licenses end.
func setClock(t *testing.T, moment string, later time.Duration) {
	t.Helper()
	parsed, err := time.Parse(time.RFC3339, moment)
	check(t, err)
	shift, err := testclock.ShiftTo(parsed.Add(later))
	check(t, err)
	t.Setenv(testclock.Variable, fmt.Sprint(shift))
}
