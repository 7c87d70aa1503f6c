package released

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/bench"
)

// TestReleases restores the backup of each release, and goes on with its license file, its commands and the usage that
// an application has left. [OPS-5] [FILE-6]
func TestReleases(t *testing.T) {
	withEach(t, "backup.tar.zst", func(t *testing.T, r release) {
		s, _ := openBackup(t, r, shifted(t))
		s.imports(t, r)
		commands := readJSON[[]call](t, r.file("commands.json"))
		holds(t, r.accepted(t), commands, s.runs(t, slices.Clone(commands)))
		s.unsent(t, r)
	})
}

// Today's server answers the messages of a release's devices as that release did.
func TestMessages(t *testing.T) {
	withEach(t, "messages.json", func(t *testing.T, r release) {
		s, _ := openBackup(t, r, shifted(t))
		s.converse(t, readJSON[[]exchange](t, r.file("messages.json")))
	})
}

// imports has the vendor's tools and the server read the license file of the release. [FILE-3]
func (s *server) imports(t *testing.T, r release) {
	t.Helper()
	file, err := filepath.Abs(r.file("license.lic"))
	if err != nil {
		t.Fatal(err)
	}
	s.must(t, s.Dir, "muster-vendor", "verify", file, "--vendor-key", s.VendorKey())
	if said := s.must(t, s.Dir, "muster", "import", file, "--data", s.DataDir()); !strings.Contains(said, "nothing changed") {
		t.Errorf("the license that is there is imported again: %s", said)
	}
}

// unsent sends the usage that the release's application has left on disk: all of it, once.
func (s *server) unsent(t *testing.T, r release) {
	t.Helper()
	spool := filepath.Join(s.Dir, "spool")
	if err := os.CopyFS(spool, os.DirFS(r.file("spool"))); err != nil {
		t.Fatal(err)
	}
	before := s.scans(t)
	for range 2 {
		s.must(t, s.Dir, "app", "send", spool, s.Key, s.VendorKey())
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
	s, _ := openBackup(t, lastRelease(t), shifted(t))
	s.converse(t, readJSON[[]exchange](t, lastRelease(t).file("messages.json"))) // some metrics are there then
	// Those of backups would come only after a minute.
	s.port(t).get(t, "/api/v1/backups")
	now := surfaces(t, s, todaysTree)
	withEach(t, "surface", func(t *testing.T, r release) {
		accepted := r.accepted(t)
		for name, lines := range now {
			was := surfaceLines(t, r, name)
			if api, found := strings.CutSuffix(name, requiredSuffix); found {
				for _, line := range newlyRequired(lines, was, surfaceLines(t, r, api)) {
					t.Errorf("requests of this release may lack %q, which the description of the %s now requires", line, api)
				}
				continue
			}
			for _, line := range was {
				if _, there := slices.BinarySearch(lines, line); !there && !slices.Contains(accepted, line) && !strings.HasPrefix(line, "usage: ") {
					t.Errorf("%q (%s) is gone", line, name)
				}
			}
		}
	})
}

// surfaceLines is a list that a release offers.
func surfaceLines(t *testing.T, r release, name string) []string {
	t.Helper()
	return strings.Split(strings.TrimSuffix(string(read(t, r.file("surface", name))), "\n"), "\n")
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
