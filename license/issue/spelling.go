package issue

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster/internal/input"
	"muster/internal/pasted"
	"muster/license"
)

// Spelled gives terms that people wrote the form of the license text: 1,000 for a quota, a day as a spreadsheet has
// it, "never" for an expiry, domains with letters beyond ASCII, lists with other separators than commas, and texts
// with invisible characters. What can't be read stays as it is: [license.Draft] lists the faults.
func Spelled(terms []license.Field) []license.Field {
	terms = slices.Clone(terms)
	for i, f := range terms {
		if text := spelled(f.Name, pasted.Visible(f.Value)); text != "" { // an empty term would mean the default
			terms[i].Value = text
		}
	}
	return terms
}

func spelled(name, text string) string {
	switch name {
	case "Start", "Expiry", "UpdatesUntil":
		return SpelledTime(text)
	case "Quota", "Tolerance", "FreeCap", "OveruseBudget", "SlotCeiling", "Credit", "MachinesPerUser":
		if n, err := input.Whole(text); err == nil {
			return strconv.FormatUint(n, 10)
		}
	}
	if IsList(name) {
		return strings.Join(entriesOf(name, text), ", ")
	}
	return text
}

// SpelledTime gives a time or a day that a person or a program wrote the form of the license text.
// What can't be read stays as it is.
func SpelledTime(text string) string {
	moment := strings.Replace(text, ".000Z", "Z", 1) // as JavaScript writes it
	if _, err := license.ParseTime(moment, true); err == nil {
		return moment
	}
	if day, err := input.Day(text); err == nil {
		return day
	}
	return text
}

// IsMapping reports whether the entries of a field are NAME=VALUE, so that it can be written as a mapping.
func IsMapping(name string) bool { return name == "Values" || name == "Tokens" }

// IsList reports whether a field of the license text has several entries.
func IsList(name string) bool {
	lists := []string{"Bindings", "Versions", "Modules", "Networks", "Domains", "ExtraSuffixes"}
	return slices.Contains(lists, name) || IsMapping(name)
}

// entriesOf splits a list. Only the entries of a mapping can have blanks or semicolons in them.
func entriesOf(name, text string) (entries []string) {
	for _, line := range split(text, ",\r\n\u2028") {
		if IsMapping(name) {
			entries = append(entries, valuesIn(line)...)
		} else {
			entries = append(entries, split(line, "; ")...)
		}
	}
	if name == "Domains" {
		for i := range entries {
			entries[i] = input.Domain(entries[i])
		}
	}
	return entries
}

func split(text, separators string) (parts []string) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

var (
	plainValue = regexp.MustCompile(`^[A-Za-z0-9._-]+ *=[^="']+$`)
	// valueInText may be the beginning of a further value.
	valueInText = regexp.MustCompile(`[; ][A-Za-z0-9._-]+ *=`)
)

// valuesIn splits "A=1 B=2" and "A=1; B=2". A text stays whole unless every part is a name with a value, so
// "Owner=Acme Inc" and "Db=Host=a;Port=1" are one value each.
func valuesIn(text string) []string {
	isOther := func(part string) bool { return !plainValue.MatchString(part) }
	for _, separators := range []string{"; ", ";"} {
		parts := split(text, separators)
		if len(parts) > 1 && !slices.ContainsFunc(parts, isOther) {
			return parts
		}
	}
	return []string{text}
}

// doubtsOfValues name the values of an item that may have been meant as several.
func doubtsOfValues(it license.Item) (doubts []string) {
	for _, v := range it.Values {
		if valueInText.MatchString(v.Text) {
			doubts = append(doubts, fmt.Sprintf("item %s has one value %s with the text %q; "+
				"for several values, put commas between them", it.ID, v.Name, v.Text))
		}
	}
	return doubts
}

// ValueEntry writes an entry of a mapping as NAME=VALUE. It refuses a text that would not stay one value.
func ValueEntry(name, text string) (string, error) {
	entry := name + "=" + text
	entries := entriesOf("Values", pasted.Visible(entry))
	if strings.ContainsAny(name, "=") || len(entries) > 1 || strings.Contains(text, ",") {
		return "", fmt.Errorf("%q would be read as several values; leave out commas, line breaks and a second =", entry)
	}
	return entry, nil
}

// Repeated is the value of a field that was given twice. Lists add up. Any other field needs the same value both times.
func Repeated(name, first, second string) (string, error) {
	switch {
	case first == second || IsList(name) && first == "":
		return second, nil
	case !IsList(name) || second == "":
		return "", fmt.Errorf("%s is %w", name, input.GivenTwice(first, second))
	}
	entries := entriesOf(name, pasted.Visible(first))
	for _, entry := range entriesOf(name, pasted.Visible(second)) {
		if !slices.Contains(entries, entry) {
			entries = append(entries, entry)
		}
	}
	return cmp.Or(strings.Join(entries, ", "), second), nil
}
