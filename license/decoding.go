package license

import (
	"bufio"
	"cmp"
	"html"
	"io"
	"mime/quotedprintable"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"muster/internal/textfile"
)

// decode returns the lines of a file. The email around a license may be in another encoding, so legible checks each
// line of the license itself. mark is the line that such a file has.
func decode(data []byte, mark string, sizeMax int) (string, *Error) {
	if len(data) > sizeMax {
		return "", fault(TooLarge, "", "the file has %d bytes; the limit is %d, so this is probably another file", len(data), sizeMax)
	}
	text, err := textfile.Decode(data)
	if err != nil {
		bad := fault(Syntax, "", "%v, or get it again as an attachment", err)
		if textfile.IsUTF16(data) {
			return "", bad
		}
		if strings.Contains(text, droppedLine) {
			return "", cmp.Or(otherFile(text, mark), bad)
		}
	}
	return unixLines(text), nil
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

// controlled finds a control character in a restored file; tabs may begin a line.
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

// reference is an escape for HTML. Package html also takes one without its semicolon, but "Print&copy" is a name.
var reference = regexp.MustCompile(`&#?[0-9A-Za-z]+;`)

// unescape undoes one level of escapes for HTML.
func unescape(text string) string {
	if !reference.MatchString(text) { // which saves two copies of a large file
		return text
	}
	return reference.ReplaceAllStringFunc(text, html.UnescapeString)
}

// quotedEnd is a base64 value that ends as quoted-printable writes it, before the end of its line or the next field. A
// signature, a root, a salt or a key ends with "=".
var quotedEnd = regexp.MustCompile(`(?m)[A-Za-z0-9+/](?:=3[Dd]){1,2}(?:(?:=[0-9A-Fa-f]{2}|[ \t=])*$|[ \t]+(?:[A-Z][A-Za-z]+:|--))`)

// quotedPrintable reports whether a text is in the form of RFC 2045, section 6.7.
func quotedPrintable(text string) bool {
	return strings.Contains(text, "=3") && quotedEnd.MatchString(text)
}

// decodeQuotedPrintable joins the lines that end with "=" itself, so that all lines keep their numbers.
func decodeQuotedPrintable(text string) (string, error) {
	var out lineWriter
	more := false // the line before goes on
	for line := range strings.SplitSeq(text, "\n") {
		if line == droppedLine || more && strings.TrimSpace(line) == "" {
			out.drop()
			continue
		}
		part, soft := strings.CutSuffix(strings.TrimRight(line, " \t"), "=")
		if more {
			out.extend("", part)
		} else {
			out.start(part)
		}
		more = soft
	}
	text = strings.ReplaceAll(out.String(), droppedLine, "=00")
	in := bufio.NewReaderSize(strings.NewReader(text), len(text)) // a line has to fit the buffer
	var decoded strings.Builder
	decoded.Grow(len(text))
	_, err := io.Copy(&decoded, quotedprintable.NewReader(in))
	return unixLines(decoded.String()), err
}

// base64Length is how long a value becomes that is one word and can't be broken at a space. With a "=" it is whole before.
var base64Length = map[string]int{
	"TextSignature": 88, "CertificateRoot": 44, "CertificateSignature": 88,
	"Salt": 24, "PublicKey": 44, "PrivateKey": 80,
}

// unwrap joins lines that mail broke: a line that is not a field of its own continues the field before. In the
// signature block, blank lines are left out.
func unwrap(text string) string {
	var out lineWriter
	name, value, inBlock := "", "", false // name and value of the field that may go on
	for line := range strings.SplitSeq(text, "\n") {
		bare := strings.TrimLeft(line, " \t")
		if line == droppedLine || inBlock && bare == "" {
			out.drop()
			continue
		}
		if bare == "" {
			out.blank()
			continue
		}
		next, first, isField := strings.Cut(strings.TrimLeft(bare, bullets), ":")
		switch {
		case isField && isFieldName(next):
			name, value = next, strings.TrimSpace(first)
		case bare[0] == '#', strings.HasPrefix(bare, "--"), !goesOn(name, value):
			inBlock = inBlock || bare == beginLine
		case base64Length[name] > 0 && value != "":
			value += bare
			out.extend("", bare)
			continue
		default:
			value = bare
			out.extend(" ", bare)
			continue
		}
		out.start(line)
	}
	return out.String()
}

// isFieldName reports whether a line begins with a known field: a description may go on with a word and a colon.
func isFieldName(s string) bool {
	return s+":" == itemsLine || slices.Contains(blockFields, s) || slices.Contains(publicKeyFields, s) || slices.Contains(privateKeyFields, s) ||
		slices.ContainsFunc(headerFields, func(r fieldRule[File]) bool { return r.name == s }) ||
		slices.ContainsFunc(itemFields, func(r fieldRule[Item]) bool { return r.name == s })
}

// goesOn reports whether a value may be continued on the next line.
func goesOn(name, value string) bool {
	length, isBase64 := base64Length[name]
	return name != "" && !isBase64 || isBase64 && !strings.HasSuffix(value, "=") && len(value) < length
}

// foreignFiles are kinds of file that are sent in the place of a license or key file, by how they begin.
var foreignFiles = []struct{ begins, what, remedy string }{
	{"PK\x03\x04", "an archive or an office document", "unpack it, or get the file itself as an attachment"},
	{"\x1f\x8b", "a compressed file", "unpack it"},
	{"%PDF", "a PDF", "get the file itself as an attachment"},
	{"{\\rtf", "a document of a word processor", "save it as plain text, or get the file itself as an attachment"},
	{"\xd0\xcf\x11\xe0", "a saved Outlook email or an office document", "open it and save the attachment"},
	{"<", "a web page", "open it and copy the text into a file, or get the file itself as an attachment"},
}

// ownFiles are the other texts that people have from muster, by how they begin.
var ownFiles = []struct{ begins, what string }{
	{publicKeyTitle, "a vendor's public key, which servers trust with \"muster vendor-key add\""},
	{privateKeyTitle, "a vendor's private key, which nobody but the vendor may have"},
	{licenseKeyHead, "a license key, which applications need"},
	{deviceLicenseHead, "a device license, which the application on that device needs"},
}

// beginWords are those of beginLine, whatever mail has put between them and into them.
var beginWords = regexp.MustCompile(`(?s)` + spread("BEGIN") + `.{1,60}?` + spread("LICENSE") + `.{1,60}?` + spread("SIGNATURE"))

func spread(word string) string { return strings.Join(strings.Split(word, ""), `\W*`) }

// foreign is what a text is in which there is no line with a mark: another kind of file, if it can be told, or else missing.
func foreign(text, mark string, missing *Error) *Error {
	if strings.TrimSpace(text) == "" {
		return fault(missing.Kind, "", "the file is empty; get it again as an attachment")
	}
	if other := otherFile(text, mark); other != nil {
		return other
	}
	if missing.Kind == NotSigned && beginWords.MatchString(text) { // but not in a line of their own
		return fault(missing.Kind, "", "the line %q is damaged; get the file again as an attachment", beginLine)
	}
	if start := text[:min(len(text), textHeadMax)]; strings.ContainsFunc(start, notText) {
		return fault(Syntax, "", "this is no text: the file is damaged, or it is another file; get it again as an attachment")
	}
	return missing
}

// otherFile names the kind of a file that is often given by mistake, or returns nil.
func otherFile(text, mark string) *Error {
	for _, f := range ownFiles {
		if !strings.HasPrefix(strings.TrimSpace(text), f.begins) {
			continue
		}
		if f.begins == mark {
			return fault(Syntax, "", "the text behind %q is damaged; get the file again as an attachment", mark)
		}
		return fault(Syntax, "", "this is %s; choose the file that is asked for here", f.what)
	}
	if mark != beginLine && strings.Contains(text, beginLine) {
		return fault(Syntax, "", "this is a license file, which servers take with \"muster import\"; "+
			"choose the file that is asked for here")
	}
	for _, f := range foreignFiles {
		if strings.HasPrefix(strings.TrimLeft(text, " \n"), f.begins) {
			return fault(Syntax, "", "this is %s, not the file that the vendor sent; %s", f.what, f.remedy)
		}
	}
	if strings.Contains(strings.ToLower(text[:min(len(text), textHeadMax)]), "content-transfer-encoding: base64") {
		return fault(Syntax, "", "this is a saved email, and the file in it is encoded; open the email and save the attachment")
	}
	return nil
}

// notText reports whether no text holds a character; one that is not in UTF-8 is the replacement character.
func notText(r rune) bool {
	return r == utf8.RuneError || unicode.IsControl(r) && !strings.ContainsRune("\n\t"+droppedLine, r)
}

// textHeadMax bounds the look at what a file is.
const textHeadMax = 64 << 10

// substitutes are characters that mail programs and editors write in the place of others.
const substitutes = "\ufffd“”„‘’‚–—…ÃÂ"

// suspect adds to a fault of the signature what may have caused it.
func suspect(bad *Error, text string) *Error {
	if bad.Kind != BadSignature {
		return bad
	}
	at := strings.IndexAny(text, substitutes)
	if at < 0 {
		return bad
	}
	told := *bad
	told.Line = 1 + strings.Count(text[:at], "\n")
	r := []rune(text[at:])[0]
	told.Text += ". This line holds " + string(r) + ", which mail programs and editors write in the place of other characters"
	return &told
}
