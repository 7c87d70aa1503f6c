package input

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var testKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func testCertificate(serial int64) []byte {
	c := &x509.Certificate{SerialNumber: big.NewInt(serial), DNSNames: []string{"licenses.example.com"}}
	return must(x509.CreateCertificate(nil, c, c, testKey.Public(), testKey))
}

func armored(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

// bundleOf is a .p7b file as "openssl crl2pkcs7 -nocrl" writes it.
func bundleOf(certificates []byte) []byte {
	value := func(class, tag int, parts ...[]byte) []byte {
		v := asn1.RawValue{Class: class, Tag: tag, IsCompound: true, Bytes: slices.Concat(parts...)}
		return must(asn1.Marshal(v))
	}
	id := func(last int) []byte { return must(asn1.Marshal(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, last})) }
	none := value(0, asn1.TagSet)
	signed := value(0, asn1.TagSequence,
		must(asn1.Marshal(1)), none, value(0, asn1.TagSequence, id(1)), value(2, 0, certificates), none)
	return value(0, asn1.TagSequence, id(2), value(2, 0, signed))
}

func TestPEMInAllItsForms(t *testing.T) {
	first, second := testCertificate(1), testCertificate(300)
	one, two := armored("CERTIFICATE", first), armored("CERTIFICATE", second)
	want := one + two
	wide := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
	trusted := armored("TRUSTED CERTIFICATE", slices.Concat(second, []byte{48, 0}))
	for name, text := range map[string]string{
		"as it is":                  want,
		"Windows":                   "\ufeff" + strings.ReplaceAll(want, "\n", "\r\n"),
		"PowerShell":                must(wide.String(want)),
		"no last line end":          strings.TrimSpace(want),
		"a NUL at the end":          want + "\x00",
		"blank lines":               strings.ReplaceAll(want, "\n", " \n\n"),
		"Bag Attributes":            "Bag Attributes\n    friendlyName: M\xfcller\x81\nsubject=CN = a\n" + want,
		"other blocks":              armored("DH PARAMETERS", []byte{48, 0}) + want,
		"older labels":              armored("X509 CERTIFICATE", first) + trusted,
		"DER":                       string(first) + string(second),
		".p7b":                      string(bundleOf(slices.Concat(first, second))),
		".p7b as text":              armored("PKCS7", bundleOf(slices.Concat(first, second))),
		".p7b as Windows labels it": armored("CERTIFICATE", bundleOf(slices.Concat(first, second))),
	} {
		if got, err := PEM([]byte(text)); got != want || err != nil {
			t.Errorf("%s: got %d bytes, want %d; %v", name, len(got), len(want), err)
		}
	}
}

// No certificate of a chain or a bundle is left out silently.
func TestDamagedPEMIsRefused(t *testing.T) {
	one, two := armored("CERTIFICATE", testCertificate(1)), armored("CERTIFICATE", testCertificate(300))
	unmarked := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder()
	for name, c := range map[string]struct{ text, want string }{
		"one is cut":            {two[:100] + "\n" + one, "is damaged"},
		"a line is missing":     {one + strings.Replace(two, strings.Split(two, "\n")[2]+"\n", "", 1), "is damaged"},
		"joined in one line":    {one + strings.TrimSpace(one) + two, "at the start of their lines"},
		"indented":              {one + "  " + strings.ReplaceAll(two, "\n", "\n  "), "at the start of their lines"},
		"UTF-16 without a mark": {must(unmarked.String(one)), "save the file as UTF-8"},
		"encoded once more":     {base64.StdEncoding.EncodeToString([]byte(one)), "no certificate"},
	} {
		if _, err := Certificates([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestPEMOfKeys(t *testing.T) {
	der := must(x509.MarshalPKCS8PrivateKey(testKey))
	key := armored("PRIVATE KEY", der)
	if got, err := PEM([]byte(key)); got != key || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	lines := strings.Split(key, "\n")
	cut := strings.Replace(key, lines[1], lines[1][:41], 1)
	sealed := "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n" + lines[1]
	for _, c := range []struct{ text, want string }{
		{cut, "key is damaged"},
		{cut + armored("CERTIFICATE", testCertificate(1)), "key is damaged"},
		{lines[0] + lines[1][:60], "key is damaged"},
		{strings.Replace(key, lines[1], sealed, 1), "passphrase"},
		{armored("ENCRYPTED PRIVATE KEY", der), "passphrase"},
		{"Hello " + lines[1], "no certificate or key"},
		{string(der), "openssl pkey"},
		{strings.Repeat("-----BEGIN A-----", PEMMax/17), "is damaged"},
		{key + strings.Repeat(" ", PEMMax), "1 MiB"},
	} {
		_, err := PEM([]byte(c.text))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), lines[1][:20]) {
			t.Errorf("got %v, want %q and nothing of the key", err, c.want)
		}
	}
	if _, err := File(key, PEMMax); err == nil || strings.Contains(err.Error(), lines[1]) {
		t.Errorf("a key instead of its path: %v", err)
	}
	if _, err := Certificates([]byte(key)); err == nil || !strings.Contains(err.Error(), "no certificate") {
		t.Errorf("a key instead of a certificate: %v", err)
	}
}
