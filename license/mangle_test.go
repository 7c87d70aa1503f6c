package license

import (
	"bytes"
	"encoding/binary"
	"html"
	"mime/quotedprintable"
	"strings"
	"testing"
	"unicode/utf16"
)

// mangle is one thing that mail and editors do to a text, and that can be undone.
type mangle struct {
	name string
	do   func(string) string
	most int // times that it can be undone; 0 is any
}

var mangles = []mangle{
	{"as it was", func(s string) string { return s }, 0},
	{"spaces at line ends", eachLine(func(l string) string { return l + "  \t" }), 0},
	{"blank lines around", func(s string) string { return "\n \n" + s + "\n\n\n" }, 0},
	{"greeting", func(s string) string {
		return "Subject: your license\n\nDear Jane,\n\nhere it is. License id: see below.\n\n" + s
	}, 0},
	{"signature behind", func(s string) string { return s + "\n-- \nJohn Doe: sales\nThis mail is confidential = secret.\n" }, 0},
	{"quoted", eachLine(func(l string) string { return strings.TrimRight("> "+l, " ") }), 0},
	{"indented", eachLine(func(l string) string { return "\t" + l }), 0},
	{"quoted-printable", quotePrintable, 1},
	{"HTML escapes", html.EscapeString, 2},
	{"CR LF", func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") }, 1},
	{"broken lines", eachLine(func(l string) string { return wrap(l, 72) }), 1},
	{"double spaced", func(s string) string { return strings.ReplaceAll(s, "\n", "\n\n") }, 2},
	{"indentation lost", eachLine(strings.TrimSpace), 0},
	{"tabs for indentation", func(s string) string { return strings.ReplaceAll(s, "\n  ", "\n\t") }, 0},
	{"spaces of another kind", func(s string) string { return strings.ReplaceAll(s, " ", "\u00a0") }, 0},
	{"characters without a width", func(s string) string { return strings.ReplaceAll(s, "e", "\u200be\u00ad") }, 0},
	{"long dashes", func(s string) string { return strings.ReplaceAll(s, "-----", "—–-") }, 0},
	{"in one line", func(s string) string { return strings.ReplaceAll(s, "\n", " ") }, 0},
	{"one dash lost", func(s string) string { return strings.ReplaceAll(s, "\n-----B", "\n----B") }, 0},
	{"some line breaks lost", func(s string) string {
		return strings.NewReplacer("\nBindings", " Bindings", "\n  Product", "   Product", "=\nCert", "= Cert", "\n\n- ItemId", " \n- ItemId", "=\n-----END", "= -----END").Replace(s)
	}, 0},
	{"bullets with a tab", func(s string) string { return strings.ReplaceAll(s, "- ItemId", "•\tItemId") }, 0},
	{"bullets of a symbol font", func(s string) string { return strings.ReplaceAll(s, "- ItemId", "\uf0b7\tItemId") }, 0},
	{"tabs after colons", func(s string) string { return strings.ReplaceAll(s, ": ", ":\t") }, 0},
	{"a page break", func(s string) string { return strings.ReplaceAll(s, "- ItemId", "\f- ItemId") }, 0},
	{"links", func(s string) string {
		return strings.NewReplacer("example.com", "example.com<http://example.com/>", "shop.example.org", "[shop.example.org](http://shop.example.org)").Replace(s)
	}, 1},
	{"bullets", func(s string) string { return strings.ReplaceAll(s, "- ItemId", "• ItemId") }, 0},
}

// encodings are what a text is written to disk as.
var encodings = []struct {
	name string
	do   func(string) []byte
}{
	{"UTF-8", func(s string) []byte { return []byte(s) }},
	{"UTF-8 with a mark", func(s string) []byte { return []byte(byteOrder + s) }},
	{"UTF-16", func(s string) []byte { return utf16Of(byteOrder+s, binary.LittleEndian) }},
	{"UTF-16, big end first", func(s string) []byte { return utf16Of(byteOrder+s, binary.BigEndian) }},
}

// damages are what can't be undone, and words by which a person learns which it is.
var damages = []struct {
	name string
	do   func(string) string
	told string
}{
	{"none", func(s string) string { return s }, ""},
	{"cut short", before("-----END "), "cut short"},
	{"begins late", func(s string) string { return s[strings.Index(s, "\n")+1:] }, "LicenseId"},
	{"without its block", before("-----BEGIN "), "no signature block"},
	{"twice", func(s string) string { return s + "\n" + s }, "more than one license file"},
	{"one letter in another encoding", func(s string) string { return strings.ReplaceAll(s, "ä", "\xe4") }, "not in UTF-8"},
	{"a digit changed", func(s string) string { return strings.ReplaceAll(s, "100000", "900000") }, "was changed after Acme Inc signed it"},
	{"a letter replaced", func(s string) string { return strings.ReplaceAll(s, "ß", "\ufffd") }, "This line holds \ufffd"},
}

func before(cut string) func(string) string {
	return func(s string) string { s, _, _ = strings.Cut(s, cut); return s }
}

func eachLine(do func(string) string) func(string) string {
	return func(s string) string {
		lines := strings.Split(s, "\n")
		for i := range lines {
			lines[i] = do(lines[i])
		}
		return strings.Join(lines, "\n")
	}
}

// wrap breaks a line at spaces, as mail programs do: words stay whole.
func wrap(line string, width int) string {
	var out strings.Builder
	column := 0
	for i, word := range strings.Split(line, " ") {
		switch {
		case i == 0:
		case column+1+len(word) > width && strings.TrimSpace(out.String()) != "":
			out.WriteByte('\n')
			column = 0
		default:
			out.WriteByte(' ')
			column++
		}
		out.WriteString(word)
		column += len(word)
	}
	return out.String()
}

func quotePrintable(s string) string {
	var out bytes.Buffer
	w := quotedprintable.NewWriter(&out)
	if _, err := w.Write([]byte(s)); err != nil {
		panic(err)
	}
	if err := w.Close(); err != nil {
		panic(err)
	}
	return strings.ReplaceAll(out.String(), "\r\n", "\n")
}

func utf16Of(s string, order binary.AppendByteOrder) (out []byte) {
	for _, unit := range utf16.Encode([]rune(s)) {
		out = order.AppendUint16(out, unit)
	}
	return out
}

// mailedFile is a license with what mail likes to change: letters outside of English, HTML's own characters, a long line,
// a word with a colon in it, and domains.
func mailedFile(t testing.TB) *File {
	f := exampleFile(t)
	f.Items[0].Description = `Lesegerät "Größe L" <neu> & mehr: ein Text, der so lang ist, daß kein Mailprogramm ihn in einer Zeile lässt; Note: 50 % = halb, R&amp;D`
	sites := NewItem(Domain)
	sites.ID, sites.Product, sites.Quota, sites.Start, sites.Expiry = "sites-2026", "web-reader", 5, newYear2026, newYear2027
	sites.Domains = []string{"example.com", "shop.example.org"}
	f.Items = append(f.Items, sites)
	return f
}
