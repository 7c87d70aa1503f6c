package store

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"muster/internal/chain"
	"muster/internal/diskspace"
	"muster/internal/files"
	"muster/internal/inplace"
	"muster/internal/owner"
)

// Backup writes one state of a directory's database to a new file and checks it, while a
// server may be running on the directory. It holds no key but the signing key, which is
// sealed.
func Backup(ctx context.Context, dir, to string) error {
	from := filepath.Join(dir, File)
	if _, err := os.Stat(from); err != nil {
		return fmt.Errorf("%s is no data directory of an activation server: %w", dir, err)
	}
	if _, err := os.Stat(to); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s exists already; choose another name or move it away", to)
	}
	db, err := connect(from, "ro")
	if err != nil {
		return err
	}
	defer db.Close()
	if err := vacuumInto(ctx, db, to); err != nil {
		return fmt.Errorf("backup to %s: %w", to, err)
	}
	if err := Check(ctx, to); err != nil { // a damaged backup must not stay
		return errors.Join(fmt.Errorf("backup to %s: %w", to, err), os.Remove(to))
	}
	return nil
}

// Size is an upper bound for a backup of a directory's database, in bytes.
func Size(dir string) uint64 {
	path := filepath.Join(dir, File)
	return diskspace.Used(path) + diskspace.Used(path+"-wal")
}

// vacuumInto writes one state of a database to a new file, durably. db is a database or one connection to it.
func vacuumInto(ctx context.Context, db interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
}, to string) error {
	made, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600) // SQLite would make it readable for all
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, "VACUUM INTO ?", to)
	if err == nil {
		err = made.Sync()
	}
	if err = errors.Join(err, made.Close()); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}

// Restoring says how a backup is restored.
type Restoring struct {
	Replace bool            // a database that is there is set aside, and not refused
	Check   func(*Tx) error // looks at what this package does not know
	Change  func(*Tx) error // changes what must not go on as it was
	Step    func(string)    // is called when the copy begins; may be nil
}

// databaseOf is a data directory as package inplace sees it. A restore replaces only the database, with the logs that
// SQLite would replay into the backup. The key for secrets stays.
func databaseOf(dir string) inplace.Dir {
	return inplace.Dir{Path: dir, Mark: File, Replaces: func(name string) bool {
		return slices.Contains([]string{File, File + "-wal", File + "-shm", File + "-journal"}, name)
	}}
}

// Restore puts a backup into a directory, when nothing is wrong with the backup. It returns the folder that has the
// former database, "" if there was none.
func Restore(ctx context.Context, backup, dir string, how Restoring) (before string, err error) {
	if err := Check(ctx, backup, how.Check); err != nil {
		return "", err
	}
	if err := owner.MakeDir(dir); err != nil {
		return "", err
	}
	lock, err := lockDir(dir) // a server whose database was deleted would write it again, over the backup
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := owner.Hand(filepath.Join(dir, files.LockName), dir); err != nil {
		return "", err
	}
	database := databaseOf(dir)
	there, err := database.Old()
	if err != nil {
		return "", err
	}
	if len(there) > 0 && !how.Replace {
		return "", fmt.Errorf("there is a database already, or a part of one: %s; name a new directory, "+
			"or say --replace; the old database is then kept", filepath.Join(dir, there[0]))
	}
	if how.Step != nil {
		how.Step("copying the database")
	}
	before, err = database.Restore(func(folder string) error { return how.copy(ctx, backup, filepath.Join(folder, File)) })
	if err != nil {
		return "", err
	}
	return before, owner.HandInside(dir) // also a secrets.key that root has copied there
}

// copy writes the database that a backup becomes.
func (how Restoring) copy(ctx context.Context, backup, to string) error {
	db, err := connect(backup, "ro") // with its log, which a database in before-restore may have
	if err != nil {
		return err
	}
	if err := errors.Join(vacuumInto(ctx, db, to), db.Close()); err != nil {
		return err
	}
	p, err := newPool(to, "rw", 1)
	if err != nil {
		return err
	}
	err = p.run(ctx, "BEGIN IMMEDIATE", func(tx *Tx) error {
		if err := how.Change(tx); err != nil {
			return err
		}
		return check(tx, how.Check)
	})
	return errors.Join(err, p.close(), files.OS{}.SyncDir(filepath.Dir(to)))
}

// Check says what is wrong with a database file: with its pages, references, search
// tables and the chains of its logs. It changes nothing.
func Check(ctx context.Context, path string, further ...func(*Tx) error) error {
	if _, err := os.Stat(path); err != nil {
		return err
	}
	p, err := newPool(path, "ro", 1)
	if err == nil {
		err = p.run(ctx, "BEGIN", func(tx *Tx) error { return check(tx, further...) })
		_ = p.close() // it has only read
	}
	if err == nil {
		return nil
	}
	file, unreadable := os.Open(path) // SQLite does not say why it can't open a file
	if unreadable == nil {
		file.Close()
	}
	if cause := cmp.Or(unreadable, ctx.Err()); cause != nil {
		return fmt.Errorf("%s could not be checked: %w", path, cause)
	}
	return fmt.Errorf("%s is damaged, or no database of an activation server: %w", path, err)
}

func check(tx *Tx, further ...func(*Tx) error) error {
	for _, look := range append([]func(*Tx) error{checkPages, checkLogs}, further...) {
		if err := look(tx); err != nil {
			return err
		}
	}
	return nil
}

func checkPages(tx *Tx) error {
	version, _, err := Value[int](tx, "PRAGMA user_version")
	if err != nil {
		return err
	}
	if version == 0 {
		return errors.New("it is empty")
	}
	faults, err := Values[string](tx, "PRAGMA integrity_check")
	if err != nil {
		return err
	}
	if len(faults) != 1 || faults[0] != "ok" {
		return fmt.Errorf("its pages: %s", faults)
	}
	broken, found, err := Value[sql.NullString](tx, "PRAGMA foreign_key_check")
	if found {
		return fmt.Errorf("a row of %s refers to one that is not there", broken.String)
	}
	return err
}

func checkLogs(tx *Tx) error {
	for _, l := range []Log{Audit, Signatures} {
		var lines bytes.Buffer
		err := l.Export(tx, func(line string) error {
			lines.WriteString(line + "\n")
			return nil
		})
		if err != nil {
			return err
		}
		if lines.Len() == 0 {
			continue
		}
		if _, err := chain.Verify(lines.Bytes()); err != nil {
			return fmt.Errorf("%s: %w", l, err)
		}
	}
	return nil
}
