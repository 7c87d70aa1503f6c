package license

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Release is a version of muster that servers run, in the order in which they came out. A server refuses a license file
// with a term that it does not know, since it would not enforce it. It is only for muster itself.
type Release uint8

// The releases. Their numbers are stored, and never change.
const (
	Release1 Release = iota + 1
	Release2
	Release3
	Release4
	Release5
	Release6
	Release7
	Release8
	Release9
)

// Today is the release that this source is, or will become. It moves on after each release, so a feature is tied to the
// numbered constant of its first release, never to Today. It is only for muster itself.
const Today = Release9

// releases are their names, and the header fields that each of them was the first one to know; termTable has the
// fields of items. The last row gets its version and commit when it is released.
var releases = []struct {
	version, commit string
	fields          []string
}{
	Release1: {"0.2.0", "ec3f8f0", nil}, // all other fields
	Release2: {"0.3.0-pre", "ee6f649", []string{"Standby"}},
	Release3: {"0.3.0-pre2", "e7f8a17", nil},
	Release4: {"0.3.0", "235858c", nil},
	Release5: {"1.0.0", "df6643f", nil},
	Release6: {"1.1.0", "032793a", nil},
	Release7: {"1.2.0", "d1e5aa8", nil},
	Release8: {"1.3.0", "9a15a4c", nil},
	Release9: {},
}

// String names a release as its programs do, for people.
func (r Release) String() string {
	if r == 0 || r >= Today {
		return "the newest version"
	}
	return fmt.Sprintf("%s (%s)", releases[r].version, releases[r].commit)
}

// ParseRelease finds a release by what "muster --version" prints: its version, or the commit that it was built from.
// Any other version after 0.3.0, such as 1.0.0-dev, is the release that follows it, or Today. It is only for muster itself.
func ParseRelease(s string) (Release, error) {
	name := ""
	if words := strings.Fields(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(s)), "muster ")); len(words) > 0 {
		name = strings.TrimPrefix(words[0], "v") // the commit, Go and the platform follow
		name, _, _ = strings.Cut(name, "+")      // the commit of a build that is no release
	}
	var known []string
	for r := Release1; r < Today; r++ {
		of := releases[r]
		if name == of.version || len(name) >= len(of.commit) && strings.HasPrefix(name, of.commit) {
			return r, nil
		}
		known = append(known, of.version)
	}
	for r := Today; r >= Release5; r-- {
		if isAfter(name, releases[r-1].version) {
			return r, nil
		}
	}
	return 0, fmt.Errorf("%q is no release of muster that this program knows; it knows %s. For a newer server, give no version", name, strings.Join(known, ", "))
}

// isAfter compares versions such as 0.3.0 and 0.3.0-pre2 by their three numbers and then by their suffix. A version without
// one comes last.
func isAfter(version, other string) bool {
	numbers, suffix, ok := splitVersion(version)
	others, otherSuffix, _ := splitVersion(other)
	order := slices.Compare(numbers[:], others[:])
	return ok && (order > 0 || order == 0 && otherSuffix != "" && (suffix == "" || suffix > otherSuffix))
}

func splitVersion(version string) (numbers [3]uint64, suffix string, ok bool) {
	version, suffix, _ = strings.Cut(version, "-")
	parts := strings.Split(version, ".")
	if len(parts) != len(numbers) {
		return numbers, suffix, false
	}
	for i := range numbers {
		var err error
		if numbers[i], err = strconv.ParseUint(parts[i], 10, 64); err != nil {
			return numbers, suffix, false
		}
	}
	return numbers, suffix, true
}

// Since is the first release that knows a field of the license text. It is only for muster itself.
func Since(field string) Release {
	for r := Release2; r <= Today; r++ {
		if slices.Contains(releases[r].fields, field) {
			return r
		}
	}
	return termRowOf(field).since
}

// NewerTerm is a term that an older release does not know. It is only for muster itself.
type NewerTerm struct {
	Item      string // "" for one of the whole license
	Field     Field
	ChargeWay ChargeWay // of the item
}

// Since is the first release that knows the term for the item's charge way.
func (n NewerTerm) Since() Release {
	if n.Field.Name == "FreeCap" && n.ChargeWay.Leased() {
		return Release5
	}
	return Since(n.Field.Name)
}

// String names the term for people.
func (n NewerTerm) String() string {
	text := n.Field.Name + ": " + n.Field.Value
	if n.Item != "" {
		text += " of item " + n.Item
	}
	return text
}

// NewerThan are the terms of the file that a release does not know. Its servers refuse the file unless there are none.
// It is only for muster itself.
func (f *File) NewerThan(r Release) (list []NewerTerm) {
	add := func(item string, way ChargeWay, fields []Field) {
		for _, field := range fields {
			term := NewerTerm{item, field, way}
			if term.Since() > r {
				list = append(list, term)
			}
		}
	}
	add("", 0, writeFields(headerFields, f))
	for _, it := range f.Items {
		add(it.ID, it.ChargeWay, it.Fields())
	}
	return list
}

// Needs is the oldest release whose servers read the file. It is only for muster itself.
func (f *File) Needs() Release {
	r := Release1
	for _, n := range f.NewerThan(r) {
		r = max(r, n.Since())
	}
	return r
}
