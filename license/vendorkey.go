package license

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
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

// ParsePublicKey reads the form of MarshalText, and checks that the key id is that of the key.
func ParsePublicKey(text []byte) (PublicKey, error) {
	lines, bad := splitKeyFile(text, publicKeyTitle, publicKeyFields)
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
		return fault(BadValue, "Vendor", "is one line of 1 to 64 printable characters, without blanks at its ends")
	case unescape(k.Vendor) != k.Vendor:
		return fault(BadValue, "Vendor", "%q holds a character written for HTML, which mail turns into another; write it plainly", k.Vendor)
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
			if read = keyWords(restored, title, names); read != nil {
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
				return nil, &Error{Kind: Syntax, Line: number, Text: "here stands \"" + name + ": …\" in a key file"}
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
	byID map[string]PublicKey
}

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
