package e2e

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/muster/program"
	"muster/license"
)

// newVendor lets a vendor whom the server does not know sign the next licenses. It returns the vendor's key file.
func (c *cli) newVendor(name string) (keyFile string) {
	c.t.Helper()
	var err error
	if c.vendor, err = license.GenerateKey(name, rand.Reader); err != nil {
		c.t.Fatal(err)
	}
	text, _ := c.vendor.Public().MarshalText()
	return saved(c.t, "vendor.pub", text)
}

func saved(t *testing.T, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// withoutKey is a license file as older tools wrote it.
func withoutKey(t *testing.T, text []byte, key license.PrivateKey) []byte {
	t.Helper()
	f, err := license.ParseUnverified(text)
	if err != nil {
		t.Fatal(err)
	}
	terms, _, _ := strings.Cut(string(f.SignedText), "# SignedBy:")
	f.SignedText = []byte(terms)
	f.TextSignature, _ = key.SignMessage(append([]byte("muster license text 1\x00"), terms...))
	text, _ = f.MarshalText()
	return text
}

// [LINK-0]
func TestTrustAtImport(t *testing.T) {
	c := newCLI(t)
	trusted := func() bool { _, ok := c.p.Store.Core.Catalog().Trusted.Lookup(c.vendor.ID); return ok }
	otherKey := c.newVendor("Bolt AG")
	c.newVendor("Northlight Software")
	file, id := saved(t, "new.lic", c.license("1001", 1)), c.vendor.ID
	c.fails(program.ExitUsage, "only for --preview", "import", "--any-key", file)
	c.ok(words("import --preview --any-key "+file), "of Northlight Software", id+", is not trusted yet")
	c.fails(program.ExitFailed, "Signed by Northlight Software, fingerprint "+id, "import", file)
	c.fails(program.ExitFailed, "which one is right", "import", file, "--trust", "0123456789abcdef")
	c.fails(program.ExitFailed, "no project", "import", file, "--trust", id, "--project", "2001-9")
	if trusted() {
		t.Fatal("a refused import has trusted its key")
	}
	c.ok(words("import "+file+" --trust "+strings.ToUpper(id)), "imported", "next: muster key")
	c.stop()
	c.start()
	if err := c.checkIn(c.vendor); err != nil || !trusted() {
		t.Fatalf("after a restart: %v", err)
	}

	// A key that was removed does not come back without the question.
	c.ok(words("vendor-key remove --suspend " + id))
	c.fails(program.ExitFailed, "--trust "+id, "import", file)
	c.ok(words("import " + file + " --trust " + id))
	if err := c.checkIn(c.vendor); err != nil {
		t.Fatal(err)
	}

	keyFile := c.newVendor("Northlight Software")
	old := saved(t, "old.lic", withoutKey(t, c.license("1002", 1), c.vendor))
	c.fails(program.ExitFailed, "muster import FILE NAME.pub", "import", old)
	c.fails(program.ExitFailed, "name the license file too", "import", keyFile)
	c.fails(program.ExitFailed, "the key file has key", "import", old, otherKey)
	c.fails(program.ExitFailed, "one license file at a time", "import", old, file)
	c.fails(program.ExitFailed, "were signed with another key ("+id, "import", keyFile, old)
	c.ok(words("import "+old+" "+keyFile+" --trust "+c.vendor.ID), "license 1002")
	c.fails(program.ExitFailed, "this is a license file", "vendor-key", "add", old)
}
