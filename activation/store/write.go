package store

import (
	"context"
	"database/sql"
	"sync"
)

// change is one that waits for its commit.
type change struct {
	tx       *Tx
	work     func(*Tx) error
	err      error
	panicked any
	done     chan struct{}
}

// changes are those that wait, in their order.
type changes struct {
	mutex   sync.Mutex
	waiting []*change
}

// togetherMax bounds what is committed at once.
const togetherMax = 64

func (q *changes) add(c *change) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.waiting = append(q.waiting, c)
}

func (q *changes) take() []*change {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	n := min(len(q.waiting), togetherMax)
	list := q.waiting[:n:n]
	q.waiting = q.waiting[n:]
	return list
}

// Write runs a change: all of it is durable when Write returns nil, and none of it
// happened otherwise. It is not interrupted when ctx ends.
//
// Changes that arrive while another one is synced share the next commit: whoever gets the
// connection runs all that wait, each within a savepoint, so that one that fails leaves the
// others alone.
func (s *Store) Write(ctx context.Context, work func(*Tx) error) error {
	own := &change{tx: &Tx{Vault: s.Vault, ctx: context.WithoutCancel(ctx)}, work: work, done: make(chan struct{})}
	s.changes.add(own)
	for waits := true; waits; {
		select {
		case <-own.done:
			waits = false
		case on := <-s.writing.free:
			s.commit(on, s.changes.take())
			s.writing.free <- on
		}
	}
	if own.panicked != nil {
		panic(own.panicked)
	}
	if own.err == nil {
		for _, f := range own.tx.Done {
			f()
		}
	}
	return own.err
}

// commit runs changes in one transaction, and says to each what became of it.
func (s *Store) commit(on *connection, list []*change) {
	if len(list) == 0 {
		return
	}
	tx := &Tx{ctx: context.Background(), on: on}
	err := s.mend(on)
	if err == nil {
		err = tx.Run("BEGIN IMMEDIATE")
	}
	for _, c := range list {
		if err == nil {
			err = c.run(on)
		}
	}
	if err == nil {
		err = tx.Run("COMMIT")
	}
	if err != nil {
		_ = tx.Run("ROLLBACK") // fails when SQLite has done it by itself
	}
	for _, c := range list {
		if c.err == nil {
			c.err = err
		}
		close(c.done)
	}
}

// run runs one change in the transaction of all. It returns what is wrong with that, such
// as a full disk. Errors of the change itself are returned as they are.
func (c *change) run(on *connection) error {
	c.tx.on = on
	if err := c.tx.Run("SAVEPOINT one"); err != nil {
		return err
	}
	if c.protected(); c.err != nil || c.panicked != nil {
		if err := c.tx.Run("ROLLBACK TO one"); err != nil {
			return err
		}
	}
	return c.tx.Run("RELEASE one")
}

// protected keeps a panic for the goroutine whose change it is.
func (c *change) protected() {
	defer func() { c.panicked = recover() }()
	c.err = c.work(c.tx)
}

// Tx is a transaction. It belongs to one goroutine.
type Tx struct {
	// Done are run when the transaction is durable, in their order.
	Done []func()
	// Vault is that of the store. A restore's transactions have none.
	Vault Vault

	ctx context.Context
	on  *connection
}

func (tx *Tx) prepare(statement string) (*sql.Stmt, error) {
	if prepared := tx.on.prepared[statement]; prepared != nil {
		return prepared, nil
	}
	prepared, err := tx.on.PrepareContext(tx.ctx, statement)
	if err == nil {
		tx.on.prepared[statement] = prepared
	}
	return prepared, err
}

func (tx *Tx) exec(statement string, args ...any) (sql.Result, error) {
	prepared, err := tx.prepare(statement)
	if err != nil {
		return nil, err
	}
	return prepared.ExecContext(tx.ctx, args...)
}

// Run executes a statement.
func (tx *Tx) Run(statement string, args ...any) error {
	_, err := tx.exec(statement, args...)
	return err
}

// Value is the one value of a query that has at most one row, and whether it has a row.
func Value[T any](tx *Tx, query string, args ...any) (v T, found bool, err error) {
	err = tx.Each(query, args, func(scan func(...any) error) error {
		found = true
		return scan(&v)
	})
	return v, found, err
}

// Values are the values of a query's only column.
func Values[T any](tx *Tx, query string, args ...any) (list []T, err error) {
	err = tx.Each(query, args, func(scan func(...any) error) error {
		var v T
		err := scan(&v)
		list = append(list, v)
		return err
	})
	return list, err
}

// Each visits the rows of a query.
func (tx *Tx) Each(query string, args []any, visit func(scan func(...any) error) error) error {
	prepared, err := tx.prepare(query)
	if err != nil {
		return err
	}
	rows, err := prepared.QueryContext(tx.ctx, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := visit(rows.Scan); err != nil {
			return err
		}
	}
	return rows.Err()
}
