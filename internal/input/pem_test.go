package input

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"html"
	"math/big"
	"mime/quotedprintable"
	"net/url"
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

func quotedPrintable(text string) string {
	var b strings.Builder
	w := quotedprintable.NewWriter(&b)
	w.Binary = true
	must(w.Write([]byte(text)))
	_ = w.Close()
	return b.String()
}

func TestPEMInAllItsForms(t *testing.T) {
	first, second := testCertificate(1), testCertificate(300)
	one, two := armored("CERTIFICATE", first), armored("CERTIFICATE", second)
	want := one + two
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(want) }
	wide := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
	trusted := armored("TRUSTED CERTIFICATE", slices.Concat(second, []byte{48, 0}))
	inJSON := func(text string) string { return string(must(json.Marshal(map[string]string{"ca": text}))) }
	for name, text := range map[string]string{
		"as it is":                  want,
		"Windows":                   "\ufeff" + with("\n", "\r\n"),
		"two files with marks":      "\ufeff" + one + "\ufeff" + two,
		"PowerShell":                must(wide.String(want)),
		"a NUL at the end":          want + "\x00",
		"YAML":                      "ca: |\n    " + with("\n", "\n    "),
		"a reply":                   "Ann wrote:\n> > " + with("\n", "\n> > ") + "\nRegards",
		"a comment":                 "# " + with("\n", "\n# "),
		"JSON":                      inJSON(want),
		"JSON in JSON":              inJSON(inJSON(with("\n", "\r\n"))),
		"JSON of PHP and .NET":      with("\n", `\n`, "/", `\/`, "+", `\u002B`, "=", `\u003d`),
		"one line":                  with("\n", " "),
		"no line breaks":            with("\n", ""),
		"joined files":              strings.TrimSpace(one) + two,
		"blank lines":               with("\n", " \n\n"),
		"Bag Attributes":            "Bag Attributes\n    friendlyName: M\xfcller\x81\nsubject=CN = a\n" + want,
		"en dashes":                 with("-----", "–––––"),
		"a marker that was wrapped": with(" CERT", "\n> CERT"),
		"Slack":                     "```" + with("A", "A\u200b") + "```",
		"HTML":                      "<p>" + strings.ReplaceAll(html.EscapeString(with("\n", "\n> ")), "\n", "<br />"),
		"XML":                       with("\n", "&#13;&#10;", "+", "&#43;"),
		"the source of an email":    quotedPrintable(want),
		"a header of nginx":         url.PathEscape(want),
		"a secret of Kubernetes":    base64.StdEncoding.EncodeToString([]byte(want)) + "\n",
		"older labels":              armored("X509 CERTIFICATE", first) + trusted,
		"behind one that is cut":    two[:100] + "\n" + want,
		"DER":                       string(first) + string(second),
		"DER without markers":       base64.StdEncoding.EncodeToString(slices.Concat(first, second)),
		".p7b":                      string(bundleOf(slices.Concat(first, second))),
		".p7b as text":              armored("PKCS7", bundleOf(slices.Concat(first, second))),
		".p7b as Windows labels it": armored("CERTIFICATE", bundleOf(slices.Concat(first, second))),
	} {
		if got, err := PEM([]byte(text)); got != want || err != nil {
			t.Errorf("%s: got %d bytes, want %d; %v", name, len(got), len(want), err)
		}
	}
}

func TestPEMOfKeys(t *testing.T) {
	der := must(x509.MarshalPKCS8PrivateKey(testKey))
	key := armored("PRIVATE KEY", der)
	for _, text := range []string{string(der), strings.ReplaceAll(key, "\n", `\n`)} {
		if got, err := PEM([]byte(text)); got != key || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	}
	lines := strings.Split(key, "\n")
	cut := strings.Replace(key, lines[1], lines[1][:40], 1)
	sealed := "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n" + lines[1]
	for _, c := range []struct{ text, want string }{
		{cut, "the private key is damaged"},
		{cut + armored("CERTIFICATE", testCertificate(1)), "the private key is damaged"},
		{lines[0] + lines[1][:60], "the private key is damaged"},
		{strings.Replace(key, lines[1], sealed, 1), "passphrase"},
		{armored("ENCRYPTED PRIVATE KEY", der), "passphrase"},
		{"Hello " + lines[1], "no certificate or key"},
		{strings.Repeat("-----BEGIN A-----", PEMMax/17), "no certificate or key"},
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
