package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A backup goes through pipes, as out of a container and into another one, also over a directory that another version
// has written. [OPS-5]
func TestBackupThroughPipes(t *testing.T) {
	c := newCLI(t)
	c.importItems(item("scans", "scan", "1000"))
	backup := c.ok(words("backup -")).stdout
	data := filepath.Join(t.TempDir(), "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(data, "FORMAT"), []byte("muster data directory, format 99\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	key, err := c.config.Trusted.List()[0].MarshalText()
	trusted := filepath.Join(t.TempDir(), "acme.pub")
	if err := errors.Join(err, os.WriteFile(trusted, key, 0o600)); err != nil {
		t.Fatal(err)
	}
	restore := []string{"restore", "-", "--data", data, "--replace", "--vendor-key", trusted}
	c.okWith(backup, restore, "1001/scans", "all of it is intact", data+".before-restore")
	if again := runAPI(t, backup, restore...); again.code == 0 || !strings.Contains(again.stderr, "earlier restore") {
		t.Errorf("a second restore: %+v", again)
	}
}
