// Package outbox tells others what happened on the activation server: the vendor's shop or
// ERP by webhooks, customers and staff by mail.
//
// Whoever changes something calls [Outbox.Tell] in the same transaction: so the event and
// its deliveries are there when the change is, and only then. [Outbox.Run] brings them to
// their receivers and tries again for a day; every try is noted. A paid code and a lasting
// problem are tried until they are mailed. A process that dies between sending and noting sends
// again, under the same id.
//
// After a refused login at the mail server, all mails wait, see [Refusal].
//
// Nothing is mailed before an owner sets a mail server. The text of a mail is made when it
// is sent, by [Outbox.Letter], for it may hold an activation code, which is kept sealed.
package outbox

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"muster/activation/store"
	"muster/internal/outbound"
	"muster/internal/words"
)

// Outbox delivers events. New makes it.
type Outbox struct {
	// Letter is what a mail about an event says to an address.
	Letter func(tx *store.Tx, e *Event, to string) (*outbound.Letter, error)
	// MailTried gets the result of each attempt at a mail to a customer. An awaited mail is not given up after a day.
	MailTried func(tx *store.Tx, e *Event, sent error) (awaited bool, err error)

	store *store.Store
	now   func() int64 // unix nanoseconds
	log   *slog.Logger
	due   chan struct{}
	queue outbound.Queue
	reach outbound.Reach
}

// New makes an outbox; the caller sets Letter and MailTried before it tells anything.
func New(s *store.Store, now func() int64, log *slog.Logger) *Outbox {
	o := &Outbox{store: s, now: now, log: log, due: make(chan struct{}, 1)}
	o.queue.Due, o.queue.Now = o.eachDue, now
	return o
}

// SetReach says where and when messages may go. Call it before the first one is sent.
func (o *Outbox) SetReach(r outbound.Reach) { o.reach, o.queue.Hold = r, r.Hold }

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
		body := Message{ID: id, Type: e.Type, Time: words.UnixTime(e.At), License: e.License, Text: e.Text, Data: e.Data}
		a.URL = hook.URL
		a.Send = func(ctx context.Context) error {
			if hook.URL == "" {
				return errWebhookLost
			}
			return hook.Send(ctx, id, body, time.Unix(0, o.now()), o.reach)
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
		letter.ID, letter.Time = id, words.UnixTime(e.At)
		if e.License != "" { // else it is for the staff, at all addresses of the settings
			letter.To = d.V.Mail
		}
		a.Send = func(ctx context.Context) error { return o.sendLetter(ctx, server, letter) }
	}
	return a, nil
}

// note stores the result of a try, and logs the first failure and the last.
func (o *Outbox) note(ctx context.Context, d *store.Row[Delivery], sent error) error {
	if refused := (*loginError)(nil); errors.As(sent, &refused) {
		return o.pause(ctx, d, refused)
	}
	err := o.store.Write(ctx, func(tx *store.Tx) error {
		persistent, err := o.isPersistent(tx, &d.V, sent)
		if err != nil {
			return err
		}
		if persistent {
			d.V.NotePersistent(sent, o.now()/1e9)
		} else {
			d.V.Note(sent, o.now()/1e9)
		}
		return deliveries.Put(tx, d)
	})
	switch {
	case d.V.State == outbound.Failed:
		o.log.Error("an event was given up; see Messages in the portal",
			"event", d.V.Event, "webhook", d.V.Webhook, "error", sent)
	case sent != nil && d.V.State == outbound.Delivered:
		o.log.Warn("an event was delivered, but not to everybody", "event", d.V.Event, "error", sent)
	case sent != nil && d.V.Attempts == 1:
		o.log.Warn("an event was not delivered; it is tried again",
			"event", d.V.Event, "webhook", d.V.Webhook, "error", sent)
	}
	return err
}

// isPersistent is true for a mail that a customer awaits, and for a lasting problem, which the staff get once mail works.
func (o *Outbox) isPersistent(tx *store.Tx, d *Delivery, sent error) (bool, error) {
	if d.Mail == "" {
		return false, nil
	}
	event, _, err := events.One(tx, "id = ?", d.Event)
	if err != nil || event.V.License == "" {
		return event.V.Type == ServerWarning, err
	}
	return o.MailTried(tx, &event.V, sent)
}

// Refusal is a login that the mail server refused. Until then all mails wait, and none of them
// counts a try: more logins could have the account locked.
type Refusal struct {
	Until int64  `json:"until"` // unix seconds
	Error string `json:"error"`
}

const (
	refusalSetting = "mail-refusal"
	// loginAgain is how long mails wait after a refused login, seconds.
	loginAgain = 3600
)

// RefusalOf is why mails wait at a moment in unix seconds, nil if they don't. New settings of the
// mail server end it.
func RefusalOf(tx *store.Tx, now int64) (*Refusal, error) {
	if lost, err := PasswordIsLost(tx); err != nil || lost {
		return &Refusal{now + loginAgain, errPasswordLost.Error()}, err
	}
	var r Refusal
	if err := tx.Setting(refusalSetting, &r); err != nil || r.Until <= now {
		return nil, err
	}
	return &r, nil
}

// loginError is what a mail server said to a login with its settings.
type loginError struct {
	error
	server outbound.Mail
}

// Unwrap is for package errors.
func (e *loginError) Unwrap() error { return e.error }

// sendLetter sends a letter. A refused login is a [loginError].
func (o *Outbox) sendLetter(ctx context.Context, server *outbound.Mail, letter *outbound.Letter) error {
	err := server.Send(ctx, letter, o.reach)
	if outbound.IsLogin(err) {
		return &loginError{err, *server}
	}
	return err
}

// SendNow tries once to send a letter, beside the queue, and stores nothing of it.
func (o *Outbox) SendNow(ctx context.Context, letter *outbound.Letter) error {
	var server *outbound.Mail
	err := o.store.Read(ctx, func(tx *store.Tx) (err error) {
		server, err = o.usableMail(tx)
		return err
	})
	if err != nil {
		return err
	}
	letter.ID, letter.Time = rand.Text()+"@muster-vendor", time.Unix(0, o.now())
	err = o.sendLetter(ctx, server, letter)
	if refused, ok := errors.AsType[*loginError](err); ok {
		return errors.Join(err, o.pause(ctx, nil, refused))
	}
	return err
}

func (o *Outbox) usableMail(tx *store.Tx) (*outbound.Mail, error) {
	switch refusal, err := RefusalOf(tx, o.now()/1e9); {
	case err != nil:
		return nil, err
	case refusal != nil:
		return nil, errors.New(refusal.Error)
	}
	server, err := MailOf(tx)
	if err == nil && server == nil {
		return nil, outbound.ErrGone
	}
	return server, err
}

// pause holds back all mails after a refused login. The delivery that was tried, if any, stays due.
func (o *Outbox) pause(ctx context.Context, d *store.Row[Delivery], refused *loginError) error {
	now := o.now() / 1e9
	o.log.Error("the mail server refused the login; emails wait for an hour, or until its settings are saved again", "error", refused)
	return o.store.Write(ctx, func(tx *store.Tx) error {
		server, err := MailOf(tx)
		if err != nil || server == nil || *server != refused.server {
			return err // others are set meanwhile, and are tried at once
		}
		if err := tx.Set(refusalSetting, Refusal{now + loginAgain, refused.Error()}); err != nil || d == nil {
			return err
		}
		d.V.Last, d.V.Error = now, fmt.Sprintf("%v; all emails wait", refused)
		return deliveries.Put(tx, d)
	})
}
