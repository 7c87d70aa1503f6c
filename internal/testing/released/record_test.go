package released

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/bench"
	"muster/internal/freeport"
	"muster/internal/testing/proof"
)

// makeRelease makes the folder of a release, with programs that it builds of its sources.
func makeRelease(t *testing.T, name string) {
	t.Helper()
	tree, err := filepath.Abs(todaysTree)
	if err != nil {
		t.Fatal(err)
	}
	p, dir, into := programs{t.TempDir()}, t.TempDir(), filepath.Join("testdata", name)
	if _, err := os.Stat(into); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("%s is there already (%v): what was released does not change", into, err)
	}
	if err := buildRecorder(p.dir, tree); err != nil {
		t.Fatal(err)
	}
	vendor := vendorOf(t, p, dir)
	started, err := bench.StartServer(t.Context(), bench.ServerOptions{Binary: p.path("muster"), Dir: dir, CPU: -1, Stderr: os.Stderr, Vendor: vendor})
	if err != nil {
		t.Fatal(err)
	}
	defer started.Kill()
	s := &server{started, p, "200001-100001"}

	p.must(t, dir, "released-app", "leave", "spool", s.Key, s.VendorKey())
	p.must(t, dir, "muster", "backup", "first.tar.zst", "--data", s.DataDir()) // so the data knows of a backup, as the answers do
	p.must(t, dir, "muster", "backup", "backup.tar.zst", "--data", s.DataDir())
	writeJSON(t, filepath.Join(into, "calls.json"), withoutPath(s.DataDir(), s.port(t).ask(t, s.port(t).calls(t))))
	commands := surfaceOf(t, p, "muster")
	writeJSON(t, filepath.Join(into, "commands.json"), withoutPath(s.DataDir(), s.runs(t, commandsOf(commands))))
	writeJSON(t, filepath.Join(into, "settings.json"), settingsOf(t, p))
	talk := append([]string{s.Key, s.VendorKey()}, ways(t)...)
	write(t, filepath.Join(into, "messages.json"), []byte(p.must(t, dir, "released-talk", talk...)+"\n"))
	for from, to := range map[string]string{"backup.tar.zst": "backup.tar.zst", "license.lic": "license.lic", "vendor.key.pub": "vendor.pub"} {
		write(t, filepath.Join(into, to), read(t, filepath.Join(dir, from)))
	}
	write(t, filepath.Join(into, "program", "main.go"), read(t, filepath.Join("testdata", "recorder", "app", "main.go")))
	if err := os.CopyFS(filepath.Join(into, "spool"), os.DirFS(filepath.Join(dir, "spool"))); err != nil {
		t.Fatal(err)
	}
	recordSurface(t, s, tree, filepath.Join(into, "surface"))
	write(t, filepath.Join(into, "surface", "accepted"), nil)
	if slices.Contains(commands, "muster cluster init") {
		s.recordCluster(t, into)
	}
	if slices.Contains(surfaceOf(t, p, "muster-vendor"), "muster-vendor serve") {
		recordActivation(t, p, into)
	}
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

// buildRecorder builds the programs of a source tree, and those that record within it.
func buildRecorder(dir, tree string) error {
	packages := []string{"-trimpath", proof.Unoptimized, "./cmd/muster", "./cmd/muster-vendor"}
	for _, name := range []string{"app", "talk", "crowd"} {
		at := filepath.Join(tree, "cmd", "released-"+name)
		defer os.RemoveAll(at)
		text, err := os.ReadFile(filepath.Join("testdata", "recorder", name, "main.go"))
		if err := errors.Join(err, os.MkdirAll(at, 0o755), os.WriteFile(filepath.Join(at, "main.go"), text, 0o644)); err != nil {
			return err
		}
		packages = append(packages, "./cmd/released-"+name)
	}
	return buildIn(dir, tree, packages...)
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
