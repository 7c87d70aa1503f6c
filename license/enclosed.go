package license

import (
	"crypto/ed25519"
	"encoding/base64"
	"strings"
)

// A license file encloses the public key that signed it, so that an operator can trust a vendor at the first import
// [LINK-0]. The key is in two comments above the signature block:
//
//	# SignedBy: Acme Inc
//	# SigningKey: 32 bytes in base64
//
// Comments are the only lines that servers without this function skip.
const (
	signedByName   = "SignedBy:"
	signingKeyName = "SigningKey:"
)

// EnclosedKey returns the vendor key in a license file, if it has signed the file. Anybody can write any name beside a
// key, so a person has to decide whether to trust it. A file without a key fails with UnknownKey.
func EnclosedKey(data []byte) (PublicKey, error) {
	var key PublicKey
	_, err := parse(data, func(f *File) *Error {
		_, key = cutEnclosed(string(f.SignedText))
		var ring KeyRing
		if key.ID != f.KeyID || ring.Add(key) != nil {
			return fault(UnknownKey, "KeyId", "the file is signed by key %s and does not contain that key; "+
				"ask the vendor for its public key file (NAME.pub)", f.KeyID)
		}
		return f.verify(&ring)
	})
	if err != nil {
		return PublicKey{}, err
	}
	return key, nil
}

// enclosed returns the comments that enclose a key, or "" for the zero key.
func enclosed(k PublicKey) string {
	if k.Key == nil {
		return ""
	}
	return "# " + signedByName + " " + k.Vendor + "\n" +
		"# " + signingKeyName + " " + base64.StdEncoding.EncodeToString(k.Key) + "\n"
}

// cutEnclosed cuts the key off the text above a signature block, also if the text has lost its layout. Without a key it
// returns the whole text and the zero key.
func cutEnclosed(text string) (rest string, k PublicKey) {
	end := strings.LastIndex(text, signingKeyName)
	begin := strings.LastIndex(text[:max(end, 0)], signedByName)
	if begin < 0 {
		return text, k
	}
	value := func(name, lines string) string { return joined(name, strings.ReplaceAll(lines, droppedLine+"\n", "")) }
	key, err := decodeBase64(value("PublicKey", text[end+len(signingKeyName):]))
	if err != nil || len(key) != ed25519.PublicKeySize {
		return text, k
	}
	vendor := value("Vendor", withoutCommentMark(text[begin+len(signedByName):end]))
	return withoutCommentMark(text[:begin]), PublicKey{ID: KeyID(key), Vendor: vendor, Key: key}
}

// withoutCommentMark leaves out the "#" with which the next line begins.
func withoutCommentMark(text string) string {
	return strings.TrimSuffix(strings.TrimRight(text, " "), "#")
}
