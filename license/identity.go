package license

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"
)

// UUID names a server [SRV-1] or a client [CLI-4]: 16 bytes, any value.
type UUID [16]byte

// String is the form XXXXXXXX-XXXX-XXXX-XXXX-XXXXXXXXXXXX in upper case.
func (u UUID) String() string {
	h := strings.ToUpper(hex.EncodeToString(u[:]))
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// ParseUUID reads the form of String, in either case.
func ParseUUID(s string) (UUID, error) {
	var u UUID
	bad := fmt.Errorf("%q is not a UUID; it has the form XXXXXXXX-XXXX-XXXX-XXXX-XXXXXXXXXXXX", s)
	if len(s) != 36 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return u, bad
	}
	digits := s[:8] + s[9:13] + s[14:18] + s[19:23] + s[24:]
	if _, err := hex.Decode(u[:], []byte(digits)); err != nil {
		return UUID{}, bad
	}
	return u, nil
}

// PastedUUID reads a UUID as people paste it: with other hyphens or none, in braces or quotes,
// with blanks around it or "urn:uuid:" before it.
func PastedUUID(text string) (UUID, error) {
	var digits strings.Builder
	for _, r := range strings.TrimPrefix(strings.ToLower(strings.Trim(text, " \t\r\n\"'“”{}()")), "urn:uuid:") {
		if !unicode.Is(unicode.Pd, r) && !unicode.IsSpace(r) {
			digits.WriteRune(r)
		}
	}
	u, err := hex.DecodeString(digits.String())
	if err != nil || len(u) != len(UUID{}) {
		return UUID{}, fmt.Errorf("%q is not a UUID; it has the form XXXXXXXX-XXXX-XXXX-XXXX-XXXXXXXXXXXX", text)
	}
	return UUID(u), nil
}

// MarshalText is String as bytes.
func (u UUID) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalText is ParseUUID into u.
func (u *UUID) UnmarshalText(text []byte) (err error) {
	*u, err = ParseUUID(string(text))
	return err
}

// IdentitySize is the length of an encoded ServerIdentity, bytes.
const IdentitySize = 1 + ed25519.PublicKeySize + 32 + 32

// ServerIdentity is what a server's UUID commits to [SRV-1]. Its encoding:
//
//	mode           u8: 1 key, 2 hardware
//	signing key    32 bytes, Ed25519: signs grants
//	handshake key  32 bytes, X25519: opens sessions
//	machine digest 32 bytes, all zero in key mode [SRV-2]
type ServerIdentity struct {
	Mode          Binding
	SigningKey    ed25519.PublicKey
	HandshakeKey  [32]byte
	MachineDigest [32]byte // zero in key mode
}

// UUID is the first 128 bits of SHA-256(tag ‖ encoding): a license that names the UUID is bound to the keys.
// It panics when the identity's signing key has not its size.
func (s ServerIdentity) UUID() UUID {
	sum := sha256.Sum256(s.AppendBinary([]byte(tagServerUUID)))
	return UUID(sum[:16])
}

// AppendBinary appends the encoding, IdentitySize bytes. It panics when the signing key has not its size.
func (s ServerIdentity) AppendBinary(dst []byte) []byte {
	if len(s.SigningKey) != ed25519.PublicKeySize {
		panic("license: a server identity without a signing key")
	}
	dst = append(append(dst, byte(s.Mode)), s.SigningKey...)
	return append(append(dst, s.HandshakeKey[:]...), s.MachineDigest[:]...)
}

// ParseServerIdentity reads the form of AppendBinary from the front of data and returns what follows it. Only hardware
// mode has a machine digest, and always has one. The result keeps nothing of data.
func ParseServerIdentity(data []byte) (s ServerIdentity, rest []byte, err error) {
	d := decoder{rest: data}
	s.Mode = Binding(d.u8("mode"))
	signing := d.array32("signing key")
	s.SigningKey = signing[:]
	s.HandshakeKey = d.array32("handshake key")
	s.MachineDigest = d.array32("machine digest")
	switch {
	case d.fault != nil:
	case s.Mode != BindKey && s.Mode != BindHardware:
		d.fail("mode", "%d is not a binding mode", uint8(s.Mode))
	case (s.MachineDigest != [32]byte{}) != (s.Mode == BindHardware):
		d.fail("machine digest", "does not fit binding mode %s", s.Mode)
	}
	if d.fault != nil {
		return ServerIdentity{}, nil, d.fault
	}
	return s, d.rest, nil
}

// Limits of project ids [PRJ-1].
const (
	organizationIDMax = 32 // characters
	projectSuffixMax  = 64
)

// ValidProjectID reports whether s has the form {OrganizationID}-{suffix} of a project id; if not, a device gets error
// 105 [PRJ-1]. Both parts may hold hyphens, so the id alone does not say where the suffix begins.
func ValidProjectID(s string) bool {
	for i := range len(s) {
		if s[i] == '-' && ProjectBelongs(s, s[:i]) {
			return true
		}
	}
	return false
}

// ProjectBelongs reports whether projectID is a project id of that organization [PRJ-1].
func ProjectBelongs(projectID, organizationID string) bool {
	suffix, ok := strings.CutPrefix(projectID, organizationID+"-")
	return ok && token(organizationID, organizationIDMax, "_-") && token(suffix, projectSuffixMax, "_-")
}
