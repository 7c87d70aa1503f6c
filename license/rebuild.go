package license

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The normal form of a license or key file is the sequence of its fields. Line ends, indentation, bullets, blank lines and
// the number of dashes around the signature block have no meaning, and Sign always writes the same ones. If a text has lost
// its layout, its fields are read and the signed text is written again from them. The signature decides whether the result
// is right. Time and memory are linear in the length of the text, which is at most FileSizeMax.

// slot is a field in the order in which files have them.
type slot struct {
	name     string
	required bool
	many     bool // may stand more than once
}

// order is the fields of a text. After the last one, those from again on may follow once more; -1 if none does.
type order struct {
	slots []slot
	again int
}

var (
	licenseOrder = order{
		slots: slices.Concat(slotsOf(headerFields), allRequired(itemsName), slotsOf(itemFields)),
		again: len(headerFields) + 1,
	}
	blockOrder = order{allRequired(blockFields...), -1}
)

func slotsOf[T any](rules []fieldRule[T]) (slots []slot) {
	for _, r := range rules {
		slots = append(slots, slot{r.name, r.required, r.many})
	}
	return slots
}

func allRequired(names ...string) (slots []slot) {
	for _, name := range names {
		slots = append(slots, slot{name: name, required: true})
	}
	return slots
}

// named is the slot of a name, -1 if there is none.
func (o *order) named(name string) int {
	return slices.IndexFunc(o.slots, func(s slot) bool { return s.name == name })
}

// following is the slot whose name ends a text, of those that may follow the slot before; -1 if there is none.
func (o *order) following(before int, text string) int {
	if before >= 0 && o.slots[before].many && strings.HasSuffix(text, o.slots[before].name) {
		return before
	}
	for i := before + 1; i < len(o.slots); i++ {
		if strings.HasSuffix(text, o.slots[i].name) {
			return i
		} else if o.slots[i].required {
			return -1
		}
	}
	if o.again >= 0 && strings.HasSuffix(text, o.slots[o.again].name) {
		return o.again
	}
	return -1
}

// fieldReader takes a text apart into fields.
type fieldReader struct {
	order  *order
	at     int // slot of the last field; -1 before the first
	fields []Field
	value  []byte // of the last field, as far as it was read
}

// fields reads the fields of a text whose first line has the number given. It skips the text before the first field, and
// stops at more fields than a license can have.
func (o *order) fields(text string, number int) []Field {
	r := fieldReader{order: o, at: -1}
	for line := range strings.SplitSeq(text, "\n") {
		if len(r.fields) > ItemsMax*len(o.slots) {
			break
		}
		if line != droppedLine {
			r.read(line, number)
		}
		number++
	}
	r.end()
	return r.fields
}

// read reads a line. Any field may begin it. Within the line, a name only counts if its field may follow the one before,
// because descriptions contain words with colons, too.
func (r *fieldReader) read(line string, number int) {
	first := max(0, strings.IndexFunc(line, wordRune)) // before it stand bullets and marks of a quotation
	begin := 0
	for at := range len(line) {
		if line[at] != ':' {
			continue
		}
		next := -1
		if begin == 0 && at > first {
			next = r.order.named(line[first:at])
		}
		if next < 0 {
			if next = r.order.following(r.at, line[begin:at]); next < 0 {
				continue
			}
			before := line[begin : at-len(r.order.slots[next].name)]
			if next == r.order.again {
				before = withoutBullet(before, begin == 0)
			}
			r.value = append(r.value, before...)
		}
		r.end()
		r.fields = append(r.fields, Field{Name: r.order.slots[next].name, Line: number})
		r.at, begin = next, at+1
	}
	if rest := strings.TrimSpace(line[begin:]); rest != "" {
		r.value = append(append(r.value, rest...), '\n')
	}
}

func (r *fieldReader) end() {
	if r.at >= 0 {
		r.fields[len(r.fields)-1].Value = joined(r.order.slots[r.at].name, string(r.value))
	}
	r.value = r.value[:0]
}

func wordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// bulletMax is the length of a bullet or of an item's number, such as "o" and "1.".
const bulletMax = 2

// withoutBullet leaves out the bullet before an item, also alone at the beginning of a line.
func withoutBullet(s string, lineBegins bool) string {
	s = strings.TrimSpace(s)
	last := strings.LastIndexByte(s, ' ') + 1
	if !strings.ContainsFunc(s[last:], wordRune) || lineBegins && utf8.RuneCountInString(s) <= bulletMax {
		return s[:last]
	}
	return s
}

// joined is a value in one line, without the marks of a quotation behind it. Base64 has no blanks, and ends with its last
// "=" or with its length.
func joined(name, lines string) string {
	length, isBase64 := base64Length[name]
	if !isBase64 {
		value := strings.ReplaceAll(strings.TrimSpace(lines), "\n", " ")
		for strings.HasSuffix(value, " >") || value == ">" {
			value = strings.TrimRight(value[:len(value)-1], " ")
		}
		return value
	}
	value := strings.Join(strings.Fields(lines), "")
	if i := strings.IndexByte(value, '='); i >= 0 {
		length = len(value) - len(strings.TrimLeft(value[i:], "="))
	}
	return value[:min(len(value), length)]
}

// marked finds the lines around the signature block, wherever they stand and whatever became of their dashes.
var marked = regexp.MustCompile(`[-` + dashes + `]*\s*(BEGIN|END)\s+LICENSE\s+SIGNATURE\s*[-` + dashes + `]*`)

// rebuilt is a license text made of the fields of another. A fault says which part that one lacks.
func rebuilt(text string) (l layout, bad *Error) {
	begin, marks, bad := findParts(text)
	if bad != nil {
		return l, bad
	}
	lineAt := func(at int) int { return 1 + strings.Count(text[:at], "\n") }
	l.header.line, l.block.line = lineAt(begin), lineAt(marks[0][0])
	l.block.fields = blockOrder.fields(text[marks[0][1]:marks[1][0]], lineAt(marks[0][1]))
	into := &l.header
	terms, key := cutEnclosed(text[begin:marks[0][0]])
	for _, f := range licenseOrder.fields(terms, l.header.line) {
		switch f.Name {
		case itemsName:
			continue
		case itemFields[0].name:
			l.items = append(l.items, section{line: f.Line})
			into = &l.items[len(l.items)-1]
		}
		into.fields = append(into.fields, f)
	}
	complete := slices.EqualFunc(l.block.fields, blockFields, func(f Field, name string) bool { return f.Name == name })
	if !complete || len(l.items) > ItemsMax {
		return l, licenseFrame.short
	}
	l.signed = string(writeText(l.header.fields, l.items)) + enclosed(key)
	return l, nil
}

// findParts finds where a license begins in a text, and the two marks of its signature block.
func findParts(text string) (begin int, marks [][]int, bad *Error) {
	marks = marked.FindAllStringSubmatchIndex(text, 3)
	is := func(i int, word string) bool { return i < len(marks) && text[marks[i][2]:marks[i][3]] == word }
	if !is(0, "BEGIN") {
		return 0, nil, licenseFrame.missing
	}
	header, _, _ := strings.Cut(text[:marks[0][0]], itemsLine)
	begin = strings.LastIndex(header, licenseFrame.first+":")
	switch {
	case is(2, "BEGIN"):
		return 0, nil, licenseFrame.twice
	case begin < 0 || !is(1, "END"):
		return 0, nil, licenseFrame.short
	case !utf8.ValidString(text):
		return 0, nil, otherEncoding(0)
	}
	return begin, marks, nil
}

// addresses are what mail programs and chats write beside a text or around it because they take it for a link:
// "example.com<http://example.com/>", "<http://example.com|example.com>", "[example.com](http://example.com)".
var addresses = regexp.MustCompile(strings.ReplaceAll(`<URL[^<>|\s]*\|([^<>|\n]*)>`+`|\[([^][\n]*)\]\(URL[^()\s]*\)`+`|[ ]?[<([]URL[^][<>()\s]*[])>]`,
	"URL", "(?:https?://|mailto:)"))

// quoted finds the marks of a quotation before lines.
var quoted = regexp.MustCompile(`(?m)^[ \t]*>[> \t]*`)

// typed are characters that programs write in the place of those on a keyboard.
var typed = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "‘", "'", "’", "'", "‚", "'", "–", "-", "—", "-", "…", "...")

// spellings are the texts to try: without quotation marks of mail, then without added links, then with the characters of a
// keyboard.
func spellings(text string) []string {
	text = strings.ReplaceAll(quoted.ReplaceAllString(text, ""), "\t", " ")
	all := []string{text}
	if strings.Contains(text, "http") || strings.Contains(text, "mailto") {
		if plain := addresses.ReplaceAllString(text, "$1$2"); plain != text {
			all = append(all, plain)
		}
	}
	if last := all[len(all)-1]; strings.ContainsAny(last, "“”„‘’‚–—…") {
		all = append(all, typed.Replace(last))
	}
	return all
}

// keyWords is the fields of a key file that lost its line ends, nil if they are not all there.
func keyWords(text, title string, names []string) (fields []Field) {
	for part := range strings.SplitSeq(text, title) {
		if !strings.HasPrefix(strings.TrimSpace(part), names[0]+":") {
			continue // a greeting may mention the key
		}
		o := order{allRequired(names...), -1}
		read := o.fields(part, 1)
		if fields != nil || len(read) != len(names) {
			return nil
		}
		fields = read
	}
	return fields
}
