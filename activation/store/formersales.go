package store

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Version 0.3.0-pre2 bound every sale to machines, and ignored OfflineFor in device items without FreeCap. Version
// 0.3.0 upgraded its database and silently changed both. The backup of that upgrade is the only sign of such a
// database.
const (
	bindingFormat   = 4 // of 0.3.0-pre2
	unbindingFormat = 5 // of 0.3.0
)

// formerSales are what an upgrade needs from a database of version 0.3.0-pre2, as JSON arrays.
type formerSales struct {
	templates string
	// ignoredOffline has license, item id and value of each OfflineFor without effect.
	ignoredOffline string
}

// formerSalesQuery reads formerSales. Unbound items from before the release of 0.3.0-pre2 were sold by 0.3.0-pre, where
// OfflineFor had an effect.
const formerSalesQuery = `SELECT
	(SELECT json_group_array(json(doc)) FROM templates),
	(SELECT json_group_array(json_array(license, value ->> 'ItemId', value ->> 'OfflineFor'))
		FROM entitlements, json_each(doc, '$.items')
		WHERE value ->> 'ChargeWay' LIKE 'device-%' AND value ->> 'OfflineFor' IS NOT NULL
		AND value ->> 'FreeCap' IS NULL
		AND (value ->> 'Machine' = 'bound' OR doc ->> 'created' >= unixepoch('2026-12-22 15:00:39')))`

func (s *formerSales) scan(row *sql.Row) error { return row.Scan(&s.templates, &s.ignoredOffline) }

// keepFormerSales keeps the meaning of the templates and entitlements of version 0.3.0-pre2. It follows the migrations.
func (u *Upgrade) keepFormerSales(tx *sql.Tx, dir string) error {
	var sales formerSales
	if u.From == bindingFormat {
		if err := sales.scan(tx.QueryRow(formerSalesQuery)); err != nil {
			return err
		}
		return sales.dropIgnoredOffline(tx)
	}
	backup := formerPath(dir, bindingFormat)
	_, err := os.Stat(backup)
	if u.From != unbindingFormat || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := sales.readFile(backup); err != nil {
		return fmt.Errorf("the upgrade can't read which templates in %s bound licenses to machines: %w; "+
			"move the file away to upgrade without binding them", backup, err)
	}
	if err := sales.rebind(tx); err != nil {
		return err
	}
	u.Rebound = true
	return sales.dropIgnoredOffline(tx)
}

func (s *formerSales) readFile(path string) error {
	db, err := connect(path, "ro")
	if err != nil {
		return err
	}
	defer db.Close()
	return s.scan(db.QueryRow(formerSalesQuery))
}

// rebind restores the defaults of each template with unchanged items.
func (s *formerSales) rebind(tx *sql.Tx) error {
	_, err := tx.Exec(`UPDATE templates SET doc = json_set(doc, '$.defaults',
			json('["free-cap-unless-offline-for", "trial-without-grace", "machine-bound"]'))
		WHERE (name, doc -> 'items') IN (SELECT value ->> 'name', value -> 'items' FROM json_each(?))`, s.templates)
	return err
}

// dropIgnoredOffline removes each ignored OfflineFor that is unchanged. It would count in the next license file, and a
// renewal would stop devices that work offline.
func (s *formerSales) dropIgnoredOffline(tx *sql.Tx) error {
	_, err := tx.Exec(`WITH ignored (sold, item, term) AS MATERIALIZED
			(SELECT value ->> 0, value ->> 1, value ->> 2 FROM json_each(?))
		UPDATE entitlements SET doc = json_set(doc, '$.items', json((
			SELECT json_group_array(json(CASE
				WHEN value ->> 'FreeCap' IS NULL AND (license, value ->> 'ItemId', value ->> 'OfflineFor') IN ignored
				THEN json_remove(value, '$.OfflineFor') ELSE value END))
			FROM json_each(doc, '$.items'))))
		WHERE license IN (SELECT sold FROM ignored)`, s.ignoredOffline)
	return err
}
