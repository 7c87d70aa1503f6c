package license

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"

	"muster/internal/hashcost"
	"muster/internal/unsigned"
)

// PublicKey is a vendor key as servers and applications hold it.
type PublicKey struct {
	ID     string // KeyID of Key
	Vendor string // 1 to 64 printable characters; all keys of one vendor have the same
	Key    ed25519.PublicKey
}

// KeyID is the name of a vendor key: the first 8 bytes of SHA-256(tag ‖ key) in lower-case hexadecimal.
func KeyID(key ed25519.PublicKey) string {
	sum := sha256.Sum256(tagged(tagVendorKeyID, key))
	return hex.EncodeToString(sum[:8])
}

func validKeyID(s string) bool {
	_, err := hex.DecodeString(s)
	return err == nil && len(s) == 16 && s == strings.ToLower(s)
}

const (
	publicKeyTitle = "muster vendor key"
	keyFileMax     = 16 << 10 // bytes
)

// The lines of the two kinds of key file, in their only order.
var (
	publicKeyFields  = []string{"Vendor", "KeyId", "PublicKey"}
	privateKeyFields = []string{"Vendor", "KeyId", "Encryption", "Salt", "PrivateKey"}
)

// MarshalText is the file in which a public key travels:
//
//	muster vendor key
//	Vendor: Acme Inc
//	KeyId: 0f1e2d3c4b5a6978
//	PublicKey: 32 bytes in base64
func (k PublicKey) MarshalText() ([]byte, error) {
	if err := k.check(); err != nil {
		return nil, err
	}
	return []byte(publicKeyTitle + "\nVendor: " + k.Vendor + "\nKeyId: " + k.ID +
		"\nPublicKey: " + base64.StdEncoding.EncodeToString(k.Key) + "\n"), nil
}

// keyFileName matches what a developer passes by mistake in place of a key's text.
var keyFileName = regexp.MustCompile(`^.+\.(pub|key|pem|txt)\s*$`)

// ParsePublicKey reads the form of MarshalText, and checks that the key id is that of the key.
func ParsePublicKey(text []byte) (PublicKey, error) {
	lines, bad := splitKeyFile(text, publicKeyTitle, publicKeyFields)
	if bad != nil && keyFileName.Match(text) {
		return PublicKey{}, fault(Syntax, "", "this is a file name; pass the text of the file that ends in .key.pub")
	}
	if bad != nil {
		return PublicKey{}, bad
	}
	key, err := decodeBase64(lines[2].Value)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return PublicKey{}, badLine(lines[2], "is not %d bytes in base64; get the key file from the vendor again", ed25519.PublicKeySize)
	}
	k := PublicKey{ID: lines[1].Value, Vendor: lines[0].Value, Key: key}
	if err := k.check(); err != nil {
		return PublicKey{}, err
	}
	return k, nil
}

func (k PublicKey) check() error {
	switch {
	case !printable(k.Vendor, 64):
		return fault(BadValue, "Vendor", "is one line of 1 to 64 printable characters, without blanks at its ends%s",
			unprintable(k.Vendor))
	case unescape(k.Vendor) != k.Vendor:
		return fault(BadValue, "Vendor", "%q holds a character written for HTML, which email turns into another; write it plainly", k.Vendor)
	case len(k.Key) != ed25519.PublicKeySize:
		return fault(BadValue, "PublicKey", "has %d bytes instead of %d", len(k.Key), ed25519.PublicKeySize)
	case k.ID != KeyID(k.Key):
		return fault(BadValue, "KeyId", "%q is not the id of this key, which is %s; the key file was altered, so get it from the vendor again", k.ID, KeyID(k.Key))
	}
	return nil
}

func badLine(line Field, format string, args ...any) *Error {
	e := fault(BadValue, line.Name, format, args...)
	e.Line = line.Line
	return e
}

// splitKeyFile takes apart a key file: its title, then the lines named, in that order and no others. What mail and editors
// did to the text is undone first; of a name that was escaped for HTML the plain form counts, see check.
func splitKeyFile(text []byte, title string, names []string) (fields []Field, bad *Error) {
	if len(text) > keyFileMax {
		return nil, fault(TooLarge, "", "the key file has %d bytes; the limit is %d, so this is probably another file", len(text), keyFileMax)
	}
	what := &frame{
		mark:    title,
		missing: &Error{Kind: Syntax, Text: "the file has no line \"" + title + "\"; choose the right key file"},
		twice:   &Error{Kind: Syntax, Text: "the file holds more than one key; save each in a file of its own"},
	}
	for restored, damage := range what.repairs(text) {
		var read []Field
		if damage == nil {
			read, damage = keyFields(restored, names)
		}
		if damage != nil {
			if read = keyWords(restored, title, names); read != nil && utf8.ValidString(read[0].Value) {
				damage = nil
			}
		}
		if damage == nil {
			fields = read
		} else if bad == nil {
			bad = damage
		}
	}
	if fields != nil {
		return fields, nil
	}
	return nil, bad
}

// keyFields is the lines named of a restored key file. What mail put behind the last one is passed over.
func keyFields(text string, names []string) (fields []Field, bad *Error) {
	number, titled := 0, false
	for line := range strings.SplitSeq(text, "\n") {
		number++
		switch bare := strings.TrimSpace(line); {
		case bare == "" || bare == droppedLine || len(fields) == len(names):
			continue
		case !titled:
			titled = true
			continue
		default:
			field, bad := splitField(bare, number)
			if bad != nil {
				return nil, bad
			}
			if name := names[len(fields)]; field.Name != name {
				return nil, &Error{Kind: Syntax, Line: number, Text: "expected \"" + name + ": …\" in a key file"}
			}
			fields = append(fields, field)
		}
	}
	if len(fields) < len(names) {
		return nil, missing(names[len(fields)], "the key file is cut short; get it again as an attachment")
	}
	return fields, nil
}

// KeyRing is the vendor keys that a server or an application trusts; the key id of a file picks one [FILE-5]. The zero
// value and nil trust no vendor. Lookup and List may be called from several goroutines once all keys are added.
type KeyRing struct {
	byID      map[string]PublicKey
	anyVendor bool
}

// AnyVendor is a ring under which the certificate of a grant needs no vendor's signature: the server is trusted. It
// protects no license, and is for muster's own commands [TOOL-1]. Other modules can't name its argument.
func AnyVendor(unsigned.Accepted) *KeyRing { return &KeyRing{anyVendor: true} }

// Empty says whether no grant can verify under the ring.
func (r *KeyRing) Empty() bool { return r == nil || len(r.byID) == 0 && !r.anyVendor }

// Add trusts a key. Adding it a second time changes nothing; the same key under another vendor name is refused.
func (r *KeyRing) Add(k PublicKey) error {
	if err := k.check(); err != nil {
		return err
	}
	if before, ok := r.byID[k.ID]; ok && (before.Vendor != k.Vendor || !before.Key.Equal(k.Key)) {
		return fault(BadValue, "KeyId", "key %s is already trusted as %q; remove that one first", k.ID, before.Vendor)
	}
	if r.byID == nil {
		r.byID = make(map[string]PublicKey)
	}
	r.byID[k.ID] = k
	return nil
}

// Lookup is the key of an id, if it is trusted.
func (r *KeyRing) Lookup(id string) (PublicKey, bool) {
	if r == nil {
		return PublicKey{}, false
	}
	k, ok := r.byID[id]
	return k, ok
}

// List is all keys, by vendor and then by id.
func (r *KeyRing) List() []PublicKey {
	if r == nil {
		return nil
	}
	return slices.SortedFunc(maps.Values(r.byID), func(a, b PublicKey) int {
		return strings.Compare(a.Vendor+"\x00"+a.ID, b.Vendor+"\x00"+b.ID)
	})
}

// PrivateKey is a vendor's signing key. Keep it offline: it is enough to issue licenses.
type PrivateKey struct {
	ID     string // KeyID of its public half
	Vendor string // 1 to 64 printable characters
	Key    ed25519.PrivateKey
}

// GenerateKey makes a signing key from 32 bytes of random, which is crypto/rand.Reader outside of tests.
func GenerateKey(vendor string, random io.Reader) (PrivateKey, error) {
	seed := make([]byte, ed25519.SeedSize)
	if _, err := io.ReadFull(random, seed); err != nil {
		return PrivateKey{}, fmt.Errorf("no randomness for a new vendor key: %w", err)
	}
	k := keyFromSeed(vendor, seed)
	return k, k.Public().check()
}

func keyFromSeed(vendor string, seed []byte) PrivateKey {
	key := ed25519.NewKeyFromSeed(seed)
	return PrivateKey{ID: KeyID(key.Public().(ed25519.PublicKey)), Vendor: vendor, Key: key}
}

// Public is the half to hand out.
func (k PrivateKey) Public() PublicKey {
	return PublicKey{ID: k.ID, Vendor: k.Vendor, Key: k.Key.Public().(ed25519.PublicKey)}
}

// SignMessage implements SigningKey; it never fails.
func (k PrivateKey) SignMessage(message []byte) ([]byte, error) {
	return ed25519.Sign(k.Key, message), nil
}

// LogValue keeps the key itself out of logs [CLI-8].
func (k PrivateKey) LogValue() slog.Value {
	return slog.GroupValue(slog.String("vendor", k.Vendor), slog.String("key_id", k.ID))
}

// String keeps the key itself out of messages [CLI-8].
func (k PrivateKey) String() string { return "vendor key " + k.ID + " of " + k.Vendor }

const (
	privateKeyTitle = "muster vendor private key"
	notEncrypted    = "none"
	saltSize        = 16

	// Bounds of what a key file may ask for, so that opening a strange one cannot take the machine down.
	argonTimeMax      = 64
	argonMemoryMaxKiB = 1 << 20
	argonThreadsMax   = 64
)

// argonCost is what trying one passphrase costs; it is stored in the key file.
type argonCost struct {
	time, memoryKiB uint32
	threads         uint8
}

// The second recommended choice of RFC 9106, section 4.
var defaultCost = argonCost{time: 3, memoryKiB: 64 << 10, threads: 4}

const costForm = "argon2id time=%d memory=%dKiB threads=%d, aes-256-gcm"

func (c argonCost) String() string { return fmt.Sprintf(costForm, c.time, c.memoryKiB, c.threads) }

func parseCost(s string) (c argonCost, ok bool) {
	_, err := fmt.Sscanf(s, costForm, &c.time, &c.memoryKiB, &c.threads)
	inBounds := c.time >= 1 && c.time <= argonTimeMax && c.threads >= 1 && c.threads <= argonThreadsMax &&
		c.memoryKiB >= 8*uint32(c.threads) && c.memoryKiB <= argonMemoryMaxKiB
	return c, err == nil && inBounds && c.String() == s
}

// Marshal is the file in which a signing key is kept (mode 0600), encrypted unless the passphrase is empty:
//
//	muster vendor private key
//	Vendor: Acme Inc
//	KeyId: 0f1e2d3c4b5a6978
//	Encryption: none, or the costs of Argon2id, which makes the AES-256-GCM key
//	Salt: 16 bytes in base64, or none
//	PrivateKey: the 32-byte Ed25519 seed in base64; encrypted: nonce (12) ‖ sealed seed (48)
//
// The lines above PrivateKey are the additional data of the seal, so they cannot be altered either.
// The salt comes from random, and the nonce from the system.
func (k PrivateKey) Marshal(passphrase []byte, random io.Reader) ([]byte, error) {
	if err := k.Public().check(); err != nil {
		return nil, err
	}
	encode := base64.StdEncoding.EncodeToString
	head := privateKeyTitle + "\nVendor: " + k.Vendor + "\nKeyId: " + k.ID + "\nEncryption: "
	if len(passphrase) == 0 {
		return []byte(head + notEncrypted + "\nSalt: none\nPrivateKey: " + encode(k.Key.Seed()) + "\n"), nil
	}
	salt := make([]byte, saltSize)
	if _, err := io.ReadFull(random, salt); err != nil {
		return nil, fmt.Errorf("no randomness to encrypt the vendor key: %w", err)
	}
	cost := defaultCost
	cost.memoryKiB = hashcost.MemoryKiB(cost.memoryKiB)
	head += cost.String() + "\nSalt: " + encode(salt) + "\n"
	sealed := passphraseSeal(passphrase, salt, cost).Seal(nil, nil, k.Key.Seed(), []byte(head))
	return []byte(head + "PrivateKey: " + encode(sealed) + "\n"), nil
}

// ParsePrivateKey reads the form of Marshal. An encrypted key without a passphrase fails with PassphraseNeeded, with a
// wrong one (or with an altered file) with WrongPassphrase.
func ParsePrivateKey(text, passphrase []byte) (PrivateKey, error) {
	lines, bad := splitKeyFile(text, privateKeyTitle, privateKeyFields)
	if bad != nil {
		return PrivateKey{}, bad
	}
	seed, err := decodeBase64(lines[4].Value)
	if err != nil {
		return PrivateKey{}, badLine(lines[4], "is not base64; the key file is damaged, so take it from your backup")
	}
	if lines[2].Value != notEncrypted {
		if seed, err = openSeed(lines, seed, passphrase); err != nil {
			return PrivateKey{}, err
		}
	}
	if len(seed) != ed25519.SeedSize {
		return PrivateKey{}, badLine(lines[4], "is not %d bytes long; the key file is damaged, so take it from your backup", ed25519.SeedSize)
	}
	k := keyFromSeed(lines[0].Value, seed)
	if k.ID != lines[1].Value {
		return PrivateKey{}, badLine(lines[1], "%q is not the id of this key, which is %s; the key file was altered, so take it from your backup", lines[1].Value, k.ID)
	}
	return k, k.Public().check()
}

func openSeed(lines []Field, sealed, passphrase []byte) ([]byte, error) {
	cost, ok := parseCost(lines[2].Value)
	if !ok {
		return nil, badLine(lines[2], "is none of the encryptions that this version of muster knows; update muster")
	}
	salt, err := decodeBase64(lines[3].Value)
	if err != nil || len(salt) != saltSize || len(sealed) < 12 {
		return nil, badLine(lines[3], "salt or key has the wrong length; the key file is damaged, so take it from your backup")
	}
	if len(passphrase) == 0 {
		return nil, fault(PassphraseNeeded, "", "the vendor key %s is encrypted; give its passphrase", lines[1].Value)
	}
	var head strings.Builder
	head.WriteString(privateKeyTitle + "\n")
	for _, line := range lines[:4] {
		head.WriteString(line.Name + ": " + line.Value + "\n")
	}
	seed, err := passphraseSeal(passphrase, salt, cost).Open(nil, nil, sealed, []byte(head.String()))
	if err != nil {
		return nil, fault(WrongPassphrase, "", "the vendor key %s does not open: the passphrase is wrong, or the key file was altered", lines[1].Value)
	}
	return seed, nil
}

func passphraseSeal(passphrase, salt []byte, cost argonCost) cipher.AEAD {
	block, err := aes.NewCipher(argon2.IDKey(passphrase, salt, cost.time, cost.memoryKiB, cost.threads, 32))
	if err != nil {
		panic("license: 32 bytes are an AES-256 key: " + err.Error())
	}
	aead, err := cipher.NewGCMWithRandomNonce(block) // the only GCM that GODEBUG=fips140=only allows
	if err != nil {
		panic("license: AES has a GCM mode: " + err.Error())
	}
	return aead
}
