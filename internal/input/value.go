package input

import (
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/idna"
)

// thousands are numbers as people group them: 1,000 or 1.000 or 1 000. Nobody counts in
// fractions here, so each of them is a thousand.
var thousands = regexp.MustCompile(`^[1-9][0-9]{0,2}((,[0-9]{3})+|(\.[0-9]{3})+|('[0-9]{3})+|(’[0-9]{3})+|([ \x{a0}\x{202f}][0-9]{3})+)$`)

// Whole reads a whole number, with blanks around it.
func Whole(text string) (uint64, error) {
	digits := strings.TrimSpace(text)
	if thousands.MatchString(digits) {
		digits = strings.Map(func(r rune) rune {
			if r < '0' || r > '9' {
				return -1
			}
			return r
		}, digits)
	}
	n, err := strconv.ParseUint(digits, 10, 63)
	if err != nil {
		return 0, fmt.Errorf("%q is not a whole number; write digits alone, such as 1000", text)
	}
	return n, nil
}

// WholeUpTo is [Whole] with a limit.
func WholeUpTo(text string, max uint64) (uint64, error) {
	n, err := Whole(text)
	if err == nil && n > max {
		err = fmt.Errorf("%d is too large; at most %d is possible", n, max)
	}
	return n, err
}

// Duration reads a length of time as package time does, and also whole days at its start: 2d, 1d12h.
func Duration(text string) (time.Duration, error) {
	inHours := Plain(text)
	digits, rest, found := strings.Cut(inHours, "d")
	if days, err := strconv.ParseUint(digits, 10, 32); found && err == nil {
		inHours = fmt.Sprintf("%dh%s", 24*days, rest)
	}
	length, err := time.ParseDuration(inHours)
	if err != nil {
		return 0, fmt.Errorf("%q is no length of time; write it with its unit, such as 90s, 10m, 12h or 2d", text)
	}
	return length, nil
}

// List reads values from one text, with commas or line ends between them. A value that contains a
// comma is in double quotes.
func List(text string) ([]string, error) {
	if text = strings.TrimSpace(text); text == "" {
		return nil, nil
	}
	in := csv.NewReader(strings.NewReader(text))
	in.TrimLeadingSpace, in.FieldsPerRecord = true, -1
	lines, err := in.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%q is not a list; put each value that has a quote in double quotes, and write its quotes twice", text)
	}
	values := slices.Concat(lines...)
	for i := range values {
		values[i] = strings.TrimSpace(values[i])
	}
	return values, nil
}

// ListOfNames is [List] for names that people have chosen, which may have commas. A comma before a blank belongs to the
// name: "Sales, EMEA" loses its quotes in a shell and in YAML. An LDAP name without quotes is refused, since its parts
// could be the names of other groups.
func ListOfNames(text string) ([]string, error) {
	if ldapComma.MatchString(quotedValue.ReplaceAllString(text, `""`)) {
		return nil, fmt.Errorf(`%q has a comma that may be part of a name; put each name in double quotes, `+
			`in a shell or YAML as '"cn=admins,dc=example"'`, text)
	}
	names, err := List(strings.ReplaceAll(text, ", ", "\x00"))
	for i := range names {
		names[i] = strings.ReplaceAll(names[i], "\x00", ", ")
	}
	return names, err
}

var (
	quotedValue = regexp.MustCompile(`"[^"]*"`)
	ldapComma   = regexp.MustCompile(`(?i)\\,|,(ou|dc|o|c)=`)
)

// Domain is a domain in the form that browsers send: in lower case, and letters beyond ASCII
// in Punycode. What is no domain stays as it is, for its reader to refuse.
func Domain(text string) string {
	text = strings.TrimSpace(text)
	below, name := "", text
	if rest, ok := strings.CutPrefix(text, "*."); ok {
		below, name = "*.", rest
	}
	ascii, err := idna.Lookup.ToASCII(name)
	if err != nil {
		return text
	}
	return below + ascii
}

// hostForm is what crypto/x509 matches with a name in a certificate: DNS names, and the
// underscores that many Windows networks have.
var hostForm = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_][A-Za-z0-9_-]*(\.[A-Za-z0-9_][A-Za-z0-9_-]*)*$`)

// HostName converts the name of a computer to the form for certificates and addresses: BÜRO-PC becomes
// xn--bro-pc-3ya. It returns "" for a name without such a form, for operating systems allow nearly all characters.
func HostName(text string) string {
	name := strings.TrimSuffix(Domain(text), ".")
	if !hostForm.MatchString(name) {
		return ""
	}
	return name
}
