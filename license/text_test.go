package license

import (
	"strings"
	"testing"
)

// No repair could bring back blanks at the end of a line. [FILE-1]
func TestFileIsFirstReadAsItStands(t *testing.T) {
	f := exampleFile(t)
	signed := signAsWritten(t, f, "# ends with blanks  \n"+string(f.unsignedText()))
	wantRestored(t, "with line feeds", signed, signed)
	wantRestored(t, "with CR LF", strings.ReplaceAll(signed, "\n", "\r\n"), signed)
}

func TestFaultsOfTheLayoutAreExplained(t *testing.T) {
	signed := string(mustSign(t, exampleFile(t)))
	replaced := func(old, replacement string) string { return strings.Replace(signed, old, replacement, 1) }
	lastField := signed[strings.Index(signed, "CertificateSignature"):strings.Index(signed, endLine)]
	for _, c := range []struct{ name, text, want string }{
		{"a control character", replaced("Barcode reader", "Barcode\areader"), `line 15: there is the character '\a'`},
		{"a damaged first line of the block", replaced("BEGIN", "BE GIN"), `SIGNATURE-----" is damaged`},
		{"a block without its last field", replaced(lastField, ""), `expected "CertificateSignature: …"`},
		{"a block that ends within a field", before("\nTextSignature")(signed), "cut short"},
		{"a header of 65 lines", replaced("Revision: 3\n", strings.Repeat("Revision: 3\n", 65)), "more than 64 lines"},
		{
			"1,001 items", replaced(itemsLine+"\n", itemsLine+"\n"+strings.Repeat("- ItemId: a\n", ItemsMax+1)),
			"line 1014: LicenseItems: there are 1001 items or more",
		},
	} {
		_, err := Parse([]byte(c.text), ringOf(t, acmeKey()))
		wantError(t, c.name, err, c.want)
	}
}
