package store

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"muster/internal/files"
)

// vaultFile holds the key of a Vault. It lies beside the database and is in no backup, so a backup
// alone reveals no secret of the vault.
const vaultFile = "secrets.key"

// Vault seals secrets that the server has to show again, such as activation codes.
type Vault struct{ aead cipher.AEAD }

// ErrSealed means that a secret was sealed with another key: the directory was restored
// from a backup since.
var ErrSealed = errors.New("it was sealed before the data was restored from a backup, and can't be shown again")

// openVault reads the key, or makes one.
func openVault(path string) (Vault, error) {
	key, err := files.OS{}.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		key = make([]byte, 32)
		rand.Read(key)
		err = files.Replace(files.OS{}, path, key)
	}
	if err != nil {
		return Vault{}, err
	}
	return newVault(path, key)
}

func newVault(path string, key []byte) (Vault, error) {
	block, err := aes.NewCipher(key)
	if err != nil || len(key) != 32 {
		return Vault{}, fmt.Errorf("%s has %d bytes instead of 32: it is damaged; put a copy back, or remove it: then earlier codes can't be shown, and hosts, mail server and webhooks must be set again", path, len(key))
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return Vault{aead}, err
}

// Seal seals a secret.
func (v Vault) Seal(secret []byte) []byte { return v.aead.Seal(nil, nil, secret, nil) }

// Open opens what Seal returned, or fails with ErrSealed.
func (v Vault) Open(sealed []byte) ([]byte, error) {
	secret, err := v.aead.Open(nil, nil, sealed, nil)
	if err != nil {
		return nil, ErrSealed
	}
	return secret, nil
}

// sealedThings find the sealed values of each kind, in the formats that have it.
var sealedThings = []struct {
	what, query string
	since       int
}{
	{"the activation codes", "SELECT id, doc ->> '$.code' AS sealed FROM entitlements", 1},
	{"the tokens of hosts", "SELECT id, doc ->> '$.token' AS sealed FROM hosts", 7},
	{"the mail server's password", "SELECT id, doc ->> '$.sealed' AS sealed FROM settings WHERE name = 'mail'", sealedSecretsFormat},
	{"the webhooks", "SELECT id, doc ->> '$.sealed' AS sealed FROM webhooks", sealedSecretsFormat},
}

// Unreadable names the sealed parts of a backup that the key in a data directory does not open.
func Unreadable(ctx context.Context, backup, dir string) (names []string, err error) {
	path := filepath.Join(dir, vaultFile)
	key, _ := os.ReadFile(path) // a missing key opens nothing
	vault, noKey := newVault(path, key)
	p, err := newPool(backup, "ro", 1)
	if err != nil {
		return nil, err
	}
	err = p.run(ctx, "BEGIN", func(tx *Tx) error {
		format, _, err := Value[int](tx, "PRAGMA user_version")
		if err != nil {
			return err
		}
		for _, thing := range sealedThings {
			if format < thing.since {
				continue
			}
			// Each restore without the key begins a new one, so the oldest and the newest value may differ.
			texts, err := Values[string](tx, "WITH t AS (SELECT * FROM ("+thing.query+") WHERE sealed != '') "+
				"SELECT sealed FROM t WHERE id IN ((SELECT min(id) FROM t), (SELECT max(id) FROM t))")
			if err != nil {
				return err
			}
			if slices.ContainsFunc(texts, func(text string) bool { return noKey != nil || !vault.opens(text) }) {
				names = append(names, thing.what)
			}
		}
		return nil
	})
	return names, errors.Join(err, p.close())
}

// opens takes a sealed value as JSON has it.
func (v Vault) opens(text string) bool {
	sealed, err := base64.StdEncoding.DecodeString(text)
	if err == nil {
		_, err = v.Open(sealed)
	}
	return err == nil
}
