package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/activation/store"
	"muster/internal/testing/saved"
	"muster/internal/textfile"
	"muster/license"
	"muster/license/issue"
)

// A new key is sealed with the passphrase that a person would type.
func TestPassphraseOfNewKey(t *testing.T) {
	saved.Check(t, "grün\n", func(data []byte) (any, error) {
		path := filepath.Join(t.TempDir(), "acme.key")
		var stderr strings.Builder
		args := []string{"keygen", "--vendor", "Acme", "--out", path, "--passphrase-file", "-"}
		if Run(args, bytes.NewReader(data), io.Discard, &stderr) != exitOK {
			return nil, errors.New(stderr.String())
		}
		text, _ := os.ReadFile(path)
		key, err := license.ParsePrivateKey(text, []byte("grün"))
		return key.Vendor, err
	})
}

// The passphrase file of an existing key opens it, whatever bytes it has.
func TestPassphraseOfExistingKey(t *testing.T) {
	for file, sealed := range map[string]string{"gr\xfcn\r\n": "grün", "\x81\x00\r\xff": "\x81\x00\r\xff"} {
		pair, err := issue.NewKeyPair("Acme", []byte(sealed))
		path := filepath.Join(t.TempDir(), "acme.key")
		if err := errors.Join(err, os.WriteFile(path, pair.Private, 0o600)); err != nil {
			t.Fatal(err)
		}
		p := &program{stdin: strings.NewReader(file)}
		if _, err := p.readKey(signing{keyFile: path, passphraseFile: "-"}); err != nil {
			t.Errorf("%q: %v", file, err)
		}
	}
}

// A server takes a file in an unknown encoding only where a key shows whether its bytes are right.
func TestPassphraseOfServer(t *testing.T) {
	used := t.TempDir()
	if err := os.WriteFile(filepath.Join(used, store.File), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		data, importKey, module string
		want                    error
	}{
		"a new key":          {data: t.TempDir(), want: textfile.ErrEncoding},
		"the PIN of a token": {data: used, module: "token.so", want: textfile.ErrEncoding},
		"a stored key":       {data: used},
		"an imported key":    {data: t.TempDir(), importKey: "acme.key"},
	} {
		s := &serving{passphraseFile: "-", importKey: c.importKey}
		s.Data, s.token.Module = c.data, c.module
		p := &program{stdin: strings.NewReader("gr\xfcn\r\n")}
		got, err := p.servingPassphrase(s)
		if !errors.Is(err, c.want) || err == nil && string(got) != "gr\xfcn" {
			t.Errorf("%s: got %q and %v, want the error %v", name, got, err, c.want)
		}
	}
}
