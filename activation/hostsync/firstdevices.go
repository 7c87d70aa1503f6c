package hostsync

import (
	"context"

	"muster/activation/hosts"
	"muster/activation/store"
)

// noteFirstDevices dates the first device of the licenses that a host has served. At the first comparison of a host
// the day is not known, as after an upgrade, so the day of the license's arrival stands for it.
func (k *Keeper) noteFirstDevices(ctx context.Context, link *hosts.Link, served []string) error {
	const update = "UPDATE entitlements SET doc = json_set(doc, '$.hosting.firstDevice', " +
		"iif(?, ?, doc ->> '$.activated')) WHERE host = ? AND first_use IS NULL " +
		"AND +license IN (SELECT value FROM json_each(?))"
	setting := "first-devices of " + link.Name
	return k.Store.Write(ctx, func(tx *store.Tx) error {
		var watched bool
		if err := tx.Setting(setting, &watched); err != nil {
			return err
		}
		if err := tx.Run(update, watched, k.Unix(), link.Name, store.List(served)); err != nil {
			return err
		}
		return tx.Set(setting, true)
	})
}
