package sale

import (
	"net/http"
	"slices"

	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// A license that was ended or revoked can go on: it is renewed, or made active again. Its items then get back the terms
// that the end or the revocation changed.

// formerTerms are what an item had before.
type formerTerms struct {
	Grace   string `json:"grace,omitempty"`
	Revoked string `json:"revoked,omitempty"`
	Expiry  string `json:"expiry,omitempty"` // of an add-on with its own end
	Over    bool   `json:"over,omitempty"`   // it had ended before the license
}

func (e *Record) keepTerms(at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	e.Replaced = map[string]formerTerms{}
	for i, t := range e.Items {
		was := formerTerms{Grace: t["Grace"], Revoked: t["Revoked"], Over: f.Items[i].End() <= at}
		if slices.Contains(e.OwnEnds, t["ItemId"]) {
			was.Expiry = t["Expiry"]
		}
		e.Replaced[t["ItemId"]] = was
	}
	return nil
}

// isLeft reports whether an item was over before the rest of the license, and is not renewed with it.
func (e *Record) isLeft(it *license.Item, at int64) bool {
	if was, known := e.Replaced[it.ID]; known && e.State == Ended {
		return was.Over
	}
	return it.End() <= at && it.Expiry < e.Expires
}

// resumes reports whether the license goes on by a change.
func (e *Record) resumes(a *licenseEdit) bool {
	extends := a.transition != ending && (a.LastDay != "" || a.Months+a.Days > 0)
	return a.transition == reinstating || e.State == Ended && extends
}

// restored are the terms that an item gets back by a change, unless that names others.
func (e *Record) restored(a *licenseEdit, it *license.Item) (fields []license.Field) {
	was, known := e.Replaced[it.ID]
	if !known || !e.resumes(a) {
		return nil
	}
	if it.Revoked {
		fields = append(fields, license.Field{Name: "Revoked", Value: was.Revoked})
	}
	if was.Expiry != "" {
		fields = append(fields, license.Field{Name: "Expiry", Value: was.Expiry})
	}
	if _, named := a.Terms["Grace"]; it.Grace == 0 && !named {
		fields = append(fields, license.Field{Name: "Grace", Value: was.Grace})
	}
	return fields
}

// NewState is where an entitlement is to stand.
type NewState struct {
	State  State  `json:"state"`            // the new state, which can't be draft
	Reason string `json:"reason,omitempty"` // why it changes, for the customer and the history
}

// steps are the states that each state may be followed by.
var steps = map[State][]State{
	Draft:     {Active, Ended},
	Active:    {Suspended, Revoked, Ended},
	Suspended: {Active, Revoked, Ended},
	Revoked:   {Active},
	Ended:     {Revoked}, // a refund may overtake the payment that would start it again
}

// SetState hands out, suspends, revokes or ends a license, or makes it active again.
func (cl Clerk) SetState(tx *store.Tx, id string, in NewState) (*Amended, error) {
	row, err := RecordOf(tx, id)
	if err != nil {
		return nil, err
	}
	was := row.V.State
	if !slices.Contains(steps[was], in.State) {
		if was == Ended {
			return nil, web.Conflict("license %s has ended; extend it with a later last day instead", row.V.License)
		}
		return nil, web.Conflict("license %s is %s and can't become %q; it can become %s", row.V.License, was, in.State, joinStates(steps[was]))
	}
	before, err := row.V.beforeChange(tx)
	if err != nil {
		return nil, err
	}
	a := licenseEdit{Amendment: Amendment{Reason: in.Reason}}
	keptAtEnd := was == Ended && row.V.Replaced != nil
	if in.State == Revoked && !keptAtEnd || in.State == Ended {
		if err := row.V.keepTerms(cl.Unix()); err != nil {
			return nil, err
		}
	}
	switch {
	case in.State == Revoked:
		a.transition = revoking
	case was == Revoked:
		a.transition = reinstating
	case in.State == Ended && was != Draft && SpanOf(row.V.Items).Expiry > cl.Unix():
		a.LastDay, a.transition = LastDay(cl.Unix()+1), ending
	}
	row.V.State, row.V.Stopped = in.State, in.State == Suspended || in.State == Revoked
	return cl.edit(tx, &row, before, &a)
}

func joinStates(states []State) string {
	names := make([]string, len(states))
	for i, s := range states {
		names[i] = string(s)
	}
	return words.Joined(names, "or")
}

// howToGoOn is the advice after the end. In most shops, a new subscription is a new order.
func (e *Record) howToGoOn(vendor string) string {
	switch {
	case e.isVisitorTrial():
		return "it was a trial; buy a license from " + vendor + " with the same email address, and this code keeps working"
	case e.Trial != "":
		return "it was a trial; buy a license from " + vendor
	case e.Recurring && !e.Canceled:
		return "pay the open invoice to renew it with " + vendor
	case e.Recurring:
		return "renew it with " + vendor + ", or subscribe again and enter the new code"
	}
	return "renew it with " + vendor
}

// CheckServed says in the buyer's words why no host serves the license.
func (e *Record) CheckServed(vendor string, now int64) error {
	refuse := func(kind State, format string, args ...any) error {
		return web.Refuse(http.StatusForbidden, string(kind), format, args...)
	}
	switch {
	case e.State == Revoked:
		return refuse(Revoked, "this license was refunded or canceled; ask %s about it", vendor)
	case e.State == Suspended:
		return refuse(Suspended, "this license is suspended; ask %s about it", vendor)
	case e.Canceled && e.GraceEnd <= now && now < e.Expires+paymentDays*day:
		// A grant may have the week for a payment. Only this kind ends it if a restored host has forgotten the grant.
		return refuse(Revoked, "this license was canceled, and ended on %s; %s", LastDay(e.Expires), e.howToGoOn(vendor))
	case e.State == Ended || e.GraceEnd <= now:
		return refuse(Ended, "this license ended on %s; %s", LastDay(e.Expires), e.howToGoOn(vendor))
	case e.Devices:
		return web.Refuse(http.StatusConflict, "not-hosted", "this license is for devices without a server; "+
			"get a device license for this device")
	case !e.IsHosted():
		return web.Refuse(http.StatusConflict, "not-hosted", "this license is for your organization's own license "+
			"server; ask its operator for the license key")
	}
	return nil
}
