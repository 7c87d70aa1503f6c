package store

import (
	"context"
	"database/sql"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"muster/internal/diskspace"
	"muster/internal/files"
	"muster/internal/owner"
)

//go:embed migrations
var migrationFiles embed.FS

// plan says from which format a database comes, 0 for a new one, and names all migrations.
func plan(db *sql.DB) (u *Upgrade, names []string, err error) {
	if names, err = fs.Glob(migrationFiles, "migrations/*.sql"); err != nil { // in alphabetical order
		return nil, nil, err
	}
	u = &Upgrade{To: len(names)}
	if err := db.QueryRow("PRAGMA user_version").Scan(&u.From); err != nil {
		return nil, nil, err
	}
	if u.From > u.To {
		return nil, nil, fmt.Errorf("the database was written by a newer version of muster-vendor (format %d, this one knows %d); use that version, or go back as docs/install/upgrade.md says", u.From, u.To)
	}
	return u, names, nil
}

// create gives an empty database its tables, and reports whether it was empty.
func create(db *sql.DB, dir string) (created bool, err error) {
	u, names, err := plan(db)
	if err != nil || u.From > 0 {
		return false, err
	}
	return true, u.apply(db, dir, Vault{}, names, slog.New(slog.DiscardHandler))
}

// migrate applies the migrations that the database of a directory lacks, all of them or none. It returns nil if the
// database lacks none.
func migrate(db *sql.DB, dir string, vault Vault, log *slog.Logger) (*Upgrade, error) {
	u, names, err := plan(db)
	if err != nil || u.From == u.To {
		return nil, err
	}
	log.Info("the upgrade backs up the database first", "from", u.From, "to", u.To)
	if u.Backup, err = keepFormer(db, dir, u.From); err != nil { // [OPS-9]
		return nil, fmt.Errorf("the database keeps its format, since the upgrade's backup failed: %w; keep %d MB free "+
			"on that disk, remove any other cause, and start again", err, upgradeRoom(dir)/1e6+1)
	}
	return u, u.apply(db, dir, vault, names[u.From:], log)
}

// apply runs migrations in one transaction, with the number of the format that they make.
func (u *Upgrade) apply(db *sql.DB, dir string, vault Vault, names []string, log *slog.Logger) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // after a commit it does nothing
	for i, name := range names {
		log.Info("the upgrade migrates the database", "step", i+1, "steps", len(names))
		text, err := migrationFiles.ReadFile(name)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(string(text)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := u.keepFormerSales(tx, dir); err != nil {
		return err
	}
	if err := u.noteSoldItems(tx); err != nil {
		return err
	}
	if err := u.sealSecrets(tx, vault); err != nil {
		return err
	}
	if _, err := tx.Exec(fmt.Sprintf("PRAGMA user_version = %d", u.To)); err != nil {
		return err
	}
	return tx.Commit()
}

// Upgrade is a change of the format of a database, which an older program can't open any more.
type Upgrade struct {
	From, To int
	// Backup is a file in the directory with the database as it was. The older program restores it.
	Backup string
	// Rebound says that sales are bound to machines again, which version 0.3.0 had stopped.
	Rebound bool
}

// formerPath is where an upgrade keeps the database in its former format.
func formerPath(dir string, format int) string {
	return filepath.Join(dir, fmt.Sprintf("format-%d.backup", format))
}

// upgradeRoom is for the backup, and for a migration that writes every page to the log, in bytes.
func upgradeRoom(dir string) uint64 { return 2 * Size(dir) }

// keepFormer copies a database in its format. It does not check the copy: a fault that the older program lived with,
// such as an altered audit log, must not block every upgrade. The caller has the lock of the directory.
func keepFormer(db *sql.DB, dir string, format int) (backup string, err error) {
	backup = formerPath(dir, format)
	fresh := backup + files.BesideSuffix
	for _, beside := range []string{"", "-journal", "-wal", "-shm"} { // a start may have been cut off
		if err := os.RemoveAll(fresh + beside); err != nil {
			return "", err
		}
	}
	if space, err := diskspace.Of(dir); err == nil && space.Free < upgradeRoom(dir) {
		return "", fmt.Errorf("the disk has %d MB left", space.Free/1e6)
	}
	if err := vacuumInto(context.Background(), db, fresh); err != nil {
		return "", err
	}
	dated := os.Chtimes(fresh, time.Time{}, time.Now()) // it expires by this clock, and not by a file server's
	if err := errors.Join(dated, owner.Hand(fresh, dir), (files.OS{}).Rename(fresh, backup)); err != nil {
		return "", errors.Join(err, os.RemoveAll(fresh))
	}
	return backup, (files.OS{}).SyncDir(dir)
}
