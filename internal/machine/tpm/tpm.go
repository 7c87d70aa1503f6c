// Package tpm finds what identifies a machine's TPM 2.0: a key that never leaves it. A
// copy of the disk does not have it, and no virtual machine can be given it.
package tpm

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"
)

// template is the key: made of the endorsement seed, so it is the same at every start
// and survives a cleared owner. Frozen: another template is another key.
var template = tpm2.TPMTPublic{
	Type: tpm2.TPMAlgECC, NameAlg: tpm2.TPMAlgSHA256,
	ObjectAttributes: tpm2.TPMAObject{SignEncrypt: true, FixedTPM: true, FixedParent: true, SensitiveDataOrigin: true, UserWithAuth: true},
	Parameters: tpm2.NewTPMUPublicParms(tpm2.TPMAlgECC, &tpm2.TPMSECCParms{
		CurveID: tpm2.TPMECCNistP256,
		Scheme: tpm2.TPMTECCScheme{
			Scheme: tpm2.TPMAlgECDSA, Details: tpm2.NewTPMUAsymScheme(tpm2.TPMAlgECDSA, &tpm2.TPMSSigSchemeECDSA{HashAlg: tpm2.TPMAlgSHA256}),
		},
	}),
}

// Key returns the public part of the TPM's key, in hex, after the TPM has signed with
// the private one: that exposes an imitation that only repeats a public key.
func Key(t transport.TPM) (string, error) {
	made, err := tpm2.CreatePrimary{PrimaryHandle: tpm2.TPMRHEndorsement, InPublic: tpm2.New2B(template)}.Execute(t)
	if err != nil {
		return "", fmt.Errorf("TPM: make the key: %w", err)
	}
	defer tpm2.FlushContext{FlushHandle: made.ObjectHandle}.Execute(t) //nolint:errcheck // the resource manager does it, too
	public, err := publicKey(made.OutPublic)
	if err != nil {
		return "", fmt.Errorf("TPM: read the key: %w", err)
	}
	challenge := make([]byte, 32)
	rand.Read(challenge)
	digest := sha256.Sum256(challenge)
	signed, err := tpm2.Sign{
		KeyHandle: tpm2.NamedHandle{Handle: made.ObjectHandle, Name: made.Name}, Digest: tpm2.TPM2BDigest{Buffer: digest[:]},
		Validation: tpm2.TPMTTKHashCheck{Tag: tpm2.TPMSTHashCheck},
	}.Execute(t)
	if err != nil {
		return "", fmt.Errorf("TPM: sign: %w", err)
	}
	s, err := signed.Signature.Signature.ECDSA()
	if err != nil {
		return "", fmt.Errorf("TPM: sign: %w", err)
	}
	if !ecdsa.Verify(public, digest[:], new(big.Int).SetBytes(s.SignatureR.Buffer), new(big.Int).SetBytes(s.SignatureS.Buffer)) {
		return "", errors.New("TPM: it does not have the private key of its public one")
	}
	point, err := public.Bytes()
	return hex.EncodeToString(point), err
}

func publicKey(from tpm2.TPM2BPublic) (*ecdsa.PublicKey, error) {
	contents, err := from.Contents()
	if err != nil {
		return nil, err
	}
	point, err := contents.Unique.ECC()
	if err != nil {
		return nil, err
	}
	if len(point.X.Buffer) > 32 || len(point.Y.Buffer) > 32 {
		return nil, errors.New("its public key is not one of P-256")
	}
	uncompressed := [65]byte{0: 4} // and both coordinates, big-endian, filled up to 32 bytes
	copy(uncompressed[33-len(point.X.Buffer):], point.X.Buffer)
	copy(uncompressed[65-len(point.Y.Buffer):], point.Y.Buffer)
	return ecdsa.ParseUncompressedPublicKey(elliptic.P256(), uncompressed[:])
}
