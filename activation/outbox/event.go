package outbox

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"muster/activation/store"
	"muster/internal/calendar"
	"muster/internal/outbound"
	"muster/internal/words"
)

// Type is what an event tells. The names are frozen: webhooks hold them.
type Type string

// The types.
const (
	Created        Type = "entitlement.created"
	Changed        Type = "entitlement.changed" // its state, or what it allows
	Activated      Type = "license.activated"
	Moved          Type = "license.moved"    // to other servers
	Issued         Type = "license.issued"   // the next revision, with other terms
	DeviceLicensed Type = "license.device"   // a device license was issued
	Expiring       Type = "license.expiring" // in 30, 7 or 1 days
	Requested      Type = "code.requested"   // by a customer who has lost it
	Stated         Type = "statement.received"
	Stopped        Type = "signer.stopped" // after an unusual number of signatures
	QuotaLow       Type = "quota.low"      // of a hosted license: 80 % of its scans or pages are used
	QuotaUsedUp    Type = "quota.used-up"
	HostWarning    Type = "host.warning"   // a host is nearly full or away, or a change does not reach it
	ServerWarning  Type = "server.warning" // a lasting problem of this server, such as a certificate that ends
	Test           Type = "test"
)

// Types are all of them.
var Types = []Type{
	Created, Changed, Activated, Moved, Issued, DeviceLicensed, Expiring, Requested, Stated, Stopped,
	QuotaLow, QuotaUsedUp, HostWarning, ServerWarning, Test,
}

// Event is something that happened, as it is stored.
type Event struct {
	Type    Type            `json:"type"`
	At      int64           `json:"at"` // unix seconds
	License string          `json:"license,omitempty"`
	Text    string          `json:"text"`           // what happened, in a sentence
	Data    json.RawMessage `json:"data,omitempty"` // the license as the API shows it
}

// Delivery is the way of an event to one receiver, as it is stored.
type Delivery struct {
	Event   int64  `json:"event"`
	Webhook string `json:"webhook,omitempty"` // its name, or
	Mail    string `json:"mail,omitempty"`    // an address
	outbound.Delivery
}

var (
	events     = store.Kind[Event]{Table: "events"}
	deliveries = store.Kind[Delivery]{Table: "deliveries"}
)

// Tell stores an event with its deliveries, as part of a change: to the webhooks that
// want it, and to mail addresses when there is a mail server.
func (o *Outbox) Tell(tx *store.Tx, e Event, mails ...string) error {
	id, err := events.Add(tx, &e)
	if err != nil {
		return err
	}
	hooks, err := webhooks.All(tx, "true")
	if err != nil {
		return err
	}
	var list []Delivery
	for _, hook := range hooks {
		if len(hook.V.Events) == 0 || slices.Contains(hook.V.Events, e.Type) {
			list = append(list, Delivery{Webhook: hook.V.Name})
		}
	}
	server, err := MailOf(tx)
	if err != nil {
		return err
	}
	if server != nil {
		for _, address := range mails {
			list = append(list, Delivery{Mail: address})
		}
	}
	for _, d := range list {
		d.Event, d.State, d.Next = id, outbound.Pending, e.At
		if _, err := deliveries.Add(tx, &d); err != nil {
			return err
		}
	}
	if len(list) > 0 {
		tx.Done = append(tx.Done, o.wake)
	}
	return nil
}

// SentSince says whether an event whose text begins so is newer than a unix second. It reads all kept events.
func SentSince(tx *store.Tx, text string, since int64) (bool, error) {
	_, found, err := events.One(tx, "doc ->> '$.at' > ? AND instr(doc ->> '$.text', ?) = 1", since, text)
	return found, err
}

// RenameLicense gives the events of a license its new id, so that their mails can still be written.
func RenameLicense(tx *store.Tx, from, to string) error {
	return tx.Run("UPDATE events SET doc = json_set(doc, '$.license', ?) WHERE doc ->> '$.license' = ?", to, from)
}

// GiveUpMails ends the attempts at the mails about a license.
func GiveUpMails(tx *store.Tx, license string) error {
	return tx.Run("UPDATE deliveries SET doc = json_set(json_remove(doc, '$.next'), '$.state', ?) WHERE state = ? AND "+
		"doc ->> '$.mail' IS NOT NULL AND (SELECT doc ->> '$.license' FROM events WHERE id = event) = ?",
		outbound.Failed, outbound.Pending, license)
}

// idOf is the id of an event at every try.
func idOf(id int64, e *Event) string { return fmt.Sprintf("%d.%d@muster-vendor", id, e.At) }

// Message is the body of a webhook, and an event in the list of messages.
type Message struct {
	ID         string           `json:"id"`                   // identifies the event, also when it is delivered twice
	Type       Type             `json:"type"`                 // what has happened
	Time       time.Time        `json:"time"`                 // when it happened
	License    string           `json:"license,omitempty"`    // the id of the license that it is about
	Text       string           `json:"text"`                 // the event in words
	Data       json.RawMessage  `json:"data,omitempty"`       // the license, as GET entitlements/{license} shows it
	Deliveries []DeliveryResult `json:"deliveries,omitempty"` // one for each receiver; missing in the body of a webhook
}

// DeliveryResult says what became of a delivery.
type DeliveryResult struct {
	To       string         `json:"to"`              // name of the webhook, or email address
	State    outbound.State `json:"state"`           // how far the delivery is
	Attempts int            `json:"attempts"`        // how often it was tried
	Last     time.Time      `json:"last,omitzero"`   // when it was last tried
	Next     time.Time      `json:"next,omitzero"`   // when it is tried again, while it is pending
	Error    string         `json:"error,omitempty"` // why the last attempt failed
}

// Messages are events with their deliveries, newest first, below a number; 0: from the
// newest on. next is the number to go on with, 0 for none.
func Messages(tx *store.Tx, below, limit uint64) (list []Message, next uint64, err error) {
	if below == 0 {
		below = 1 << 62
	}
	rows, err := events.All(tx, "id < ? ORDER BY id DESC LIMIT ?", below, limit)
	list = []Message{}
	for _, row := range rows {
		if err != nil {
			break
		}
		m := Message{ID: idOf(row.ID, &row.V), Type: row.V.Type, Time: words.UnixTime(row.V.At), License: row.V.License, Text: row.V.Text, Deliveries: []DeliveryResult{}}
		var ways []store.Row[Delivery]
		ways, err = deliveries.All(tx, "event = ? ORDER BY id", row.ID)
		for _, way := range ways {
			d := way.V
			m.Deliveries = append(m.Deliveries, DeliveryResult{d.Webhook + d.Mail, d.State, d.Attempts, words.UnixTime(d.Last), words.UnixTime(d.Next), d.Error})
		}
		list = append(list, m)
		next = uint64(row.ID)
	}
	if uint64(len(rows)) < limit {
		next = 0
	}
	return list, next, err
}

// keepSeconds is how long events are kept.
const keepSeconds = 90 * calendar.DaySeconds

// Tidy forgets old events with their deliveries, unless one is still tried.
func Tidy(tx *store.Tx, now int64) error {
	return events.Remove(tx, "doc ->> '$.at' < ? AND id NOT IN (SELECT event FROM deliveries WHERE state = 'pending')",
		now-keepSeconds)
}
