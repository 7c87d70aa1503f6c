package api

import "muster/license"

// A license that was ended or revoked can go on: it is renewed, or made active again. Its items then get the terms back that
// the end or the revocation has changed.

// formerTerms are what an item had before.
type formerTerms struct {
	Grace   string `json:"grace,omitempty"`
	Revoked string `json:"revoked,omitempty"`
	Over    bool   `json:"over,omitempty"` // it had ended before the license
}

func (e *entitlement) keepTerms(at int64) error {
	f, err := e.Draft(at)
	if err != nil {
		return err
	}
	e.Replaced = map[string]formerTerms{}
	for i, t := range e.Items {
		e.Replaced[t["ItemId"]] = formerTerms{t["Grace"], t["Revoked"], f.Items[i].End() <= at}
	}
	return nil
}

// isLeft reports whether an item was over before the rest of the license, and is not renewed with it. The license ends with
// the last item that is not revoked.
func (e *entitlement) isLeft(it *license.Item, licenseEnd, at int64) bool {
	if was, known := e.Replaced[it.ID]; known && e.State == Ended {
		return was.Over
	}
	return it.End() <= at && it.Expiry < licenseEnd
}

// resumes reports whether the license goes on by a change.
func (e *entitlement) resumes(a *licenseEdit) bool {
	extends := a.transition != ending && (a.LastDay != "" || a.Months+a.Days > 0)
	return a.transition == reinstating || e.State == Ended && extends
}

// restored are the terms that an item gets back by a change, unless that names others.
func (e *entitlement) restored(a *licenseEdit, it *license.Item) (fields []license.Field) {
	was, known := e.Replaced[it.ID]
	if !known || !e.resumes(a) {
		return nil
	}
	if it.Revoked {
		fields = append(fields, license.Field{Name: "Revoked", Value: was.Revoked})
	}
	if _, named := a.Terms["Grace"]; it.Grace == 0 && !named {
		fields = append(fields, license.Field{Name: "Grace", Value: was.Grace})
	}
	return fields
}
