package license

import (
	"bytes"
	"encoding/binary"
	"html"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// decode makes lines of UTF-8 of the bytes of a file: UTF-16 is what Notepad calls Unicode, and what Windows PowerShell
// writes. Other bytes stay as they are, and the reader of their line refuses them. mark is the line that such a file has.
func decode(data []byte, mark string, sizeMax int) (string, *Error) {
	if len(data) > sizeMax {
		return "", fault(TooLarge, "", "the file has %d bytes; the limit is %d, so this is probably another file", len(data), sizeMax)
	}
	if order := byteOrderOf(data); order != nil {
		data = fromUTF16(data, order)
	}
	text := strings.TrimPrefix(string(data), byteOrder)
	if strings.Contains(text, droppedLine) {
		return "", foreign(text, mark, noText())
	}
	return unixLines(text), nil
}

// byteOrderOf tells UTF-16 by its mark, or by the zero bytes of its first two letters; nil is another encoding.
func byteOrderOf(data []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(data, []byte("\xfe\xff")):
		return binary.BigEndian
	case len(data) < 4:
		return nil
	case data[0] != 0 && data[1] == 0 && data[2] != 0 && data[3] == 0:
		return binary.LittleEndian
	case data[0] == 0 && data[1] != 0 && data[2] == 0 && data[3] != 0:
		return binary.BigEndian
	}
	return nil
}

func fromUTF16(data []byte, order binary.ByteOrder) []byte {
	text := make([]byte, 0, len(data))
	for len(data) >= 2 {
		r := rune(order.Uint16(data))
		data = data[2:]
		if utf16.IsSurrogate(r) && len(data) >= 2 {
			if pair := utf16.DecodeRune(r, rune(order.Uint16(data))); pair != utf8.RuneError {
				r, data = pair, data[2:]
			}
		}
		text = utf8.AppendRune(text, r)
	}
	return text
}

// legible is a line of a file without what mail put before it and behind it.
func legible(line, prefix string, number int) (string, *Error) {
	if !utf8.ValidString(line) {
		return "", otherEncoding(number)
	}
	line = unquote(visible(line), prefix) // which may be tabs before a line that goes on with a blank
	return strings.TrimRight(strings.ReplaceAll(line, "\t", " "), " "), nil
}

func otherEncoding(line int) *Error {
	return &Error{Kind: Syntax, Line: line, Text: "a letter is not in UTF-8: an editor saved the file in another encoding (\"ANSI\"); save it as UTF-8, or get it again as an attachment"}
}

// controlled finds a control character in a restored file; tabs may stand before a line.
func controlled(file string) *Error {
	number := 0
	for line := range strings.SplitSeq(file, "\n") {
		number++
		if at := strings.IndexFunc(line, unicode.IsControl); at >= 0 && line != droppedLine {
			return strange(number, rune(line[at]))
		}
	}
	return nil
}

// visible leaves out characters without a width and makes a blank of all white space but tabs and line feeds: no value holds
// another.
func visible(line string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t':
			return r
		case unicode.In(r, unicode.White_Space, unicode.Z):
			return ' '
		case unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, line)
}

// referenceMax bounds the length of a reference for HTML, without its "&".
const referenceMax = 32

// unescape undoes one escape for HTML. A reference without its semicolon is left alone: "AT&T" is a name.
func unescape(text string) string {
	before, rest, found := strings.Cut(text, "&")
	if !found {
		return text
	}
	var out strings.Builder
	for ; found; before, rest, found = strings.Cut(rest, "&") {
		out.WriteString(before)
		n := 1 + strings.IndexFunc(rest, func(r rune) bool { return r != '#' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		if n < 2 || n > referenceMax || rest[n-1] != ';' {
			out.WriteByte('&')
			continue
		}
		reference := "&" + rest[:n]
		switch c := html.UnescapeString(reference); c {
		case "\n", "\r", droppedLine:
			out.WriteString(reference) // lines stay lines
		default:
			out.WriteString(c)
		}
		rest = rest[n:]
	}
	out.WriteString(before)
	return out.String()
}
