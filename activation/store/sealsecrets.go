package store

import (
	"database/sql"
	"encoding/base64"
	"errors"
)

const sealedSecretsFormat = 14

// sealSecrets moves the secrets of the mail server and the webhooks into the field "sealed", as a JSON object.
func (u *Upgrade) sealSecrets(tx *sql.Tx, vault Vault) error {
	if u.From >= sealedSecretsFormat || u.To < sealedSecretsFormat {
		return nil
	}
	err := sealRows(tx, vault,
		"SELECT id, json_object('password', doc ->> '$.password') FROM settings "+
			"WHERE name = 'mail' AND doc ->> '$.password' != ''",
		"UPDATE settings SET doc = json_set(json_remove(doc, '$.password'), '$.sealed', ?) WHERE id = ?")
	if err != nil {
		return err
	}
	return sealRows(tx, vault,
		"SELECT id, json_object('url', doc ->> '$.url', 'secret', doc ->> '$.secret') FROM webhooks",
		"UPDATE webhooks SET doc = json_set(json_remove(doc, '$.url', '$.secret'), '$.sealed', ?) WHERE id = ?")
}

func sealRows(tx *sql.Tx, vault Vault, query, update string) error {
	rows, err := tx.Query(query)
	if err != nil {
		return err
	}
	secrets := map[int64][]byte{}
	for rows.Next() {
		var id int64
		var secret []byte
		if err := rows.Scan(&id, &secret); err != nil {
			return errors.Join(err, rows.Close())
		}
		secrets[id] = secret
	}
	if err := rows.Err(); err != nil {
		return err
	}
	for id, secret := range secrets {
		if _, err := tx.Exec(update, base64.StdEncoding.EncodeToString(vault.Seal(secret)), id); err != nil {
			return err
		}
	}
	return nil
}
