package store

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func keyOf(letter byte) []byte { return bytes.Repeat([]byte{letter}, 32) }

func putKey(t *testing.T, dir string, letter byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, vaultFile), keyOf(letter), 0o600); err != nil {
		t.Fatal(err)
	}
}

// soldUnder makes a database with a webhook in clear text, and one sale under the key of each letter.
func soldUnder(t *testing.T, format int, letters string) (dir string) {
	t.Helper()
	statements := []string{`INSERT INTO webhooks (doc) VALUES ('{"name": "shop", "url": "https://shop", "secret": "x"}')`}
	for i, letter := range []byte(letters) {
		vault, err := newVault("", keyOf(letter))
		if err != nil {
			t.Fatal(err)
		}
		statements = append(statements, fmt.Sprintf(`INSERT INTO entitlements (doc) VALUES ('{"license": "L%d",
			"codeHash": "%[1]d", "organization": "200001", "state": "active", "revision": 0, "created": 1, "expires": 0,
			"code": %q}')`, i, base64.StdEncoding.EncodeToString(vault.Seal([]byte("a code")))))
	}
	return inFormat(t, format, statements...)
}

func wantRefusal(t *testing.T, dir, words string) {
	t.Helper()
	s, _, err := Open(dir)
	if err == nil {
		s.Close()
	}
	if !strings.Contains(fmt.Sprint(err), words) {
		t.Errorf("opening ends with %v, want %q", err, words)
	}
}

// The migration would seal the webhook with a key that opens no code. [OPS-9]
func TestNoUpgradeWithoutTheKey(t *testing.T) {
	dir := soldUnder(t, 13, "a")
	wantRefusal(t, dir, "secrets.key is missing")
	if _, err := os.Stat(filepath.Join(dir, vaultFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a key was made: %v", err)
	}
	putKey(t, dir, 'b')
	wantRefusal(t, dir, "secrets.key is the wrong key")
	if format, _ := formatOf(t, filepath.Join(dir, File)); format != 13 {
		t.Errorf("the refused starts have changed the format to %d", format)
	}
	putKey(t, dir, 'a')
	if u := open(t, dir).Upgraded; u == nil {
		t.Error("with its key, the database was not upgraded")
	}
}

// Version 1.3.0 made a new key whenever one was missing.
func TestStoreOfSeveralKeysOpensWithEach(t *testing.T) {
	dir := soldUnder(t, 14, "abc")
	for _, letter := range []byte("abc") {
		putKey(t, dir, letter)
		if err := open(t, dir).Close(); err != nil {
			t.Fatal(err)
		}
	}
	putKey(t, dir, 'd')
	wantRefusal(t, dir, "is the wrong key")
}

func TestGivingUpSecretsDestroysNoKey(t *testing.T) {
	dir := soldUnder(t, 13, "a")
	putKey(t, dir, 'b')
	if lost, err := GiveUpSecrets(t.Context(), dir); err != nil || len(lost) != 1 {
		t.Fatalf("lost are %q, want the codes: %v", lost, err)
	}
	if key, err := os.ReadFile(filepath.Join(dir, vaultFile)); !bytes.Equal(key, keyOf('b')) {
		t.Errorf("the key was replaced: %v", err)
	}
	for _, letter := range []byte("bba") {
		putKey(t, dir, letter)
		if err := open(t, dir).Close(); err != nil {
			t.Fatal(err)
		}
	}
}
