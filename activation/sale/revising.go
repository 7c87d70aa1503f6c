package sale

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster/activation/signer"
	"muster/license"
	"muster/license/issue"
)

// revise changes the terms by the rules that revisions of a license have [FILE-3].
func (e *Record) revise(a *licenseEdit, at int64) error {
	f, err := e.Draft(at)
	if err == nil && a.ExtendTrial {
		f, err = license.ExtendTrial(f, at)
	}
	if err != nil {
		return err
	}
	added, err := a.addedItems(e.defaultsOf(a), f.Items)
	if err != nil {
		return err
	}
	next, err := license.Revise(f, license.Change{Items: e.itemChanges(a, f.Items, at), Add: added}, at)
	if license.KindOf(err) == license.NoChange {
		next = f
	} else if err != nil {
		return err
	}
	e.adopt(next)
	e.classify(a.namesExpiry)
	if e.resumes(a) {
		e.Replaced = nil
	}
	return nil
}

func (a *licenseEdit) namesExpiry(item signer.Terms) bool {
	isExpiry := func(f license.Field) bool { return f.Name == "Expiry" }
	return slices.ContainsFunc(append(a.ownFields(item["ItemId"]), issue.Spelled(a.Terms.Fields())...), isExpiry)
}

// defaultsOf are the defaults of what an edit adds. A payment in the shop only moves days, and adds no term.
func (e *Record) defaultsOf(a *licenseEdit) issue.Defaults {
	if a.byFacts {
		return nil
	}
	return issue.Usual().For(e.Trial != "", e.ServerVersion)
}

// addedItems are the items of an edit that the license does not have yet.
func (a *licenseEdit) addedItems(defaults issue.Defaults, items []license.Item) ([]license.Item, error) {
	added := slices.DeleteFunc(slices.Clone(a.Items), func(t signer.Terms) bool {
		return slices.ContainsFunc(items, func(it license.Item) bool { return it.ID == t["ItemId"] })
	})
	added, err := signer.WithDefaults(added, defaults, items)
	if err != nil {
		return nil, err
	}
	return parseItems(added)
}

// itemChanges are the changes of the items that the license has. Each item gets three layers, and a later one wins:
// the changes for all items, the terms that it had before an end or a revocation, and the changes for it alone.
func (e *Record) itemChanges(a *licenseEdit, items []license.Item, at int64) (changes []license.ItemChange) {
	for _, it := range items {
		var fields []license.Field
		restored := e.restored(a, &it)
		staysRevoked := it.Revoked && len(restored) == 0 && a.transition != revoking && a.transition != reinstating
		if !staysRevoked {
			fields = e.commonFields(a, it, at)
		}
		fields = overlay(overlay(fields, restored), a.ownFields(it.ID))
		fields = slices.DeleteFunc(fields, func(f license.Field) bool { // the file that added an item may come again
			way, err := license.ParseChargeWay(f.Value)
			return f.Name == "ChargeWay" && err == nil && way == it.ChargeWay
		})
		if len(fields) > 0 {
			changes = append(changes, license.ItemChange{ID: it.ID, Fields: e.defaultsOf(a).Revised(it, fields)})
		}
	}
	return changes
}

// overlay adds fields, each in place of those with its name.
func overlay(fields, over []license.Field) []license.Field {
	for _, f := range over {
		fields = append(slices.DeleteFunc(fields, func(old license.Field) bool { return old.Name == f.Name }), f)
	}
	return fields
}

// ownFields are the changes for one item alone.
func (a *licenseEdit) ownFields(id string) []license.Field {
	i := slices.IndexFunc(a.Items, func(t signer.Terms) bool { return t["ItemId"] == id })
	if i < 0 {
		return nil
	}
	isID := func(f license.Field) bool { return f.Name == "ItemId" }
	return slices.DeleteFunc(issue.Spelled(a.Items[i].Fields()), isID)
}

// commonFields are the changes for all items, as they apply to one.
func (e *Record) commonFields(a *licenseEdit, it license.Item, at int64) (fields []license.Field) {
	switch {
	case a.transition == ending && it.Expiry <= at:
		return nil // it has ended already
	case a.transition == ending && it.Start > at:
		return []license.Field{{Name: "Revoked", Value: "true"}} // it has no last day before its first
	case a.transition != ending && !e.isRenewedBy(a, &it):
	case a.Months+a.Days != 0 && e.isLeft(&it, at):
	case a.LastDay != "":
		fields = []license.Field{{Name: "Expiry", Value: DayOf(a.LastDay)}}
	case a.Months+a.Days != 0:
		fields = e.renewed(&it, &a.Amendment, at)
	}
	switch a.transition {
	case ending:
		fields = append(fields, license.Field{Name: "Grace", Value: "0s"})
	case revoking:
		fields = append(fields, license.Field{Name: "Revoked", Value: "true"})
	case reinstating:
		fields = append(fields, license.Field{Name: "Revoked"}) // back to the default
	}
	return overlay(fields, issue.Spelled(a.Terms.Fields()))
}

// TermChange is a term that changed, under its name in the license text.
type TermChange struct {
	Item   string `json:"item,omitempty"`   // the ItemId; missing for a term of the whole license
	Field  string `json:"field"`            // the term's name in the license file, such as Quota
	Before string `json:"before,omitempty"` // the old value; missing if the term is new
	After  string `json:"after,omitempty"`  // the new value; missing if the term was removed
}

func termChanges(before, after []signer.Terms) []TermChange {
	list := []TermChange{}
	for _, is := range after {
		id := is["ItemId"]
		var was signer.Terms
		if i := slices.IndexFunc(before, func(t signer.Terms) bool { return t["ItemId"] == id }); i >= 0 {
			was = before[i]
		}
		for name, value := range is {
			if was[name] != value {
				list = append(list, TermChange{id, name, was[name], value})
			}
		}
		for name, value := range was {
			if _, there := is[name]; !there {
				list = append(list, TermChange{id, name, value, ""})
			}
		}
	}
	for _, was := range before {
		if !hasItem(after, was["ItemId"]) { // it was part of another article
			list = append(list, TermChange{was["ItemId"], "Revoked", "", "true"})
		}
	}
	slices.SortStableFunc(list, func(a, b TermChange) int { return cmp.Or(cmp.Compare(a.Item, b.Item), cmp.Compare(a.Field, b.Field)) })
	return list
}

// String is the change as people read it.
func (c TermChange) String() string {
	name := strings.TrimSpace(c.Item + " " + c.Field)
	switch {
	case c.Before == "":
		return fmt.Sprintf("%s: %s", name, c.After)
	case c.After == "":
		return fmt.Sprintf("%s: no longer %s", name, c.Before)
	}
	return fmt.Sprintf("%s: %s instead of %s", name, c.After, c.Before)
}

// Line is the change in a mail, where Item is the item's title.
func (c TermChange) Line() string {
	if c.Item != "" {
		c.Item += ","
	}
	return c.String()
}
