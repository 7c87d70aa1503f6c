package session

import (
	"bytes"
	"crypto/ecdh"
	"math/rand/v2"
	"testing"
)

// Both libraries agree on every public key, also on those of low order and those that are not reduced.
func TestKeyAgreementIsThatOfStandardLibrary(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	nearPrime := func(first, last byte) []byte {
		return append(append([]byte{first}, bytes.Repeat([]byte{0xff}, 30)...), last)
	}
	publics := [][]byte{make([]byte, 32), append([]byte{1}, make([]byte, 31)...), append(make([]byte, 31), 0x80)}
	for first := byte(0xea); first != 0; first++ {
		publics = append(publics, nearPrime(first, 0x7f), nearPrime(first, 0xff))
	}
	for range 200 {
		publics = append(publics, make([]byte, 32))
		_, _ = random.Read(publics[len(publics)-1])
	}
	refused := 0
	for _, public := range publics {
		var secret [32]byte
		_, _ = random.Read(secret[:])
		standard, err := ecdh.X25519().NewPrivateKey(secret[:])
		if err != nil {
			t.Fatal(err)
		}
		remote, err := ecdh.X25519().NewPublicKey(public)
		if err != nil {
			t.Fatal(err)
		}
		want, wantErr := standard.ECDH(remote)
		got, err := (&fastKey{standard, secret}).ECDH(remote)
		if !bytes.Equal(got, want) || (err == nil) != (wantErr == nil) {
			t.Errorf("%x: got %x, %v; want %x, %v", public, got, err, want, wantErr)
		}
		if err != nil {
			refused++
		}
	}
	if refused == 0 {
		t.Error("no point of low order was tried")
	}
}
