package store

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"muster/internal/chain"
)

// Kind is a table of objects.
type Kind[T any] struct{ Table string }

// Row is an object with its number.
type Row[T any] struct {
	ID int64
	V  T
}

// One is the object that a condition is true for, and whether there is one.
func (k Kind[T]) One(tx *Tx, condition string, args ...any) (row Row[T], found bool, err error) {
	rows, err := k.All(tx, condition+" LIMIT 1", args...)
	if err != nil || len(rows) == 0 {
		return row, false, err
	}
	return rows[0], true, nil
}

// All are the objects that a condition is true for. It may end with ORDER BY and LIMIT.
func (k Kind[T]) All(tx *Tx, condition string, args ...any) (list []Row[T], err error) {
	err = tx.Each("SELECT id, doc FROM "+k.Table+" WHERE "+condition, args, func(scan func(...any) error) error {
		var row Row[T]
		var doc string
		if err := scan(&row.ID, &doc); err != nil {
			return err
		}
		err := k.decode(doc, &row)
		list = append(list, row)
		return err
	})
	return list, err
}

func (k Kind[T]) decode(doc string, row *Row[T]) error {
	if err := json.Unmarshal([]byte(doc), &row.V); err != nil {
		return fmt.Errorf("%s %d does not read: %w", k.Table, row.ID, err)
	}
	return nil
}

// Add stores a new object.
func (k Kind[T]) Add(tx *Tx, v *T) (id int64, err error) {
	doc, err := json.Marshal(v)
	if err != nil {
		return 0, err
	}
	result, err := tx.exec("INSERT INTO "+k.Table+" (doc) VALUES (?)", string(doc))
	if err != nil {
		return 0, err
	}
	return result.LastInsertId()
}

// Put stores an object in place of the one with its number.
func (k Kind[T]) Put(tx *Tx, row *Row[T]) error {
	doc, err := json.Marshal(&row.V)
	if err != nil {
		return err
	}
	return tx.Run("UPDATE "+k.Table+" SET doc = ? WHERE id = ?", string(doc), row.ID)
}

// Remove removes the objects that a condition is true for.
func (k Kind[T]) Remove(tx *Tx, condition string, args ...any) error {
	return tx.Run("DELETE FROM "+k.Table+" WHERE "+condition, args...)
}

// Setting reads a setting into v, which stays as it is when there is none.
func (tx *Tx) Setting(name string, v any) error {
	doc, found, err := Value[string](tx, "SELECT doc FROM settings WHERE name = ?", name)
	if err != nil || !found {
		return err
	}
	return json.Unmarshal([]byte(doc), v)
}

// Set stores a setting; nil removes it.
func (tx *Tx) Set(name string, v any) error {
	if v == nil {
		return tx.Run("DELETE FROM settings WHERE name = ?", name)
	}
	doc, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return tx.Run("INSERT INTO settings (name, doc) VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET doc = excluded.doc", name, string(doc))
}

// Log is a table of chained entries: none can be altered or left out without breaking the
// chain.
type Log string

// The logs.
const (
	Audit      Log = "audit"      // who changed what
	Signatures Log = "signatures" // every license file that was signed
)

// Record appends an entry, as part of a change; see chain.Head for before and after.
func (l Log) Record(tx *Tx, e chain.Entry, before, after any) error {
	head, err := l.head(tx)
	if err != nil {
		return err
	}
	return l.append(tx, head, e, before, after)
}

func (l Log) append(tx *Tx, head chain.Head, e chain.Entry, before, after any) error {
	line, next, err := head.Append(e, before, after)
	if err != nil || line == nil {
		return err
	}
	return tx.Run("INSERT INTO "+string(l)+" (number, line) VALUES (?, ?)", next.Number, string(line))
}

func (l Log) head(tx *Tx) (chain.Head, error) {
	line, found, err := Value[string](tx, "SELECT line FROM "+string(l)+" ORDER BY number DESC LIMIT 1")
	if err != nil || !found {
		return chain.Head{}, err
	}
	head, err := chain.HeadOf([]byte(line))
	if err != nil {
		return head, fmt.Errorf("%s: %w", l, err)
	}
	return head, nil
}

// errPageFull ends the walk through a log.
var errPageFull = errors.New("the page is full")

// Search reads at most limit entries that a filter chooses, newest first, below a number; 0: from the newest on.
func (l Log) Search(tx *Tx, f *chain.Filter, below, limit uint64) (chain.Page, error) {
	head, err := l.head(tx)
	page := chain.Page{Entries: []chain.Entry{}, Head: fmt.Sprintf("%x", head.Hash)}
	if err != nil {
		return page, err
	}
	query := "SELECT line FROM " + string(l) + " WHERE number < ? ORDER BY number DESC"
	err = tx.Each(query, []any{cmp.Or(below, head.Number+1)}, func(scan func(...any) error) error {
		var line []byte
		if err := scan(&line); err != nil {
			return err
		}
		if more, err := page.Take(line, f, limit); !more {
			return cmp.Or(err, errPageFull)
		}
		return nil
	})
	if errors.Is(err, errPageFull) {
		return page, nil
	}
	return page, err
}

// Lines are at most limit entries behind a number as they were written, oldest first.
func (l Log) Lines(tx *Tx, after, limit uint64) ([]string, error) {
	return Values[string](tx, "SELECT line FROM "+string(l)+" WHERE number > ? ORDER BY number LIMIT ?", after, limit)
}

// Export visits all entries as they were written, oldest first.
func (l Log) Export(tx *Tx, visit func(line string) error) error {
	return tx.Each("SELECT line FROM "+string(l)+" ORDER BY number", nil, func(scan func(...any) error) error {
		var line string
		if err := scan(&line); err != nil {
			return err
		}
		return visit(line)
	})
}
