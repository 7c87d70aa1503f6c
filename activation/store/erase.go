package store

import (
	"context"
	"encoding/json"
	"errors"

	"muster/internal/chain"
)

// List is a parameter for "IN (SELECT value FROM json_each(?))".
func List(texts []string) string {
	list, _ := json.Marshal(append([]string{}, texts...)) // texts always marshal
	return string(list)
}

// Redact erases personal values from the entries that a condition is true for, and appends e as the record of that.
func (l Log) Redact(tx *Tx, e chain.Entry, personal chain.Personal, condition string, args ...any) error {
	head, err := l.head(tx) // before the last line changes
	if err != nil {
		return err
	}
	lines, err := Values[string](tx, "SELECT line FROM "+string(l)+" WHERE "+condition+" ORDER BY number", args...)
	if err != nil {
		return err
	}
	for _, line := range lines {
		if err := l.redactLine(tx, &e, line, personal); err != nil {
			return err
		}
	}
	return l.append(tx, head, e, nil, nil)
}

func (l Log) redactLine(tx *Tx, e *chain.Entry, line string, personal chain.Personal) error {
	redacted, err := e.Redact([]byte(line), personal)
	if err != nil || string(redacted) == line {
		return err
	}
	return tx.Run("UPDATE "+string(l)+" SET line = ?1 WHERE number = ?1 ->> '$.number'", string(redacted))
}

const purgeSetting = "purge-due"

// FinishErasure is the last step of a change that erases something. It removes deleted words from the search tables,
// so that backups lack them, and makes [Store.Purge] due.
func (tx *Tx) FinishErasure() error {
	for _, table := range []string{"customer_search", "entitlement_search"} {
		if err := tx.Run("INSERT INTO " + table + " (" + table + ") VALUES ('optimize')"); err != nil {
			return err
		}
	}
	return tx.Set(purgeSetting, true)
}

// PurgeIsDue reports whether free pages or the write-ahead log may have erased data.
func (tx *Tx) PurgeIsDue() (due bool, err error) {
	err = tx.Setting(purgeSetting, &due)
	return due, err
}

// Purge rewrites the database's files if that is due. Changes wait meanwhile.
func (s *Store) Purge() error {
	on := <-s.writing.free
	defer func() { s.writing.free <- on }()
	tx := &Tx{ctx: context.Background(), on: on}
	due, err := tx.PurgeIsDue()
	if err != nil || !due {
		return err
	}
	if err := tx.rewriteFiles(); err != nil {
		return err
	}
	return tx.Set(purgeSetting, nil)
}

// rewriteFiles first empties the write-ahead log. While a reader prevents that, each try would add the whole database
// to the log [OPS-10].
func (tx *Tx) rewriteFiles() error {
	if err := tx.emptyLog(); err != nil {
		return err
	}
	if err := tx.Run("VACUUM"); err != nil {
		return err
	}
	return tx.emptyLog()
}

func (tx *Tx) emptyLog() error {
	return tx.Each("PRAGMA wal_checkpoint(TRUNCATE)", nil, func(scan func(...any) error) error {
		var busy, frames, copied int
		if err := scan(&busy, &frames, &copied); err != nil || busy == 0 {
			return err
		}
		return errors.New("a backup or another program still reads the database")
	})
}
