package issue

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"muster/license"
)

// Fault is a mistake in a description of a license or in what a revision is to
// change.
type Fault struct {
	Line  int    // of the description, from 1; 0 when no line is meant
	Field string // as the license text names it, or "Items"; "" when no field is meant
	Text  string // the sentence
}

// Error is the sentence, with the line before it.
func (f *Fault) Error() string {
	if f.Line == 0 {
		return f.Text
	}
	return fmt.Sprintf("line %d: %s", f.Line, f.Text)
}

func fault(line int, field, format string, args ...any) *Fault {
	return &Fault{Line: line, Field: field, Text: fmt.Sprintf(format, args...)}
}

// serverUUID finds a UUID however it was written: with other hyphens or none, broken into
// pieces, with O for 0 and I or L for 1.
var serverUUID = regexp.MustCompile(`(?:^|[^0-9A-Z])([0-9A-FOIL]{8})[ \n-]*([0-9A-FOIL]{4})[ \n-]*([0-9A-FOIL]{4})[ \n-]*([0-9A-FOIL]{4})[ \n-]*([0-9A-FOIL]{12})(?:$|[^0-9A-Z])`)

// damaged is what looks as if it was to be a UUID: long, with a digit in it.
var damaged = regexp.MustCompile(`[0-9A-Z-]*[0-9][0-9A-Z-]{11,}`)

// uuidDigits are the digits of a UUID, and what people take for them.
const uuidDigits = "0123456789ABCDEFOIL"

var alikes = strings.NewReplacer("O", "0", "I", "1", "L", "1")

// ParseServers finds the UUIDs of one to five servers in a text that a person pasted or
// typed: in any case, with the words around them, one after the other. Its error is a
// [*Fault] of the field ServerUUID, which says what is wrong with which of them.
func ParseServers(text string) (servers []license.UUID, err error) {
	var others strings.Builder // what is no UUID
	rest := plainText(text)
	for {
		m := serverUUID.FindStringSubmatchIndex(rest)
		if m == nil {
			break
		}
		if len(servers) == license.ServersMax {
			return nil, serverFault("these are more than %d servers; a license is for at most %[1]d", license.ServersMax)
		}
		var groups []string
		for i := 2; i < len(m); i += 2 {
			groups = append(groups, alikes.Replace(rest[m[i]:m[i+1]]))
		}
		u, err := license.ParseUUID(strings.Join(groups, "-"))
		if err != nil {
			return nil, serverFault("%v", err)
		}
		if slices.Contains(servers, u) {
			return nil, serverFault("%s is named twice; each server of a cluster has a UUID of its own", u)
		}
		servers = append(servers, u)
		others.WriteString(rest[:m[2]] + "\n")
		rest = rest[m[len(m)-1]:]
	}
	others.WriteString(rest)
	broken := damaged.FindAllString(others.String(), -1)
	if i := slices.IndexFunc(broken, nearlyUUID); i >= 0 {
		return nil, serverFault("%s", whatIsWrong(strings.Trim(broken[i], "-")))
	}
	if len(servers) > 0 {
		return servers, nil // beside them may stand a time, or the id of a license
	}
	if len(broken) > 0 {
		return nil, serverFault("%s", whatIsWrong(strings.Trim(broken[0], "-")))
	}
	return nil, serverFault("there is no server UUID here; the home page of your muster server shows it, in the form XXXXXXXX-XXXX-XXXX-XXXX-XXXXXXXXXXXX")
}

// nearlyUUID says whether a text has about as many digits as a UUID, and hardly anything else.
func nearlyUUID(text string) bool {
	digits, others := 0, 0
	for _, r := range text {
		switch {
		case strings.ContainsRune(uuidDigits, r):
			digits++
		case r != '-':
			others++
		}
	}
	return digits >= 24 && digits <= 40 && others <= 2
}

func serverFault(format string, args ...any) error { return fault(0, "ServerUUID", format, args...) }

// plainText is a text in upper case, with ASCII hyphens, digits and blanks.
func plainText(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Pd, r) || r == '\u2212' || r == '_':
			return '-'
		case r >= '０' && r <= '９' || r >= 'Ａ' && r <= 'Ｆ':
			return r - '０' + '0'
		case r == '\n':
			return r
		case unicode.IsSpace(r):
			return ' '
		case r == '\u200b' || r == '\ufeff' || r == '\u00ad':
			return -1 // nothing that is seen
		}
		return unicode.ToUpper(r)
	}, text)
}

// whatIsWrong says what is wrong with what was to be a UUID.
func whatIsWrong(text string) string {
	if i := strings.IndexFunc(text, func(r rune) bool { return !strings.ContainsRune(uuidDigits+"-", r) }); i >= 0 {
		return fmt.Sprintf("%s has a %q; a server UUID has the digits 0 to 9 and A to F", text, text[i:i+1])
	}
	digits := len(strings.ReplaceAll(text, "-", ""))
	problem := fmt.Sprintf("%s has %d digits; a server UUID has 32", text, digits)
	if groups := strings.Split(text, "-"); len(groups) == 5 {
		for i, want := range []int{8, 4, 4, 4, 12} {
			if len(groups[i]) != want {
				return fmt.Sprintf("%s: compare the group %s, which has %d digits instead of %d", problem, groups[i], len(groups[i]), want)
			}
		}
	}
	return problem
}

// Alike says whether two servers' UUIDs differ so little that one of them may be a typing
// fault: in one or two digits. UUIDs are random, so that never happens by itself.
func Alike(a, b license.UUID) bool {
	x, y, different := a.String(), b.String(), 0
	for i := range x {
		if x[i] != y[i] {
			different++
		}
	}
	return different == 1 || different == 2
}

// Losses say what a revision takes away from the customer, in a sentence for each term.
func Losses(before, after []license.Item) (losses []string) {
	for _, was := range before {
		i := slices.IndexFunc(after, func(it license.Item) bool { return it.ID == was.ID })
		if i < 0 {
			continue // revisions revoke items, and never remove them
		}
		for _, c := range after[i].Compare(was) {
			if c.Loss != "" {
				losses = append(losses, "item "+was.ID+": "+c.Loss)
			}
		}
	}
	return losses
}
