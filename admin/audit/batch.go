package audit

import (
	"bytes"
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
	"muster/internal/words"
)

// Batch collects the entries of one edit, so that each object of the log is written once. Nothing else may be recorded
// between [Log.Begin] and [Batch.Write]. A batch that is not written has no effect.
type Batch struct {
	log   *Log
	core  *engine.Core
	head  chain.Head
	parts []catalog.Object
	bytes int
}

// Begin starts a batch, as part of an edit.
func (l *Log) Begin(c *engine.Core) (*Batch, error) {
	err := l.find(c)
	return &Batch{log: l, core: c, head: l.head}, err
}

// Add adds an entry and returns its line, or nil if the two views are equal.
func (b *Batch) Add(e chain.Entry, before, after any) ([]byte, error) {
	e.Time = words.UnixTime(b.core.Unix())
	line, next, err := b.head.Append(e, before, after)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	if line == nil {
		return nil, nil
	}
	part := b.part(keyOf(next.Number))
	part.Data = append(append(part.Data, line...), '\n')
	b.head = next
	b.bytes += len(line) + 1
	return line, nil
}

// part returns the object that gets the next line.
func (b *Batch) part(key catalog.ObjectKey) *catalog.Object {
	if len(b.parts) == 0 || b.parts[len(b.parts)-1].Key != key {
		stored := b.core.Object(key)
		b.parts = append(b.parts, catalog.Object{Key: key, Data: bytes.Clone(stored)})
		b.bytes += len(stored)
	}
	return &b.parts[len(b.parts)-1]
}

// Bytes returns the size of the objects that Write stores.
func (b *Batch) Bytes() int { return b.bytes }

// Write stores the entries, and drops the oldest ones of a full log.
func (b *Batch) Write() {
	l := b.log
	for _, part := range b.parts {
		b.core.PutObject(part.Key, part.Data)
		if part.Key.ID-l.first >= l.kept {
			b.core.PutObject(catalog.ObjectKey{Kind: catalog.ObjectAudit, ID: l.first}, nil)
			l.first++
		}
	}
	l.head = b.head
}
