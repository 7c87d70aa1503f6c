package signer

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"muster/activation/store"
	"muster/internal/chain"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
	"muster/license/issue"
)

// The kinds of problem with which the signer refuses. Their texts are for the vendor's staff.
const (
	KindLocked  = "signer-locked"
	KindStopped = "signer-stopped"
)

// Signer holds the open signing key. Any goroutine may use it.
type Signer struct {
	mutex sync.RWMutex
	key   license.SigningKey // nil while it is locked
}

// Order asks for a license file.
type Order struct {
	Entitlement
	Servers   []license.UUID
	Revision  uint32 // of the file, from 1
	Activated int64  // when the license was first activated, unix seconds
	At        int64  // now, unix seconds
	By        string // the requester, for the log
}

// signature is what the log says of a file.
type signature struct {
	Organization string         `json:"organization"`
	Revision     uint32         `json:"revision"`
	Servers      []license.UUID `json:"servers"`
	KeyID        string         `json:"keyId"`
	SHA256       string         `json:"sha256"`           // of the file, hexadecimal
	Device       *license.UUID  `json:"device,omitempty"` // of a device license
}

// Sign makes and signs a license file, as part of a change that keeps it.
func (s *Signer) Sign(tx *store.Tx, o *Order) (*license.File, []byte, error) {
	return s.SignFrom(tx, General, o)
}

// SignFrom is [Signer.Sign] within the limit of another stock.
func (s *Signer) SignFrom(tx *store.Tx, stock Stock, o *Order) (*license.File, []byte, error) {
	if _, err := s.open(); err != nil {
		return nil, nil, err
	}
	f, err := o.file()
	if err != nil {
		return nil, nil, err
	}
	text, err := s.sign(tx, stock, o, f, nil)
	return f, text, err
}

// SignDevice makes and signs a device license, as part of a change that keeps it. The order names no servers.
func (s *Signer) SignDevice(tx *store.Tx, o *Order, d issue.Device) (license.DeviceLicense, error) {
	f, err := o.Draft(o.At)
	if err != nil {
		return license.DeviceLicense{}, err
	}
	f.Revision = o.Revision
	return issue.DeviceLicense(f, d, o.At, func(f *license.File) error {
		_, err := s.sign(tx, o.BuyerStock(), o, f, &d.Code.Client)
		return err
	})
}

// sign signs a file within the limit of a stock, and writes that into the log. device is nil for the file of a server.
func (s *Signer) sign(tx *store.Tx, stock Stock, o *Order, f *license.File, device *license.UUID) ([]byte, error) {
	key, err := s.open()
	if err != nil {
		return nil, err
	}
	if err := draw(tx, stock, o.At); err != nil {
		return nil, err
	}
	text, err := f.Sign(key)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	entry := chain.Entry{Time: words.UnixTime(o.At), Who: o.By, What: "license.sign", Target: f.LicenseID}
	return text, store.Signatures.Record(tx, entry, nil,
		signature{f.OrganizationID, f.Revision, f.ServerUUIDs, f.KeyID, hex.EncodeToString(sum[:]), device})
}

// file is the license file that is ordered, unsigned.
func (o *Order) file() (*license.File, error) {
	f, err := o.Draft(o.At)
	if err != nil {
		return nil, err
	}
	if f, err = license.Activate(f, o.Servers, o.Activated); err != nil {
		return nil, err
	}
	f.Revision = o.Revision
	return f, nil
}

func (s *Signer) open() (license.SigningKey, error) {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	if s.key == nil {
		return nil, web.Refuse(http.StatusServiceUnavailable, KindLocked, "no license can be signed until the "+
			"signing key is unlocked with its passphrase; "+
			"an owner does that on the page Signing key, or with \"muster-vendor signer unlock\"")
	}
	return s.key, nil
}

// Ready says whether the key is unlocked.
func (s *Signer) Ready() bool {
	s.mutex.RLock()
	defer s.mutex.RUnlock()
	return s.key != nil
}

// Unlock opens the current key with its passphrase, or has token open it: that is for a
// key that stays in a PKCS#11 token.
func (s *Signer) Unlock(tx *store.Tx, passphrase []byte, token func(pin []byte, public license.PublicKey) (license.SigningKey, error)) error {
	current, err := Current(tx)
	if err != nil {
		return err
	}
	public, err := current.publicKey()
	if err != nil {
		return err
	}
	var key license.SigningKey
	switch {
	case current.Private != "":
		key, err = issue.OpenKey([]byte(current.Private), passphrase)
	case token == nil:
		return fmt.Errorf("the signing key %s is in a PKCS#11 token; start the server with --pkcs11", current.ID)
	default:
		key, err = token(passphrase, public)
	}
	if err != nil {
		return err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.key = key
	return nil
}

// Key is a signing key as it is stored. The newest one signs; those before it are kept,
// since license files that they signed are still in use.
type Key struct {
	ID      string `json:"id"`
	Vendor  string `json:"vendor"`
	Public  string `json:"public"`            // text of the public key file
	Private string `json:"private,omitempty"` // text of the private key file, sealed; "" for a key in a token
	Created int64  `json:"created"`           // here, unix seconds
}

var keys = store.Kind[Key]{Table: "signing_keys"}

// ErrNoKey means that the server has no signing key yet.
var ErrNoKey = errors.New("this server has no signing key yet")

// Keys are all signing keys, the current one first.
func Keys(tx *store.Tx) (list []Key, err error) {
	rows, err := keys.All(tx, "true ORDER BY id DESC")
	for _, row := range rows {
		list = append(list, row.V)
	}
	return list, err
}

// Current is the key that signs, or ErrNoKey.
func Current(tx *store.Tx) (Key, error) {
	row, found, err := keys.One(tx, "true ORDER BY id DESC")
	if err == nil && !found {
		err = ErrNoKey
	}
	return row.V, err
}

func (k *Key) publicKey() (license.PublicKey, error) { return license.ParsePublicKey([]byte(k.Public)) }

// Ring has all keys of this server, to verify license files with.
func Ring(tx *store.Tx) (*license.KeyRing, error) {
	ring := new(license.KeyRing)
	list, err := Keys(tx)
	for _, k := range list {
		public, parseErr := k.publicKey()
		if err = errors.Join(err, parseErr); err == nil {
			err = ring.Add(public)
		}
	}
	return ring, err
}

// Install stores a key, which signs from now on, and unlocks it. A private key is sealed
// with the passphrase; of any other only the public half is stored.
func (s *Signer) Install(tx *store.Tx, key license.SigningKey, passphrase []byte, at int64) error {
	public := key.Public()
	text, err := public.MarshalText()
	if err != nil {
		return err
	}
	stored := Key{ID: public.ID, Vendor: public.Vendor, Public: string(text), Created: at}
	if private, ok := key.(license.PrivateKey); ok {
		if len(passphrase) == 0 {
			return errors.New("the signing key needs a passphrase: it is never stored in clear")
		}
		sealed, err := private.Marshal(passphrase, rand.Reader)
		if err != nil {
			return err
		}
		stored.Private = string(sealed)
	}
	former, err := Current(tx)
	if err != nil && !errors.Is(err, ErrNoKey) {
		return err
	}
	if err == nil && former.Vendor != stored.Vendor {
		return fmt.Errorf("the keys of this server are of %q, and this one is of %q; all keys of a vendor have the same name", former.Vendor, stored.Vendor)
	}
	if _, err := keys.Add(tx, &stored); err != nil {
		return fmt.Errorf("key %s: %w; it may be here already", stored.ID, err)
	}
	tx.Done = append(tx.Done, func() {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		s.key = key
	})
	return nil
}

// Token says where a key is that never leaves its hardware.
type Token struct {
	Module string // the vendor's PKCS#11 library, a file
	Label  string // of the token
	Key    string // label of the key pair
	Vendor string // name of the software vendor, which the token does not know
}
