package released

import (
	"path/filepath"
	"strings"
	"testing"

	"muster/license"
)

// A script checks a file with "import --preview" before it acts. An unknown signer fails that check. [IMP-1]
func TestPreviewOfUntrustedLicense(t *testing.T) {
	p, dir := todays(t), t.TempDir()
	s := scanServer(t, p)
	var is struct{ UUID license.UUID }
	s.port(t).asMachine(t).must(t, "GET", "server", "", &is)
	p.must(t, dir, "muster-vendor", "keygen", "--vendor", "Bolt AG", "--out", "bolt.key")
	p.must(t, dir, "muster-vendor", "keygen", "--vendor", "Bolt AG", "--out", "other.key")
	p.must(t, dir, "muster-vendor",
		strings.Fields("trial --key bolt.key --organization 1 --product p -o new.lic --uuid "+is.UUID.String())...)
	key, err := license.ParsePublicKey(read(t, filepath.Join(dir, "bolt.key.pub")))
	if err != nil {
		t.Fatal(err)
	}
	mail := append(read(t, filepath.Join(dir, "new.lic")), read(t, filepath.Join(dir, "bolt.key.pub"))...)
	write(t, filepath.Join(dir, "mail.txt"), mail)
	for more, want := range map[string]int{
		"new.lic": 1, "new.lic --json": 1, "mail.txt": 1,
		"new.lic --trust 0123456789abcdef": 1, "new.lic other.key.pub": 1,
		"new.lic --trust " + key.ID: 0, "new.lic bolt.key.pub": 0, "new.lic --any-key": 0,
	} {
		args := append(strings.Fields("import --preview "+more), "--data", s.DataDir())
		out, code := p.run(t, dir, "muster", args...)
		if code != want || !strings.Contains(string(out), key.ID) {
			t.Errorf("with %q: exit code %d, want %d and the fingerprint in:\n%s", more, code, want, out)
		}
	}
}
