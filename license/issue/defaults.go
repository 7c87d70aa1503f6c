package issue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/license"
)

// Default is a term for which there is a better value than the default. Items that leave it out keep the meaning that they
// were issued with: only a revision that names the term changes them [FILE-6].
type Default struct {
	Item   string `json:"item"`
	Field  string `json:"field"`
	Value  string `json:"value"`
	Effect string `json:"effect"` // what the term would change in an item that does not name it
	// Needs is the release that the customer's server then needs; "" for any.
	Needs string `json:"needs,omitempty"`
	// OnRequest: new items have the term only if somebody asks for it.
	OnRequest bool `json:"onRequest,omitempty"`
}

// Version is what the customer's server then needs, such as "muster 0.3.0-pre2 (e7f8a17) or newer"; "" for any.
func (d Default) Version() string {
	if d.Needs == "" {
		return ""
	}
	return Needs{Release: d.Needs}.Version()
}

// Newer lists the terms that have a better value than what the items of a license say or leave out.
func Newer(items []license.Item) (list []Default) {
	add := func(it license.Item, field, value, effect string) {
		d := Default{Item: it.ID, Field: field, Value: value, Effect: effect, OnRequest: !isUsual(field, license.Release4)}
		if since := license.Since(field); since > license.Release1 {
			d.Needs = since.String()
		}
		list = append(list, d)
	}
	for _, it := range items {
		if it.ChargeWay.Period() > 0 && !it.ProtectsSeats() {
			add(it, "FreeCap", strconv.FormatUint(it.FreeCapSeats(), 10), "of the seats that devices give back in 30 days, so many are free at once, and later ones when their grants end")
		}
		if it.BindsMachines() && !it.MachineBound {
			add(it, "Machine", "bound", "a grant holds only on the machine that it was given to: copies of its files need a seat of their own")
		}
	}
	return list
}

// isUsual reports whether the tools of a release write a term into new items by default: two releases before it have to know the
// term. Customers upgrade later than their vendor, and a server refuses the whole license for one term that it does not
// know.
func isUsual(field string, tools license.Release) bool { return license.Since(field)+1 < tools }

// WithDefaults are the fields of a new item, [Spelled], with the usual ones of [Newer] that the customer's server knows. Fields
// with faults stay as they are: license.Draft lists the faults.
func WithDefaults(item []license.Field, server license.Release) []license.Field {
	item = Spelled(item)
	parsed, err := license.ParseItem(item)
	if err != nil {
		return item
	}
	names := func(field string) bool {
		return slices.ContainsFunc(item, func(f license.Field) bool { return f.Name == field })
	}
	item = slices.Clip(item)
	for _, d := range Newer([]license.Item{parsed}) {
		if !names(d.Field) && !d.OnRequest && license.Since(d.Field) <= server { // the vendor says nothing else
			item = append(item, license.Field{Name: d.Field, Value: d.Value})
		}
	}
	return item
}

// Needs says which servers read a license: those of a release, and newer ones.
type Needs struct {
	Release string   `json:"release"` // such as "0.3.0-pre2 (e7f8a17)"
	Terms   []string `json:"terms"`   // that older servers refuse, such as "Machine: bound of item seats"
}

// NeedsOf is nil for a license that the servers of all releases read.
func NeedsOf(f *license.File) *Needs { return NeedsFor(f.NewerThan(license.Release1)) }

// NeedsFor is what a license needs because of terms that the first release does not know.
func NeedsFor(newer []license.NewerTerm) *Needs {
	if len(newer) == 0 {
		return nil
	}
	since := func(t license.NewerTerm) license.Release { return license.Since(t.Field.Name) }
	last := license.Release1
	for _, t := range newer {
		last = max(last, since(t))
	}
	reasons := slices.DeleteFunc(slices.Clone(newer), func(t license.NewerTerm) bool { return since(t) < last })
	return &Needs{last.String(), Named(reasons)}
}

// String is a sentence.
func (n Needs) String() string {
	return fmt.Sprintf("Servers need %s, because of %s.", n.Version(), joined(n.Terms))
}

// Version is "muster 0.3.0-pre2 (e7f8a17) or newer".
func (n Needs) Version() string {
	if n.Release == license.Today.String() {
		return n.Release + " of muster"
	}
	return "muster " + n.Release + " or newer"
}

// CheckFor refuses a license that the servers of a release would refuse. Its error is a [*Fault] that says why; the caller
// adds how to leave the terms out.
func CheckFor(r license.Release, newer []license.NewerTerm) error {
	if len(newer) == 0 {
		return nil
	}
	return fault(0, newer[0].Field.Name, "muster %s does not know %s, and would refuse the whole license file", r, joined(Named(newer)))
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
