package license

import (
	"html"
	"strings"
	"testing"

	"muster/internal/testing/saved"
)

// [FILE-1]
func TestFilesAsPeopleSaveThem(t *testing.T) {
	saved.Check(t, string(mustSign(t, mailedFile(t))), func(data []byte) (any, error) {
		f, err := Parse(data, ringOf(t, acmeKey()))
		if err != nil {
			return nil, err
		}
		return f.MarshalText()
	})
	key := keyFromSeed("Müller", make([]byte, 32))
	public, _ := key.Public().MarshalText()
	saved.Check(t, string(public), func(data []byte) (any, error) { return ParsePublicKey(data) })
	private, _ := key.Marshal(nil, nil)
	saved.Check(t, string(private), func(data []byte) (any, error) { return ParsePrivateKey(data, nil) })

	signed := string(mustSign(t, exampleFile(t)))
	wantRestored(t, "in an email in Windows-1252", "Gr\xfc\xdfe\r\n\r\n"+signed, signed)
}

// [FILE-1]
func TestUTF16KeepsCharactersOfTwoUnits(t *testing.T) {
	f := exampleFile(t)
	f.Items[0].Description = "Reader for 𠮷野家"
	signed := string(mustSign(t, f))
	for _, encoding := range encodings {
		wantRestored(t, encoding.name, string(encoding.do(signed)), signed)
	}
}

// [FILE-1]
func TestBlankLinesThatMailAddedAreDropped(t *testing.T) {
	doubleSpaced := func(s string) string { return strings.ReplaceAll(s, "\n", "\n\n") }
	signed := string(mustSign(t, mailedFile(t)))
	wantRestored(t, "within lines of quoted-printable", doubleSpaced(quotePrintable(signed)), signed)

	f := exampleFile(t)
	signed = signAsWritten(t, f, "# our first license\n"+string(f.unsignedText()))
	text, block, _ := strings.Cut(signed, beginLine)
	wantRestored(t, "in the block of a file with comments", text+beginLine+doubleSpaced(block), signed)
}

// Names stay as they are, although HTML reads some of them as escapes without a semicolon. [FILE-1] [FILE-5]
func TestNamesWithAmpersand(t *testing.T) {
	for _, name := range []string{"AT&T", "Print&copy", "Smith&notary", "R&D; Sales", "A & B", "Salt&#35"} {
		key := keyFromSeed(name, make([]byte, 32)).Public()
		public, err := key.MarshalText()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		f := exampleFile(t)
		f.Items[0].Description = name
		signed := string(mustSign(t, f))
		for _, change := range []func(string) string{mangles[0].do, html.EscapeString, quotePrintable} {
			if got, err := ParsePublicKey([]byte(change(string(public)))); err != nil || got.Vendor != name {
				t.Errorf("the key of %q is that of %q; %v", name, got.Vendor, err)
			}
			wantRestored(t, name, change("Hello,\n"+signed), signed)
		}
	}
}

// [FILE-1]
func TestQuotedPrintable(t *testing.T) {
	f := exampleFile(t)
	signed := string(mustSign(t, f))
	wantRestored(t, "behind a long line", quotePrintable(strings.Repeat("Hello ", 1000)+"\n"+signed), signed)
	public, _ := acmeKey().Public().MarshalText()
	damaged := strings.Replace(quotePrintable(string(public)), "KeyId", "Key\x01Id", 1)
	if _, err := ParsePublicKey([]byte(damaged)); err == nil || !strings.Contains(err.Error(), "quoted-printable text is damaged") {
		t.Errorf("got %v, want that the encoding is damaged", err)
	}
}

func TestTypographyIsBlamedOnlyForABadSignature(t *testing.T) {
	f := exampleFile(t)
	f.Items[0].Description = "Reader – Pro"
	_, err := Parse(mustSign(t, f), nil)
	if KindOf(err) != UnknownKey || strings.Contains(err.Error(), "This line holds") {
		t.Errorf("got %v, want only that the key is unknown", err)
	}
}
