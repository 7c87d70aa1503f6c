package cluster

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"
)

// Key names a node's key: the SHA-256 of its public part. Nodes know each other by these
// alone, and no authority signs anything.
type Key [sha256.Size]byte

// String is the key in hexadecimal digits.
func (k Key) String() string { return hex.EncodeToString(k[:]) }

// MarshalText implements [encoding.TextMarshaler].
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (k *Key) UnmarshalText(text []byte) error {
	b, err := hex.DecodeString(string(text))
	if err != nil || len(b) != len(k) {
		return fmt.Errorf("%q is not the key of a node: expected %d hexadecimal digits", text, 2*len(k))
	}
	copy(k[:], b)
	return nil
}

// NewSeed makes the secret of a node's key.
func NewSeed() []byte {
	seed := make([]byte, ed25519.SeedSize)
	rand.Read(seed)
	return seed
}

// KeyOf is the key of a secret.
func KeyOf(seed []byte) Key {
	return keyOf(ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey))
}

// NewID makes a name that tells a cluster from all others.
func NewID() string { return strings.ToLower(rand.Text()) }

// certificate makes what TLS needs of a node's key. Its dates say nothing: a key is good
// as long as it is among the members'.
func certificate(seed []byte) (tls.Certificate, Key, error) {
	if len(seed) != ed25519.SeedSize {
		return tls.Certificate{}, Key{}, errors.New("the key of this node has the wrong length")
	}
	private := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return tls.Certificate{}, Key{}, err
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, keyOf(private.Public().(ed25519.PublicKey)), nil
}

func keyOf(public ed25519.PublicKey) Key { return sha256.Sum256(public) }

// peerKey is the key of the other end.
func peerKey(s tls.ConnectionState) (k Key, err error) {
	if len(s.PeerCertificates) != 1 {
		return k, errors.New("the other side shows no key")
	}
	public, ok := s.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
	if !ok {
		return k, errors.New("the other side shows a key of another kind")
	}
	return keyOf(public), nil
}

// Invitation is what a new node needs to join: where it asks, which key answers there, and
// a secret that is good once. As text it is one word.
type Invitation struct {
	Address string
	Key     Key
	Secret  string
}

const (
	invitationPrefix = "mustercluster1"
	// InvitationLife is how long an invitation is good.
	InvitationLife = time.Hour
)

var letters = base32.StdEncoding.WithPadding(base32.NoPadding)

// String is the invitation as text.
func (i Invitation) String() string {
	body := append(append(i.Key[:], i.Secret...), 0)
	return invitationPrefix + strings.ToLower(letters.EncodeToString(append(body, i.Address...)))
}

// ParseInvitation reads an invitation; letters may be of either case.
func ParseInvitation(s string) (i Invitation, err error) {
	rest, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(s)), invitationPrefix)
	body, bad := letters.DecodeString(strings.ToUpper(rest))
	if !ok || bad != nil || len(body) < len(i.Key) {
		return i, errors.New("this is no invitation: copy the whole word that \"muster cluster invite\" prints")
	}
	secret, address, ok := bytes.Cut(body[copy(i.Key[:], body):], []byte{0})
	if !ok {
		return i, errors.New("this invitation was cut: copy the whole word that \"muster cluster invite\" prints")
	}
	i.Secret, i.Address = string(secret), string(address)
	return i, nil
}

// Invite makes an invitation, which a node at an address answers.
func (m *Members) Invite(at Peer, now time.Time) Invitation {
	i := Invitation{Address: at.Address, Key: at.Key, Secret: rand.Text()}
	hash := sha256.Sum256([]byte(i.Secret))
	m.forgetInvites(now)
	m.Invites = append(m.Invites, Invited{hash[:], now.Add(InvitationLife).Unix()})
	return i
}

// Accept uses an invitation up.
func (m *Members) Accept(secret string, now time.Time) error {
	m.forgetInvites(now)
	hash := sha256.Sum256([]byte(secret))
	before := len(m.Invites)
	m.Invites = slices.DeleteFunc(m.Invites, func(i Invited) bool { return bytes.Equal(i.Hash, hash[:]) })
	if len(m.Invites) == before {
		return fmt.Errorf("%w: the invitation was used already, or is older than %v; make another one with \"muster cluster invite\"", ErrMembers, InvitationLife)
	}
	return nil
}

func (m *Members) forgetInvites(now time.Time) {
	m.Invites = slices.DeleteFunc(m.Invites, func(i Invited) bool { return i.Expires <= now.Unix() })
}
