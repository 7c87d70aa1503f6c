package released

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/freeport"
)

// TestEveryReleaseIsListed fails for a folder of testdata that no test would open. With -record, it adds a release
// first: see "make keep".
func TestEveryReleaseIsListed(t *testing.T) {
	if *record != "" {
		recordRelease(t, *record, cmp.Or(*commit, "HEAD"))
	}
	folders, err := filepath.Glob(filepath.Join("testdata", "[0-9]*"))
	check(t, err)
	var listed []string
	for _, r := range releases(t) {
		listed = append(listed, r.file())
	}
	slices.Sort(listed)
	if !slices.Equal(listed, folders) {
		t.Errorf("%s lists %v, want %v", releasesFile, listed, folders)
	}
}

// recordRelease writes the folder of a release with the programs of a commit, and adds it to testdata/releases.txt.
func recordRelease(t *testing.T, version, commit string) {
	t.Helper()
	full, err := exec.Command("git", "rev-parse", "--short=8", commit).Output()
	check(t, err)
	r := release{version, strings.TrimSpace(string(full))}
	if err := os.Mkdir(r.file(), 0o755); err != nil {
		t.Fatalf("a release is recorded only once: %v", err)
	}
	p, tree := programs{t.TempDir()}, t.TempDir()
	check(t, export(r.commit, tree))
	p.buildWithRecorder(t, tree)
	recordServer(t, p, tree, r.file())
	recordDirectories(t, p, r)
	recordKeys(t, p, r)
	recordLicenses(t, p, r)
	recordActivation(t, p, r.file())
	recordShop(t, p, r)
	recordHome(t, p, r)
	recordJava(t, p, javaDriver(t, tree), r)
	write(t, releasesFile, fmt.Appendln(read(t, releasesFile), r.version, r.commit))
}

// recordServer keeps a server's backups, answers and messages, and the names that the release offers.
func recordServer(t *testing.T, p programs, tree, into string) {
	t.Helper()
	dir := t.TempDir()
	vendor := vendorOf(t, p, dir)
	started, err := bench.StartServer(t.Context(), bench.ServerOptions{Binary: p.path("muster"), Dir: dir, CPU: -1, Stderr: os.Stderr, Vendor: vendor})
	if err != nil {
		t.Fatal(err)
	}
	defer started.Kill()
	s := &server{started, p}

	p.must(t, dir, "app", "leave", "spool", s.Key, s.VendorKey())
	p.must(t, dir, "muster", "backup", "first.tar.zst", "--data", s.DataDir()) // so the data knows of a backup, as the answers do
	p.must(t, dir, "muster", "backup", "backup.tar.zst", "--data", s.DataDir())
	writeJSON(t, filepath.Join(into, "calls.json"), withoutPath(s.DataDir(), s.port(t).ask(t, s.port(t).calls(t))))
	writeJSON(t, filepath.Join(into, "commands.json"), withoutPath(s.DataDir(), s.runs(t, commandsOf(surfaceOf(t, p, "muster")))))
	writeJSON(t, filepath.Join(into, "settings.json"), settingsOf(t, p))
	talk := append([]string{s.Key, s.VendorKey()}, ways(t)...)
	write(t, filepath.Join(into, "messages.json"), []byte(p.must(t, dir, "talk", talk...)+"\n"))
	for from, to := range map[string]string{"backup.tar.zst": "backup.tar.zst", "license.lic": "license.lic", "vendor.key.pub": "vendor.pub"} {
		write(t, filepath.Join(into, to), read(t, filepath.Join(dir, from)))
	}
	if err := os.CopyFS(filepath.Join(into, "spool"), os.DirFS(filepath.Join(dir, "spool"))); err != nil {
		t.Fatal(err)
	}
	recordSurface(t, s, tree, filepath.Join(into, "surface"))
	s.recordCluster(t, into)
}

// withoutPath keeps the path of the data directory out of recorded answers.
func withoutPath(data string, calls []call) []call {
	for i := range calls {
		calls[i].Answer = bytes.ReplaceAll(calls[i].Answer, []byte(data), []byte("DATA"))
	}
	return calls
}

// recordCluster makes the server a cluster, whose data has a format of its own.
func (s *server) recordCluster(t *testing.T, into string) {
	t.Helper()
	at := freeport.Must(t)
	s.must(t, s.Dir, "muster", "cluster", "init", "--name", "a", "--address", at, "--listen", at, "--data", s.DataDir())
	s.must(t, s.Dir, "muster", "backup", "cluster.tar.zst", "--data", s.DataDir())
	write(t, filepath.Join(into, "cluster.tar.zst"), read(t, filepath.Join(s.Dir, "cluster.tar.zst")))
	calls := slices.DeleteFunc(s.port(t).calls(t), func(c call) bool { return !c.steady() })
	writeJSON(t, filepath.Join(into, "cluster-calls.json"), s.port(t).ask(t, calls))
}

// ways are the products of the license: one for each charge way.
func ways(t *testing.T) (list []string) {
	for line := range strings.Lines(string(read(t, filepath.Join("testdata", "recorder", "ways.yaml")))) {
		if _, rest, found := strings.Cut(line, "Product: "); found {
			product, _, _ := strings.Cut(rest, ",")
			list = append(list, product)
		}
	}
	return append(list, "unknown")
}
