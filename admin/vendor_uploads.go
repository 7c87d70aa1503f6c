package admin

import (
	"context"
	"errors"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/words"
)

// statementTimeout bounds the upload of a statement, which may have megabytes.
const statementTimeout = 2 * time.Minute

// uploads are the usage statements that vendors have not taken yet [LINK-4]. A retry sends the same statement, because
// each new one pushes an earlier one out of the ledger's list, and the vendor needs the last one in that list. They
// are too large to be stored, so a restart costs one more statement.
type uploads struct {
	waiting map[recipient]*upload
	newest  int64 // the Minutes of the last statement that was made for an upload
}

// recipient gets one statement a month, which has the items of all its licenses.
type recipient struct{ vendor, address string }

func recipientOf(cat *catalog.Catalog, v *activation) recipient {
	to := recipient{address: v.Address}
	if l, ok := cat.License(v.License); ok {
		to.vendor = l.File.Vendor
	}
	return to
}

// upload is a statement for a vendor. The audit has its exported fields.
type upload struct {
	Statement
	To    string `json:"to"`
	Error string `json:"error,omitempty"` // of the first try

	text []byte
}

// sendStatement sends a statement, if the operator agrees.
func (a *activations) sendStatement(ctx context.Context, v *activation) error {
	if !a.hasConsent(ctx, v) {
		return nil
	}
	cat, err := a.catalog()
	if err != nil {
		return err
	}
	if stated := a.statedByOther(ctx, cat, v); stated != 0 {
		v.Stated = stated
		return nil
	}
	u, err := a.uploadFor(ctx, v, recipientOf(cat, v))
	if err != nil || !a.hasConsent(ctx, v) {
		return err
	}
	sending, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	if err := a.clientOf(v).SendStatement(sending, v.License, u.text); err != nil {
		return errors.Join(err, a.recordFailure(ctx, v.License, u, err))
	}
	v.Stated = u.Made.Unix()
	clear(a.uploads.waiting) // this vendor would take an older statement for a fault
	return nil
}

// statedByOther is the time of a statement of this month that has the license's items, and that the vendor took for
// another license; 0 if there is none.
func (a *activations) statedByOther(ctx context.Context, cat *catalog.Catalog, v *activation) int64 {
	l, ok := cat.License(v.License)
	list, err := a.kind.All(ctx)
	if !ok || err != nil {
		return 0
	}
	to, now := recipientOf(cat, v), a.now()
	for i := range list {
		other := &list[i].V
		if other.Stated > l.Imported && sameMonth(other.Stated, now) && recipientOf(cat, other) == to {
			return other.Stated
		}
	}
	return 0
}

// hasConsent reads the operator's choice again: it may have changed while the vendor was asked.
func (a *activations) hasConsent(ctx context.Context, v *activation) bool {
	now, err := a.find(ctx, v.License)
	return err == nil && now.Statements && now.Address == v.Address
}

// uploadFor returns this month's statement that waits for a recipient, or a new one.
func (a *activations) uploadFor(ctx context.Context, v *activation, to recipient) (*upload, error) {
	var newest int64
	err := a.Do(ctx, func(c *engine.Core) error {
		if made := c.Statements(); len(made) > 0 {
			newest = made[len(made)-1].Minutes
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if a.uploads.waiting == nil || newest != a.uploads.newest { // the operator may have mailed a newer one
		a.uploads.waiting = map[recipient]*upload{}
	}
	if u := a.uploads.waiting[to]; u != nil && sameMonth(u.Made.Unix(), a.now()) {
		return u, nil
	}
	return a.newUpload(ctx, v, to)
}

// newUpload makes a statement. Its audit entry is durable first, so no statement leaves without one.
func (a *activations) newUpload(ctx context.Context, v *activation, to recipient) (*upload, error) {
	var err error
	u, q := &upload{To: v.Address}, engine.StatementQuery{Vendor: to.vendor}
	u.text, err = a.statement(ctx, &q, func(c *engine.Core) error {
		u.Statement = Statement{words.UnixTime(q.Made), q.Minutes}
		return a.audit.Record(c, updatesName, "statement.send", v.License, nil, u)
	})
	if err == nil {
		a.uploads.waiting[to], a.uploads.newest = u, q.Minutes
	}
	return u, err
}

// recordFailure writes the first failure of an upload into the audit.
func (a *activations) recordFailure(ctx context.Context, id string, u *upload, failure error) error {
	if u.Error != "" {
		return nil
	}
	p, _ := problemOf(failure)
	u.Error = p.Detail
	return a.Do(ctx, func(c *engine.Core) error { return a.audit.Record(c, updatesName, "statement.fail", id, nil, u) })
}
