// Package bundle makes files of certificates for tests, as large as those of systems and companies.
package bundle

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"reflect"
	"slices"
	"testing"

	"muster/internal/outbound"
)

// Of returns as many certificates in PEM as fit into so many bytes. Each has about 1,500 bytes, most of them random.
func Of(t testing.TB, size int) string {
	var text []byte
	for {
		next := certificate(t)
		if len(text)+len(next) > size {
			return string(text)
		}
		text = append(text, next...)
	}
}

func certificate(t testing.TB) []byte {
	c := &x509.Certificate{SubjectKeyId: make([]byte, 850)}
	rand.Read(c.SubjectKeyId)
	key := ed25519.NewKeyFromSeed(c.SubjectKeyId[:ed25519.SeedSize])
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// FitsIn reports whether the body of a request has a field for certificates to trust.
func FitsIn(body any) bool {
	t, trust := reflect.TypeOf(body), reflect.TypeFor[outbound.Trust]()
	isTrust := func(f reflect.StructField) bool { return f.Type == trust || f.Type == reflect.PointerTo(trust) }
	return t != nil && t.Kind() == reflect.Struct && slices.ContainsFunc(reflect.VisibleFields(t), isTrust)
}
