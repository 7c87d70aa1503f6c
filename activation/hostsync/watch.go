package hostsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/words"
)

// This file watches the hosts: whether they serve and have room, whether they still have what was delivered, and whose
// quota runs out. It asks for all that. A host's own alerts can't do it: a message names at most 100 of them, and its
// one webhook belongs to its operator.

const (
	// compareEvery is how often all licenses of a host are read, in seconds. A restart of the host causes that too.
	compareEvery = 15 * 60
	// awayPatience is how long a host is away, or a change waits, before the staff get a mail.
	awayPatience = 10 * time.Minute
)

// hostWatch is what was last done for a host. It is lost with a restart, which repeats that once.
type hostWatch struct {
	nextCompare    int64                  // unix seconds
	started        time.Time              // of the host, at the last comparison
	failingSince   int64                  // of the comparisons, unix seconds; 0 if the last one succeeded
	compareFailure atomic.Pointer[string] // a warning; pages read it without the lock
	toldAway       bool
	toldFull       bool
	toldFailing    bool
}

// hostWatches has a *hostWatch for each *hosts.Link. The link's lock guards it.
type hostWatches struct{ sync.Map }

func (w *hostWatches) of(link *hosts.Link) *hostWatch {
	watch, _ := w.LoadOrStore(link, &hostWatch{})
	return watch.(*hostWatch)
}

func (k *Keeper) watchHost(ctx context.Context, link *hosts.Link, forced bool) error {
	wasUp := link.Up()
	away := link.Check(ctx) != nil
	watch, status := k.watches.of(link), link.Status()
	if err := k.tellOnce(ctx, &watch.toldAway, away && time.Since(status.AwaySince) > awayPatience,
		fmt.Sprintf("host %s serves no sales or changes: %v", link.Name, status.Err)); err != nil || away {
		return err
	}
	full := status.Full()
	if err := k.tellOnce(ctx, &watch.toldFull, len(full) > 0,
		fmt.Sprintf("host %s is nearly full: %s; add another host", link.Name, words.Joined(full, "and"))); err != nil {
		return err
	}
	restarted := !status.Started.Equal(watch.started)
	if forced || restarted || !wasUp {
		if err := k.Store.Write(ctx, func(tx *store.Tx) error { return k.RetryNow(tx, link.Name) }); err != nil {
			return err
		}
	}
	if !forced && !restarted && k.Unix() < watch.nextCompare {
		return nil
	}
	watch.started = status.Started
	failure := k.compare(ctx, link)
	if failure == nil {
		failure = k.readUse(ctx, link)
	}
	return k.noteComparison(ctx, link, failure)
}

// noteComparison plans the next comparison. A failure holds up no delivery, and the staff hear of it if it lasts.
func (k *Keeper) noteComparison(ctx context.Context, link *hosts.Link, failure error) error {
	watch, now := k.watches.of(link), k.Unix()
	if failure == nil {
		watch.nextCompare, watch.failingSince, watch.toldFailing = now+compareEvery, 0, false
		watch.compareFailure.Store(nil)
		return nil
	}
	watch.failingSince = cmp.Or(watch.failingSince, now)
	failing := now - watch.failingSince
	watch.nextCompare = now + min(failing, compareEvery)
	warning := "its licenses can't be compared with what was sold: " + AwayCause(failure)
	watch.compareFailure.Store(&warning)
	return k.tellOnce(ctx, &watch.toldFailing, failing > int64(awayPatience/time.Second), "host "+link.Name+": "+warning)
}

// ComparisonWarnings say what the last comparison of a host has found, or why it failed.
func (k *Keeper) ComparisonWarnings(tx *store.Tx, link *hosts.Link) (warnings []string, err error) {
	if failure := k.watches.of(link).compareFailure.Load(); failure != nil {
		warnings = append(warnings, *failure)
	}
	newer, err := newerOn(tx, link.Name)
	if len(newer) > 0 {
		warnings = append(warnings, newerWarning(newer))
	}
	return warnings, err
}

// tellOnce tells the staff when a condition begins to hold.
func (k *Keeper) tellOnce(ctx context.Context, told *bool, holds bool, text string) (err error) {
	if holds && !*told {
		err = k.Store.Write(ctx, func(tx *store.Tx) error { return k.warnStaff(tx, text) })
	}
	*told = holds && err == nil
	return err
}

// compare holds the revisions of a host against the entitlements. What the host has lost, as with its restore from a
// backup, is delivered again. What only the host has stays there, see restore.go.
func (k *Keeper) compare(ctx context.Context, link *hosts.Link) error {
	has, err := link.Revisions(ctx)
	if err != nil {
		return err
	}
	if err := k.compareErasures(ctx, link, has); err != nil {
		return err
	}
	lost, newer, err := k.differences(ctx, link, has)
	for i := 0; i < len(lost) && err == nil; i++ {
		err = k.EditHosted(ctx, lost[i], link, func(tx *store.Tx, e *sale.Record) error {
			k.DeliverAgain(tx, e)
			e.Hosting.Arrived = has[e.License]
			return nil
		})
	}
	if err != nil {
		return err
	}
	receipts, err := receiptsOf(ctx, link, newer)
	if err != nil {
		return err
	}
	newer = slices.DeleteFunc(newer, func(id string) bool { return isVisitorTrial(receipts[id]) })
	return k.Store.Write(ctx, func(tx *store.Tx) error {
		if err := k.keepNewer(tx, link, newer); err != nil {
			return err
		}
		return k.keepReceipts(tx, link.Name, receipts)
	})
}

// differences are the entitlements of which a host has an older revision, and the licenses of which it has a newer one.
func (k *Keeper) differences(
	ctx context.Context, link *hosts.Link, has map[string]uint32,
) (lost []int64, newer []string, err error) {
	const query = "SELECT id, license, coalesce(doc ->> '$.hosting.arrived', 0), " +
		"coalesce(doc ->> '$.hosting.signed', 0) FROM entitlements WHERE host = ?"
	unknown := maps.Clone(has)
	err = k.Store.Read(ctx, func(tx *store.Tx) error {
		err := tx.Each(query, []any{link.Name}, func(scan func(...any) error) error {
			var id int64
			var name string
			var arrived, signed uint32
			err := scan(&id, &name, &arrived, &signed)
			if has[name] < arrived {
				lost = append(lost, id)
			}
			if has[name] <= signed {
				delete(unknown, name)
			}
			return err
		})
		return errors.Join(err, dropLeftBehind(tx, unknown))
	})
	return lost, slices.Sorted(maps.Keys(unknown)), err
}

// dropLeftBehind drops the revoked files that a host has kept from before it was removed and added again.
func dropLeftBehind(tx *store.Tx, revisions map[string]uint32) error {
	for name, revision := range revisions {
		leftBehind, _, err := store.Value[uint32](tx,
			"SELECT coalesce(doc ->> '$.hosting.leftBehind', 0) FROM entitlements WHERE license = ?", name)
		if err != nil {
			return err
		}
		if revision <= leftBehind {
			delete(revisions, name)
		}
	}
	return nil
}
