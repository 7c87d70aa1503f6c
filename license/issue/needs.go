package issue

import (
	"fmt"
	"slices"
	"strings"

	"muster/license"
)

// Needs says which servers read a license: those of a release, and newer ones.
type Needs struct {
	Release string   `json:"release"` // the oldest version that reads it, such as "0.3.0-pre2 (e7f8a17)"
	Terms   []string `json:"terms"`   // the terms that older servers refuse, such as "Machine: bound of item seats"
}

// NeedsOf is nil for a license that the servers of all releases read.
func NeedsOf(f *license.File) *Needs { return NeedsFor(f.NewerThan(license.Release1)) }

// NeedsFor is what a license needs because of terms that the first release does not know.
func NeedsFor(newer []license.NewerTerm) *Needs {
	if len(newer) == 0 {
		return nil
	}
	last := license.Release1
	for _, t := range newer {
		last = max(last, t.Since())
	}
	reasons := slices.DeleteFunc(slices.Clone(newer), func(t license.NewerTerm) bool { return t.Since() < last })
	return &Needs{last.String(), Named(reasons)}
}

// Notable reports whether the portals mention the need. They leave out the releases before 1.0, which few servers run.
// Commands and the API always name it.
func (n Needs) Notable() bool { return n.Release != "" && !strings.HasPrefix(n.Release, "0.") }

// String is a sentence.
func (n Needs) String() string {
	return fmt.Sprintf("Servers need %s, because of %s.", n.Version(), joined(n.Terms))
}

// Version is "muster 0.3.0-pre2 or newer".
func (n Needs) Version() string {
	if n.Release == license.Today.String() {
		return n.Release + " of muster"
	}
	return "muster " + VersionOf(n.Release) + " or newer"
}

// VersionOf is the name of a release without its commit: "0.3.0-pre2" for "0.3.0-pre2 (e7f8a17)".
func VersionOf(release string) string {
	version, _, _ := strings.Cut(release, " (")
	return version
}

// CheckFor refuses a license that the servers of a release would refuse. Its error is a [*Fault] that says why; the
// caller adds how to leave the terms out.
func CheckFor(r license.Release, newer []license.NewerTerm) error {
	if len(newer) == 0 {
		return nil
	}
	return fault(0, newer[0].Field.Name, "muster %s does not know %s, and would refuse the whole license file",
		VersionOf(r.String()), joined(Named(newer)))
}

// itemsNamed is how many items a sentence names.
const itemsNamed = 3

// Named are terms in words, each with the items that have it.
func Named(terms []license.NewerTerm) (list []string) {
	items := map[string][]string{}
	for _, t := range terms {
		term := t.Field.Name + ": " + t.Field.Value
		if _, known := items[term]; !known {
			list = append(list, term)
		}
		items[term] = append(items[term], t.Item)
	}
	for i, term := range list {
		switch of := items[term]; {
		case of[0] == "": // of the whole license
		case len(of) == 1:
			list[i] += " of item " + of[0]
		case len(of) <= itemsNamed:
			list[i] += " of items " + joined(of)
		default:
			list[i] += fmt.Sprintf(" of %d items", len(of))
		}
	}
	return list
}

func joined(words []string) string { return listed(words, " and ") }

// listed joins words with commas, and the last one with a conjunction.
func listed(words []string, conjunction string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + conjunction + words[last]
}
