// Package textfile turns the bytes of a file into text. It is the one decoder of all programs, and reads UTF-8, and
// UTF-16 with a byte order mark, which PowerShell and Excel write.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding is in all errors of [Decode].
var ErrEncoding = errors.New("save the file as UTF-8")

// Decode returns the text of a file without its byte order mark. Other encodings are ambiguous and cause an error.
// The text then has their bytes unchanged, for callers that look for content with a signature or a checksum.
func Decode(data []byte) (string, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(data))
	if err != nil || strings.Contains(text, "\x00") {
		return text, fmt.Errorf("this is no text, or it is UTF-16 without a byte order mark; %w", ErrEncoding)
	}
	number := 0
	for line := range strings.Lines(text) {
		number++
		if !utf8.ValidString(line) {
			return text, fmt.Errorf(`line %d is not in UTF-8, but in an encoding such as Windows-1252 ("ANSI"); %w`,
				number, ErrEncoding)
		}
		if IsUTF16(data) && strings.ContainsRune(line, utf8.RuneError) { // the decoder's mark for invalid bytes
			return text, fmt.Errorf("line %d has a damaged UTF-16 character; correct it, and %w", number, ErrEncoding)
		}
	}
	return text, nil
}

// IsUTF16 reports whether data begins with a byte order mark of UTF-16.
func IsUTF16(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
}
