package api

import (
	"net/http"

	"muster/activation/hosts"
	"muster/activation/hostsync"
	"muster/activation/sale"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
	"muster/license"
)

// A host that is removed may go on running, and its refunded or ended licenses may go on later on another host. So it
// must have all its refunds, and its counts are kept as with a move.

// replaceRemedy is the way out if a host is gone for good.
const replaceRemedy = "if it is gone for good, first add another server under its name"

// checkRemovable refuses a host that serves a license, or may do so.
func checkRemovable(tx *store.Tx, host string) error {
	inUse, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements WHERE host = ? AND "+
		"state IN ('active', 'suspended') AND doc ->> '$.hosting.moved' IS NULL", host)
	if err != nil {
		return err
	}
	if inUse > 0 {
		return web.Conflict("host %s has %s; close it for new sales, or add another server under its name",
			host, words.Plural(inUse, "license in use", "licenses in use"))
	}
	if err := checkErased(tx, host); err != nil {
		return err
	}
	waiting, err := hostsync.WaitingFor(tx, host)
	if err != nil || waiting == 0 {
		return err
	}
	return web.Conflict("host %s still serves %s whose refund, end or move has not arrived there; wait for that, or %s",
		host, words.Plural(waiting, "license", "licenses"), replaceRemedy)
}

// meteredOn lists the licenses whose scans or pages a host has counted last.
func meteredOn(tx *store.Tx, host string) ([]store.Row[sale.Record], error) {
	return sale.Records.All(tx, "host = ? AND doc ->> '$.hosting.moved' IS NULL AND EXISTS "+
		"(SELECT 1 FROM json_each(doc, '$.items') WHERE value ->> 'ChargeWay' IN (?, ?))",
		host, license.Scan.String(), license.Page.String())
}

// readAllCounts prepares a removal: it asks the host outside of the transaction.
func readAllCounts(x *apiRequest) error {
	var link *hosts.Link
	var metered []store.Row[sale.Record]
	err := x.Store.Read(x.r.Context(), func(tx *store.Tx) (err error) {
		if link, err = x.namedHost(tx); err != nil {
			return err
		}
		if err := checkRemovable(tx, link.Name); err != nil {
			return err
		}
		metered, err = meteredOn(tx, link.Name)
		return err
	})
	if err != nil || len(metered) == 0 {
		return nil // the transaction refuses what is wrong
	}
	if err := x.mayContact(); err != nil {
		return err
	}
	x.hostCounts = newHostCounts(link.Server)
	err = link.EachItem(x.r.Context(), func(it hosts.Item) { x.hostCounts.add(it, x.unix()) })
	if err != nil {
		return web.Refuse(http.StatusFailedDependency, "host-away",
			"host %s has the counts of %s, and can't be asked (%s); start it, or %s",
			link.Name, words.Plural(len(metered), "license", "licenses"), hostsync.AwayCause(err), replaceRemedy)
	}
	return nil
}

func removeHost(x *apiRequest, tx *store.Tx) (any, error) {
	link, err := x.namedHost(tx)
	if err != nil {
		return nil, err
	}
	if err := checkRemovable(tx, link.Name); err != nil {
		return nil, err
	}
	if err := x.keepCounts(tx, link); err != nil {
		return nil, err
	}
	// A license that goes on later gets another host.
	err = tx.Run("UPDATE entitlements SET doc = json_remove(json_set(doc, '$.hosting.host', '', "+
		"'$.hosting.leftBehind', doc -> '$.hosting.signed'), '$.hosting.arrived') WHERE host = ?", link.Name)
	if err != nil {
		return nil, err
	}
	if err := hosts.Stored.Remove(tx, "name = ?", link.Name); err != nil {
		return nil, err
	}
	return nil, x.record(tx, "host.remove", link.Name, withoutToken(link.Host), nil)
}

func (x *apiRequest) keepCounts(tx *store.Tx, link *hosts.Link) error {
	rows, err := meteredOn(tx, link.Name)
	if len(rows) > 0 && (x.hostCounts == nil || x.hostCounts.server != link.Server) {
		return web.Conflict("host %s has changed meanwhile; try again", link.Name)
	}
	for i := 0; i < len(rows) && err == nil; i++ {
		if err = x.hostCounts.leave(&rows[i].V, x.unix()); err == nil {
			err = sale.Records.Put(tx, &rows[i])
		}
	}
	return err
}
