package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/internal/owner"
	"muster/internal/words"
)

// A store opens only with a key that belongs to it [OPS-9]. Any other key would seal the next sales, and then no single
// key would open all of them. A key belongs to a store if it opens one sealed value, or if nothing is sealed yet. One
// value is enough, since a store has values of several keys after its owner has given secrets up.

// sealedThings find the sealed values of each kind, in the formats that have it.
var sealedThings = []struct {
	what, query string
	since       int
}{
	{"the activation codes", "SELECT id, doc ->> '$.code' AS sealed FROM entitlements", 1},
	{"the tokens of hosts", "SELECT id, doc ->> '$.token' AS sealed FROM hosts", 7},
	{"the mail server's password", "SELECT id, doc ->> '$.sealed' AS sealed FROM settings WHERE name = 'mail'", sealedSecretsFormat},
	{"the webhooks", "SELECT id, doc ->> '$.sealed' AS sealed FROM webhooks", sealedSecretsFormat},
}

// acceptedKeySetting is a value that [GiveUpSecrets] has sealed, so that the key belongs to the store.
const acceptedKeySetting = "accepted-key"

// lockedOut names the sealed parts of a database if the key does not belong to it. The zero Vault is a missing key.
func (v Vault) lockedOut(tx *Tx) (names []string, err error) {
	format, _, err := Value[int](tx, "PRAGMA user_version")
	if err != nil || format == 0 {
		return nil, err
	}
	var accepted string
	if err := tx.Setting(acceptedKeySetting, &accepted); err != nil || v.opens(accepted) {
		return nil, err
	}
	for _, thing := range sealedThings {
		if format < thing.since {
			continue
		}
		found, opened, err := v.tryValues(tx, thing.query)
		if err != nil || opened {
			return nil, err
		}
		if found {
			names = append(names, thing.what)
		}
	}
	return names, nil
}

// errOpened ends the walk through sealed values.
var errOpened = errors.New("the key opens a value")

// tryValues reports whether a query finds sealed values, and whether the key opens one. It begins with the newest.
func (v Vault) tryValues(tx *Tx, query string) (found, opened bool, err error) {
	query = "SELECT sealed FROM (" + query + ") WHERE sealed != '' ORDER BY id DESC"
	err = tx.Each(query, nil, func(scan func(...any) error) error {
		var text string
		found = true
		if err := scan(&text); err != nil || !v.opens(text) {
			return err
		}
		return errOpened
	})
	if errors.Is(err, errOpened) {
		return true, true, nil
	}
	return found, false, err
}

// checkKey refuses the key of a directory if it does not belong to a database.
func (v Vault) checkKey(tx *Tx, dir string) error {
	names, err := v.lockedOut(tx)
	if err != nil || names == nil {
		return err
	}
	state := "is the wrong key"
	if v == (Vault{}) {
		state = "is missing"
	}
	return fmt.Errorf("%s %s; put back the %s that opens %s. If it is lost, %s",
		filepath.Join(dir, vaultFile), state, vaultFile, words.Joined(names, "and"), giveUpAdvice(dir))
}

func giveUpAdvice(dir string) string {
	return fmt.Sprintf(`run "muster-vendor give-up-secrets --data %s"`, dir)
}

// CheckKey returns the error with which a server would refuse a directory because of its key.
func CheckKey(ctx context.Context, dir string) error {
	vault, err := readVault(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p, err := newPool(filepath.Join(dir, File), "ro", 1)
	if err != nil {
		return err
	}
	err = p.run(ctx, "BEGIN", func(tx *Tx) error { return vault.checkKey(tx, dir) })
	return errors.Join(err, p.close())
}

// openVault returns the key of a directory. It makes one if the database has nothing sealed.
func openVault(dir string) (Vault, error) {
	if err := CheckKey(context.Background(), dir); err != nil {
		return Vault{}, err
	}
	return readOrMakeVault(dir)
}

func readOrMakeVault(dir string) (Vault, error) {
	vault, err := readVault(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return makeVault(dir)
	}
	return vault, err
}

// checkNotLost refuses to begin a new database in place of a lost one: the server would get a new signing key. A new
// directory gets its key after its database, so a key alone shows the loss.
func checkNotLost(dir string) error {
	database, key := filepath.Join(dir, File), filepath.Join(dir, vaultFile)
	if _, err := os.Stat(key); err != nil {
		return nil
	}
	info, err := os.Stat(database)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return fmt.Errorf("%s is missing or empty, although a server has used this directory; restore a backup. "+
			"For a new server with a new signing key, move %s away", database, key)
	}
	return err
}

// GiveUpSecrets lets a stopped server start without the key that sealed its secrets, and returns their names. It keeps
// a key that is there, or else makes one. It removes no sealed value, so the former key would still open them.
func GiveUpSecrets(ctx context.Context, dir string) (names []string, err error) {
	path := filepath.Join(dir, File)
	if _, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("%s is no data directory of an activation server: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	p, err := newPool(path, "rw", 1)
	if err != nil {
		return nil, err
	}
	err = p.run(ctx, "BEGIN IMMEDIATE", func(tx *Tx) (err error) {
		names, err = acceptKey(tx, dir)
		return err
	})
	return names, errors.Join(err, p.close(), owner.HandInside(dir))
}

func acceptKey(tx *Tx, dir string) (lost []string, err error) {
	vault, err := readVault(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if lost, err = vault.lockedOut(tx); err != nil {
		return nil, err
	}
	if lost == nil {
		return nil, fmt.Errorf("nothing was given up, since %s lacks no key; start the server", dir)
	}
	if vault, err = readOrMakeVault(dir); err != nil {
		return nil, err
	}
	return lost, tx.Set(acceptedKeySetting, vault.Seal([]byte(acceptedKeySetting)))
}
