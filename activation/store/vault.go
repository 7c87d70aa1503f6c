package store

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"path/filepath"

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

// readVault reads the key of a directory. The error for a missing one is [fs.ErrNotExist].
func readVault(dir string) (Vault, error) {
	path := filepath.Join(dir, vaultFile)
	key, err := files.OS{}.Read(path)
	if err != nil {
		return Vault{}, err
	}
	return newVault(path, key)
}

// makeVault gives a directory a new key.
func makeVault(dir string) (Vault, error) {
	path, key := filepath.Join(dir, vaultFile), make([]byte, 32)
	rand.Read(key)
	if err := files.Replace(files.OS{}, path, key); err != nil {
		return Vault{}, err
	}
	return newVault(path, key)
}

func newVault(path string, key []byte) (Vault, error) {
	block, err := aes.NewCipher(key)
	if err != nil || len(key) != 32 {
		return Vault{}, fmt.Errorf("%s has %d bytes instead of 32: it is damaged; put a copy back. "+
			"If there is none, remove the file, and %s", path, len(key), giveUpAdvice(filepath.Dir(path)))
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

// opens takes a sealed value as JSON has it. The zero Vault opens nothing.
func (v Vault) opens(text string) bool {
	if v.aead == nil {
		return false
	}
	sealed, err := base64.StdEncoding.DecodeString(text)
	if err == nil {
		_, err = v.Open(sealed)
	}
	return err == nil
}
