package api

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"muster/activation/hosts"
	"muster/activation/outbox"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/license"
)

// This file keeps the hosts equal to what was sold [HOST-3]. All of its state is in the entitlements, and each step can
// be repeated. So a crash of either side needs no recovery of its own.

const (
	// hostsEvery is how often the loop looks for work that no change has woken it for.
	hostsEvery = 500 * time.Millisecond
	// deliveriesAtOnce lets licenses share the commits of both servers.
	deliveriesAtOnce = 8
	// deliveryBatch is how many licenses are read at once.
	deliveryBatch = 200
	// refusedPause is the time until a refused license is tried again, in seconds.
	refusedPause = 60
	// hostSigner is the name in the log of signatures.
	hostSigner = "server"
)

func (s *Server) wakeHosts() {
	select {
	case s.hostWork <- struct{}{}:
	default:
	}
}

// keepHosts runs until ctx ends. Each host has a goroutine of its own, so that a slow one delays no other.
func (s *Server) keepHosts(ctx context.Context) {
	defer s.hosts.Close()
	var running sync.WaitGroup
	defer running.Wait()
	for {
		links, err := s.hostLinks(ctx)
		if err == nil && len(links) > 0 {
			err = s.place(ctx, links)
		}
		s.logSync(ctx, err)
		for _, link := range links {
			if link.Syncing.TryLock() {
				running.Go(func() { s.keepHost(ctx, link) })
			}
		}
		var again <-chan time.Time
		if len(links) > 0 || err != nil {
			again = time.After(hostsEvery)
		}
		select {
		case <-ctx.Done():
			return
		case <-s.hostWork:
		case <-again:
		}
	}
}

func (s *Server) hostLinks(ctx context.Context) (links []*hosts.Link, err error) {
	err = s.Store.Read(ctx, func(tx *store.Tx) error {
		links, err = s.hosts.All(tx)
		return err
	})
	return links, err
}

func (s *Server) logSync(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		s.notices.Tell(slog.LevelError, "hosts", 1, "hosts could not be updated; it is tried again", "error", err)
	}
}

// keepHost runs syncHost, and unlocks the link that the caller has locked.
func (s *Server) keepHost(ctx context.Context, link *hosts.Link) {
	worked, err := s.syncHost(ctx, link, false)
	link.Syncing.Unlock()
	if worked { // a change may have come meanwhile
		s.wakeHosts()
	}
	s.logSync(ctx, err)
}

// syncHost checks and compares a host if that is due or forced, and delivers what it lacks. That the host is away is no
// error: its link keeps that.
func (s *Server) syncHost(ctx context.Context, link *hosts.Link, forced bool) (worked bool, err error) {
	if forced || link.CheckIsDue() {
		worked, err = true, s.watchHost(ctx, link, forced)
	}
	for more := true; more && err == nil && link.Up() && s.Signer.Ready(); {
		var n int
		n, err = s.deliverWaiting(ctx, link)
		worked, more = worked || n > 0, n == deliveryBatch
	}
	if errors.Is(err, hosts.ErrAway) {
		link.Failed(err)
		return false, nil
	}
	return worked && err == nil, err
}

// place gives each waiting license without a host the one with the most room, among those that answer. It is durable
// before any host hears of the license, so no license is on two hosts.
func (s *Server) place(ctx context.Context, links []*hosts.Link) error {
	var room map[string]int
	err := s.Store.Read(ctx, func(tx *store.Tx) error {
		_, waiting, err := store.Value[int](tx, "SELECT 1 FROM entitlements WHERE "+unplaced+" LIMIT 1")
		if waiting {
			room, err = roomOf(tx, links)
		}
		return err
	})
	if err != nil || len(room) == 0 {
		return err
	}
	return s.Store.Write(ctx, func(tx *store.Tx) error {
		rows, err := entitlements.All(tx, unplaced+" ORDER BY waiting LIMIT ?", deliveryBatch)
		for i := 0; i < len(rows) && err == nil; i++ {
			err = s.placeOne(tx, &rows[i], room)
		}
		return err
	})
}

const unplaced = "host = '' AND waiting IS NOT NULL"

// roomOf is the room of the hosts that take sales, less that of the licenses on their way.
func roomOf(tx *store.Tx, links []*hosts.Link) (map[string]int, error) {
	room := map[string]int{}
	for _, link := range links {
		coming, _, err := store.Value[int](tx, "SELECT count(*) FROM entitlements WHERE host = ? AND waiting IS NOT NULL",
			link.Name)
		if err != nil {
			return nil, err
		}
		if status := link.Status(); link.Up() && !link.Closed && status.Room() > coming {
			room[link.Name] = status.Room() - coming
		}
	}
	return room, nil
}

func (s *Server) placeOne(tx *store.Tx, row *store.Row[entitlement], room map[string]int) error {
	e, best := &row.V, ""
	for name, free := range room {
		if free > room[best] || free == room[best] && name < best {
			best = name
		}
	}
	_, there, err := hosts.Stored.One(tx, "name = ?", best)
	if err != nil || !there || room[best] < len(e.Items) {
		return err
	}
	room[best] -= len(e.Items)
	e.Hosting.Host = best
	first := e.Revision == 0
	if first {
		e.Revision, e.Activated = e.nextRevision(), s.unix()
	}
	tx.Done = append(tx.Done, s.wakeHosts) // more may wait
	if err := entitlements.Put(tx, row); err != nil || !first {
		return err
	}
	return s.tell(tx, outbox.Activated, e, "was activated on host "+best)
}

// deliverWaiting delivers a batch of the licenses that a host lacks, and returns how many it has tried.
func (s *Server) deliverWaiting(ctx context.Context, link *hosts.Link) (int, error) {
	var ids []int64
	err := s.Store.Read(ctx, func(tx *store.Tx) (err error) {
		ids, err = store.Values[int64](tx, "SELECT id FROM entitlements WHERE host = ? AND waiting IS NOT NULL AND "+
			"coalesce(doc ->> '$.hosting.retry', 0) <= ? ORDER BY waiting LIMIT ?", link.Name, s.unix(), deliveryBatch)
		return err
	})
	if err != nil {
		return 0, err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(deliveriesAtOnce)
	for _, id := range ids {
		group.Go(func() error { return s.deliver(ctx, link, id) })
	}
	return len(ids), group.Wait()
}

// deliver signs the file of a license unless it has one, brings it to the host, and notes the outcome.
func (s *Server) deliver(ctx context.Context, link *hosts.Link, id int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	var signed entitlement
	outcome := s.editHosted(ctx, id, link, func(tx *store.Tx, e *entitlement) (err error) {
		if e.Hosting.File == nil {
			err = s.signForHost(tx, e, link.Server)
		}
		signed = *e
		return err
	})
	var sent hosts.File
	if outcome == nil && signed.Hosting != nil {
		sent = *signed.Hosting.File
		outcome = link.Deliver(ctx, signed.project(), sent, signed.Hosting.KeyFrom)
	}
	if errors.Is(outcome, hosts.ErrAway) {
		return outcome
	}
	return s.editHosted(ctx, id, link, func(_ *store.Tx, e *entitlement) error {
		e.Hosting.note(sent, outcome, s.unix())
		return nil
	})
}

// editHosted changes an entitlement, unless the link is no longer that of its host.
func (s *Server) editHosted(
	ctx context.Context, id int64, link *hosts.Link, edit func(*store.Tx, *entitlement) error,
) error {
	return s.Store.Write(ctx, func(tx *store.Tx) error {
		row, found, err := entitlements.One(tx, "id = ? AND host = (SELECT name FROM hosts WHERE server = ?)",
			id, link.Server.String())
		if err != nil || !found {
			return err
		}
		if err := edit(tx, &row.V); err != nil {
			return err
		}
		return entitlements.Put(tx, &row)
	})
}

func (s *Server) signForHost(tx *store.Tx, e *entitlement, host license.UUID) error {
	h, now := e.Hosting, s.unix()
	terms, err := e.forHost(host, now)
	if err != nil {
		return err
	}
	h.Signed++
	stock := e.hostStock()
	f, text, err := s.Signer.SignFrom(tx, stock, &signer.Order{
		Entitlement: terms, Servers: []license.UUID{host}, Revision: h.Signed, Activated: e.Activated, At: now,
		By: hostSigner,
	})
	if err != nil {
		return err
	}
	h.File = &hosts.File{Text: string(text), Revision: h.Signed, KeyID: f.KeyID}
	if h.NewKey {
		h.KeyFrom = h.Signed
	}
	return s.tellIfStopped(tx, stock)
}

// note keeps the outcome of a delivery. The entitlement may have changed since the file was signed.
func (h *hosting) note(sent hosts.File, outcome error, now int64) {
	var ahead *hosts.AheadError
	switch {
	case errors.As(outcome, &ahead):
		h.Signed, h.File = max(h.Signed, ahead.Revision), nil
	case outcome != nil:
		h.Error, h.Retry = outcome.Error(), now+refusedPause
	case h.File != nil && *h.File == sent:
		h.Arrived, h.Waiting, h.File, h.NewKey, h.Error, h.Retry = sent.Revision, 0, nil, false, "", 0
	default:
		h.Arrived = max(h.Arrived, sent.Revision)
	}
}
