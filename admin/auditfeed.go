package admin

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"muster/admin/audit"
	"muster/admin/objects"
	"muster/engine"
	"muster/internal/chain"
	"muster/internal/outbound"
	"muster/internal/web"
)

// The audit goes to the webhook too, if the operator wants that: every entry, in order, at
// least once.

const (
	auditReceiver = "audit" // in the queue, beside the channels

	feedMax      = 100 // entries in a message
	feedRetryMax = 10 * time.Minute
)

// AuditEvent is the body of a webhook with entries of the audit.
type AuditEvent struct {
	ID      string        `json:"id"`
	Type    string        `json:"type"` // "audit"
	Time    time.Time     `json:"time"`
	Server  string        `json:"server"`  // UUID
	Text    string        `json:"text"`    // the newest entry in a line
	Entries []chain.Entry `json:"entries"` // oldest first; see GET audit
}

// auditFeed is how far the webhook has the audit.
type auditFeed struct {
	Sent uint64 `json:"sent"` // number of the last entry
}

// auditFeeder sends the audit.
type auditFeeder struct {
	*alerting
	sent  *objects.Kind[auditFeed]
	next  int64         // unix seconds: not before, after a failure
	pause time.Duration // after the next one
}

// eachDue calls try with the entries that the webhook does not have yet, up to feedMax in a message.
func (f *auditFeeder) eachDue(ctx context.Context, try func(outbound.Attempt) bool) error {
	settings, err := f.alertSettings(ctx)
	if err != nil {
		return err
	}
	list, err := f.sent.All(ctx)
	if err != nil {
		return err
	}
	wanted := settings.Webhook != nil && settings.Audit
	switch {
	case !wanted && len(list) == 0, wanted && f.now() < f.next:
		return nil
	case !wanted:
		return f.sent.Edit(ctx, func(c *engine.Core, _ []objects.Object[auditFeed]) error {
			f.sent.Remove(c, list[0].ID)
			return nil
		})
	case len(list) == 0: // begin with the entry that turned the feed on
		page, err := f.audit.Page(ctx, 0, 1)
		if err != nil || len(page.Entries) == 0 {
			return err
		}
		list = []objects.Object[auditFeed]{{ID: 1, V: auditFeed{page.Entries[0].Number - 1}}}
	}
	for sent := list[0].V.Sent; ; {
		page, err := f.audit.Page(ctx, sent+feedMax+1, feedMax)
		if err != nil {
			return err
		}
		entries := slices.DeleteFunc(page.Entries, func(e chain.Entry) bool { return e.Number <= sent })
		if len(entries) == 0 {
			return nil
		}
		slices.Reverse(entries)
		if !try(f.attempt(settings.Webhook, entries)) {
			return nil
		}
		sent = entries[len(entries)-1].Number
	}
}

// attempt is a try to send entries, oldest first.
func (f *auditFeeder) attempt(hook *outbound.Webhook, entries []chain.Entry) outbound.Attempt {
	last := &entries[len(entries)-1]
	event := AuditEvent{
		ID: fmt.Sprintf("audit.%d.%s@muster", last.Number, f.ID), Type: "audit", Time: web.UnixTime(f.now()),
		Server: f.ID.String(), Text: "muster: " + audit.Sentence(last), Entries: entries,
	}
	return outbound.Attempt{
		URL: hook.URL,
		Send: func(ctx context.Context) error {
			return hook.Send(ctx, event.ID, event, time.Unix(0, f.Now()), f.AlertReach)
		},
		Note: func(ctx context.Context, sent error) error { return f.note(ctx, last.Number, sent) },
	}
}

// note stores how far the webhook has the audit. After a failure the next try waits, longer each time.
func (f *auditFeeder) note(ctx context.Context, last uint64, sent error) error {
	if sent == nil {
		f.pause = 0
		return f.sent.Edit(ctx, func(c *engine.Core, _ []objects.Object[auditFeed]) error {
			return f.sent.Put(c, 1, &auditFeed{last})
		})
	}
	if f.pause == 0 {
		f.notices.Tell(slog.LevelWarn, "audit feed", 1,
			"entries of the audit did not reach the webhook; they are tried again", "error", sent)
	}
	f.pause = min(max(2*f.pause, alertsPoll), feedRetryMax)
	f.next = f.now() + int64(f.pause/time.Second)
	return nil
}
