package audit

import (
	"bytes"
	"fmt"

	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/web"
)

const (
	// perObject entries, one a line, make an object.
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
	if err := l.find(c); err != nil {
		return nil, err
	}
	line, next, err := l.head.Append(chain.Entry{Time: web.UnixTime(c.Unix()), Who: who, What: what, Target: target}, before, after)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	if line == nil {
		return nil, nil
	}
	entry, err := readEntry(line)
	if err != nil {
		return nil, err
	}
	key := keyOf(next.Number)
	c.PutObject(key, append(bytes.Clone(c.Object(key)), append(line, '\n')...))
	l.head = next
	if key.ID-l.first >= l.kept {
		c.PutObject(catalog.ObjectKey{Kind: objects.Audit, ID: l.first}, nil)
		l.first++
	}
	return entry, nil
}

// Forget drops the remembered end of the chain: another node has written. It is for
// the decider.
func (l *Log) Forget() { l.read = false }

func keyOf(number uint64) catalog.ObjectKey {
	return catalog.ObjectKey{Kind: objects.Audit, ID: uint32(1 + (number-1)/perObject)}
}

// find reads where the chain ends, once, and after Forget.
func (l *Log) find(c *engine.Core) error {
	if l.read {
		return nil
	}
	ids := c.ObjectIDs(objects.Audit)
	l.first, l.head = 1, chain.Head{}
	if len(ids) > 0 {
		l.first = ids[0]
		lines := chain.Lines(c.Object(catalog.ObjectKey{Kind: objects.Audit, ID: ids[len(ids)-1]}))
		head, err := chain.HeadOf(lines[len(lines)-1])
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		l.head = head
	}
	l.read = true
	return nil
}
