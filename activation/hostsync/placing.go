package hostsync

import (
	"context"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/store"
)

// A license gets its host in a change of its own. That is durable before any host hears of the license, so no license
// is on two hosts.

// Conditions for entitlements without a host.
const (
	// unplaced ones wait for any host.
	unplaced = "host = '' AND waiting IS NOT NULL AND license NOT IN (SELECT license FROM newer_files)"
	// foundOnHost ones are on a host already, which a restore has lost. The plus sign makes SQLite start at newer_files.
	foundOnHost = "+host = '' AND +state <> 'draft' AND license IN (SELECT license FROM newer_files)"
)

// place gives each waiting license without a host the one with the most room, among those that answer. After a
// restore it waits until all hosts were compared, since any of them may have the license.
func (k *Keeper) place(ctx context.Context, links []*hosts.Link) error {
	var room map[string]int
	var found bool
	err := k.Store.Read(ctx, func(tx *store.Tx) (err error) {
		if found, err = anyEntitlement(tx, foundOnHost); err != nil {
			return err
		}
		waiting, err := anyEntitlement(tx, unplaced)
		if waiting {
			room, err = roomOf(tx, links)
		}
		return err
	})
	if err == nil && found {
		err = k.Store.Write(ctx, k.placeFound)
	}
	if err != nil || len(room) == 0 {
		return err
	}
	return k.Store.Write(ctx, func(tx *store.Tx) error {
		rows, err := sale.Records.All(tx, unplaced+" ORDER BY waiting LIMIT ?", deliveryBatch)
		for i := 0; i < len(rows) && err == nil; i++ {
			err = k.placeOne(tx, &rows[i], room)
		}
		return err
	})
}

func anyEntitlement(tx *store.Tx, condition string) (bool, error) {
	_, found, err := store.Value[int](tx, "SELECT 1 FROM entitlements WHERE "+condition+" LIMIT 1")
	return found, err
}

// roomOf is for how many more items each host that takes sales has room.
func roomOf(tx *store.Tx, links []*hosts.Link) (map[string]int, error) {
	known, err := allCompared(tx, "")
	if err != nil || !known {
		return nil, err
	}
	room := map[string]int{}
	for _, link := range links {
		coming, err := itemsComing(tx, link.Name)
		if err != nil {
			return nil, err
		}
		status := link.Status()
		free := status.Room() - coming
		if link.Up() && !link.Closed && free > 0 {
			room[link.Name] = free
		}
	}
	return room, nil
}

// itemsComing counts the items of the licenses that are on their way to a host for the first time.
func itemsComing(tx *store.Tx, host string) (int, error) {
	n, _, err := store.Value[int](tx, "SELECT coalesce(sum(json_array_length(doc, '$.items')), 0) FROM entitlements "+
		"WHERE host = ? AND waiting IS NOT NULL AND doc ->> '$.hosting.arrived' IS NULL", host)
	return n, err
}

func (k *Keeper) placeOne(tx *store.Tx, row *store.Row[sale.Record], room map[string]int) error {
	best := ""
	for name, free := range room {
		if free > room[best] || free == room[best] && name < best {
			best = name
		}
	}
	_, there, err := hosts.Stored.One(tx, "name = ?", best)
	if err != nil || !there || room[best] < len(row.V.Items) {
		return err
	}
	room[best] -= len(row.V.Items)
	return k.placeOn(tx, row, best)
}

// placeFound gives licenses the host that has them already. A refunded one needs it too.
func (k *Keeper) placeFound(tx *store.Tx) error {
	rows, err := sale.Records.All(tx, foundOnHost+" LIMIT ?", deliveryBatch)
	for i := 0; i < len(rows) && err == nil; i++ {
		var host string
		host, _, err = store.Value[string](tx, "SELECT min(host) FROM newer_files WHERE license = ?", rows[i].V.License)
		if err == nil {
			err = k.placeOn(tx, &rows[i], host)
		}
	}
	return err
}

func (k *Keeper) placeOn(tx *store.Tx, row *store.Row[sale.Record], host string) error {
	e := &row.V
	e.Hosting.Host = host
	k.LacksChange(tx, e)
	first := e.Revision == 0
	if first {
		e.Revision, e.Activated = e.NextRevision(), k.Unix()
	}
	if err := sale.Records.Put(tx, row); err != nil || !first {
		return err
	}
	return k.Tell(tx, outbox.Activated, e, "was activated on host "+host)
}

// WaitingFor counts the licenses that a host lacks, or with "" those without a host.
func WaitingFor(tx *store.Tx, host string) (int, error) {
	n, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements WHERE host = ? AND waiting IS NOT NULL", host)
	return n, err
}
