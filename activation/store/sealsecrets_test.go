package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/internal/testing/traces"
)

// The secrets of every earlier format are sealed, and leave the database's files. [OPS-7]
func TestUpgradeSealsSecrets(t *testing.T) {
	for _, format := range []int{2, 4, 5, 9, 12, 13} {
		dir := inFormat(t, format,
			`INSERT INTO settings (name, doc) VALUES ('mail', '{"host": "mail", "user": "u", "password": "zenobia"}')`,
			`INSERT INTO webhooks (doc) VALUES ('{"name": "shop", "url": "https://shop/quentin", "secret": "xerxes"}')`)
		if err := CheckKey(t.Context(), dir); err != nil {
			t.Errorf("format %d needs the key: %v", format, err)
		}
		s := open(t, dir)
		var opened []string
		err := s.Read(t.Context(), func(tx *Tx) error {
			var mail struct{ Sealed []byte }
			hook, _, _ := Kind[struct{ Sealed []byte }]{Table: "webhooks"}.One(tx, "name = 'shop'")
			err := tx.Setting("mail", &mail)
			for _, sealed := range [][]byte{mail.Sealed, hook.V.Sealed} {
				text, _ := tx.Vault.Open(sealed)
				opened = append(opened, string(text))
			}
			return err
		})
		if want := []string{`{"password":"zenobia"}`, `{"url":"https://shop/quentin","secret":"xerxes"}`}; err != nil || !slices.Equal(opened, want) {
			t.Errorf("format %d: sealed are %q, want %q: %v", format, opened, want, err)
		}
		if err := errors.Join(s.Purge(), os.Remove(s.Upgraded.Backup)); err != nil {
			t.Fatal(err)
		}
		if found := traces.InDir(t, dir, "zenobia", "quentin", "xerxes"); found != nil {
			t.Errorf("format %d: the files have %q", format, found)
		}
		if err := errors.Join(s.Close(), os.Remove(filepath.Join(dir, vaultFile))); err != nil {
			t.Fatal(err)
		}
		if err := CheckKey(t.Context(), dir); !strings.Contains(fmt.Sprint(err), "password and the webhooks") {
			t.Errorf("format %d, without the key: %v", format, err)
		}
	}
}
