package operator

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"muster/internal/testing/saved"
	"muster/license/issue"
)

// grün, as Notepad and PowerShell save it.
var savedSecrets = map[string]string{
	"UTF-8":                    "grün\n",
	"with a byte order mark":   "\ufeffgrün\r\n",
	"UTF-16":                   "\xff\xfeg\x00r\x00\xfc\x00n\x00\r\x00\n\x00",
	"UTF-16, without line end": "\xff\xfeg\x00r\x00\xfc\x00n\x00",
	"Windows-1252":             "gr\xfcn\r\n",
}

// A password from the standard input is the one that a person types.
func TestPasswordFromInput(t *testing.T) {
	from := func(data []byte) *session { return &session{in: bytes.NewReader(data)} }
	saved.Check(t, "grün\n", func(data []byte) (any, error) { return from(data).readPassword("-") })
	saved.Check(t, "grün\n", func(data []byte) (any, error) { return from(data).newPassword("") })
	saved.Check(t, "grün\nblau\n", func(data []byte) (any, error) { return from(data).readSecret("-") })
}

// A backup that was sealed with the bytes of such a file opens with the passphrase, and with that file.
func TestFormerPassphrase(t *testing.T) {
	for name, text := range savedSecrets {
		raw, _, _ := strings.Cut(text, "\n")
		recipient, err := age.NewScryptRecipient(strings.TrimRight(raw, "\r"))
		if err != nil {
			t.Fatal(err)
		}
		recipient.SetWorkFactor(1)
		var sealed bytes.Buffer
		w, err := age.Encrypt(&sealed, recipient)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = io.WriteString(w, "backup"); err == nil {
			err = w.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, given := range []string{"grün\n", text} {
			cmd := &cobra.Command{}
			cmd.SetIn(strings.NewReader(given))
			plain, err := decrypted(cmd, bytes.NewReader(sealed.Bytes()), "")
			if err != nil {
				t.Fatalf("%s, opened with %q: %v", name, given, err)
			}
			if got, err := io.ReadAll(plain); string(got) != "backup" || err != nil {
				t.Errorf("%s: %q, %v", name, got, err)
			}
		}
	}
}

func TestKeyFileBesideALicense(t *testing.T) {
	pair, err := issue.NewKeyPair("Müller", nil)
	if err != nil {
		t.Fatal(err)
	}
	saved.Check(t, string(pair.Public), func(data []byte) (any, error) {
		s := &session{in: bytes.NewReader(data)}
		return s.readImportFiles([]string{"../../../license/testdata/example.lic", "-"})
	})
}

// A file that is far too large for a key is not read whole.
func TestVendorKeyLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "acme.pub")
	if err := os.WriteFile(path, make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := VendorKeys([]string{path}); err == nil || !strings.Contains(err.Error(), "more than 16 KiB") {
		t.Error(err)
	}
}
