package admin

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"slices"
	"time"

	"muster/admin/alerts"
	"muster/admin/vendorapi"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/calendar"
	"muster/license"
)

// Once a day the node that leads asks the vendor of each activated license for a newer revision [LINK-3], and once a
// month it sends a usage statement if the operator agreed [LINK-4]. A failure changes nothing for devices [LINK-5].

// updatesName is the name in the audit for what the server does by itself.
const updatesName = "updates"

// Kinds of [Offer].
const (
	offerExtends   = "extends"
	offerRestricts = "restricts"
	offerRevokes   = "revokes"
	offerNewKey    = "new-key"
	offerMoved     = "moved"
	offerRefused   = "refused"
)

const (
	contactEvery = calendar.DaySeconds
	retryFirst   = 10 * 60     // seconds after a failure; it doubles with each further one
	contactsPoll = time.Minute // how often due contacts are looked for
)

// nextContact is the license's own time of day, so that a vendor's customers do not all ask at once. After a failure
// it comes sooner.
func (a *activations) nextContact(id string, now int64, failures int) int64 {
	h := fnv.New32a()
	_, _ = h.Write(append(a.ID[:], id...))
	wait := contactEvery - (now+int64(h.Sum32()))%contactEvery
	if failures > 0 {
		wait = min(wait, retryFirst<<min(failures-1, 8))
	}
	return now + wait
}

// run makes the contacts that are due, until ctx ends.
func (a *activations) run(ctx context.Context) {
	a.poll(ctx, contactsPoll, func(ctx context.Context) {
		if a.isReady() && a.mayContact(ctx) == nil {
			a.checkDue(ctx)
		}
	})
}

func (a *activations) checkDue(ctx context.Context) {
	list, _ := a.list(ctx) // it fails while the server starts or stops; the next round tries again
	for _, v := range list {
		wait := v.Next.Unix() - a.now()
		if v.Next.IsZero() || wait > 0 && wait <= contactEvery { // a longer wait: the clock was set back
			continue
		}
		if err := a.check(ctx, v.License); err != nil && ctx.Err() == nil && a.isReady() {
			a.notices.Tell(slog.LevelWarn, "vendor of "+v.License, 1,
				"the contact with a vendor failed; devices are not affected, and it is tried again",
				"license", v.License, "error", err)
		}
	}
}

// check makes the contact for a license, and stores its result.
func (a *activations) check(ctx context.Context, id string) error {
	a.checking.Lock()
	defer a.checking.Unlock()
	v, err := a.find(ctx, id)
	if err != nil {
		return err
	}
	failure := a.update(ctx, &v)
	if failure == nil && v.Offer.Kind != offerMoved && !sameMonth(v.Stated, a.now()) {
		failure = a.sendStatement(ctx, &v)
	}
	err = a.edit(ctx, id, func(c *engine.Core, stored *activation) error {
		stored.Offer, stored.Stated = v.Offer, v.Stated
		if failure == nil {
			stored.Answered, stored.Failures, stored.Error = c.Unix(), 0, ""
		} else {
			p, _ := problemOf(failure)
			stored.Failures, stored.Error = stored.Failures+1, p.Detail
		}
		stored.Next = a.nextContact(id, c.Unix(), stored.Failures)
		return nil
	})
	return errors.Join(failure, err)
}

func sameMonth(a, b int64) bool {
	x, y := time.Unix(a, 0).UTC(), time.Unix(b, 0).UTC()
	return x.Month() == y.Month() && x.Year() == y.Year()
}

// update asks for a newer revision and imports it, or notes it in v.Offer.
func (a *activations) update(ctx context.Context, v *activation) error {
	asking, cancel := context.WithTimeout(ctx, vendorTimeout)
	defer cancel()
	client := a.clientOf(v)
	offered, err := client.License(asking)
	if err != nil {
		return err
	}
	defer a.tellVendor(ctx, client, v.License)
	if offered.Revision <= a.revisionOf(v.License) {
		v.Offer = Offer{}
		return nil
	}
	file, err := a.fetch(asking, client, v.License, offered.VendorKey)
	if license.KindOf(err) != 0 { // such as a term that this version does not know
		v.Offer = refusedOffer(offered.Revision, err)
		return nil
	}
	if err != nil {
		return err
	}
	return a.edit(ctx, v.License, func(c *engine.Core, stored *activation) (err error) {
		v.Offer, err = a.take(c, file, stored.Updates)
		return err
	})
}

// take imports a revision if the operator allows that, as part of an edit. Else it returns why the revision waits.
func (a *activations) take(c *engine.Core, file incomingLicense, allowed Updates) (Offer, error) {
	offer := offerOf(c.Edit.Current(), file)
	harmful := offer.Kind == offerRestricts || offer.Kind == offerRevokes
	if (offer.Kind != offerExtends || allowed == UpdatesTell) && (!harmful || allowed != UpdatesAll) {
		return offer, nil
	}
	_, err := a.importLicense(c, updatesName, file, destination{})
	return Offer{}, err
}

// offerOf compares a file with the imported revision. It returns the zero Offer for the same revision.
func offerOf(cat *catalog.Catalog, file incomingLicense) Offer {
	f := file.File
	offer := func(kind, format string, args ...any) Offer {
		return Offer{f.Revision, kind, fmt.Sprintf(format, args...)}
	}
	preview, err := cat.PreviewImport(file.ParsedLicense)
	switch {
	case license.KindOf(err) == license.WrongServer:
		return offer(offerMoved, "the license was moved to another server; stop using it here, or ask your vendor")
	case err != nil:
		return refusedOffer(f.Revision, err)
	case preview.Outcome != catalog.Updated:
		return Offer{}
	case file.newKey != nil:
		return offer(offerNewKey, "a newer revision is signed with a new key, %s, which you have to confirm", f.KeyID)
	case f.Extends(preview.Before.File):
		return offer(offerExtends, "a newer revision extends the license")
	case !slices.ContainsFunc(f.Items, func(it license.Item) bool { return !it.Revoked }):
		return offer(offerRevokes, "a newer revision revokes the license")
	}
	return offer(offerRestricts, "a newer revision changes terms, and may permit less")
}

func refusedOffer(revision uint32, err error) Offer {
	return Offer{revision, offerRefused, "a newer revision can't be imported: " + vendorapi.Line(err.Error())}
}

// revisionOf is the imported revision of a license, or 0.
func (a *activations) revisionOf(id string) uint32 {
	if cat := a.Catalog(); cat != nil {
		if l, ok := cat.License(id); ok {
			return l.File.Revision
		}
	}
	return 0
}

// tellVendor says which revision this server has [LINK-6]. A failure is left to the next contact.
func (a *activations) tellVendor(ctx context.Context, client *vendorapi.Client, id string) {
	ctx, cancel := context.WithTimeout(ctx, vendorTimeout/4)
	defer cancel()
	contact := vendorapi.Contact{Server: a.ID, Revision: a.revisionOf(id), Version: a.Version}
	if err := client.Tell(ctx, id, contact); err != nil {
		a.Log.Debug("the vendor did not take the number of the revision", "license", id, "error", err)
	}
}

// measures are the revisions that wait, for alerts. Each revision is a subject of its own, so each one is reported.
func (a *activations) measures(ctx context.Context) (measures []alerts.Measure, err error) {
	list, err := a.list(ctx)
	for _, v := range list {
		if v.Offer != nil {
			measures = append(measures, alerts.Measure{
				Rule: alerts.Revision, Subject: fmt.Sprintf("%s revision %d", v.License, v.Offer.Revision),
				Title: v.Vendor, Value: uint64(v.Offer.Revision), Note: v.Offer.Text,
			})
		}
	}
	return measures, err
}
