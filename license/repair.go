package license

import (
	"cmp"
	"iter"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Mail programs and editors change texts: the encoding, line ends, spaces and line breaks; they put a greeting above,
// a signature below, and "> " before each line. This file undoes that, for license files and key files alike.
//
// Some changes are ambiguous: "&amp;" may be HTML, or part of a name. So frame.repairs yields a few candidates,
// and the parser takes the first one whose signature, or key id, is right. A wrong repair can't be accepted.
//
// Each candidate goes through these steps:
//
//	decode    bytes to UTF-8
//	clean     undo quoted-printable, and cut the file out of the mail
//	unwrap    join lines that were broken (second candidate)
//	unescape  undo one level of HTML escapes, and begin again at clean

// droppedLine replaces a line that was joined to the one before, or is no part of the file. So lines keep their
// numbers, and an error names the line that the person sees. It is a NUL, which no valid file has.
const droppedLine = "\x00"

// Bounds of a repair, so that a hostile text costs a few passes: mail programs do not change a text more often.
const (
	escapesMax = 3 // times that a text may be tried, one escape for HTML less each time
	quotedMax  = 3 // times that it is read as quoted-printable, at most
)

// frame is how one kind of file is found in a text.
type frame struct {
	first string // the field that the file begins with, above the mark; "" where the mark is the first line
	mark  string // the line that shows where the file is
	last  string // the line that ends it; "" where nothing does

	sizeMax int // bytes; 0: FileSizeMax

	missing *Error // for a text without the mark, unless it is a known other kind of file
	twice   *Error // for a text with several marks
	short   *Error // for a text that lacks the first line or the last
}

// SignedText is a kind of signed text that another package reads.
type SignedText struct {
	What       string // it is, such as "usage statement"
	First      string // the field that it begins with
	Begin, End string // the lines around its signature
	SizeMax    int    // bytes
}

// Restorations yields the texts that data may have been before mail and editors changed it, the likeliest first: lines that
// end with a line feed, and nothing around them. An error says why a restoration failed.
func (t *SignedText) Restorations(data []byte) iter.Seq2[string, error] {
	fr := &frame{
		first: t.First, mark: t.Begin, last: t.End, sizeMax: t.SizeMax,
		missing: fault(NotSigned, "", "this is no %s: the line %q is missing; get the complete file as an attachment", t.What, t.Begin),
		twice:   fault(Syntax, "", "the text holds more than one %s, or one of them twice; save the one that you mean in a file of its own", t.What),
		short:   fault(Syntax, "", "the %s is cut short: it begins with \"%s: …\" and ends with %q; get it again as an attachment", t.What, t.First, t.End),
	}
	return func(yield func(string, error) bool) {
		for text, bad := range fr.repairs(data) {
			if bad != nil && !yield("", bad) || bad == nil && !yield(strings.ReplaceAll(text, droppedLine+"\n", ""), nil) {
				return
			}
		}
	}
}

// repairs yields the texts that data may have been: the file in it, then with its lines whole, and both again with
// one more escape for HTML undone. A fault says why a repair failed.
func (fr *frame) repairs(data []byte) iter.Seq2[string, *Error] {
	return func(yield func(string, *Error) bool) {
		text, bad := decode(data, fr.mark, cmp.Or(fr.sizeMax, FileSizeMax))
		if bad != nil {
			yield("", bad)
			return
		}
		for range escapesMax {
			file, bad := fr.clean(text)
			if !yield(file, bad) {
				return
			}
			if bad == nil {
				if whole := unwrap(file); whole != file && !yield(whole, nil) {
					return
				}
			}
			if text = unescape(file); text == file {
				return
			}
		}
	}
}

// clean is the file in a decoded text: nothing around it, nothing before its lines, and no blanks at their ends. With a
// fault it is the text as far as it could be undone.
func (fr *frame) clean(text string) (string, *Error) {
	for range quotedMax {
		file, bad := fr.cut(text)
		if bad != nil {
			if file = text; utf8.ValidString(text) { // the marks may be written in it too
				file = visible(text)
			}
		}
		if quotedPrintable(file) {
			var err error
			if text, err = decodeQuotedPrintable(file); err != nil {
				return file, fault(Syntax, "", "the quoted-printable text is damaged; get the file again as an attachment")
			}
			continue
		}
		if bad == nil {
			bad = controlled(file)
		}
		return file, bad
	}
	return text, fault(Syntax, "", "the text was made quoted-printable again and again; send the file as an attachment")
}

// place is where a file is in a text: its lines, from 1, and what mail put before each.
type place struct {
	prefix            string
	first, mark, last int
}

// cut leaves of a text the lines of the file.
func (fr *frame) cut(text string) (string, *Error) {
	at, bad := fr.find(text)
	if bad != nil {
		return "", bad
	}
	var out lineWriter
	number := 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		switch {
		case number < at.first, number > at.last, line == droppedLine:
			out.drop()
		case number == at.mark:
			out.start(fr.mark)
		case number == at.last && fr.last != "":
			out.start(fr.last)
		default:
			line, bad := legible(line, at.prefix, number)
			if bad != nil {
				return "", bad
			}
			out.start(line)
		}
	}
	return out.String(), nil
}

// find looks for the mark, for the end below it, and then for the first line above it.
func (fr *frame) find(text string) (at place, bad *Error) {
	number := 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		if prefix, ok := stands(fr.mark, line); ok {
			if at.mark > 0 {
				return at, fr.twice
			}
			at.mark, at.prefix = number, prefix
		} else if _, ok := stands(fr.last, line); ok && at.mark > 0 && at.last == 0 {
			at.last = number
		}
	}
	if at.mark == 0 {
		return at, foreign(text, fr.mark, fr.missing)
	}
	at.first = at.mark
	if fr.first != "" {
		at.first = firstLine(text, fr.first, at)
	}
	if fr.last == "" {
		at.last = number
	}
	if at.last == 0 && strings.Contains(visible(text), fr.last) {
		return at, fault(Syntax, "", "the line %q is damaged; get the file again as an attachment", fr.last)
	}
	if at.first == 0 || at.last == 0 {
		return at, fr.short
	}
	return at, nil
}

// firstLine is the last line above the mark that begins with a field, or the first of the comments right above it; 0 if
// there is none.
func firstLine(text, field string, at place) (first int) {
	number, comments := 0, 0
	for line := range strings.SplitSeq(text, "\n") {
		if number++; number == at.mark {
			break
		}
		line = strings.TrimLeft(unquote(visible(line), at.prefix), " \t")
		switch {
		case strings.HasPrefix(line, "#"):
			comments++
			continue
		case strings.HasPrefix(line, field+":"):
			first = number - comments
		}
		comments = 0
	}
	return first
}

// unquote removes the prefix that mail put before a line, or the part of it that stands before a line that is blank or
// that was broken off another.
func unquote(line, prefix string) string {
	n := 0
	for n < len(line) && n < len(prefix) && line[n] == prefix[n] {
		n++
	}
	for !onlyQuotes(prefix[:n]) { // "&gt;" is one character
		n--
	}
	return line[n:]
}

// quotes are the characters of which the prefix of a quoted line is made. The hyphen is OpenPGP's, which writes "- "
// before lines that begin with one.
const quotes = "> |\t-"

// onlyQuotes reports whether a prefix is made of quotes, which may be escaped for HTML.
func onlyQuotes(prefix string) bool {
	return strings.Trim(visible(unescape(unescape(prefix))), quotes) == ""
}

// dashes are what text processors put in the place of hyphens.
const dashes = "‐‑‒–—―−"

// dashed finds the dashes that replace the five hyphens of a mark. One hyphen alone marks a quotation.
var dashed = regexp.MustCompile("[-" + dashes + "]*[" + dashes + "][-" + dashes + "]*|--+")

// stands reports whether a line holds a text, with nothing but quotes before it.
func stands(text, line string) (prefix string, ok bool) {
	if text == "" {
		return "", false
	}
	if line = trimBlanks(visible(line)); !strings.Contains(line, strings.Trim(text, "-")) {
		return "", false
	}
	if strings.Contains(line, "--") || strings.ContainsAny(line, dashes) {
		line = dashed.ReplaceAllLiteralString(line, "-----")
	}
	prefix, ok = strings.CutSuffix(line, text)
	return prefix, ok && onlyQuotes(prefix)
}

// trimBlanks leaves out blanks at the end of a line, also as quoted-printable writes them.
func trimBlanks(line string) string {
	for {
		bare := strings.TrimRight(line, " \t")
		bare = strings.TrimSuffix(strings.TrimSuffix(bare, "=20"), "=09")
		if bare == line {
			return line
		}
		line = bare
	}
}

// lineWriter writes lines, and droppedLine for each line that was joined to the one before.
type lineWriter struct {
	out     strings.Builder
	line    []byte // begun and not yet written
	open    bool
	dropped int // lines that were put to it

	blanks int // lines behind it, until it is known whether it goes on
}

// start begins a line.
func (w *lineWriter) start(line string) {
	w.flush()
	w.line, w.open = append(w.line[:0], line...), true
}

// extend puts a further line to the one that was begun.
func (w *lineWriter) extend(separator, line string) {
	w.line = append(append(w.line, separator...), line...)
	w.dropped += 1 + w.blanks
	w.blanks = 0
}

// blank is a line without anything in it.
func (w *lineWriter) blank() { w.blanks++ }

// drop leaves a line out.
func (w *lineWriter) drop() { w.dropped++ }

func (w *lineWriter) flush() {
	if w.open {
		w.out.Write(w.line)
		w.out.WriteByte('\n')
	}
	for range w.dropped {
		w.out.WriteString(droppedLine + "\n")
	}
	w.out.WriteString(strings.Repeat("\n", w.blanks))
	w.open, w.dropped, w.blanks = false, 0, 0
}

// String ends the last line, and is all lines.
func (w *lineWriter) String() string {
	w.flush()
	return w.out.String()
}
