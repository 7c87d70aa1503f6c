package issue

import (
	"crypto/rand"
	"slices"

	"muster/internal/input"
	"muster/license"
)

// Signer signs license files with a vendor's key, and knows which files are the
// vendor's own. It is safe for concurrent use.
type Signer struct {
	key license.SigningKey
	own license.KeyRing // the key itself and former ones
}

// NewSigner makes a signer. former are further keys that may have signed what Open
// reads, such as the one before a rotation.
func NewSigner(key license.SigningKey, former ...license.PublicKey) (*Signer, error) {
	s := &Signer{key: key}
	for _, k := range slices.Concat(former, []license.PublicKey{key.Public()}) {
		if err := s.own.Add(k); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Open reads a license file that is to be changed and signed again. A file that the
// signer's keys did not sign is refused with the kind license.UnknownKey.
func (s *Signer) Open(text []byte) (*license.File, error) { return license.Parse(text, &s.own) }

// Sign is the signed text of a license file.
func (s *Signer) Sign(f *license.File) ([]byte, error) { return f.Sign(s.key) }

// KeyPair is a new signing key of a vendor, as the texts that are kept of it.
type KeyPair struct {
	ID      string
	Private []byte // for the vendor alone
	Public  []byte // for applications and for customers' servers [FILE-5]
}

// NewKeyPair makes a signing key. All keys of a vendor have the same vendor name.
// The private text is encrypted unless the passphrase is empty.
func NewKeyPair(vendor string, passphrase []byte) (pair KeyPair, err error) {
	key, err := license.GenerateKey(vendor, rand.Reader)
	if err != nil {
		return pair, err
	}
	pair.ID = key.ID
	if pair.Private, err = key.Marshal(passphrase, rand.Reader); err != nil {
		return pair, err
	}
	pair.Public, err = key.Public().MarshalText()
	return pair, err
}

// OpenKey reads a private key with its passphrase, nil for none. It also opens a key that was
// sealed with the passphrase as a file of another encoding had it.
func OpenKey(text, passphrase []byte) (license.PrivateKey, error) {
	key, err := license.ParsePrivateKey(text, passphrase)
	if license.KindOf(err) != license.WrongPassphrase {
		return key, err
	}
	for _, former := range input.FormerSecrets(string(passphrase)) {
		if key, err := license.ParsePrivateKey(text, []byte(former)); err == nil {
			return key, nil
		}
	}
	return key, err
}
