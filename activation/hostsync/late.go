package hostsync

import (
	"context"
	"fmt"
	"strings"
	"time"

	"muster/activation/hosts"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/words"
)

// The staff get a warning about each sale or change that does not reach its host, whatever the cause is.

// lateWarningPause is the least time between two such warnings, in seconds.
const lateWarningPause = 3600

// lateWatch is what the staff were last warned of. It is lost with a restart, which repeats the warning once.
type lateWatch struct {
	toldAt   int64 // unix seconds
	toldUpTo int64 // the warning covered the changes before this moment
}

// tellLate warns if another change has waited for longer than awayPatience.
func (k *Keeper) tellLate(ctx context.Context, watch *lateWatch) error {
	now := k.Unix()
	upTo := now - int64(awayPatience/time.Second)
	if now < watch.toldAt+lateWarningPause {
		return nil
	}
	var text string
	err := k.Store.Read(ctx, func(tx *store.Tx) (err error) {
		text, err = k.lateWarning(tx, watch.toldUpTo, upTo)
		return err
	})
	if err != nil || text == "" {
		return err
	}
	if err := k.Store.Write(ctx, func(tx *store.Tx) error { return k.warnStaff(tx, text) }); err != nil {
		return err
	}
	*watch = lateWatch{now, upTo}
	return nil
}

// lateWarning names a license whose change began to wait between two moments, or is "" if there is none.
func (k *Keeper) lateWarning(tx *store.Tx, from, upTo int64) (string, error) {
	row, found, err := sale.Records.One(tx, "id = (SELECT id FROM entitlements INDEXED BY entitlements_waiting "+
		"WHERE waiting >= ? AND waiting < ? LIMIT 1)", from, upTo)
	if err != nil || !found {
		return "", err
	}
	count, err := WaitingBefore(tx, upTo)
	if err != nil {
		return "", err
	}
	cause, err := k.whyLate(tx, row.V.Hosting)
	waited := words.Plural(count, "license has waited", "licenses have waited")
	return fmt.Sprintf("%s for more than %.0f minutes to reach a host, such as %s: %s",
		waited, awayPatience.Minutes(), row.V.License, cause), err
}

// WaitingBefore counts the licenses whose change began to wait before a moment.
func WaitingBefore(tx *store.Tx, moment int64) (int, error) {
	n, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements INDEXED BY entitlements_waiting "+
		"WHERE waiting < ?", moment)
	return n, err
}

func (k *Keeper) whyLate(tx *store.Tx, h *sale.HostState) (string, error) {
	link, err := k.Links.Named(tx, h.Host)
	if err != nil {
		return "", err
	}
	known, err := allCompared(tx, "")
	switch {
	case link == nil && !known:
		return "after a restore, new sales wait until every host has answered; see the page Hosts", err
	case link == nil:
		return "no host answers, is open and has room; see the page Hosts", err
	case !k.Signer.Ready():
		return "the signing key is locked; an owner unlocks it on the page Signing key", err
	case link.Status().Err != nil:
		return "host " + h.Host + " can't be used: " + AwayCause(link.Status().Err), err
	case h.Error != "":
		return h.Error, err
	}
	return "see the page Hosts", err
}

// AwayCause is the text of an error without the words of [hosts.ErrAway].
func AwayCause(err error) string { return strings.TrimPrefix(err.Error(), hosts.ErrAway.Error()+": ") }
