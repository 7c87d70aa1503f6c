package released

import (
	"path/filepath"
	"strings"
	"testing"
)

// keyFlags are the vendor's signing keys in keys.tar.gz, with the flags that open them.
var keyFlags = map[string]string{"plain.key": "", "sealed.key": " --passphrase-file passphrase"}

// Today's tools sign with the keys of each release, and the stored public keys verify the licenses.
func TestSigningKeys(t *testing.T) {
	withEach(t, "keys.tar.gz", func(t *testing.T, r release) {
		p, dir := shifted(t), unpack(t, r.file("keys.tar.gz"))
		for key, flags := range keyFlags {
			p.must(t, dir, "muster-vendor", strings.Fields("trial --organization 1 --product p --key "+key+" -o "+key+".lic"+flags)...)
			p.must(t, dir, "muster-vendor", "verify", key+".lic", "--vendor-key", key+".pub")
		}
	})
}

func recordKeys(t *testing.T, p programs, r release) {
	t.Helper()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "passphrase"), []byte("a passphrase\n"))
	for key, flags := range keyFlags {
		p.must(t, dir, "muster-vendor", strings.Fields("keygen --vendor Acme --out "+key+flags)...)
	}
	pack(t, dir, r.file("keys.tar.gz"))
}
