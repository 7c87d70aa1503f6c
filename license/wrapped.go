package license

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// quotedEnd is a base64 value that ends as quoted-printable writes it, before the end of its line or the next field. A
// signature, a root, a salt or a key ends with "=".
var quotedEnd = regexp.MustCompile(`(?m)[A-Za-z0-9+/](?:=3[Dd]){1,2}(?:(?:=[0-9A-Fa-f]{2}|[ \t=])*$|[ \t]+(?:[A-Z][A-Za-z]+:|--))`)

// quotedPrintable reports whether a text is in the form of RFC 2045, section 6.7.
func quotedPrintable(text string) bool {
	return strings.Contains(text, "=3") && quotedEnd.MatchString(text)
}

// decodeQuotedPrintable joins the lines that end with "=" and undoes the rest. It passes over what it can't read.
func decodeQuotedPrintable(text string) string {
	var out lineWriter
	more := false // the line before goes on
	for line := range strings.SplitSeq(text, "\n") {
		if line == droppedLine || more && strings.TrimSpace(line) == "" {
			out.drop()
			continue
		}
		part, soft := strings.CutSuffix(strings.TrimRight(line, " \t"), "=")
		part = unquotePrintable(part)
		if more {
			out.extend("", part)
		} else {
			out.start(part)
		}
		more = soft
	}
	return out.String()
}

func unquotePrintable(s string) string {
	if !strings.Contains(s, "=") {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == '=' && i+2 < len(s) {
			if c, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil && (c >= ' ' || strings.IndexByte("\t\v\f", byte(c)) >= 0) {
				out = append(out, byte(c))
				i += 2
				continue
			}
		}
		out = append(out, s[i])
	}
	return string(out)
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

// isFieldName reports whether a line begins with a field of ours: a description may go on with a word and a colon.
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
