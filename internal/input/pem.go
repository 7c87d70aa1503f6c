package input

import (
	"cmp"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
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

var errDamagedPEM = errors.New("a certificate or key is damaged; get its file again, with -----BEGIN and -----END " +
	"at the start of their lines, and nothing but base64 between them")

const certificateLabel, keyLabel = "CERTIFICATE", "PRIVATE KEY"

// PEM returns the certificates and private keys in a file as plain PEM. Certificates may also be in DER or PKCS #7
// form (.cer, .p7b). Errors repeat nothing of the data.
func PEM(data []byte) (string, error) {
	certificates, keys, err := findPEM(data)
	switch {
	case err != nil:
		return "", err
	case slices.ContainsFunc(keys, isSealed):
		return "", ErrSealed
	case len(certificates) == 0 && len(keys) == 0:
		return "", errors.New("this is no certificate or key in PEM form, and no .cer or .p7b file; " +
			"convert a .pfx or .p12 file with: openssl pkcs12 -in FILE.pfx -noenc -out FILE.pem, " +
			"and a key in DER form with: openssl pkey -in FILE.der -out FILE.pem")
	}
	return encodePEM(slices.Concat(certificates, keys)), nil
}

func isSealed(key *pem.Block) bool {
	return key.Type == "ENCRYPTED "+keyLabel || key.Headers["Proc-Type"] != ""
}

// Certificates reads the certificates that [PEM] finds, at least one. Keys are ignored.
func Certificates(data []byte) (list []*x509.Certificate, err error) {
	blocks, _, err := findPEM(data)
	for _, block := range blocks {
		c, fault := x509.ParseCertificate(block.Bytes)
		if fault != nil { // the bundles of systems have some that Go refuses
			err = fmt.Errorf("the certificate is damaged: %w; get its file again", fault)
			continue
		}
		list = append(list, c)
	}
	if len(list) > 0 {
		return list, nil
	}
	return nil, cmp.Or(err, errors.New("there is no certificate in it; give a .pem, .crt, .cer or "+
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

func findPEM(data []byte) (certificates, keys []*pem.Block, err error) {
	if len(data) > PEMMax {
		return nil, nil, fmt.Errorf("this has more than %s, the limit for certificates", size(PEMMax))
	}
	if certificates = certificatesInDER(data); len(certificates) > 0 {
		return certificates, nil, nil
	}
	text, err := textfile.Decode(data)
	if err != nil && strings.Contains(text, "B\x00E\x00G\x00I\x00N") { // else, only the comments around PEM are affected
		return nil, nil, err
	}
	unread := strings.Count(text, "-----BEGIN ") // pem.Decode skips a damaged block silently
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		unread--
		switch {
		case strings.HasSuffix(block.Type, keyLabel):
			keys = append(keys, block)
		case strings.HasSuffix(block.Type, certificateLabel), strings.HasPrefix(block.Type, "PKCS"):
			found := certificatesInDER(block.Bytes)
			if len(found) == 0 {
				return nil, nil, errDamagedPEM
			}
			certificates = append(certificates, found...)
		}
	}
	if unread > 0 {
		return nil, nil, errDamagedPEM
	}
	return certificates, keys, nil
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

var keyInText = regexp.MustCompile(`(?s)(BEGIN [A-Z ]*PRIVATE KEY).*?(END [A-Z ]*PRIVATE KEY|$)`)

// WithoutKeys is the text of an error without private keys. Errors about flags and settings repeat the value, and
// people give a key where its file is meant.
func WithoutKeys(err error) string {
	return keyInText.ReplaceAllString(err.Error(), "$1 (not shown; save it in a file, and name that) $2")
}
