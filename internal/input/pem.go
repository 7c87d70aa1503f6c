package input

import (
	"cmp"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"

	"muster/internal/textfile"
)

// PEMMax bounds a text with certificates or keys, in bytes. The root certificates of a whole system take some 300 KiB.
const PEMMax = 1 << 20

// ErrSealed means that a private key is encrypted.
var ErrSealed = errors.New("the private key has a passphrase, which the server can't ask for; " +
	"remove it with: openssl pkey -in OLD.key -out NEW.key")

const certificateLabel, keyLabel = "CERTIFICATE", "PRIVATE KEY"

// PEM finds the certificates and private keys in a file or a pasted text, and returns them as plain PEM. It takes what
// mail, chats, YAML, JSON and certificate tools make of PEM, and also DER and PKCS #7 (.cer, .p7b). A damaged block is
// an error unless another one of its kind is intact. Errors repeat nothing of the data.
func PEM(data []byte) (string, error) {
	certificates, keys, err := findPEM(data)
	if err = cmp.Or(err, certificates.fault(), keys.fault()); err != nil {
		return "", err
	}
	if certificates.isAbsent() && keys.isAbsent() {
		return "", errors.New("this is no certificate or key in PEM, DER or PKCS #7 form; " +
			"convert a .pfx or .p12 file with: openssl pkcs12 -in FILE.pfx -noenc -out FILE.pem")
	}
	return encodePEM(slices.Concat(certificates.blocks, keys.blocks)), nil
}

// Certificates reads the certificates that [PEM] finds, at least one. Keys are ignored.
func Certificates(data []byte) (list []*x509.Certificate, err error) {
	found, _, err := findPEM(data)
	for _, block := range found.blocks {
		c, fault := x509.ParseCertificate(block.Bytes)
		if fault != nil { // the bundles of systems have some that Go refuses
			found.skipped = fmt.Errorf("the certificate is damaged: %w; get its file again", fault)
			continue
		}
		list = append(list, c)
	}
	if len(list) > 0 {
		return list, nil
	}
	return nil, cmp.Or(err, found.skipped, errors.New("there is no certificate in it; give a .pem, .crt, .cer or "+
		".p7b file, or a text with the line -----BEGIN CERTIFICATE-----"))
}

// CertificatesPEM is [Certificates] as plain PEM.
func CertificatesPEM(data []byte) (string, error) {
	list, err := Certificates(data)
	var blocks []*pem.Block
	for _, c := range list {
		blocks = append(blocks, &pem.Block{Type: certificateLabel, Bytes: c.Raw})
	}
	return encodePEM(blocks), err
}

func encodePEM(blocks []*pem.Block) string {
	var text strings.Builder
	for _, block := range blocks {
		text.Write(pem.EncodeToMemory(block))
	}
	return text.String()
}

// pemBlocks are the certificates of a text, or its keys.
type pemBlocks struct {
	blocks  []*pem.Block
	skipped error // why a block was left out
}

func (p *pemBlocks) add(blocks []*pem.Block, what string) {
	p.blocks = append(p.blocks, blocks...)
	if len(blocks) == 0 {
		p.skipped = fmt.Errorf("the %s is damaged: a part of it is missing or changed; get its file again", what)
	}
}

func (p *pemBlocks) isAbsent() bool { return len(p.blocks) == 0 && p.skipped == nil }

func (p *pemBlocks) fault() error {
	if len(p.blocks) > 0 {
		return nil
	}
	return p.skipped
}

func findPEM(data []byte) (certificates, keys pemBlocks, err error) {
	if len(data) > PEMMax {
		return certificates, keys, fmt.Errorf("this has more than %s, the limit for certificates", size(PEMMax))
	}
	certificates, keys = blocksIn(data)
	if certificates.isAbsent() && keys.isAbsent() { // Kubernetes encodes a file once more, and SAML has no markers
		certificates, keys = blocksIn(decodeBody(plainPEM(data)))
	}
	return certificates, keys, nil
}

func blocksIn(data []byte) (certificates, keys pemBlocks) {
	certificates.blocks = plainCertificates(data)
	if !certificates.isAbsent() {
		return certificates, keys
	}
	certificates.blocks, keys.blocks = certificatesInDER(data), keyInDER(data)
	if certificates.isAbsent() && keys.isAbsent() {
		return markedBlocks(plainPEM(data))
	}
	return certificates, keys
}

// plainCertificates reads a text exactly as [CertificatesPEM] writes it, and returns nil for any other. Servers check
// such a bundle again while devices wait, and the search for damage takes ten times as long.
func plainCertificates(data []byte) (blocks []*pem.Block) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, certificatesInDER(block.Bytes)...)
	}
	if encodePEM(blocks) != string(data) {
		return nil
	}
	return blocks
}

// pemMarker is the line before or behind a block. Word processors change its dashes, and mail wraps and quotes it.
var pemMarker = regexp.MustCompile(`[\p{Pd}−] ?(BEGIN|END)([\s>]+[A-Z0-9#\s>]{1,60})[\p{Pd}−]`)

// markedBlocks reads what follows each BEGIN, up to the next marker.
func markedBlocks(text string) (certificates, keys pemBlocks) {
	markers := append(pemMarker.FindAllStringSubmatchIndex(text, -1), []int{len(text)})
	for i, m := range markers[:len(markers)-1] {
		label := strings.Join(strings.Fields(strings.ReplaceAll(text[m[4]:m[5]], ">", " ")), " ")
		body := text[m[1]:markers[i+1][0]]
		switch {
		case text[m[2]:m[3]] == "END":
		case label == "ENCRYPTED "+keyLabel || strings.Contains(body, "Proc-Type"):
			keys.skipped = ErrSealed
		case strings.HasSuffix(label, keyLabel):
			keys.add(keyInDER(decodeBody(body)), "private key")
		case strings.HasSuffix(label, certificateLabel) || strings.HasPrefix(label, "PKCS"):
			certificates.add(certificatesInDER(decodeBody(body)), "certificate")
		}
	}
	return certificates, keys
}

var notBase64 = regexp.MustCompile(`[^A-Za-z0-9+/]+`)

// decodeBody ignores all characters that base64 does not use. The structure of the result shows whether it is whole.
func decodeBody(body string) []byte {
	der, _ := base64.RawStdEncoding.DecodeString(notBase64.ReplaceAllString(body, ""))
	return der
}

var (
	// pemFiller separates lines in JSON, HTML and quoted-printable mail. These have letters that base64 uses too.
	pemFiller = regexp.MustCompile(`\\+[nrt]|</?(?:br|p|div) ?/?>|=0[AD]|=20|=3D`)
	// pemEscape is a character of ASCII in JSON or in a URL.
	pemEscape = regexp.MustCompile(`(?:\\+u00|%)[0-7][0-9A-Fa-f]`)
	// pemBlanks undoes what editors and mail put between and into words.
	pemBlanks = strings.NewReplacer("\u00a0", " ", "\u200b", "", "\u00ad", "", "=\r\n", "", "=\n", "")
)

// plainPEM undoes the encodings and escapes that a text got on its way.
func plainPEM(data []byte) string {
	text, _ := textfile.Decode(data)
	text = pemEscape.ReplaceAllStringFunc(html.UnescapeString(text), func(escape string) string {
		character, _ := hex.DecodeString(escape[len(escape)-2:])
		return string(character)
	})
	return pemFiller.ReplaceAllString(pemBlanks.Replace(text), "\n")
}

// bundle is the beginning of a PKCS #7 file (RFC 2315, sections 7 and 9.1).
type bundle struct {
	Type   asn1.ObjectIdentifier
	Signed struct {
		Version          int
		Digests, Content asn1.RawValue
		Certificates     asn1.RawValue `asn1:"tag:0"`
	} `asn1:"explicit,tag:0"`
}

// certificatesInDER splits a bundle, or certificates that follow each other. It ignores what is behind them, such as
// OpenSSL's settings of trust.
func certificatesInDER(der []byte) (blocks []*pem.Block) {
	var b bundle
	if _, err := asn1.Unmarshal(der, &b); err == nil {
		der = b.Signed.Certificates.Bytes
	}
	for {
		var c struct {
			Raw             asn1.RawContent
			Body, Algorithm asn1.RawValue
			Signature       asn1.BitString
		}
		rest, err := asn1.Unmarshal(der, &c)
		if err != nil {
			return blocks
		}
		blocks, der = append(blocks, &pem.Block{Type: certificateLabel, Bytes: c.Raw}), rest
	}
}

// keyInDER is one block with the label that fits the key's form, or none.
func keyInDER(der []byte) []*pem.Block {
	if _, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return []*pem.Block{{Type: keyLabel, Bytes: der}}
	}
	if _, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return []*pem.Block{{Type: "RSA " + keyLabel, Bytes: der}}
	}
	if _, err := x509.ParseECPrivateKey(der); err == nil {
		return []*pem.Block{{Type: "EC " + keyLabel, Bytes: der}}
	}
	return nil
}

var keyInText = regexp.MustCompile(`(?s)(BEGIN [A-Z ]*PRIVATE KEY).*?(END [A-Z ]*PRIVATE KEY|$)`)

// WithoutKeys is the text of an error without private keys. Errors about flags and settings repeat the value, and
// people give a key where its file is meant.
func WithoutKeys(err error) string {
	return keyInText.ReplaceAllString(err.Error(), "$1 (not shown; save it in a file, and name that) $2")
}
