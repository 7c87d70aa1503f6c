package license

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	beginLine   = "-----BEGIN LICENSE SIGNATURE-----"
	endLine     = "-----END LICENSE SIGNATURE-----"
	itemsName   = "LicenseItems"
	itemsLine   = itemsName + ":"
	itemBegin   = "- "
	byteOrder   = "\ufeff"
	fieldIndent = "  "
)

// licenseFrame is how a license file is found in a text.
var licenseFrame = &frame{
	first: "LicenseId", mark: beginLine, last: endLine,
	missing: fault(NotSigned, "", "the text has no signature block (%q); ask the vendor for the complete file", beginLine),
	twice:   fault(Syntax, "", "the text holds more than one license file, or one of them twice; save the one that you mean in a file of its own"),
	short:   fault(Syntax, "", "the license file is cut short: it begins with \"LicenseId: …\" and ends with %q; get it again as an attachment", endLine),
}

// normalize is the text of a file that came as it was sent, but for a byte order mark and line ends [FILE-1].
func normalize(data []byte) (string, *Error) {
	if len(data) > FileSizeMax {
		return "", fault(TooLarge, "", "the license file has %d bytes; the limit is %d, so this is probably another file", len(data), FileSizeMax)
	}
	text := unixLines(strings.TrimPrefix(string(data), byteOrder))
	line := 1
	for rest := text; len(rest) > 0; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == '\n' {
			line++
		} else if r == utf8.RuneError && size == 1 || unicode.IsControl(r) || r == '\ufeff' {
			return "", strange(line, r)
		}
		rest = rest[size:]
	}
	return text, nil
}

// unixLines is a text whose lines end with a line feed.
func unixLines(text string) string {
	if strings.Contains(text, "\r") {
		text = strings.ReplaceAll(text, "\r\n", "\n")
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return text
}

func strange(line int, r rune) *Error {
	what := "a byte"
	if r != utf8.RuneError {
		what = fmt.Sprintf("the character %q", r)
	}
	return &Error{Kind: Syntax, Line: line, Text: "there is " + what + ", which no license file has; the file is damaged or is not a license file"}
}

// bullets are what text processors write at the beginning of an item.
const bullets = dashes + "-*•· \t"

// sectionFieldsMax bounds the lines of the header and of an item: there are fewer
// fields than that, and none occurs twice.
const sectionFieldsMax = 64

// layout is a license text taken apart into lines, before any value is understood.
type layout struct {
	header section
	items  []section
	signed string  // the text above the block
	block  section // the signature block
}

// splitText takes a normalized text apart. Lines that are blank or begin with # are passed over, above the block.
func splitText(text string) (layout, *Error) {
	l := layout{header: section{line: 1}}
	inItems := false
	number, offset := 0, 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		if line == beginLine {
			l.signed = text[:offset]
			l.block = section{line: number}
			return l, l.splitBlock(text[offset:])
		}
		offset += len(line) + 1
		bare := strings.TrimSpace(line)
		switch {
		case bare == "" || bare[0] == '#' || bare == droppedLine:
			continue
		case line == itemsLine && !inItems:
			inItems = true
			continue
		case strings.HasPrefix(line, itemBegin) && inItems:
			if len(l.items) == ItemsMax {
				e := tooManyItems(ItemsMax + 1)
				e.Line = number
				return l, e
			}
			l.items = append(l.items, section{line: number})
			bare = strings.TrimSpace(line[len(itemBegin):])
			if !strings.HasPrefix(bare, "ItemId:") {
				return l, &Error{Kind: Syntax, Line: number, Text: "an item begins with \"- ItemId: …\""}
			}
		case (line[0] == ' ') != inItems || inItems && len(l.items) == 0:
			return l, &Error{Kind: Syntax, Line: number, Text: "the line is in the wrong place: the header has no indentation, items are below \"LicenseItems:\" and begin with \"- ItemId: …\""}
		}
		field, err := splitField(bare, number)
		if err != nil {
			return l, err
		}
		into := &l.header
		if inItems {
			into = &l.items[len(l.items)-1]
		}
		if len(into.fields) == sectionFieldsMax {
			return l, &Error{Kind: Syntax, Line: number, Text: fmt.Sprintf("the header or an item has more than %d lines; this is no license file", sectionFieldsMax)}
		}
		into.fields = append(into.fields, field)
	}
	return l, fault(NotSigned, "", "the text has no signature block (%q); ask the vendor for the complete file", beginLine)
}

func splitField(bare string, line int) (Field, *Error) {
	name, value, ok := strings.Cut(bare, ":")
	if !ok || !token(name, 64, "") {
		return Field{}, &Error{Kind: Syntax, Line: line, Text: "is not of the form \"Name: value\"; correct it, or get the file again as an attachment"}
	}
	return Field{Name: name, Value: strings.TrimSpace(value), Line: line}, nil
}

// blockFields are the lines of the signature block, in their only order.
var blockFields = []string{"KeyId", "TextSignature", "CertificateRoot", "CertificateSignature"}

// splitBlock takes the block apart. Nobody signs these lines, so they can be written in one way only.
func (l *layout) splitBlock(text string) *Error {
	number, n := l.block.line-1, -1 // of the line, and of the field
	bad := func(text string) *Error { return &Error{Kind: Syntax, Line: number, Text: text} }
	for line := range strings.SplitSeq(text, "\n") {
		number++
		if line == droppedLine {
			continue
		}
		switch n++; {
		case n == 0: // the first line of the block
		case n <= len(blockFields):
			name := blockFields[n-1]
			value, ok := strings.CutPrefix(line, name+": ")
			if !ok {
				return bad("the signature block is damaged: expected \"" + name + ": …\"")
			}
			l.block.fields = append(l.block.fields, Field{Name: name, Value: value, Line: number})
		case n == len(blockFields)+1:
			if line != endLine {
				return bad("the signature block does not end with \"" + endLine + "\"")
			}
		case strings.TrimSpace(line) != "":
			return bad("nothing may follow the signature block; it would not be signed")
		}
	}
	if n <= len(blockFields) {
		return bad("the signature block is cut short; ask the vendor for the complete file")
	}
	return nil
}

// unsignedText is the file as text, up to the signature block.
func (f *File) unsignedText() []byte {
	items := make([]section, len(f.Items))
	for i := range f.Items {
		items[i].fields = f.Items[i].signedFields()
	}
	return writeText(writeFields(headerFields, f), items)
}

// writeText is the one layout of a license text.
func writeText(header []Field, items []section) []byte {
	var b bytes.Buffer
	for _, field := range header {
		b.WriteString(field.Name + ": " + field.Value + "\n")
	}
	b.WriteString("\n" + itemsLine + "\n")
	for _, item := range items {
		indent := itemBegin
		for _, field := range item.fields {
			b.WriteString(indent + field.Name + ": " + field.Value + "\n")
			indent = fieldIndent
		}
		b.WriteString("\n")
	}
	return b.Bytes()
}
