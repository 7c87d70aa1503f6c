package api

import (
	"cmp"
	"slices"

	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/web"
	"muster/license"
	"muster/license/issue"
)

// Amendment changes what an entitlement allows. What is left out stays as it is.
type Amendment struct {
	// Terms are for all items, such as {"Quota": 80}; Items are changes by ItemId, and
	// further items. An empty value goes back to the default. ItemId and ChargeWay stay.
	Terms       signer.Terms   `json:"terms,omitempty"`
	Items       []signer.Terms `json:"items,omitempty"`
	LastDay     string         `json:"lastDay,omitempty"`     // of all items: a renewal
	Months      int            `json:"months,omitempty"`      // or so much more
	Days        int            `json:"days,omitempty"`        // the same in days
	ExtendTrial bool           `json:"extendTrial,omitempty"` // by 15 days, once
	ServersMax  *int           `json:"serversMax,omitempty"`
	Devices     *bool          `json:"devices,omitempty"` // for single devices, or for servers; only while it is not in use
	Hosted      *bool          `json:"hosted,omitempty"`  // on a host of yours; likewise
	MovesMax    *int           `json:"movesMax,omitempty"`
	SupportEnd  *string        `json:"supportEnd,omitempty"` // last day; "" for no support
	// ServerVersion is that of the customer's server, as its "muster --version" says; "" for any. Terms that it does not know
	// are left out from now on.
	ServerVersion *string `json:"serverVersion,omitempty"`
	OverwriteHost bool    `json:"overwriteHost,omitempty"` // after a restore: replace a newer file that its host has
	Order         *string `json:"order,omitempty"`
	Note          *string `json:"note,omitempty"`
	Reason        string  `json:"reason,omitempty"`  // for the customer and the history
	Preview       bool    `json:"preview,omitempty"` // say what would change, and change nothing
}

// licenseEdit is an amendment, together with the change of state that it is made for.
type licenseEdit struct {
	Amendment
	transition transition
}

// transition is a change of an entitlement's state that changes the terms of all its items.
type transition int

const (
	noTransition transition = iota
	revoking
	reinstating // takes a revocation back
	ending      // today, without grace
)

func changeEntitlement(x *apiRequest, tx *store.Tx, in Amendment) (*Amended, error) {
	return x.clerk().changeSale(tx, x.r.PathValue("license"), in)
}

// changeSale changes what a license allows.
func (cl clerk) changeSale(tx *store.Tx, id string, in Amendment) (*Amended, error) {
	row, err := entitlementOf(tx, id)
	if err != nil {
		return nil, err
	}
	before, err := withCustomer(tx, &row.V)
	if err != nil {
		return nil, err
	}
	return cl.amend(tx, &row, before, &licenseEdit{in, noTransition})
}

// amend changes an entitlement, as part of a change; one that is activated gets its next
// license file when its terms change. before is how it was shown.
func (cl clerk) amend(
	tx *store.Tx, row *store.Row[entitlement], before Entitlement, a *licenseEdit,
) (*Amended, error) {
	e := &row.V
	if len(a.Reason) > noteMax {
		return nil, web.Invalid("reason", "a reason has at most %d bytes", noteMax)
	}
	if err := checkLasting(a.Months, max(a.Days, -a.Days)); err != nil {
		return nil, err
	}
	if err := e.allow(&a.Amendment); err != nil {
		return nil, err
	}
	expires := e.Expires
	if err := e.revise(tx, a, cl.unix()); err != nil {
		return nil, err
	}
	if err := e.fitServer(a.Terms, a.Items, cl.unix()); err != nil {
		return nil, err
	}
	if err := checkProducts(tx, renamed(before.Items, e.Items)); err != nil {
		return nil, err
	}
	if e.Expires > cl.unix() && (e.Expires > expires || e.resumes(a)) && e.State == Ended && before.State == Ended {
		e.State = Active // renewed
	}
	answer := &Amended{Entitlement: e.view(before.Customer), Changes: termChanges(before.Items, e.Items)}
	if e.hosted() && (!before.Hosted || slices.ContainsFunc(answer.Changes, changesDependency)) { // never for a refund
		if err := e.checkAddOns(); err != nil {
			return nil, err
		}
	}
	if a.Preview {
		return answer, e.addAdvice(answer, before.Items, cl.unix())
	}
	if e.Expires != expires || before.State == Draft {
		e.Warned = warnedAt(e.Expires, cl.unix())
	}
	if err := cl.issueAmended(tx, e, &before, a, answer); err != nil {
		return nil, err
	}
	answer.Entitlement = e.view(before.Customer)
	if err := entitlements.Put(tx, row); err != nil {
		return nil, err
	}
	after := struct {
		Entitlement
		Reason        string `json:"reason,omitempty"`
		OverwriteHost bool   `json:"overwriteHost,omitempty"`
	}{answer.Entitlement, a.Reason, a.OverwriteHost}
	if err := cl.audit(tx, "entitlement.change", e.License, before, after); err != nil {
		return nil, err
	}
	answer.Entitlement.Warnings = e.warnings(cl.unix())
	return answer, cl.tellAmended(tx, e, before.State, answer)
}

func changesDependency(c TermChange) bool { return c.Field == "DependsOn" }

// issueAmended brings a change to the host, the devices or the servers of an entitlement.
func (cl clerk) issueAmended(
	tx *store.Tx, e *entitlement, before *Entitlement, a *licenseEdit, answer *Amended,
) (err error) {
	if a.OverwriteHost {
		if err := cl.overwriteHost(tx, e); err != nil {
			return err
		}
	}
	switch {
	case e.hosted():
		if len(answer.Changes) > 0 || e.State != before.State || !before.Hosted {
			err = cl.deliverChange(tx, e)
		}
	case len(answer.Changes) == 0 || e.Revision == 0:
	case e.Devices: // each machine gets the new terms when it asks again
		e.Revision = e.nextRevision()
	default:
		answer.File, err = cl.sign(tx, e, e.Servers, a.Reason, answer.Changes)
	}
	return err
}

// addAdvice completes a preview: warnings, losses against the items before, and further terms.
func (e *entitlement) addAdvice(preview *Amended, before []signer.Terms, at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	was := make([]license.Item, len(before))
	for i := range before {
		if was[i], err = license.ParseItem(before[i].Fields()); err != nil {
			return err
		}
	}
	preview.Entitlement.Warnings, preview.Losses = e.warnings(at), issue.Losses(was, f.Items)
	preview.Newer = slices.DeleteFunc(issue.Newer(f.Items), func(d issue.Default) bool { return !d.KnownTo(e.server()) })
	return nil
}

// renamed are the items that are new, or name something else of a product than before. The
// others go on when their product is removed.
func renamed(before, after []signer.Terms) (list []signer.Terms) {
	for _, is := range after {
		same := func(was signer.Terms) bool {
			return !slices.ContainsFunc([]string{"ItemId", "Product", "Versions", "Edition", "Modules"}, func(name string) bool { return was[name] != is[name] })
		}
		if !slices.ContainsFunc(before, same) {
			list = append(list, is)
		}
	}
	return list
}

func (cl clerk) tellAmended(tx *store.Tx, e *entitlement, was State, answer *Amended) error {
	issued, what := answer.File != nil, "has a new license file"
	if e.Devices {
		issued, what = e.Revision > 0 && len(answer.Changes) > 0 && e.State == Active, "has new terms for its devices"
	}
	if e.hosted() {
		issued, what = was != Draft && len(answer.Changes) > 0 && e.State == Active, "has new terms"
	}
	if issued {
		if err := cl.tell(tx, outbox.Issued, e, what); err != nil {
			return err
		}
	}
	switch {
	case was == Draft && e.State == Active:
		return cl.tell(tx, outbox.Created, e, "may be activated")
	case was != e.State || !issued && len(answer.Changes) > 0:
		return cl.tell(tx, outbox.Changed, e, "was changed, and is "+string(e.State))
	}
	return nil
}

// allow takes over what an amendment says beside the terms.
func (e *entitlement) allow(a *Amendment) (err error) {
	for _, c := range []struct{ to, from *int }{{&e.ServersMax, a.ServersMax}, {&e.MovesMax, a.MovesMax}} {
		if c.from != nil {
			*c.to = *c.from
		}
	}
	if err := checkAllowance(e.ServersMax, e.MovesMax); err != nil {
		return err
	}
	if err := e.changeDelivery(e.Devices, e.hosted(), a.Devices, a.Hosted); err != nil {
		return err
	}
	if len(e.Servers) > e.ServersMax {
		return web.Conflict("license %s is activated for %d servers; move it to fewer servers first", e.License, len(e.Servers))
	}
	for _, c := range []struct{ to, from *string }{{&e.Order, a.Order}, {&e.Note, a.Note}} {
		if c.from != nil {
			*c.to = *c.from
		}
	}
	if a.ServerVersion != nil {
		if err := e.setServerVersion(*a.ServerVersion); err != nil {
			return err
		}
	}
	if a.SupportEnd == nil {
		return nil
	}
	if e.SupportEnd = 0; *a.SupportEnd != "" {
		if e.SupportEnd, err = parseDay("supportEnd", *a.SupportEnd, true); err != nil {
			return err
		}
	}
	return nil
}

// revise changes the terms by the rules that revisions of a license have [FILE-3].
func (e *entitlement) revise(tx *store.Tx, a *licenseEdit, at int64) error {
	f, err := e.Draft(at)
	if err == nil && a.ExtendTrial {
		f, err = license.ExtendTrial(f, at)
	}
	if err != nil {
		return err
	}
	added, err := a.addedItems(tx, f.Items)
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
	if e.resumes(a) {
		e.Replaced = nil
	}
	return nil
}

// addedItems are the items of an edit that the license does not have yet.
func (a *licenseEdit) addedItems(tx *store.Tx, items []license.Item) (added []license.Item, err error) {
	for _, t := range a.Items {
		if slices.ContainsFunc(items, func(it license.Item) bool { return it.ID == t["ItemId"] }) {
			continue
		}
		defaults, err := serverDefaults(tx)
		if err != nil {
			return nil, err
		}
		it, err := license.ParseItem(defaults.Apply(t.Fields()))
		if err != nil {
			return nil, err
		}
		added = append(added, it)
	}
	return added, nil
}

// itemChanges are the changes of the items that the license has. Each item gets three layers, and a later one wins:
// the changes for all items, the terms that it had before an end or a revocation, and the changes for it alone.
func (e *entitlement) itemChanges(a *licenseEdit, items []license.Item, at int64) (changes []license.ItemChange) {
	end := licenseEnd(items)
	for _, it := range items {
		var fields []license.Field
		restored := e.restored(a, &it)
		staysRevoked := it.Revoked && len(restored) == 0 && a.transition != revoking && a.transition != reinstating
		if !staysRevoked {
			fields = a.commonFields(it, e.isLeft(&it, end, at), at)
		}
		fields = overlay(overlay(fields, restored), a.ownFields(it.ID))
		if len(fields) > 0 {
			changes = append(changes, license.ItemChange{ID: it.ID, Fields: fields})
		}
	}
	return changes
}

// licenseEnd is the latest expiry among the items that are not revoked.
func licenseEnd(items []license.Item) (end int64) {
	for _, it := range items {
		if !it.Revoked {
			end = max(end, it.Expiry)
		}
	}
	return end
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

// commonFields are the changes for all items, as they apply to one. An item that ended earlier (left) is not renewed.
func (a *licenseEdit) commonFields(it license.Item, left bool, at int64) (fields []license.Field) {
	switch {
	case a.transition == ending && it.Expiry <= at:
		return nil // it has ended already
	case a.transition == ending && it.Start > at:
		return []license.Field{{Name: "Revoked", Value: "true"}} // it has no last day before its first
	case a.Months+a.Days != 0 && left:
		return issue.Spelled(a.Terms.Fields())
	}
	last := dayOf(a.LastDay)
	if last == "" && a.Months+a.Days != 0 {
		last = lastDay(laterEnd(it.Expiry, a.Months, a.Days))
	}
	if last != "" {
		fields = append(fields, license.Field{Name: "Expiry", Value: last})
	}
	switch a.transition {
	case ending:
		fields = append(fields, license.Field{Name: "Grace", Value: "0s"})
	case revoking:
		fields = append(fields, license.Field{Name: "Revoked", Value: "true"})
	case reinstating:
		fields = append(fields, license.Field{Name: "Revoked"}) // back to the default
	}
	return append(fields, issue.Spelled(a.Terms.Fields())...)
}

// TermChange is a term that changed, under its name in the license text.
type TermChange struct {
	Item   string `json:"item,omitempty"` // id; missing for a term of the whole license
	Field  string `json:"field"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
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
	slices.SortStableFunc(list, func(a, b TermChange) int { return cmp.Or(cmp.Compare(a.Item, b.Item), cmp.Compare(a.Field, b.Field)) })
	return list
}
