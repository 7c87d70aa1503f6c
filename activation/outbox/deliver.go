package outbox

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/web"
)

// Outbox delivers events. New makes it.
type Outbox struct {
	// Letter is what a mail about an event says to an address.
	Letter func(tx *store.Tx, e *Event, to string) (*outbound.Letter, error)

	store *store.Store
	now   func() int64 // unix nanoseconds
	log   *slog.Logger
	due   chan struct{}
	queue outbound.Queue
}

// New makes an outbox; the caller sets Letter before it tells anything.
func New(s *store.Store, now func() int64, log *slog.Logger) *Outbox {
	o := &Outbox{store: s, now: now, log: log, due: make(chan struct{}, 1)}
	o.queue.Due, o.queue.Now = o.eachDue, now
	return o
}

func (o *Outbox) wake() {
	select {
	case o.due <- struct{}{}:
	default: // it is awake
	}
}

const (
	// lookAgain is how often deliveries are looked for that have to be tried again.
	lookAgain = 10 * time.Second
	// atOnce is how many deliveries are read together.
	atOnce = 100
)

// Run delivers what is due, until ctx ends.
func (o *Outbox) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	tick := time.NewTicker(lookAgain)
	defer tick.Stop()
	failed := func(err error) {
		if err != nil && ctx.Err() == nil {
			o.log.Error("events were not delivered; they are tried again", "error", err)
		}
	}
	for {
		receivers, err := o.receivers(ctx)
		failed(err)
		o.queue.Start(ctx, &running, receivers, failed)
		select {
		case <-ctx.Done():
			return
		case <-o.due:
		case <-tick.C:
		}
	}
}

// mails is the receiver of all mails: there is one server for all addresses. No webhook has that name.
const mails = ""

// Deliver tries everything that is due once.
func (o *Outbox) Deliver(ctx context.Context) error {
	receivers, err := o.receivers(ctx)
	for _, receiver := range receivers {
		err = errors.Join(err, o.queue.Pass(ctx, receiver))
	}
	return err
}

// receivers are those with due events.
func (o *Outbox) receivers(ctx context.Context) (list []string, err error) {
	err = o.store.Read(ctx, func(tx *store.Tx) error {
		first, err := deliveries.All(tx, "id IN (SELECT min(id) FROM deliveries WHERE state = 'pending' AND next <= ? GROUP BY doc ->> '$.webhook')", o.now()/1e9)
		for i := range first {
			list = append(list, first[i].V.Webhook) // or mails
		}
		return err
	})
	return list, err
}

// eachDue implements [outbound.Queue.Due]. After a refused login, no mail is due.
func (o *Outbox) eachDue(ctx context.Context, receiver string, try func(outbound.Attempt) bool) error {
	const due = "state = 'pending' AND next <= ? AND ifnull(doc ->> '$.webhook', '') = ? AND id > ? ORDER BY id LIMIT ?"
	for after := int64(0); ; {
		var list []store.Row[Delivery]
		err := o.store.Read(ctx, func(tx *store.Tx) (err error) {
			now := o.now() / 1e9
			if receiver == mails {
				if refusal, err := RefusalOf(tx, now); err != nil || refusal != nil {
					return err
				}
			}
			list, err = deliveries.All(tx, due, now, receiver, after, atOnce)
			return err
		})
		if err != nil || len(list) == 0 {
			return err
		}
		for i := range list {
			after = list[i].ID
			var a outbound.Attempt
			err := o.store.Read(ctx, func(tx *store.Tx) (err error) {
				a, err = o.attempt(tx, &list[i])
				return err
			})
			if err != nil || !try(a) {
				return err
			}
		}
	}
}

// attempt reads from the store all that a delivery needs.
func (o *Outbox) attempt(tx *store.Tx, d *store.Row[Delivery]) (outbound.Attempt, error) {
	a := outbound.Attempt{
		Send: func(context.Context) error { return outbound.ErrGone },
		Note: func(ctx context.Context, sent error) error { return o.note(ctx, d, sent) },
	}
	event, _, err := events.One(tx, "id = ?", d.V.Event)
	if err != nil {
		return a, err
	}
	e, id := &event.V, idOf(event.ID, &event.V)
	if d.V.Webhook != "" {
		hook, err := WebhookOf(tx, d.V.Webhook)
		if err != nil || hook == nil {
			return a, err
		}
		body := Message{ID: id, Type: e.Type, Time: web.UnixTime(e.At), License: e.License, Text: e.Text, Data: e.Data}
		a.URL = hook.URL
		a.Send = func(ctx context.Context) error {
			return hook.Send(ctx, id, body, time.Unix(0, o.now()), outbound.Reach{})
		}
		return a, nil
	}
	server, err := MailOf(tx)
	if err != nil || server == nil {
		return a, err
	}
	switch letter, err := o.Letter(tx, e, d.V.Mail); {
	case err != nil:
		a.Send = func(context.Context) error { return fmt.Errorf("%w: %w", outbound.ErrUnwritable, err) }
	case letter != nil:
		letter.ID, letter.Time = id, web.UnixTime(e.At)
		if e.License != "" { // else it is for the staff, at all addresses of the settings
			letter.To = d.V.Mail
		}
		a.Send = func(ctx context.Context) error { return sendLetter(ctx, server, letter) }
	}
	return a, nil
}

// note stores the result of a try, and logs the first failure and the last.
func (o *Outbox) note(ctx context.Context, d *store.Row[Delivery], sent error) error {
	if refused := (*loginError)(nil); errors.As(sent, &refused) {
		return o.pause(ctx, d, refused)
	}
	d.V.Note(sent, o.now()/1e9)
	switch {
	case d.V.State == outbound.Failed:
		o.log.Error("an event was given up; see Messages in the portal",
			"event", d.V.Event, "webhook", d.V.Webhook, "error", sent)
	case sent != nil && d.V.State == outbound.Delivered:
		o.log.Warn("an event was delivered, but not to everybody", "event", d.V.Event, "error", sent)
	case sent != nil && d.V.Attempts == 1:
		o.log.Warn("an event was not delivered; it is tried again for a day",
			"event", d.V.Event, "webhook", d.V.Webhook, "error", sent)
	}
	return o.store.Write(ctx, func(tx *store.Tx) error { return deliveries.Put(tx, d) })
}
