// Package audit says who changed what, when, and from what to what; and who was
// shown a secret.
//
// A server has one [Log]. Whoever changes something calls [Log.Record] in the same
// edit of the decider, after the change: so the change and its entry are durable
// together, or neither is. Reading is [Log.Page] and [Log.Export].
//
// Every entry holds the hash of the entry before it, so that none can be altered,
// left out or inserted later without breaking the chain from there on. chain.Verify
// checks the chain of an export, without a server. The hash of the last entry, the
// head, vouches for all of them: compared with a copy kept elsewhere, it shows
// later that nothing was cut off.
//
// Entries hold no secrets: they record the views that the API shows.
package audit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
)

const (
	// perObject entries, one per line, make an object.
	perObject = 64
	// objectsMax bounds what is kept; the oldest 64 entries go.
	objectsMax = 2000
)

// Log writes and reads the audit of a server.
type Log struct {
	ledger objects.Decider
	kept   uint32 // objects, at most

	// Where the chain ends. The decider alone uses it.
	read  bool
	head  chain.Head
	first uint32 // object
}

// New makes the log; a server has one.
func New(ledger objects.Decider) *Log { return &Log{ledger: ledger, kept: objectsMax} }

// Record writes an entry, as part of an edit. before and after are views of the
// thing, see [chain.Head.Append]: where they are equal there is no entry.
func (l *Log) Record(c *engine.Core, who, what, target string, before, after any) error {
	_, err := l.Write(c, who, what, target, before, after)
	return err
}

// Write is Record, and returns the entry, nil if nothing changed.
func (l *Log) Write(c *engine.Core, who, what, target string, before, after any) (*chain.Entry, error) {
	return l.append(c, chain.Entry{Who: who, What: what, Target: target}, before, after)
}

func (l *Log) append(c *engine.Core, e chain.Entry, before, after any) (*chain.Entry, error) {
	batch, err := l.Begin(c)
	if err != nil {
		return nil, err
	}
	line, err := batch.Add(e, before, after)
	if line == nil {
		return nil, err
	}
	batch.Write()
	return chain.ReadLine(line)
}

// Forget drops the remembered end of the chain: another node has written. It is for
// the decider.
func (l *Log) Forget() { l.read = false }

func keyOf(number uint64) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: catalog.ObjectAudit, ID: uint32(1 + (number-1)/perObject)}
}

// find reads where the chain ends, once, and after Forget.
func (l *Log) find(c *engine.Core) error {
	if l.read {
		return nil
	}
	ids := c.ObjectIDs(catalog.ObjectAudit)
	l.first, l.head = 1, chain.Head{}
	if len(ids) > 0 {
		l.first = ids[0]
		lines := chain.Lines(c.Object(catalog.ObjectKey{Kind: catalog.ObjectAudit, ID: ids[len(ids)-1]}))
		head, err := chain.HeadOf(lines[len(lines)-1])
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		l.head = head
	}
	l.read = true
	return nil
}

// backwards yields the number and the line of each entry, newest first. The decider is needed only at the start.
func (l *Log) backwards(ctx context.Context) (entries iter.Seq2[uint64, []byte], head chain.Head, err error) {
	var parts [][]byte
	err = l.ledger.Do(ctx, func(c *engine.Core) error {
		err := l.find(c)
		head, parts = l.head, partsIn(c)
		return err
	})
	return func(yield func(uint64, []byte) bool) {
		number := head.Number
		for _, part := range slices.Backward(parts) {
			for _, line := range slices.Backward(chain.Lines(part)) {
				if !yield(number, line) {
					return
				}
				number--
			}
		}
	}, head, err
}

// Page reads a page of at most limit entries, newest first, below a number; 0: from
// the newest on.
func (l *Log) Page(ctx context.Context, below, limit uint64) (chain.Page, error) {
	return l.Search(ctx, &chain.Filter{}, below, limit)
}

// Search is Page for the entries that a filter chooses.
func (l *Log) Search(ctx context.Context, f *chain.Filter, below, limit uint64) (chain.Page, error) {
	entries, head, err := l.backwards(ctx)
	page := chain.Page{Entries: []chain.Entry{}, Head: hex.EncodeToString(head.Hash[:])}
	if err != nil {
		return page, err
	}
	for number, line := range entries {
		if below != 0 && number >= below {
			continue
		}
		if more, err := page.Take(line, f, limit); !more {
			return page, err
		}
	}
	return page, nil
}

// Entry returns the entry with a number, nil if there is none.
func (l *Log) Entry(ctx context.Context, number uint64) (*chain.Entry, error) {
	page, err := l.Page(ctx, number+1, 1)
	if err != nil || len(page.Entries) == 0 || page.Entries[0].Number != number {
		return nil, err
	}
	return &page.Entries[0], nil
}

// Later finds for some entries, given newest first, the newest later entry with the same target that is
// related to each, by its number.
func (l *Log) Later(
	ctx context.Context, earlier []chain.Entry, related func(earlier, later *chain.Entry) bool,
) (map[uint64]*chain.Entry, error) {
	entries, _, err := l.backwards(ctx)
	if err != nil || len(earlier) == 0 {
		return nil, err
	}
	found, open := map[uint64]*chain.Entry{}, map[string][]*chain.Entry{} // those without a later one, by target
	for i := range earlier {
		target, _ := json.Marshal(earlier[i].Target) // a text
		open[string(target)] = append(open[string(target)], &earlier[i])
	}
	for number, line := range entries {
		if number <= earlier[len(earlier)-1].Number {
			break
		}
		target := targetIn(line)
		if len(open[string(target)]) == 0 {
			continue
		}
		later, err := chain.ReadLine(line)
		if err != nil {
			return nil, err
		}
		open[string(target)] = slices.DeleteFunc(open[string(target)], func(e *chain.Entry) bool {
			if e.Number < number && related(e, later) {
				found[e.Number] = later
			}
			return e.Number >= number || found[e.Number] != nil
		})
	}
	return found, nil
}

// targetIn is the target of a line, as JSON: finding it is much quicker than reading the entry. Within the texts before
// it and in itself, each quote has a backslash in front.
func targetIn(line []byte) []byte {
	_, rest, _ := bytes.Cut(line, []byte(`","target":`))
	for i := 1; i < len(rest); i++ {
		switch rest[i] {
		case '\\':
			i++
		case '"':
			return rest[:i+1]
		}
	}
	return nil
}

// Export is the entries as they were written, oldest first, one per line, in several
// parts: what chain.Verify reads.
func (l *Log) Export(ctx context.Context) (parts [][]byte, err error) {
	err = l.ledger.Do(ctx, func(c *engine.Core) error {
		parts = partsIn(c)
		return nil
	})
	return parts, err
}

func partsIn(c *engine.Core) (parts [][]byte) {
	for _, id := range c.ObjectIDs(catalog.ObjectAudit) {
		parts = append(parts, c.Object(catalog.ObjectKey{Kind: catalog.ObjectAudit, ID: id}))
	}
	return parts
}

// Deeds describe the kinds of entries in words.
var Deeds = map[string]string{
	"account.set": "set the account", "account.remove": "removed the account", "account.login-link": "made a login link for the account", "session.end": "ended a session of the account",
	"alerts.thresholds": "set thresholds of", "alerts.mail": "set the mail server of", "alerts.webhook": "set the webhook of", "alerts.webhook-url": "read the webhook's address in",
	"alerts.portal": "set the address of links in", "alerts.monthly": "changed the monthly reports of", "alerts.test": "sent a test of", "alerts.message": "sent the message",
	"cluster.init": "made a cluster of the server with node", "cluster.invite": "invited a node to the", "cluster.remove": "removed the node", "cluster.address": "set the address of the node",
	"cluster.transfer": "transferred the lead to the node", "cluster.wait": "set how long a main waits in the", "cluster.alone": "promoted or recovered a node of the", "cluster.import": "brought in the reports of the node",
	"configuration.apply": "applied a configuration to the",
	"device.block":        "blocked the device", "device.unblock": "unblocked the device", "device.license": "issued a license for the device",
	"device.remove": "removed the device", "device.clear-clone": "cleared the clone", "device.free-seat": "freed a seat of the device", "device.reject-use": "rejected what was reported by the device", "device.label": "labelled the device",
	"item.disputed":       "settled what was disputed of the item",
	"license-file.import": "imported the license", "project.create": "made the project", "project.key": "read the license key or password of", "project.edit": "changed the project", "project.delete": "deleted the project", "license-file.edit": "archived or listed the license",
	"server.device-use": "switched counting by device on the",
	"server.company":    "set the company name of the",
	"server.addresses":  "set the addresses of the", "server.clock": "accepted the clock of the", "server.zone": "set the time zone of the", "server.backup": "made a backup of the", "server.restore": "restored a backup of the", "statement.export": "made a usage statement of the",
	"server.recover": "accepted the loss of all counts of the", "server.ticket-keys": "rotated the ticket keys of the",
	"activation.add": "used the activation code of the license", "activation.edit": "set the updates of the license",
	"activation.remove": "ended the contact with the vendor of the license", "statement.send": "sent a usage statement for the license",
	"statement.fail":         "could not deliver, and will send again, the usage statement for the license",
	"server.backup-schedule": "set the schedule of backups of the",
	"server.go-live":         "made a restored copy the real",
	"server.certificate":     "changed the portal's certificate of the",
	"server.portal":          "set the remote access to the portal of the",
	"project.erase":          "erased the names in the project",
	"audit.redact":           "erased names from earlier entries about the project",
	"sign-on.set":            "set the",
	"token.create":           "made the token", "token.revoke": "revoked the token", "vendor-key.add": "trusted the vendor key", "vendor-key.remove": "no longer trusts the vendor key",
}

// Sentence describes an entry in words.
func Sentence(e *chain.Entry) string {
	return e.Who + " " + cmp.Or(Deeds[e.What], e.What) + " " + e.Target
}
