// Package saved checks a reader of text files with the forms in which editors, PowerShell and Excel save a text.
package saved

import (
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// Check gives read each form of a text. An unambiguous form must give the same result as the text itself. Any other
// must give an error with the cause and the remedy. The text needs a letter beyond ASCII that Windows-1252 has.
func Check(t *testing.T, text string, read func(data []byte) (any, error)) {
	t.Helper()
	want, err := read([]byte(text))
	if err != nil {
		t.Fatalf("the clean text: %v", err)
	}
	encode := func(e encoding.Encoding) string {
		data, err := e.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	wide := encode(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM))
	for _, c := range []struct{ name, data, cause string }{
		{"CRLF", encode(unicode.UTF8), ""},
		{"UTF-8 with a mark", encode(unicode.UTF8BOM), ""},
		{"blank lines at the end", text + "\n\r\n", ""},
		{"UTF-16 of PowerShell and Excel", wide, ""},
		{"UTF-16, big-endian", encode(unicode.UTF16(unicode.BigEndian, unicode.UseBOM)), ""},
		{"Windows-1252", encode(charmap.Windows1252), "not in UTF-8"},
		{"UTF-16 without a mark", wide[2:], "without a byte order mark"},
		{"UTF-16, cut within a character", wide[:len(wide)-1], "damaged UTF-16"},
	} {
		got, err := read([]byte(c.data))
		switch {
		case c.cause == "" && (err != nil || !reflect.DeepEqual(got, want)):
			t.Errorf("%s: got %v, %v; want %v", c.name, got, err, want)
		case c.cause != "" && (err == nil || !strings.Contains(err.Error(), c.cause) || !strings.Contains(err.Error(), " as UTF-8")):
			t.Errorf("%s: got %v, want an error with %q and how to save the file", c.name, err, c.cause)
		}
	}
}
