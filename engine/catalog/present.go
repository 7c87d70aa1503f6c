package catalog

import (
	"slices"

	"muster/internal/calendar"
	"muster/internal/words"
)

// proofDays is how long a license file proves the present, from its issue and from its import.
const proofDays = 7

// ProvePresent checks that a unix second is the true time, although the server's time is far ahead of it. The proof is
// a license file that was just issued, and just imported under the wrong time. Each key that has signed a license in
// force needs one, because an operator can also trust a key of his own.
//
// A file proves it once: its import is dated back to its issue.
func (e *Edit) ProvePresent(second int64) error {
	var proofs []*License
	proven := map[string]bool{}
	for l := range All(e.Current().Licenses) {
		if l.proves(second, e.config.Now()) {
			proofs, proven[l.File.KeyID] = append(proofs, l), true
		}
	}
	for l := range All(e.Current().Licenses) {
		if !proven[l.File.KeyID] && e.Current().servesAfter(l, second) {
			return unproven(l, second, e.config.Now())
		}
	}
	for _, l := range proofs {
		o := l.object()
		o.Imported = l.File.Issued
		e.write(encode(ObjectLicense, l.Ordinal, o))
	}
	return nil
}

func unproven(l *License, present, wrong int64) error {
	return Refuse(ErrConflict, "", "the machine's clock says %s UTC, and the server's time is %s UTC: "+
		"so large a step back needs the vendor's proof of the date. If that clock is wrong, correct it. "+
		"If it is right, ask %s for a new revision of license %s, with any change. Import it, and run "+
		`"muster clock accept" within %d days of its issue. Or restore a backup from before the time was wrong`,
		words.Minute(words.UnixTime(present)), words.Minute(words.UnixTime(wrong)),
		l.File.Vendor, l.File.LicenseID, proofDays)
}

// proves says whether a file shows that it is present, while the server's time is wrong. Both are unix seconds.
func (l *License) proves(present, wrong int64) bool {
	const life = proofDays * calendar.DaySeconds
	justIssued := l.File.Issued <= present && present <= l.File.Issued+life
	justImported := l.Imported > present && l.Imported >= wrong-life
	return justIssued && justImported && !l.Unverified
}

// servesAfter says whether the terms of a license permit use after a unix second.
func (c *Catalog) servesAfter(l *License, second int64) bool {
	return slices.ContainsFunc(c.LicenseItems(l), func(ordinal uint32) bool {
		item := c.Items[ordinal]
		return !item.Removed && !item.Revoked && item.End() > second
	})
}
