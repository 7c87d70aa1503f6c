package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func wantWords(t *testing.T, text, words string) {
	t.Helper()
	if !strings.Contains(text, words) {
		t.Errorf("no %q in: %s", words, text)
	}
}

func (p *process) kill(t *testing.T) {
	t.Helper()
	must(t, p.Process.Kill())
	_ = p.Wait() // it reports the kill
}

// stoppedAfterSale is the directory of a server that has sold license 1.
func stoppedAfterSale(t *testing.T) (dir string) {
	t.Helper()
	dir, items := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "items.yaml")
	p := startProcess(t, dir)
	t.Setenv("MUSTER_VENDOR_DATA", dir)
	must(t, os.WriteFile(items, []byte("Items: [{ItemId: a, Product: App, ChargeWay: scan, Quota: 5}]\n"), 0o600))
	muster(t, 0, "product", "set", "App")
	muster(t, 0, "template", "set", "app", "--items", items, "--days", "365")
	muster(t, 0, "license", "create", "--name", "Acme", "--template", "app", "--license", "1")
	muster(t, 1, "give-up-secrets", "--yes") // the server runs
	p.kill(t)
	return dir
}

// refusedStart has a port that can't be opened, so that a server that accepts its directory ends too.
func refusedStart(t *testing.T, dir string) string {
	t.Helper()
	return muster(t, 1, "serve", "--data", dir, "--vendor", "Acme Inc", "--listen", "127.0.0.1:70000")
}

func TestMissingKeyIsNotReplaced(t *testing.T) { // [OPS-9]
	dir := stoppedAfterSale(t)
	key, away := filepath.Join(dir, "secrets.key"), filepath.Join(t.TempDir(), "secrets.key")
	wantWords(t, muster(t, 1, "give-up-secrets", "--yes"), "nothing was given up")
	must(t, os.Rename(key, away))
	wantWords(t, refusedStart(t, dir), "is missing; put back the secrets.key that opens the activation codes")
	must(t, os.Link(away, key)) // it fails if a key was made
	p := startProcess(t, dir)
	muster(t, 0, "license", "code", "1")

	for _, license := range []string{"2", "3"} { // the key is lost for good, and later the next one
		p.kill(t)
		must(t, os.Remove(key))
		wantWords(t, refusedStart(t, dir), `run "muster-vendor give-up-secrets --data `+dir+`"`)
		muster(t, 0, "give-up-secrets", "--data", dir, "--yes")
		p = startProcess(t, dir)
		wantWords(t, muster(t, 1, "license", "code", "1"), "can't be shown")
		muster(t, 0, "license", "create", "--name", "Acme", "--template", "app", "--license", license)
		muster(t, 0, "license", "code", license)
	}
}

func TestLostDatabaseGetsNoNewSigningKey(t *testing.T) { // [OPS-9]
	dir, backup := stoppedAfterSale(t), filepath.Join(t.TempDir(), "backup.db")
	muster(t, 0, "backup", backup, "--data", dir)
	lose := func() {
		for _, name := range []string{"activation.db", "activation.db-wal", "activation.db-shm"} {
			must(t, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	lose()
	wantWords(t, refusedStart(t, dir), "although a server has used this directory; restore a backup")
	muster(t, 0, "restore", backup, "--data", dir, "--yes")
	p := startProcess(t, dir)
	muster(t, 0, "license", "code", "1")

	p.kill(t)
	lose()
	wantWords(t, refusedStart(t, dir), "move "+filepath.Join(dir, "secrets.key")+" away")
	must(t, os.Remove(filepath.Join(dir, "secrets.key")))
	startProcess(t, dir)
	muster(t, 1, "license", "show", "1")
}
