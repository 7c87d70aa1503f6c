package catalog

import (
	"cmp"
	"slices"
	"strings"

	"muster/internal/calendar"
	"muster/internal/pasted"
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
	return list.hasAny(forms) || list.hasAny(readAsEntries(forms))
}

// readAsEntries returns the forms of a label that change when they are pasted into a list. An application may really
// call its user "Anna <anna@example.com>", or have an invisible character in the name.
func readAsEntries(forms []string) (changed []string) {
	for _, form := range forms {
		if entries := AllowEntries(form); len(entries) == 1 && entries[0] != form {
			changed = append(changed, entries[0])
		}
	}
	return changed
}

func (list AllowList) hasAny(forms []string) bool {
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
	plain := func(entry string) bool { return !strings.ContainsAny(entry, `,;?#"<>`) }
	return slices.DeleteFunc(slices.Clone(list), plain)
}

// AllowEntries reads a pasted text: without invisible characters and enclosing quotes, and split where it can only be
// a list, such as anna@*,ben@*. Recipients from a mail program become their addresses.
func AllowEntries(text string) []string {
	text = pasted.Entry(strings.ToLower(text))
	if addresses := pasted.Recipients(text); addresses != nil {
		return addresses
	}
	parts := pasted.Split(text)
	partOfName := func(part string) bool { return !strings.ContainsAny(part, "@*") }
	// "doe*, *" must not admit everyone.
	if len(parts) == 0 || slices.ContainsFunc(parts, partOfName) || slices.Contains(parts, "*") {
		return []string{text}
	}
	return parts
}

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
func allowListOf(texts []string, stored AllowList) (list AllowList, err error) {
	entries, err := readEntries(texts, stored, checkedAllowEntries)
	if err != nil {
		return nil, err
	}
	if len(entries) > AllowMax {
		return nil, Refuse(ErrInvalid, "allow", "the allow list has %d entries, at most %d are allowed: use patterns with *",
			len(entries), AllowMax)
	}
	seen := map[string]bool{}
	for _, entry := range entries {
		if !seen[entry] {
			seen[entry], list = true, append(list, entry)
		}
	}
	return list, nil
}

func checkedAllowEntries(text string) ([]string, error) {
	entries := AllowEntries(text)
	for _, entry := range entries {
		if entry == "" || protocol.CheckLabel(entry) != nil {
			return nil, Refuse(ErrInvalid, "allow", "%.120q can't be in the allow list: write a label, a pattern such as "+
				"anna@* or a client UUID, in one line of at most %d bytes", cmp.Or(entry, text), protocol.LabelMax)
		}
	}
	return entries, nil
}

// readEntries reads the texts of a list. A stored entry is never refused: earlier releases accepted more.
func readEntries(texts, stored []string, read func(text string) ([]string, error)) (list []string, err error) {
	for _, text := range texts {
		entries, err := read(text)
		switch {
		case err == nil:
			list = append(list, entries...)
		case slices.Contains(stored, text):
			list = append(list, text)
		default:
			return nil, err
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
		if o.Allow, err = allowListOf(change.Allow, o.Allow); err != nil {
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
