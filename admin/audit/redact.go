package audit

import (
	"bytes"
	"context"
	"slices"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/chain"
)

// Erasure says which values leave the audit [SALE-7].
type Erasure struct {
	Who, Project string
	Targets      map[string]bool // of the entries
	Personal     chain.Personal
}

func (e *Erasure) concerns(line []byte) bool {
	return e.Targets[string(bytes.Trim(targetIn(line), `"`))]
}

// Redact erases values from earlier entries. Each object is an edit of its own, with the entry that records it.
func (l *Log) Redact(ctx context.Context, e *Erasure) error {
	var ids []uint32
	var parts [][]byte
	err := l.ledger.Do(ctx, func(c *engine.Core) error {
		ids, parts = c.ObjectIDs(catalog.ObjectAudit), partsIn(c)
		return nil
	})
	if err != nil {
		return err
	}
	for i, part := range parts {
		if !slices.ContainsFunc(chain.Lines(part), e.concerns) {
			continue
		}
		key := catalog.ObjectKey{Kind: catalog.ObjectAudit, ID: ids[i]}
		if err := l.ledger.Do(ctx, func(c *engine.Core) error { return l.redactObject(c, key, e) }); err != nil {
			return err
		}
	}
	return nil
}

func (l *Log) redactObject(c *engine.Core, key catalog.ObjectKey, e *Erasure) error {
	if err := l.find(c); err != nil { // before the last line changes
		return err
	}
	record := chain.Entry{Who: e.Who, What: "audit.redact", Target: e.Project}
	data, err := e.redactLines(c.Object(key), &record)
	if err != nil || len(record.Redacts) == 0 {
		return err
	}
	c.PutObject(key, data)
	c.NoteErasure()
	_, err = l.append(c, record, nil, nil)
	return err
}

func (e *Erasure) redactLines(data []byte, record *chain.Entry) (redacted []byte, err error) {
	for _, line := range chain.Lines(data) {
		if e.concerns(line) {
			line, err = record.Redact(line, e.Personal)
		}
		if err != nil {
			return nil, err
		}
		redacted = append(append(redacted, line...), '\n')
	}
	return redacted, nil
}
