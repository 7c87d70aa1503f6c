package license

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Field is one "Name: value" of a license text, or of a description from which Draft makes one.
type Field struct {
	Name, Value string
	Line        int // from 1; 0 when it comes from no text
}

// section is the header or one item, as lines.
type section struct {
	line   int // where it begins
	fields []Field
}

// lineOf is where a field stands, or where the section begins when it has no such field.
func (s section) lineOf(name string) int {
	for _, f := range s.fields {
		if f.Name == name {
			return f.Line
		}
	}
	return s.line
}

// value is that of a field, "" if the section has no such field.
func (s section) value(name string) string {
	for _, f := range s.fields {
		if f.Name == name {
			return f.Value
		}
	}
	return ""
}

// fieldRule is all that there is to know about one field: the tables of rules below are the license text's grammar, in
// the order in which Sign writes it.
type fieldRule[T any] struct {
	name     string
	required bool
	many     bool // may stand more than once
	read     func(*T, string) error
	write    func(*T) []string // the values, one per line; none leaves the field out
}

const required, optional = true, false

// unless leaves the field out of the text where other fields imply it.
func (r fieldRule[T]) unless(implied func(*T) bool) fieldRule[T] {
	write := r.write
	r.write = func(t *T) []string {
		if implied(t) {
			return nil
		}
		return write(t)
	}
	return r
}

// readFields fills in one section. It lists every fault, so that a draft can be put right in one go.
func readFields[T any](rules []fieldRule[T], into *T, from section) (faults []*Error) {
	seen := make(map[string]bool, len(rules))
	report := func(kind ErrorKind, f Field, format string, args ...any) {
		e := fault(kind, f.Name, format, args...)
		e.Line = f.Line
		faults = append(faults, e)
	}
	for _, f := range from.fields {
		i := slices.IndexFunc(rules, func(r fieldRule[T]) bool { return r.name == f.Name })
		switch {
		case i < 0:
			report(UnknownField, f, "is not a field that this version of muster knows and would enforce; check the spelling or update muster")
			continue
		case seen[f.Name] && !rules[i].many:
			report(DuplicateField, f, "appears twice; keep one of the lines")
			continue
		}
		seen[f.Name] = true
		if f.Value == "" {
			report(BadValue, f, "has no value; give it one or leave the line out")
		} else if err := rules[i].read(into, f.Value); err != nil {
			report(BadValue, f, "%v", err)
		}
	}
	for _, r := range rules {
		if r.required && !seen[r.name] {
			e := missing(r.name, "the field is required")
			e.Line = from.line
			faults = append(faults, e)
		}
	}
	return faults
}

// writeFields is the inverse of readFields.
func writeFields[T any](rules []fieldRule[T], of *T) (fields []Field) {
	for _, r := range rules {
		for _, value := range r.write(of) {
			fields = append(fields, Field{Name: r.name, Value: value})
		}
	}
	return fields
}

func one(value string, present bool) []string {
	if !present {
		return nil
	}
	return []string{value}
}

func textField[T any](name string, required bool, at func(*T) *string) fieldRule[T] {
	return fieldRule[T]{
		name: name, required: required,
		read:  func(t *T, s string) error { *at(t) = s; return nil },
		write: func(t *T) []string { return one(*at(t), *at(t) != "") },
	}
}

func listField[T, E any](name string, at func(*T) *[]E, parse func(string) (E, error)) fieldRule[T] {
	return fieldRule[T]{
		name: name,
		read: func(t *T, s string) error {
			for entry := range strings.SplitSeq(s, ",") {
				v, err := parse(strings.TrimSpace(entry))
				if err != nil {
					return err
				}
				*at(t) = append(*at(t), v)
			}
			return nil
		},
		write: func(t *T) []string {
			parts := make([]string, len(*at(t)))
			for i, v := range *at(t) {
				parts[i] = fmt.Sprint(v)
			}
			return one(strings.Join(parts, ", "), len(parts) > 0)
		},
	}
}

func timeField[T any](name string, required, endOfDay bool, at func(*T) *int64) fieldRule[T] {
	return fieldRule[T]{
		name: name, required: required,
		read:  func(t *T, s string) (err error) { *at(t), err = ParseTime(s, endOfDay); return err },
		write: func(t *T) []string { return one(FormatTime(*at(t)), required || *at(t) != 0) },
	}
}

func durationField[T any](name string, at func(*T) *int64, present func(*T) bool) fieldRule[T] {
	return fieldRule[T]{
		name: name,
		read: func(t *T, s string) (err error) {
			if *at(t), err = parseDuration(s); err == nil && *at(t) == 0 && !present(t) {
				err = errors.New("is above zero; leave the line out for the default")
			}
			return err
		},
		write: func(t *T) []string { return one(FormatDuration(*at(t)), present(t)) },
	}
}

// countField is a number that is written unless it is -1, the default.
func countField[T any, N int16 | int64](name string, most uint64, at func(*T) *N) fieldRule[T] {
	return fieldRule[T]{
		name: name,
		read: func(t *T, s string) error {
			n, err := parseCountUpTo(s, min(most, math.MaxInt64))
			*at(t) = N(n)
			return err
		},
		write: func(t *T) []string { return one(fmt.Sprint(*at(t)), *at(t) != ownDefault) },
	}
}

func boolField[T any](name string, at func(*T) *bool) fieldRule[T] {
	return fieldRule[T]{
		name:  name,
		read:  func(t *T, s string) (err error) { *at(t), err = parseBool(s); return err },
		write: func(t *T) []string { return one("true", *at(t)) },
	}
}

const (
	timeLayout = "2006-01-02T15:04:05Z"
	timeMax    = 253402300799 // 9999-12-31T23:59:59Z, unix seconds
)

// token reports whether s is 1 to most of letters, digits and the punctuation given.
func token(s string, most int, punctuation string) bool {
	if s == "" || len(s) > most {
		return false
	}
	for _, c := range []byte(s) {
		letter := 'a' <= c|0x20 && c|0x20 <= 'z'
		digit := '0' <= c && c <= '9'
		if !letter && !digit && strings.IndexByte(punctuation, c) < 0 {
			return false
		}
	}
	return true
}

// printable reports whether s is one line of 1 to most printable characters that survives the trimming of its line.
func printable(s string, most int) bool {
	if s == "" || strings.TrimSpace(s) != s || !utf8.ValidString(s) || utf8.RuneCountInString(s) > most {
		return false
	}
	return strings.IndexFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) < 0
}

// unprintable is the end of an error about a text. It names the first character that is not printable, which people
// often can't see; "" for none.
func unprintable(s string) string {
	for i, r := range []rune(s) {
		if !unicode.IsPrint(r) {
			return fmt.Sprintf("; character %d is %U, so remove it or type the text again", i+1, r)
		}
	}
	return ""
}

// hostName reports whether s is a DNS name in lower case, at most 253 bytes in labels of 1 to 63.
func hostName(s string) bool {
	if len(s) > 253 {
		return false
	}
	for label := range strings.SplitSeq(s, ".") {
		if !token(label, 63, "-") || label != strings.ToLower(label) || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
	}
	return true
}

// ParseTime reads a time as a license text has it, 2026-01-01T00:00:00Z, as unix seconds. A bare date is the begin of that
// day, or its end when endOfDay is set, as it is for an expiry.
func ParseTime(s string, endOfDay bool) (int64, error) {
	bad := fmt.Errorf("%q is not a time; write 2026-01-31 or 2026-01-31T12:00:00Z (UTC)", s)
	if t, err := time.Parse(time.DateOnly, s); err == nil {
		if endOfDay {
			t = t.AddDate(0, 0, 1)
		}
		return min(t.Unix(), timeMax), nil // the last day of all has no next one
	}
	t, err := time.Parse(timeLayout, s)
	if err != nil || len(s) != len(timeLayout) { // time.Parse would take fractions of a second
		return 0, bad
	}
	return t.Unix(), nil
}

// FormatTime writes unix seconds in the form 2026-01-01T00:00:00Z.
func FormatTime(unix int64) string { return time.Unix(unix, 0).UTC().Format(timeLayout) }

// FirstDay is the first day of what begins at start, for people: "2026-01-01 UTC", with the time where it is not midnight.
func FirstDay(start int64) string {
	if start%day != 0 {
		return time.Unix(start, 0).UTC().Format("2006-01-02, from 15:04:05 UTC")
	}
	return time.Unix(start, 0).UTC().Format("2006-01-02 UTC")
}

// LastDay is the last day of what ends at expiry, for people; "never" for what has no end. An expiry is the first
// moment after the last day.
func LastDay(expiry int64) string {
	if expiry == timeMax {
		return "never"
	}
	if expiry%day != 0 {
		return time.Unix(expiry, 0).UTC().Format("2006-01-02, until 15:04:05 UTC")
	}
	return time.Unix(expiry-1, 0).UTC().Format("2006-01-02 UTC")
}

// DayBefore is the day of the last second before end, in the form 2027-12-31.
func DayBefore(end int64) string { return time.Unix(end-1, 0).UTC().Format(time.DateOnly) }

var durationUnits = []struct {
	letter  string
	seconds int64
}{{"d", day}, {"h", 3600}, {"m", 60}, {"s", 1}}

// parseDuration reads a whole number of one unit, such as 7d, 12h, 90m or 30s, as seconds.
func parseDuration(s string) (int64, error) {
	for _, unit := range durationUnits {
		digits, ok := strings.CutSuffix(s, unit.letter)
		if !ok {
			continue
		}
		n, err := parseCount(digits)
		if err == nil && n <= durationMax/uint64(unit.seconds) {
			return int64(n) * unit.seconds, nil
		}
	}
	return 0, fmt.Errorf("%q is not a length of time up to 3650d; write it as 7d, 12h, 90m or 30s", s)
}

// FormatDuration writes seconds as a license text has them, in the largest unit that fits exactly: 7d, 12h, 90m, 30s.
func FormatDuration(seconds int64) string {
	for _, unit := range durationUnits {
		if seconds != 0 && seconds%unit.seconds == 0 {
			return strconv.FormatInt(seconds/unit.seconds, 10) + unit.letter
		}
	}
	return "0s"
}

// parseCount reads digits only: no sign, no leading zero, no separators.
func parseCount(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if errors.Is(err, strconv.ErrRange) {
		return 0, fmt.Errorf("%q is too large", s)
	}
	if err != nil || strconv.FormatUint(n, 10) != s {
		return 0, fmt.Errorf("%q is not a whole number; write digits only, such as 5000", s)
	}
	return n, nil
}

func parseCountUpTo(s string, most uint64) (uint64, error) {
	n, err := parseCount(s)
	if err == nil && n > most {
		err = fmt.Errorf("%s is above the largest value, %d", s, most)
	}
	return n, err
}

func parseVersion(s string) (uint16, error) {
	n, err := parseCountUpTo(s, math.MaxUint16)
	return uint16(n), err
}

func parseNetwork(s string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(s)
	if err != nil {
		return p, fmt.Errorf("%q is not a network; write it as 10.0.0.0/8 or 2001:db8::/32", s)
	}
	return p, nil
}

func parseBool(s string) (bool, error) {
	if s != "true" && s != "false" {
		return false, fmt.Errorf("%q is neither true nor false", s)
	}
	return s == "true", nil
}
