package store

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Version 0.3.0-pre2 bound every sale to machines. Version 0.3.0 upgraded its database and silently stopped binding. The
// backup of that upgrade is the only sign of such a database.
const (
	bindingFormat   = 4
	unbindingFormat = 5
)

// BindsMachines is a setting: true if new items get "Machine: bound" by default, as they did in version 0.3.0-pre2.
const BindsMachines = "binds-machines"

// rebind restores that default in a database that version 0.3.0 has upgraded: for the server, and for each template whose
// items are unchanged since then. It reports whether the database is such a one.
func rebind(tx *sql.Tx, dir string) (bool, error) {
	backup := formerPath(dir, bindingFormat)
	if _, err := os.Stat(backup); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	former, err := templatesIn(backup)
	if err != nil {
		return false, fmt.Errorf("the upgrade can't read which templates in %s bound licenses to machines: %w; "+
			"move the file away to upgrade without binding them", backup, err)
	}
	_, err = tx.Exec(`UPDATE templates SET doc = json_insert(doc, '$.defaults[#]', 'machine-bound')
		WHERE (name, doc -> '$.items') IN (SELECT value ->> '$.name', value -> '$.items' FROM json_each(?))`, former)
	if err != nil {
		return false, err
	}
	_, err = tx.Exec("INSERT INTO settings (name, doc) VALUES (?, 'true')", BindsMachines)
	return err == nil, err
}

// templatesIn returns the templates of a database file as a JSON array.
func templatesIn(path string) (list string, err error) {
	db, err := connect(path, "ro")
	if err != nil {
		return "", err
	}
	defer db.Close()
	err = db.QueryRow("SELECT json_group_array(json(doc)) FROM templates").Scan(&list)
	return list, err
}
