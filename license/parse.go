package license

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Parse reads a license file and believes nothing of it: form, fields and their relations, then the signing key, the
// signature over the text, and the certificate [FILE-1]. trusted holds the vendor keys to believe [FILE-5]. The error is
// an *Error about the first thing found wrong. A file may be New: before an import ask CheckImport.
//
// What mail and editors did to the text is undone first, where it can be undone: the text that was signed is what counts,
// and SignedText and MarshalText give it back.
//
// The fields are read before the signature is checked, so that a person who edited a file learns which line is wrong; no
// file is returned in either case.
func Parse(data []byte, trusted *KeyRing) (*File, error) {
	return parse(data, func(f *File) *Error { return f.verify(trusted) })
}

// ParseUnverified is Parse without the check of any signature: for looking at a file, never for using it.
func ParseUnverified(data []byte) (*File, error) {
	return parse(data, func(*File) *Error { return nil })
}

// parse takes the first text that check believes: data as it came, or else one of its restorations.
func parse(data []byte, check func(*File) *Error) (*File, error) {
	text, bad := normalize(data)
	if bad == nil {
		var f *File
		if f, bad = readText(text, check); bad == nil {
			return f, nil
		}
		bad = suspect(bad, text)
	}
	if bad.Kind == TooLarge {
		return nil, bad
	}
	for restored, damage := range licenseFrame.repairs(data) {
		f, fault := readRepaired(restored, damage, check)
		if fault == nil {
			return f, nil
		}
		if damage == nil || !fault.ofForm() {
			bad = nearer(bad, fault)
		} else if bad.ofForm() {
			bad = fault
		}
	}
	return nil, bad
}

// readRepaired reads a restored text as it stands, unless damage says what is wrong with it, and then by its fields alone.
func readRepaired(text string, damage *Error, check func(*File) *Error) (f *File, bad *Error) {
	if bad = damage; bad == nil {
		if f, bad = readText(text, check); bad == nil {
			return f, nil
		}
		bad = suspect(bad, text)
	}
	if !strings.Contains(text, "SIGNATURE") {
		return nil, bad // another file, of any length
	}
	for _, spelled := range spellings(text) {
		parts, fault := rebuilt(spelled)
		if fault == nil {
			if f, fault = readParts(parts, check); fault == nil {
				return f, nil
			}
		}
		switch {
		case bad.ofSignature(), fault == licenseFrame.missing, damage != nil && damage.Line > 0:
			continue // bad says more
		case damage != nil, fault.ofSignature():
			bad = suspect(fault, spelled)
		}
	}
	return nil, bad
}

// nearer is which of two faults says more of what happened to a file: one of the signature, since then all else is as it
// was, or else the one further down.
func nearer(before, now *Error) *Error {
	if now.ofSignature() && (!before.ofSignature() || before.Kind == BadSignature) || before.ofForm() && now.Line >= before.Line {
		return now
	}
	return before
}

func (e *Error) ofForm() bool { return e.Kind == Syntax || e.Kind == NotSigned }

func (e *Error) ofSignature() bool {
	return e.Kind == UnknownKey || e.Kind == BadSignature || e.Kind == BadCertificate
}

// readText reads a text as it stands.
func readText(text string, check func(*File) *Error) (*File, *Error) {
	parts, bad := splitText(text)
	if bad != nil {
		return nil, bad
	}
	return readParts(parts, check)
}

func readParts(parts layout, check func(*File) *Error) (*File, *Error) {
	f, faults := assemble(parts.header, parts.items)
	if len(faults) > 0 {
		return nil, slices.MinFunc(faults, byPlace)
	}
	if bad := f.readBlock(parts.block); bad != nil {
		return nil, bad
	}
	f.SignedText = []byte(strings.ReplaceAll(parts.signed, droppedLine+"\n", ""))
	f.offlineAsMeant(parts.items)
	return f, check(f)
}

func (f *File) readBlock(block section) *Error {
	f.KeyID = block.fields[0].Value
	if !validKeyID(f.KeyID) {
		e := fault(BadValue, "KeyId", "is 16 hexadecimal digits in lower case")
		e.Line = block.fields[0].Line
		return e
	}
	var values [3][]byte
	for i, size := range []int{ed25519.SignatureSize, len(Hash{}), ed25519.SignatureSize} {
		field := block.fields[i+1]
		value, err := decodeBase64(field.Value)
		if err != nil || len(value) != size {
			e := fault(BadValue, field.Name, "is not %d bytes in base64; the file is damaged, so ask the vendor for it again", size)
			e.Line = field.Line
			return e
		}
		values[i] = value
	}
	f.TextSignature, f.CertificateRoot, f.CertificateSignature = values[0], Hash(values[1]), values[2]
	return nil
}

// decodeBase64 takes each value in one form only: padded, and no stray bits at the end.
func decodeBase64(s string) ([]byte, error) { return base64.StdEncoding.Strict().DecodeString(s) }

// verify checks both signatures and fills in the vendor.
func (f *File) verify(trusted *KeyRing) *Error {
	key, ok := trusted.Lookup(f.KeyID)
	if !ok {
		return fault(UnknownKey, "KeyId", "the file is signed by key %s, which is not trusted here; add that vendor key, or ask the vendor which key signed the file", f.KeyID)
	}
	if !ed25519.Verify(key.Key, tagged(tagFileText, f.SignedText), f.TextSignature) {
		return fault(BadSignature, "TextSignature", "the file was changed after %s signed it; ask for the original, and send it as an attachment", key.Vendor)
	}
	_, tree := f.certificateTree()
	signed := certificateMessage(f.CertificateRoot, uint32(tree.Len()))
	if tree.Root() != f.CertificateRoot || !ed25519.Verify(key.Key, signed, f.CertificateSignature) {
		return fault(BadCertificate, "CertificateSignature", "the certificate does not fit the text of the file; ask %s for the file again", key.Vendor)
	}
	f.Vendor = key.Vendor
	return nil
}

// certificateMessage is what the vendor signs beside the text: tag ‖ root ‖ number of leaves (u32, big-endian).
func certificateMessage(root Hash, size uint32) []byte {
	return binary.BigEndian.AppendUint32(tagged(tagCertificate, root[:]), size)
}

// MarshalText is the file as it was parsed or signed, in normal form: line feeds, no byte order mark, nothing after the
// signature block. It does not look at fields that were changed since; Sign does.
func (f *File) MarshalText() ([]byte, error) {
	if len(f.SignedText) == 0 {
		return nil, fault(NotSigned, "", "license %s is not signed; sign it first", f.LicenseID)
	}
	text := slices.Clone(f.SignedText)
	add := func(line string) { text = append(append(text, line...), '\n') }
	encode := base64.StdEncoding.EncodeToString
	add(beginLine)
	add("KeyId: " + f.KeyID)
	add("TextSignature: " + encode(f.TextSignature))
	add("CertificateRoot: " + encode(f.CertificateRoot[:]))
	add("CertificateSignature: " + encode(f.CertificateSignature))
	add(endLine)
	return text, nil
}

// ErrorKind distinguishes what can be wrong with a license file, a key file, a certificate or a license key, so that an
// HTTP API can answer with a stable word. Its String is that word.
type ErrorKind uint8

// The kinds of error. NotActivated, WrongServer and WrongBinding come from CheckImport alone; AlreadyActivated,
// AliasFixed, UnknownItem, NoChange and TrialSpent from the vendor's side alone.
const (
	TooLarge           ErrorKind = iota + 1 // file over FileSizeMax, or a license key over its cap
	Syntax                                  // a line or a byte that does not belong to the format
	MissingField                            // a required field is not there
	DuplicateField                          // a field that is allowed once occurs twice
	UnknownField                            // a field that this version does not know
	BadValue                                // a field's value is not allowed
	DuplicateItem                           // two items with the same id
	UnsupportedVersion                      // written in a newer or unknown form
	NotSigned                               // no signature block
	UnknownKey                              // signed by a key that is not in the key ring
	BadSignature                            // the text was changed after it was signed
	BadCertificate                          // the certificate does not fit the text, or its signature or path is wrong
	BadChecksum                             // a license key with a typing error
	NotActivated                            // status New: cannot be imported
	WrongServer                             // activated for other servers
	WrongBinding                            // does not accept the server's binding mode
	AlreadyActivated                        // a second activation
	AliasFixed                              // alias change after activation
	UnknownItem                             // no item of that id in the file
	NoChange                                // a revision that changes nothing
	TrialSpent                              // a trial's one extension is used, or the file is no trial
	PassphraseNeeded                        // the private key is encrypted and no passphrase was given
	WrongPassphrase                         // the private key does not open with this passphrase
)

var errorKindNames = [...]string{
	TooLarge: "too-large", Syntax: "syntax", MissingField: "missing-field", DuplicateField: "duplicate-field",
	UnknownField: "unknown-field", BadValue: "bad-value", DuplicateItem: "duplicate-item",
	UnsupportedVersion: "unsupported-version", NotSigned: "not-signed", UnknownKey: "unknown-key",
	BadSignature: "bad-signature", BadCertificate: "bad-certificate", BadChecksum: "bad-checksum",
	NotActivated: "not-activated", WrongServer: "wrong-server", WrongBinding: "wrong-binding",
	AlreadyActivated: "already-activated", AliasFixed: "alias-fixed", UnknownItem: "unknown-item",
	NoChange: "no-change", TrialSpent: "trial-spent", PassphraseNeeded: "passphrase-needed",
	WrongPassphrase: "wrong-passphrase",
}

// String is the kind in lower case with hyphens, such as "missing-field".
func (k ErrorKind) String() string {
	if int(k) < len(errorKindNames) && errorKindNames[k] != "" {
		return errorKindNames[k]
	}
	return fmt.Sprintf("error-kind-%d", uint8(k))
}

// Error is the error of this package: what is wrong, where, and what can be done. It never holds a password or a
// private key.
type Error struct {
	Kind  ErrorKind
	Line  int    // line of the text, from 1; 0 when no line is meant
	Item  string // id of the item, when one is meant
	Field string // name of the field as the text has it, when one is meant
	Text  string // the sentence

	section int // 0 the header, n the nth item: how a fault finds its line
}

// Error joins the place and the sentence: "line 12: item pro: Quota: …".
func (e *Error) Error() string {
	var b strings.Builder
	if e.Line > 0 {
		fmt.Fprintf(&b, "line %d: ", e.Line)
	}
	if e.Item != "" {
		fmt.Fprintf(&b, "item %s: ", e.Item)
	}
	if e.Field != "" {
		fmt.Fprintf(&b, "%s: ", e.Field)
	}
	b.WriteString(e.Text)
	return b.String()
}

// KindOf is the kind of the first *Error that err wraps, or 0 when it wraps none.
func KindOf(err error) ErrorKind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return 0
}

func fault(kind ErrorKind, field, format string, args ...any) *Error {
	return &Error{Kind: kind, Field: field, Text: fmt.Sprintf(format, args...)}
}

// joinFaults makes one error of several, in the order of the text, one per line.
func joinFaults(faults []*Error) error {
	errs := make([]error, len(faults))
	for i, f := range faults {
		errs[i] = f
	}
	return errors.Join(errs...)
}

func byPlace(a, b *Error) int {
	return cmp.Or(cmp.Compare(a.section, b.section), cmp.Compare(a.Line, b.Line))
}
