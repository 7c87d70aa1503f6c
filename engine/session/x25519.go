package session

import (
	"crypto/ecdh"
	"errors"
	"fmt"

	"github.com/cloudflare/circl/dh/x25519"

	"muster/protocol"
)

// NewHandshakeKey is [protocol.NewHandshakeKey] with the X25519 of CIRCL, which takes two thirds of the time of the
// standard library's on amd64. A device makes few handshakes, so the SDKs do without that library.
func NewHandshakeKey(private *[x25519.Size]byte) (*protocol.HandshakeKey, error) {
	key, err := ecdh.X25519().NewPrivateKey(private[:])
	if err != nil {
		return nil, fmt.Errorf("handshake key: %w", err)
	}
	return protocol.HandshakeKeyOf(&fastKey{key, *private})
}

// fastKey is an X25519 key whose key agreement is that of CIRCL.
type fastKey struct {
	*ecdh.PrivateKey
	secret x25519.Key
}

// ECDH implements [ecdh.KeyExchanger].
func (k *fastKey) ECDH(remote *ecdh.PublicKey) ([]byte, error) {
	var shared x25519.Key
	public := x25519.Key(remote.Bytes())
	if !x25519.Shared(&shared, &k.secret, &public) {
		return nil, errors.New("X25519: a point of low order")
	}
	return shared[:], nil
}
