package released

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/freeport"
)

// releases are the folders of testdata.
func releases(t *testing.T) (list []string) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join("testdata", "[0-9]*"))
	if err != nil || len(found) < 2 {
		t.Fatalf("%d releases in testdata, %v", len(found), err)
	}
	return found
}

// TestReleases restores the data of each release and has its devices, programs and scripts
// go on with today's server. [OPS-5] [FILE-6]
func TestReleases(t *testing.T) {
	if *record != "" {
		makeRelease(t, *record)
	}
	for _, release := range releases(t) {
		t.Run(filepath.Base(release), func(t *testing.T) {
			s := restored(t, release, "backup.tar.zst")
			s.imports(t, release)
			calls := readJSON[[]call](t, filepath.Join(release, "calls.json"))
			accepted := acceptedOf(t, release)
			holds(t, accepted, calls, s.port(t).ask(t, slices.Clone(calls)))
			commands := readJSON[[]call](t, filepath.Join(release, "commands.json"))
			holds(t, accepted, commands, s.runs(t, slices.Clone(commands)))
			s.converse(t, readJSON[[]exchange](t, filepath.Join(release, "messages.json")))
			s.unsent(t, release)
		})
	}
}

// acceptedOf are the lines of what changed on purpose; a # begins a comment.
func acceptedOf(t *testing.T, release string) []string {
	t.Helper()
	return strings.Split(string(read(t, filepath.Join(release, "surface", "accepted"))), "\n")
}

// TestClusters restores a node of a cluster of each release that has them. [OPS-5] [HA-7]
func TestClusters(t *testing.T) {
	for _, release := range releases(t) {
		if _, err := os.Stat(filepath.Join(release, "cluster.tar.zst")); errors.Is(err, os.ErrNotExist) {
			continue
		}
		t.Run(filepath.Base(release), func(t *testing.T) {
			s := restored(t, release, "cluster.tar.zst")
			calls := readJSON[[]call](t, filepath.Join(release, "cluster-calls.json"))
			holds(t, acceptedOf(t, release), calls, s.port(t).ask(t, slices.Clone(calls)))
		})
	}
}

// restored starts today's server on a backup of a release, with the settings and the time of then.
func restored(t *testing.T, release, file string) *server {
	t.Helper()
	p, dir := atRecording(t, release), t.TempDir()
	started := &bench.Server{Dir: dir}
	write(t, started.VendorKey(), read(t, filepath.Join(release, "vendor.pub")))
	backup, err := filepath.Abs(filepath.Join(release, file))
	if err != nil {
		t.Fatal(err)
	}
	p.must(t, dir, "muster", "restore", backup, "--data", started.DataDir(), "--vendor-key", started.VendorKey(), "--yes")
	if strings.HasPrefix(file, "cluster") {
		at := freeport.Must(t)
		p.must(t, dir, "muster", "cluster", "recover", "--name", "a", "--address", at, "--listen", at, "--data", started.DataDir())
	}
	settings := readJSON[[]string](t, filepath.Join(release, "settings.json"))
	if err := started.Restart(bench.ServerOptions{Binary: p.path("muster"), CPU: -1, Stderr: os.Stderr, Args: settings}); err != nil {
		t.Fatalf("with the settings %v: %v", settings, err)
	}
	t.Cleanup(started.Kill)
	s := &server{started, p, "200001-100001"}
	for end := time.Now().Add(time.Minute); ; { // a node of a cluster has to be elected first
		key, code := p.run(t, dir, "muster", "key", s.project, "--data", s.DataDir())
		if s.Key = strings.TrimSpace(string(key)); code == 0 {
			return s
		}
		if time.Now().After(end) {
			t.Fatalf("muster key: %s", key)
		}
	}
}

// imports has the vendor's tools and the server read the license file of the release. [FILE-3]
func (s *server) imports(t *testing.T, release string) {
	t.Helper()
	file, err := filepath.Abs(filepath.Join(release, "license.lic"))
	if err != nil {
		t.Fatal(err)
	}
	s.must(t, s.Dir, "muster-vendor", "verify", file, "--vendor-key", s.VendorKey())
	if said := s.must(t, s.Dir, "muster", "import", file, "--data", s.DataDir()); !strings.Contains(said, "nothing changed") {
		t.Errorf("the license that is there is imported again: %s", said)
	}
}

// unsent has the release's application send what it had left on disk: all of it, once.
func (s *server) unsent(t *testing.T, release string) {
	t.Helper()
	if err := buildShifted(s.Dir, ".", "./"+filepath.ToSlash(filepath.Join(release, "program"))); err != nil {
		t.Fatalf("a program for the Go packages of the release does not build: %v", err)
	}
	spool := filepath.Join(s.Dir, "spool")
	if err := os.CopyFS(spool, os.DirFS(filepath.Join(release, "spool"))); err != nil {
		t.Fatal(err)
	}
	before := s.scans(t)
	for range 2 {
		programs{s.Dir}.must(t, s.Dir, "program", "send", spool, s.Key, s.VendorKey())
	}
	if sent := s.scans(t) - before; sent != 3 {
		t.Errorf("%d scans were sent of 3 that the application had on disk", sent)
	}
}

func (s *server) scans(t *testing.T) uint64 {
	t.Helper()
	items, err := s.Counts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return items[slices.IndexFunc(items, func(i bench.Counted) bool { return i.Name == "100001/scan" })].Usage.Uses
}

// TestSurface holds the names of everything that a release offers against today's: commands,
// flags, API, metrics and SDKs. What is gone on purpose stands in the file accepted.
func TestSurface(t *testing.T) {
	s := restored(t, releases(t)[0], "backup.tar.zst")
	s.converse(t, readJSON[[]exchange](t, filepath.Join(releases(t)[0], "messages.json"))) // some metrics are there then
	// Those of backups would come only after a minute.
	s.port(t).get(t, "/api/v1/backups")
	now := surfaces(t, s, filepath.Join("..", "..", ".."))
	for _, release := range releases(t) {
		accepted := acceptedOf(t, release)
		for name, lines := range now {
			was := surfaceLines(t, release, name)
			if was == nil {
				continue // the release had none yet
			}
			if api, found := strings.CutSuffix(name, requiredSuffix); found {
				for _, line := range newlyRequired(lines, was, surfaceLines(t, release, api)) {
					t.Errorf("requests that were written for %s may lack %q, which the description of the %s now requires", filepath.Base(release), line, api)
				}
				continue
			}
			for _, line := range was {
				if _, there := slices.BinarySearch(lines, line); !there && !slices.Contains(accepted, line) && !strings.HasPrefix(line, "usage: ") {
					t.Errorf("%s had %q (%s), and it is gone", filepath.Base(release), line, name)
				}
			}
		}
	}
}

// surfaceLines is a list that a release offers, nil if it had none.
func surfaceLines(t *testing.T, release, name string) []string {
	t.Helper()
	path := filepath.Join(release, "surface", name)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(read(t, path)), "\n"), "\n")
}

// newlyRequired are the inputs that an API requires and a release did not, in requests that the release offered. An
// object that it did not have may require fields: its clients never send that object.
func newlyRequired(now, was, offered []string) (list []string) {
	for _, line := range now {
		within := line[:strings.LastIndexByte(line, ' ')]
		sent := slices.ContainsFunc(offered, func(o string) bool { return o == within || strings.HasPrefix(o, within+" ") })
		if sent && !slices.Contains(was, line) {
			list = append(list, line)
		}
	}
	return list
}
