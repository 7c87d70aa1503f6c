package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"

	_ "modernc.org/sqlite" // the driver

	"muster/internal/files"
	"muster/internal/owner"
)

// File is the name of the database in its directory.
const File = "activation.db"

// readersMax is how many transactions read at a time.
const readersMax = 4

// ErrLocked means that another process has the directory.
var ErrLocked = files.ErrLocked

// Store is an open database.
type Store struct {
	Vault
	// Upgraded is what Open had to change, nil if the database had the format of this version.
	Upgraded *Upgrade

	path             string
	lock             files.DirLock
	small            *files.Copies // the key for secrets in the database
	places           places
	writing, reading *pool
	changes          changes
}

// Open opens the database of a directory, and makes both if they are not there. fresh says
// that it was made.
func Open(dir string) (s *Store, fresh bool, err error) {
	return OpenLogged(dir, slog.New(slog.DiscardHandler))
}

// OpenLogged is [Open] that logs each step of an upgrade, which takes long for a large database.
func OpenLogged(dir string, log *slog.Logger) (s *Store, fresh bool, err error) {
	if err := files.MakeDir(files.OS{}, dir); err != nil {
		return nil, false, files.ExplainSandbox(dir, err)
	}
	if err := os.Chmod(dir, 0o700); err != nil { // one that was there
		return nil, false, files.ExplainSandbox(dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return nil, false, err
	}
	s = &Store{path: filepath.Join(dir, File), lock: lock, small: files.NewCopies(dir, vaultFile), places: places{}}
	if fresh, err = s.open(dir, log); err != nil {
		return nil, false, errors.Join(err, s.Close())
	}
	return s, fresh, nil
}

// lockDir locks a directory, and finishes a restore that was interrupted.
func lockDir(dir string) (files.DirLock, error) {
	lock, err := files.LockDir(dir, false)
	if errors.Is(err, ErrLocked) {
		err = fmt.Errorf("%s: %w: an activation server is running on this directory; stop it first", dir, err)
	}
	if err != nil {
		return nil, err
	}
	if err := databaseOf(dir).Finish(); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

func (s *Store) open(dir string, log *slog.Logger) (fresh bool, err error) {
	if err := checkNotLost(dir); err != nil {
		return false, err
	}
	if s.writing, err = newPool(s.path, "rwc", 1); err != nil {
		return false, err
	}
	if fresh, err = create(s.writing.db, dir); err != nil {
		return false, fmt.Errorf("%s: %w", s.path, err)
	}
	if s.Vault, err = openVault(dir); err != nil {
		return false, err
	}
	if _, err = s.small.PutBack(); err != nil { // copies the key
		return false, err
	}
	if s.Upgraded, err = migrate(s.writing.db, dir, s.Vault, log); err != nil {
		return false, fmt.Errorf("%s: %w", s.path, err)
	}
	s.places.look(s.path)
	s.reading, err = newPool(s.path, "ro", readersMax)
	return fresh, err
}

// Close waits for the transactions that are under way, and gives the directory back.
func (s *Store) Close() error {
	var errs []error
	if s.writing != nil && s.reading != nil {
		on := <-s.writing.free
		errs = append(errs, s.mend(on))
		s.writing.free <- on
	}
	for _, p := range []**pool{&s.reading, &s.writing} {
		if *p != nil {
			errs = append(errs, (*p).close())
			*p = nil // closing twice does nothing
		}
	}
	errs = append(errs, owner.HandInside(filepath.Dir(s.path))) // root may have served the directory of a service
	return errors.Join(append(errs, s.lock.Close())...)
}

// Dir is the data directory.
func (s *Store) Dir() string { return filepath.Dir(s.path) }

// Read runs a look at one state.
func (s *Store) Read(ctx context.Context, look func(*Tx) error) error {
	return s.reading.run(ctx, "BEGIN", func(tx *Tx) error {
		tx.Vault = s.Vault
		return look(tx)
	})
}

// pool is a number of connections to a database, with the statements that each has
// prepared: parsing them again was a third of the time that a change took.
type pool struct {
	db   *sql.DB
	free chan *connection
	// epoch counts the files that the database has had, see writeAgain.
	epoch atomic.Int32
}

type connection struct {
	*sql.Conn
	prepared map[string]*sql.Stmt
	epoch    int32 // of the pool when it was opened
}

func newPool(path, mode string, connections int) (*pool, error) {
	db, err := connect(path, mode)
	if err != nil {
		return nil, err
	}
	db.SetMaxIdleConns(-1) // the pool keeps connections, and renew needs a new one
	p := &pool{db: db, free: make(chan *connection, connections)}
	for range connections {
		conn, err := db.Conn(context.Background())
		if err != nil {
			return nil, errors.Join(err, db.Close())
		}
		p.free <- &connection{Conn: conn, prepared: map[string]*sql.Stmt{}}
	}
	return p, nil
}

// connect is for connections to a database file.
func connect(path, mode string) (*sql.DB, error) {
	options := url.Values{"mode": {mode}, "_pragma": {
		"busy_timeout(10000)", "wal_autocheckpoint(8000)", "foreign_keys(1)", "synchronous(full)", "cache_size(-65536)", "temp_store(memory)", "trusted_schema(0)",
	}}
	if mode != "ro" {
		options.Add("_pragma", "journal_mode(wal)")
	}
	return sql.Open("sqlite", "file:"+(&url.URL{Path: path}).EscapedPath()+"?"+options.Encode())
}

// close waits for the transactions that are under way.
func (p *pool) close() error {
	var errs []error
	for range cap(p.free) {
		errs = append(errs, (<-p.free).Close())
	}
	return errors.Join(append(errs, p.db.Close())...)
}

// run runs a transaction on a connection of its own.
func (p *pool) run(ctx context.Context, begin string, work func(*Tx) error) error {
	var c *connection
	select {
	case c = <-p.free:
		defer func() { p.free <- c }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := p.renew(c); err != nil {
		return err
	}
	tx := &Tx{ctx: ctx, on: c}
	ended := false
	defer func() {
		if !ended { // work failed or panicked, or the commit did, or ctx ended while it began
			tx.ctx = context.Background()
			_ = tx.Run("ROLLBACK") // fails when there is none, or SQLite has done it by itself
		}
	}()
	if err := tx.Run(begin); err != nil {
		return err
	}
	if err := work(tx); err != nil {
		return err
	}
	if err := tx.Run("COMMIT"); err != nil {
		return err
	}
	ended = true
	for _, f := range tx.Done {
		f()
	}
	return nil
}
