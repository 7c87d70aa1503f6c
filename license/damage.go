package license

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// foreignFiles are kinds of file that are sent in the place of a license or key file, by how they begin.
var foreignFiles = []struct{ begins, what, remedy string }{
	{"PK\x03\x04", "an archive or an office document", "unpack it, or get the file itself as an attachment"},
	{"\x1f\x8b", "a compressed file", "unpack it"},
	{"%PDF", "a PDF", "get the file itself as an attachment"},
	{"{\\rtf", "a document of a word processor", "save it as plain text, or get the file itself as an attachment"},
	{"\xd0\xcf\x11\xe0", "a saved Outlook mail or an office document", "open it and save the attachment"},
	{"<", "a web page", "open it and copy the text into a file, or get the file itself as an attachment"},
}

// ownFiles are the other texts that people have from muster, by how they begin.
var ownFiles = []struct{ begins, what string }{
	{publicKeyTitle, "a vendor's public key, which servers trust with \"muster vendor-key add\""},
	{privateKeyTitle, "a vendor's private key, which nobody but the vendor may have"},
	{licenseKeyMark + "1", "a license key, which applications need"},
}

// beginWords are those of beginLine, whatever mail has put between them and into them.
var beginWords = regexp.MustCompile(`(?s)` + spread("BEGIN") + `.{1,60}?` + spread("LICENSE") + `.{1,60}?` + spread("SIGNATURE"))

func spread(word string) string { return strings.Join(strings.Split(word, ""), `\W*`) }

// foreign is what a text is in which there is no line with a mark: another kind of file, if it can be told, or else missing.
func foreign(text, mark string, missing *Error) *Error {
	if strings.TrimSpace(text) == "" {
		return fault(missing.Kind, "", "the file is empty; get it again as an attachment")
	}
	for _, f := range ownFiles {
		if !strings.HasPrefix(strings.TrimSpace(text), f.begins) {
			continue
		}
		if f.begins == mark {
			return fault(Syntax, "", "the text behind %q is damaged; get the file again as an attachment", mark)
		}
		return fault(Syntax, "", "this is %s; choose the file that is asked for here", f.what)
	}
	for _, f := range foreignFiles {
		if strings.HasPrefix(strings.TrimLeft(text, " \n"), f.begins) {
			return fault(Syntax, "", "this is %s, not the file that the vendor sent; %s", f.what, f.remedy)
		}
	}
	if strings.Contains(strings.ToLower(text[:min(len(text), textHeadMax)]), "content-transfer-encoding: base64") {
		return fault(Syntax, "", "this is a saved mail, and the file in it is encoded; open the mail and save the attachment")
	}
	if missing.Kind == NotSigned && beginWords.MatchString(text) { // but not in a line of their own
		return fault(missing.Kind, "", "the line %q is damaged; get the file again as an attachment", beginLine)
	}
	if start := text[:min(len(text), textHeadMax)]; strings.ContainsFunc(start, notText) {
		return noText()
	}
	return missing
}

func noText() *Error {
	return fault(Syntax, "", "this is no text: the file is damaged, or it is another file; get it again as an attachment")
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
