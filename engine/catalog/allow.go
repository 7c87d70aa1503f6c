package catalog

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"muster/internal/calendar"
	"muster/license"
	"muster/protocol"
)

// AllowList says who may use a project [USER-2]. An entry is a client UUID, or a pattern for labels in which * stands
// for any text, such as anna@* or *@build-*. Entries are in lower case. An empty list admits everyone.
type AllowList []string

// AllowMax bounds the entries of a list.
const AllowMax = 10_000

// Has says whether a label fits an entry. A user's label is NAME@MACHINE or NAME, and also fits by the name alone.
// A device's label counts as the name of a machine.
func (list AllowList) Has(label string, user bool) bool {
	if label == "" {
		return false
	}
	label = strings.ToLower(label)
	forms := []string{label, "@" + label}
	if user {
		forms[1] = label + "@"
		if at := strings.LastIndexByte(label, '@'); at > 0 {
			forms = append(forms, label[:at])
		}
	}
	return slices.ContainsFunc(list, func(pattern string) bool {
		return slices.ContainsFunc(forms, func(form string) bool { return fitsPattern(pattern, form) })
	})
}

// Admits says whether the list has a client, by its UUID or by one of its labels.
func (list AllowList) Admits(uuid license.UUID, labels ...string) bool {
	fits := func(label string) bool { return list.Has(label, protocol.IsUser(uuid)) }
	return len(list) == 0 || slices.ContainsFunc(labels, fits) || slices.Contains(list, strings.ToLower(uuid.String()))
}

// Doubtful are the entries with a sign that has a meaning in other lists. A label may have it too, as in "Doe, Jane".
func (list AllowList) Doubtful() []string {
	return slices.DeleteFunc(slices.Clone(list), func(entry string) bool { return !strings.ContainsAny(entry, `,;?#"`) })
}

// AllowEntries reads a pasted text: without a byte order mark and enclosing quotes, and split where it can only be a
// list, such as anna@*,ben@*.
func AllowEntries(text string) []string {
	text = unquoted(strings.ToLower(text))
	parts := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ';' })
	if len(parts) == 0 || slices.ContainsFunc(parts, func(part string) bool { return !strings.ContainsAny(part, "@*") }) {
		parts = []string{text}
	}
	for i := range parts {
		parts[i] = unquoted(parts[i])
	}
	if slices.Contains(parts, "*") { // "doe*, *" must not admit everyone
		return []string{text}
	}
	return parts
}

func unquoted(text string) string {
	text = strings.TrimFunc(text, func(r rune) bool { return unicode.In(r, unicode.White_Space, unicode.Cf) })
	if m := quoted.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return text
}

var quoted = regexp.MustCompile(`^["'“‘]([^"'“”‘’]+)["'”’]$`)

// fitsPattern knows no other sign than *. Those of [path.Match] occur in names, as in DOMAIN\anna.
func fitsPattern(pattern, text string) bool {
	part, pattern, starred := strings.Cut(pattern, "*")
	text, ok := strings.CutPrefix(text, part)
	if !ok || !starred {
		return ok && text == ""
	}
	for {
		if part, pattern, starred = strings.Cut(pattern, "*"); !starred {
			return strings.HasSuffix(text, part)
		}
		if _, text, ok = strings.Cut(text, part); !ok {
			return false
		}
	}
}

// allowListOf checks what an operator wrote, and drops repeated entries.
func allowListOf(texts []string) (list AllowList, err error) {
	var entries []string
	for _, text := range texts {
		entries = append(entries, AllowEntries(text)...)
	}
	if len(entries) > AllowMax {
		return nil, Refuse(ErrInvalid, "allow", "the allow list has %d entries, at most %d are allowed: use patterns with *",
			len(entries), AllowMax)
	}
	seen := map[string]bool{}
	for _, entry := range entries {
		if entry == "" || protocol.CheckLabel(entry) != nil {
			return nil, Refuse(ErrInvalid, "allow", "%.120q can't be in the allow list: write a label, a pattern such as "+
				"anna@* or a client UUID, in one line of at most %d bytes", entry, protocol.LabelMax)
		}
		if !seen[entry] {
			seen[entry], list = true, append(list, entry)
		}
	}
	return list, nil
}

// Limits of a project's time for idle seats [USER-3]. Use is reported some minutes after it happens.
const (
	IdleSecondsMin = 10 * 60
	IdleSecondsMax = calendar.DaySeconds
)

// editSeatRules sets who may have seats, for how long without use, and who sees the holders.
func editSeatRules(o *projectObject, change ProjectEdit) (err error) {
	if change.Allow != nil {
		if o.Allow, err = allowListOf(change.Allow); err != nil {
			return err
		}
	}
	if change.IdleSeconds != nil {
		o.IdleSeconds = *change.IdleSeconds
	}
	if change.ShowHolders != nil {
		o.ShowHolders = *change.ShowHolders
	}
	switch idle := o.IdleSeconds; {
	case idle != 0 && (idle < IdleSecondsMin || idle > IdleSecondsMax):
		return Refuse(ErrInvalid, "idleSeconds", "the time for idle seats is from 10 minutes to 24 hours, or 0 for never")
	case !o.DeviceLabels && len(o.Allow) > 0:
		return Refuse(ErrConflict, "deviceLabels",
			"an allow list needs the labels of devices: allow labels too, or empty the list")
	}
	return nil
}
