package hostsync

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/notices"
	"muster/license"
)

const (
	// hostsEvery is how often the loop looks for work that no change has woken it for.
	hostsEvery = 500 * time.Millisecond
	// noHostsEvery is the same for a vendor without hosts.
	noHostsEvery = time.Minute
	// deliveriesAtOnce lets licenses share the commits of both servers.
	deliveriesAtOnce = 8
	// deliveryBatch is how many licenses are read at once.
	deliveryBatch = 200
	// lostAnswersMax is how often in a row a delivery may go unanswered, as in a failover, before that is shown.
	lostAnswersMax = 3
	// hostSigner is the name in the log of signatures.
	hostSigner = "server"
)

// retryPauses are the seconds between the tries of a license that fails. The last one repeats. The first is 0, since
// the license may have changed during the try.
var retryPauses = []int64{0, 1, 4, 15, 60, 240}

// Keeper keeps the hosts equal to what was sold.
type Keeper struct {
	*sale.Office
	Links hosts.Pool

	log     *slog.Logger
	notices *notices.Log
	watches hostWatches
}

// New makes a keeper for the sales of an office.
func New(o *sale.Office, log *slog.Logger, repeated *notices.Log) *Keeper {
	return &Keeper{Office: o, Links: hosts.Pool{Vault: o.Store.Vault}, log: log, notices: repeated}
}

// Run runs until ctx ends. Each host has a goroutine of its own, so that a slow one delays no other.
func (k *Keeper) Run(ctx context.Context) {
	defer k.Links.Close()
	var running sync.WaitGroup
	defer running.Wait()
	var late lateWatch
	for k.awaitRelease(ctx) {
		links, err := k.hostLinks(ctx)
		if err == nil && len(links) > 0 {
			err = k.place(ctx, links)
		}
		k.logSync(ctx, errors.Join(err, k.tellLate(ctx, &late)))
		for _, link := range links {
			if link.Syncing.TryLock() {
				running.Go(func() { k.keepHost(ctx, link) })
			}
		}
		pause := noHostsEvery
		if len(links) > 0 || err != nil {
			pause = hostsEvery
		}
		select {
		case <-ctx.Done():
			return
		case <-k.HostWork:
		case <-time.After(pause):
		}
	}
}

// awaitRelease waits while the server must contact nobody, so that no host counts as away, and no change as failed. It
// returns false when ctx ends.
func (k *Keeper) awaitRelease(ctx context.Context) bool {
	for k.Links.Reach.Hold.Check(ctx) != nil {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(hostsEvery):
		}
	}
	return true
}

func (k *Keeper) hostLinks(ctx context.Context) (links []*hosts.Link, err error) {
	err = k.Store.Read(ctx, func(tx *store.Tx) error {
		links, err = k.Links.All(tx)
		return err
	})
	return links, err
}

func (k *Keeper) logSync(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		k.notices.Tell(slog.LevelError, "hosts", 1, "hosts could not be updated; it is tried again", "error", err)
	}
}

// keepHost runs syncHost, and unlocks the link that the caller has locked.
func (k *Keeper) keepHost(ctx context.Context, link *hosts.Link) {
	worked, err := k.Sync(ctx, link, false)
	link.Syncing.Unlock()
	if worked { // a change may have come meanwhile
		k.WakeHosts()
	}
	k.logSync(ctx, err)
}

// Sync checks and compares a host if that is due or forced, and delivers what it lacks. That the host is away is no
// error: its link keeps that.
func (k *Keeper) Sync(ctx context.Context, link *hosts.Link, forced bool) (worked bool, err error) {
	if forced || link.CheckIsDue() {
		worked, err = true, k.watchHost(ctx, link, forced)
	}
	if err == nil && link.Up() {
		err = k.erase(ctx, link, worked)
	}
	for more := true; more && err == nil && link.Up() && k.Signer.Ready(); {
		var n int
		n, err = k.deliverWaiting(ctx, link)
		worked, more = worked || n > 0, n == deliveryBatch
	}
	if errors.Is(err, hosts.ErrAway) {
		link.Failed(err)
		return false, nil
	}
	return worked && err == nil, err
}

// deliverWaiting delivers a batch of the licenses that a host lacks, and returns how many it has tried.
func (k *Keeper) deliverWaiting(ctx context.Context, link *hosts.Link) (int, error) {
	var rows []store.Row[sale.Record]
	err := k.Store.Read(ctx, func(tx *store.Tx) (err error) {
		rows, err = sale.Records.All(tx, "host = ? AND waiting IS NOT NULL AND "+
			"coalesce(doc ->> '$.hosting.retry', 0) <= ? ORDER BY waiting LIMIT ?", link.Name, k.Unix(), deliveryBatch)
		return err
	})
	if err != nil {
		return 0, err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(deliveriesAtOnce)
	for i := range rows {
		group.Go(func() error { return k.deliver(ctx, link, &rows[i]) })
	}
	return len(rows), group.Wait()
}

// deliver tries to bring a license to its host, and notes the outcome. A failure counts against the license, unless the
// host fails its check too. So one license can't hold up the others.
func (k *Keeper) deliver(ctx context.Context, link *hosts.Link, row *store.Row[sale.Record]) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	sent, outcome := k.send(ctx, link, row)
	if errors.Is(outcome, hosts.ErrAway) {
		if err := link.Check(ctx); err != nil {
			return err
		}
	}
	return k.EditHosted(ctx, row.ID, link, func(tx *store.Tx, e *sale.Record) error {
		noteDelivery(e.Hosting, sent, outcome, k.Unix())
		if errors.Is(outcome, errHostHasNewer) {
			return addNewer(tx, link.Name, e.License)
		}
		return nil
	})
}

// send signs the file of a license unless it has one, and imports it. It asks for the host's revision first: a revision
// that was signed without asking could pass one that a restore has lost.
func (k *Keeper) send(ctx context.Context, link *hosts.Link, row *store.Row[sale.Record]) (hosts.File, error) {
	project := row.V.Project()
	there, err := link.Revision(ctx, project)
	var newer *license.File
	if err == nil && there > row.V.Hosting.Signed {
		newer, err = link.File(ctx, project)
	}
	if err != nil {
		return hosts.File{}, err
	}
	var signed sale.HostState
	err = k.EditHosted(ctx, row.ID, link, func(tx *store.Tx, e *sale.Record) error {
		err := k.signForHost(tx, e, link.Server, newer)
		signed = *e.Hosting
		return err
	})
	if err != nil || signed.File == nil {
		return hosts.File{}, err
	}
	err = link.Deliver(ctx, project, *signed.File, there < max(signed.KeyFrom, 1))
	if err == nil && signed.NewKey && signed.Arrived > 0 {
		err = k.freeSeatsOfOldKey(ctx, link, project)
	}
	return *signed.File, err
}

// EditHosted changes an entitlement, unless the link is no longer that of its host.
func (k *Keeper) EditHosted(
	ctx context.Context, id int64, link *hosts.Link, edit func(*store.Tx, *sale.Record) error,
) error {
	return k.Store.Write(ctx, func(tx *store.Tx) error {
		row, found, err := sale.Records.One(tx, "id = ? AND host = (SELECT name FROM hosts WHERE server = ?)",
			id, link.Server.String())
		if err != nil || !found {
			return err
		}
		if err := edit(tx, &row.V); err != nil {
			return err
		}
		return sale.Records.Put(tx, &row)
	})
}

// signForHost gives an entitlement the file with all its changes. newer is the host's file if it is an unknown one.
func (k *Keeper) signForHost(tx *store.Tx, e *sale.Record, host license.UUID, newer *license.File) error {
	h, now := e.Hosting, k.Unix()
	terms, err := e.ForHost(host, now)
	if err == nil && newer != nil && newer.Revision > h.Signed {
		err = followNewer(tx, e, newer, terms.Items)
	}
	if err != nil || h.File != nil {
		return err
	}
	h.Signed++
	stock := e.HostStock()
	f, text, err := k.Signer.SignFrom(tx, stock, &signer.Order{
		Entitlement: terms, Servers: []license.UUID{host}, Revision: h.Signed, Activated: e.Activated, At: now,
		By: hostSigner,
	})
	if err != nil {
		return err
	}
	receipt, err := json.Marshal(e.Receipt())
	if err != nil {
		return err
	}
	h.File = &hosts.File{Text: string(text), Revision: h.Signed, KeyID: f.KeyID, Receipt: string(receipt)}
	h.Reserved, h.Overwrite = false, false
	if h.NewKey {
		h.KeyFrom = h.Signed
	}
	return k.TellIfStopped(tx, stock)
}

// noteDelivery keeps the outcome of a delivery. The entitlement may have changed since the file was signed.
func noteDelivery(h *sale.HostState, sent hosts.File, outcome error, now int64) {
	switch {
	case outcome != nil:
		noteFailure(h, outcome, now)
	case h.File != nil && *h.File == sent:
		h.Arrived, h.Waiting, h.File, h.NewKey = sent.Revision, 0, nil, false
		h.Error, h.Retry, h.Failures = "", 0, 0
	default:
		h.Arrived = max(h.Arrived, sent.Revision)
	}
}

func noteFailure(h *sale.HostState, failure error, now int64) {
	h.Retry = now + retryPauses[min(h.Failures, len(retryPauses)-1)]
	h.Failures++
	if !errors.Is(failure, hosts.ErrAway) || h.Failures > lostAnswersMax {
		h.Error = AwayCause(failure)
	}
	if errors.Is(failure, hosts.ErrRevisionTaken) {
		h.File = nil
	}
}

// RetryNow ends the pauses of a host's failed deliveries, or with "" those of all hosts.
func (k *Keeper) RetryNow(tx *store.Tx, host string) error {
	tx.Done = append(tx.Done, k.WakeHosts)
	return tx.Run("UPDATE entitlements INDEXED BY entitlements_waiting SET doc = json_remove(doc, '$.hosting.retry') "+
		"WHERE waiting IS NOT NULL AND ? IN ('', host) AND doc ->> '$.hosting.retry' IS NOT NULL", host)
}

// SignWaiver signs an exception from FreeCap.
func (k *Keeper) SignWaiver(ctx context.Context, o signer.WaiverOrder) (w *license.Waiver, err error) {
	o.At = k.Unix()
	err = k.Store.Write(ctx, func(tx *store.Tx) (err error) {
		w, err = k.Signer.SignWaiver(tx, o)
		return err
	})
	return w, err
}

// freeSeatsOfOldKey is the last step of a delivery with a new key, before anybody gets that key.
func (k *Keeper) freeSeatsOfOldKey(ctx context.Context, link *hosts.Link, p hosts.Project) error {
	w, err := k.SignWaiver(ctx, signer.WaiverOrder{License: p.License, Host: link.Server, By: hostSigner})
	if err != nil {
		return err
	}
	return link.FreeAll(ctx, p, w)
}
