package store

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"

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
	block, err := aes.NewCipher(key)
	if err != nil || len(key) != 32 {
		return Vault{}, fmt.Errorf("%s has %d bytes instead of 32: it is damaged; put a copy back, or remove it: then codes that were made before can't be shown again", path, len(key))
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
