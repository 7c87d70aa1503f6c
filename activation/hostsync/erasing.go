package hostsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/store"
)

// An erasure on a host [SALE-7] waits, is then sent, and is finished when every node has purged its files.

// erasurePatience is how long an erasure may take before it counts as a problem, in seconds.
const erasurePatience = 60

// IsLate reports whether an erasure needs the staff's attention.
func (k *Keeper) IsLate(e sale.HostErasure) bool {
	return e.Error != "" || k.Unix()-e.Since > erasurePatience
}

// ErasureWarning describes an unfinished erasure.
func ErasureWarning(e sale.HostErasure) string {
	return fmt.Sprintf("host %s has not finished erasing customer %s: %s", e.Host, e.Customer,
		cmp.Or(e.Error, "it does so by itself while it runs and its disk has room"))
}

// erase takes the next step of a host's erasures. Failed and very late ones wait for the host's next check.
func (k *Keeper) erase(ctx context.Context, link *hosts.Link, checked bool) error {
	var before []sale.HostErasure
	err := k.Store.Read(ctx, func(tx *store.Tx) (err error) {
		before, err = sale.HostErasures(tx, link.Name)
		return err
	})
	before = slices.DeleteFunc(before, func(e sale.HostErasure) bool {
		return !checked && (e.Error != "" || k.Unix()-e.Since > int64(awayPatience.Seconds()))
	})
	if err != nil || len(before) == 0 {
		return err
	}
	round := erasureRound{link: link, outcomes: map[sale.HostErasure]sale.HostErasure{}}
	round.run(ctx, before)
	if len(round.outcomes) == 0 || ctx.Err() != nil {
		return nil
	}
	return k.Store.Write(ctx, func(tx *store.Tx) error { return sale.EditHostErasures(tx, round.apply) })
}

// erasureRound is one try at a host's erasures.
type erasureRound struct {
	link     *hosts.Link
	outcomes map[sale.HostErasure]sale.HostErasure // of those that have changed; zero if it is finished
}

func (r *erasureRound) run(ctx context.Context, list []sale.HostErasure) {
	var sent []sale.HostErasure
	for _, e := range list {
		if e.Entry != 0 {
			sent = append(sent, e)
			continue
		}
		entry, err := r.link.Erase(ctx, projectOf(e))
		r.note(e, entry, err == nil && entry == 0, err)
		if errors.Is(err, hosts.ErrAway) || len(r.outcomes) == deliveryBatch {
			return
		}
	}
	if len(sent) > 0 {
		r.checkPurge(ctx, sent)
	}
}

// checkPurge finishes the erasures that have left the host's files, also while newer ones keep coming. It repeats one
// to learn the host's newest entry, which is lower than the noted ones after a restore of the host.
func (r *erasureRound) checkPurge(ctx context.Context, sent []sale.HostErasure) {
	newest, err := r.link.Erase(ctx, projectOf(sent[0]))
	through := uint64(0)
	if err == nil {
		through, err = r.link.PurgedThrough(ctx)
	}
	for _, e := range sent {
		r.note(e, e.Entry, err == nil && through >= min(e.Entry, newest), err)
	}
}

func (r *erasureRound) note(e sale.HostErasure, entry uint64, finished bool, failure error) {
	next := e
	next.Entry, next.Error = entry, ""
	if errors.Is(failure, hosts.ErrAway) {
		next.Error = "it can't be used now (" + AwayCause(failure) + "), and continues automatically when it is back"
	} else if failure != nil {
		next.Error = failure.Error()
	}
	if finished {
		next = sale.HostErasure{}
	}
	if next != e {
		r.outcomes[e] = next
	}
}

func (r *erasureRound) apply(list []sale.HostErasure) []sale.HostErasure {
	for i, e := range list {
		if next, changed := r.outcomes[e]; changed {
			list[i] = next
		}
	}
	return slices.DeleteFunc(list, func(e sale.HostErasure) bool { return e == sale.HostErasure{} })
}

func projectOf(e sale.HostErasure) hosts.Project {
	return hosts.Project{License: e.License, Organization: e.Organization}
}

// compareErasures repeats the erasures that a host lacks, as after its restore. has are its licenses.
func (k *Keeper) compareErasures(ctx context.Context, link *hosts.Link, has map[string]uint32) error {
	wanted, err := k.erasedAmong(ctx, link.Name, has)
	if err != nil || len(wanted) == 0 {
		return err
	}
	erased, err := link.ErasedProjects(ctx)
	lost := slices.DeleteFunc(wanted, func(e sale.HostErasure) bool { return slices.Contains(erased, projectOf(e).ID()) })
	if err != nil || len(lost) == 0 {
		return err
	}
	return k.Store.Write(ctx, func(tx *store.Tx) error { return k.EraseOnHosts(tx, lost) })
}

// erasedAmong also finds the licenses that a host has kept from before it was removed and added again.
func (k *Keeper) erasedAmong(
	ctx context.Context, host string, has map[string]uint32,
) (list []sale.HostErasure, err error) {
	err = k.Store.Read(ctx, func(tx *store.Tx) error {
		rows, err := sale.Records.All(tx, "host IS NOT NULL AND doc ->> '$.erased'")
		for _, row := range rows {
			if has[row.V.License] > 0 {
				list = append(list, row.V.ErasureOn(host))
			}
		}
		return err
	})
	return list, err
}
