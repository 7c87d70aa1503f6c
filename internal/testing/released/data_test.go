package released

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

// serverData is a form in which releases stored the data of a license server.
type serverData struct {
	fixture string
	// open starts a server on the fixture, and returns the answers that were recorded with it.
	open func(*testing.T, release, programs) (*server, []call)
}

var serverDataForms = []serverData{
	{"backup.tar.zst", openBackup},
	{"cluster.tar.zst", openClusterBackup},
	{"directory.tar.gz", openDirectory},
	{"node.tar.gz", openNodeDirectory},
}

// itemPaths show the details of some items that recordDirectories has used.
var itemPaths = []string{
	"/api/v1/device-use?period=term&item=30002/scan", "/api/v1/device-use?period=term&item=31000/page",
	"/api/v1/statistics?item=30002/scan", "/api/v1/statistics?item=30003/device-yearly&measure=devices",
	"/api/v1/items/30003/scan/disputed", "/api/v1/items/30003/device-yearly/seats",
}

// Today's server gives the recorded answers for the backups and data directories of each release. [OPS-5] [HA-7]
func TestServerData(t *testing.T) {
	for _, form := range serverDataForms {
		t.Run(form.fixture, func(t *testing.T) {
			withEach(t, form.fixture, func(t *testing.T, r release) {
				s, recorded := form.open(t, r, shifted(t))
				s.port(t).stillAnswers(t, r, recorded)
			})
		})
	}
}

// A directory of the last release may have begun with any earlier one. Today's server shows the same numbers for it.
// [OPS-5] [STAT-6]
func TestServerDataAfterLastRelease(t *testing.T) {
	proof.Long(t)
	for _, form := range serverDataForms {
		t.Run(form.fixture, func(t *testing.T) {
			withEach(t, form.fixture, func(t *testing.T, r release) {
				s, _ := form.open(t, r, lastPrograms(t))
				shown := s.port(t).numbers(t, itemPaths...)
				check(t, s.Stop(time.Minute))
				s.start(t, shifted(t))
				s.port(t).stillAnswers(t, lastRelease(t), shown)
			})
		})
	}
}

// The settings that 1.3.0 shipped still start the server, and new projects get a password. [PRJ-8]
func TestUpgradedServerProtectsNewProjects(t *testing.T) {
	withEach(t, "directory.tar.gz", func(t *testing.T, r release) {
		settings := filepath.Join(t.TempDir(), "muster.yaml")
		if err := os.WriteFile(settings, []byte("project-passwords: auto\nmetrics-token: true\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		s := serverOn(unpack(t, r.file("directory.tar.gz")))
		s.start(t, shifted(t), "--config", settings)
		var made struct{ PasswordSet bool }
		s.port(t).asMachine(t).must(t, "POST", "projects", `{"organizationId": "200001", "name": "New"}`, &made)
		if !made.PasswordSet {
			t.Error("a new project has no password")
		}
	})
}

func openBackup(t *testing.T, r release, p programs) (*server, []call) {
	t.Helper()
	s := restore(t, r, p, "backup.tar.zst")
	s.start(t, p, readJSON[[]string](t, r.file("settings.json"))...)
	return s, readJSON[[]call](t, r.file("calls.json"))
}

func openClusterBackup(t *testing.T, r release, p programs) (*server, []call) {
	t.Helper()
	s, at := restore(t, r, p, "cluster.tar.zst"), freeport.Must(t)
	p.must(t, s.Dir, "muster", "cluster", "recover", "--yes", "--name", "a", "--address", at, "--listen", at, "--data", s.DataDir())
	s.start(t, p, readJSON[[]string](t, r.file("settings.json"))...)
	return s, readJSON[[]call](t, r.file("cluster-calls.json"))
}

func restore(t *testing.T, r release, p programs, fixture string) *server {
	t.Helper()
	r.setClockToBackups(t)
	s := serverOn(t.TempDir())
	write(t, s.VendorKey(), read(t, r.file("vendor.pub")))
	p.must(t, ".", "muster", "restore", r.file(fixture), "--data", s.DataDir(), "--vendor-key", s.VendorKey(), "--yes")
	return s
}

func openDirectory(t *testing.T, r release, p programs) (*server, []call) {
	t.Helper()
	s := serverOn(unpack(t, r.file("directory.tar.gz")))
	s.start(t, p)
	return s, readJSON[[]call](t, filepath.Join(s.Dir, answersFile))
}

func openNodeDirectory(t *testing.T, r release, p programs) (*server, []call) {
	t.Helper()
	s := serverOn(unpack(t, r.file("node.tar.gz")))
	listenElsewhere(t, s.Server)
	s.start(t, p)
	return s, readJSON[[]call](t, filepath.Join(s.Dir, answersFile))
}

// listenElsewhere gives a stopped node a free port for the other nodes.
func listenElsewhere(t *testing.T, node *bench.Server) {
	t.Helper()
	path := filepath.Join(node.DataDir(), "cluster.json")
	file := readJSON[map[string]json.RawMessage](t, path)
	file["listen"] = []byte(strconv.Quote(freeport.Must(t)))
	writeJSON(t, path, file)
}

// serverOn is a stopped server with the data directory dir/data.
func serverOn(dir string) *server { return &server{Server: &bench.Server{Dir: dir}} }

// serve starts a stopped server for the rest of the test.
func (s *server) serve(t *testing.T, p programs, settings ...string) {
	t.Helper()
	s.programs = p
	if err := s.Restart(bench.ServerOptions{Binary: p.path("muster"), CPU: -1, Stderr: os.Stderr, Args: settings}); err != nil {
		t.Fatalf("with the settings %v: %v", settings, err)
	}
	t.Cleanup(s.Kill)
}

// start is serve for a server that has a license. It reads the license key of the first project.
func (s *server) start(t *testing.T, p programs, settings ...string) {
	t.Helper()
	s.serve(t, p, settings...)
	proof.Until(t, "the server has a license key", func() bool { // a node of a cluster has to be elected first
		key, code := p.run(t, s.Dir, "muster", "key", firstProject, "--data", s.DataDir())
		s.Key = strings.TrimSpace(string(key))
		return code == 0
	})
}

// recordDirectories uses every charge way, term and function on a server, and keeps its directory. Then it makes the
// server a cluster, and keeps that directory too.
func recordDirectories(t *testing.T, p programs, r release) {
	t.Helper()
	s := scanServer(t, p)
	u := newUpgrade(t.Context(), t, &bench.Cluster{Servers: []*bench.Server{s.Server}})
	u.functions = slices.DeleteFunc(slices.Clone(functions), function.leavesDirectory)
	p.must(t, t.TempDir(), "app", "leave", "spool", s.Key, s.VendorKey())
	u.useEverything(0, "300")
	u.recordDirectory(s, "31000", r.file("directory.tar.gz"))

	s.start(t, p)
	at := freeport.Must(t)
	p.must(t, s.Dir, "muster", "cluster", "init", "--name", "a", "--address", at, "--listen", at, "--data", s.DataDir())
	u.useEveryWay(0, "32000", furtherTerms)
	u.recordDirectory(s, "33000", r.file("node.tar.gz"))
}

// leavesDirectory says whether a function stores a path of this machine, or an address that the server calls later.
func (f function) leavesDirectory() bool {
	return slices.ContainsFunc([]string{"/backup", "/alerts/mail", "/alerts/monthly", "/alerts/webhook", "/activations"},
		func(path string) bool { return strings.Contains(f.route, path) })
}

// recordDirectory restarts the server, uses another license and kills the server. So the directory has data both in
// its state and in its journal.
func (u *upgrade) recordDirectory(s *server, licenseID, archive string) {
	t := u.t
	t.Helper()
	check(t, s.Stop(time.Minute))
	s.start(t, s.programs)
	u.useEveryWay(0, licenseID, nil)
	writeJSON(t, filepath.Join(s.Dir, answersFile), s.port(t).numbers(t, itemPaths...))
	s.Kill()
	pack(t, s.Dir, archive)
}
