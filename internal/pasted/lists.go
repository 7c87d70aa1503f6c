package pasted

import (
	"regexp"
	"strings"
	"unicode"
)

// Visible is a text as its writer saw it. Word processors and web pages add no-break spaces, soft hyphens and marks of
// direction. Joiners stay, because they change how Persian and other scripts read.
func Visible(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || unicode.Is(unicode.Zs, r):
			return ' '
		case unicode.Is(unicode.Join_Control, r):
			return r
		case unicode.In(r, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point):
			return -1
		}
		return r
	}, text))
}

// Entry is one entry of a list, without invisible characters and enclosing quotes. It drops joiners too, so compare it
// with the Entry of the other text.
func Entry(text string) string {
	text = Visible(withoutJoiners.Replace(text))
	if m := quoted.FindStringSubmatch(text); m != nil {
		return strings.TrimSpace(m[1])
	}
	return text
}

var (
	withoutJoiners = strings.NewReplacer("\u200c", "", "\u200d", "")
	quoted         = regexp.MustCompile(`^["'“‘]([^"'“”‘’]+)["'”’]$`)
)

// Split returns the entries between commas and semicolons.
func Split(text string) (entries []string) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' || r == ';' }) {
		if entry := Entry(part); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

var (
	// A name such as "Anna <anna@example.com>@laptop" goes on behind the bracket, and is no recipient.
	bracketedAddress = regexp.MustCompile(`(?:<[^<>]*@[^<>]*$)|@[^<>]*>(?:$|[^@*])`)
	quotedName       = regexp.MustCompile(`["“][^"“”<>]*["”]\s*<`)
	recipient        = regexp.MustCompile(`^[^<>*]*<\s*(?:mailto:)?([^<>\s*]+@[^<>\s*]+)\s*>$`)
	// Outlook separates recipients by semicolons, and puts no quotes around "Doe, Jane".
	surnameFirst = regexp.MustCompile(`(^|;)[^;,<>@*]+,[^;,<>@*]+<`)
)

// Recipients returns the addresses in a line from a mail program, without their display names. It returns nil for any
// other text, and if it is unclear which part is a name. A pattern such as "*<*@example.com>" is no recipient.
//
// Package net/mail would not do: stored allow lists admit users by this reading of their names, such as
// "corp\anna <anna@example.com>", which that package refuses.
func Recipients(text string) (addresses []string) {
	if !strings.ContainsAny(text, "<>") || !bracketedAddress.MatchString(text) {
		return nil
	}
	text = strings.ReplaceAll(quotedName.ReplaceAllString(text, "<"), "\n", ";")
	if strings.Contains(text, ";") {
		text = surnameFirst.ReplaceAllString(text, "$1<")
	}
	for _, entry := range Split(text) {
		if m := recipient.FindStringSubmatch(entry); m != nil {
			entry = m[1]
		}
		if strings.ContainsAny(entry, "<> ") || !strings.Contains(entry, "@") {
			return nil
		}
		addresses = append(addresses, entry)
	}
	return addresses
}
