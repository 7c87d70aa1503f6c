package access

import (
	"context"
	"encoding/hex"
	"strings"

	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/chain"
	"muster/internal/words"
)

// sqlStore is the [accounts.Store] over the database.
type sqlStore struct {
	db  *store.Store
	now func() int64 // unix nanoseconds
}

func (s *sqlStore) Read(ctx context.Context, f func(accounts.Tx) error) error {
	return s.db.Read(ctx, func(tx *store.Tx) error { return f(s.tx(tx)) })
}

func (s *sqlStore) Write(ctx context.Context, f func(accounts.Tx) error) error {
	return s.db.Write(ctx, func(tx *store.Tx) error {
		if err := CheckStill(tx, accounts.CallerOf(ctx)); err != nil {
			return err
		}
		return f(s.tx(tx))
	})
}

func (s *sqlStore) tx(tx *store.Tx) accounts.Tx {
	return accounts.Tx{
		Accounts: accountTable.in(tx), Sessions: sessionTable.in(tx), Tokens: tokenTable.in(tx),
		Record: func(e accounts.Entry) error {
			before, after := audited(e)
			entry := chain.Entry{Time: words.UnixTime(s.now() / 1e9), Who: e.Who, What: e.What, Target: e.Target}
			return store.Audit.Record(tx, entry, before, after)
		},
	}
}

// CheckStill refuses, in a change, a caller whose session or token has ended since the request was authorized.
func CheckStill(tx *store.Tx, who accounts.Caller) error {
	table, id := sessionTable.kind.Table, who.Session.ID
	if who.Token != 0 {
		table, id = tokenTable.kind.Table, who.Token
	}
	if id == 0 {
		return nil
	}
	_, found, err := store.Value[int](tx, "SELECT 1 FROM "+table+" WHERE id = ?", id)
	if err == nil && !found {
		return who.Ended()
	}
	return err
}

// audited returns the two sides of a change as this server's audit has them.
func audited(e accounts.Entry) (before, after any) {
	switch e.What {
	case accounts.AccountPassword:
		return nil, map[string]bool{"changed": true}
	case accounts.AccountSet:
		return shown(e.Before), struct {
			Account
			NewPassword bool `json:"newPassword,omitempty"`
		}{AccountOf(e.After.(accounts.Account)), e.NewPassword}
	}
	return shown(e.Before), shown(e.After)
}

func shown(v any) any {
	switch v := v.(type) {
	case accounts.Account:
		return AccountOf(v)
	case accounts.Token:
		return TokenOf(v)
	}
	return v
}

// account is [accounts.StoredAccount] with the names that it has in the database.
type account struct {
	ID       uint32                   `json:"-"`
	Name     string                   `json:"name"`
	Role     accounts.Role            `json:"role"`
	Password string                   `json:"password"`
	Subject  string                   `json:"-"`
	Created  int64                    `json:"created"`
	Changed  int64                    `json:"-"`
	App      string                   `json:"totp,omitempty"`
	AppStep  int64                    `json:"used,omitempty"`
	Handle   []byte                   `json:"handle"`
	Zone     string                   `json:"-"`
	Passkeys []accounts.StoredPasskey `json:"passkeys,omitempty"`
}

// secret is a session or a token in the database.
type secret struct {
	Hash    hexBytes       `json:"hash"`
	Account string         `json:"account,omitempty"` // of a session; see linkMark
	Name    string         `json:"name,omitempty"`    // of a token
	Role    accounts.Scope `json:"role,omitempty"`    // of a token
	Created int64          `json:"created"`
	Expires int64          `json:"expires,omitempty"`
}

type hexBytes []byte

func (h hexBytes) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h), nil }

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}

var accountTable = table[account, accounts.StoredAccount]{
	kind: store.Kind[account]{Table: "accounts"}, byKey: "name = CAST(? AS TEXT)", order: "name",
	load: func(id uint32, a account) accounts.StoredAccount {
		a.ID = id
		return accounts.StoredAccount(a)
	},
	save: func(a *accounts.StoredAccount) (*uint32, account) { return &a.ID, account(*a) },
}

// linkMark stands before the account of a login link. No account has such a name, so a release without login links
// does not take one for a session.
const linkMark = "link:"

var sessionTable = table[secret, accounts.StoredSession]{
	kind: store.Kind[secret]{Table: "sessions"}, byKey: "hash = lower(hex(?))", order: "id",
	load: func(id uint32, s secret) accounts.StoredSession {
		account, link := strings.CutPrefix(s.Account, linkMark)
		return accounts.StoredSession{
			ID: id, Hash: s.Hash, Account: account, Created: s.Created, Expires: s.Expires, Link: link,
		}
	},
	save: func(s *accounts.StoredSession) (*uint32, secret) {
		doc := secret{Hash: s.Hash, Account: s.Account, Created: s.Created, Expires: s.Expires}
		if s.Link {
			doc.Account = linkMark + s.Account
		}
		return &s.ID, doc
	},
}

var tokenTable = table[secret, accounts.StoredToken]{
	kind: store.Kind[secret]{Table: "tokens"}, byKey: "hash = lower(hex(?))", order: "id",
	load: func(id uint32, t secret) accounts.StoredToken {
		return accounts.StoredToken{
			ID: id, Hash: t.Hash, Name: t.Name, Scope: t.Role, Created: t.Created, Expires: t.Expires,
		}
	},
	save: func(t *accounts.StoredToken) (*uint32, secret) {
		return &t.ID, secret{Hash: t.Hash, Name: t.Name, Role: t.Scope, Created: t.Created, Expires: t.Expires}
	},
}

// table is an [accounts.Table] of records T, which the database has as documents D.
type table[D, T any] struct {
	kind         store.Kind[D]
	byKey, order string // SQL
	load         func(id uint32, doc D) T
	save         func(*T) (id *uint32, doc D)
	tx           *store.Tx
}

func (t table[D, T]) in(tx *store.Tx) table[D, T] {
	t.tx = tx
	return t
}

func (t table[D, T]) All() ([]T, error) {
	rows, err := t.kind.All(t.tx, "true ORDER BY "+t.order)
	return each(rows, func(row store.Row[D]) T { return t.load(uint32(row.ID), row.V) }), err
}

func (t table[D, T]) Find(key []byte) (*T, error) {
	row, found, err := t.kind.One(t.tx, t.byKey, key)
	if !found {
		return nil, err
	}
	return new(t.load(uint32(row.ID), row.V)), nil
}

func (t table[D, T]) Put(v *T) error {
	id, doc := t.save(v)
	if *id != 0 {
		return t.kind.Put(t.tx, &store.Row[D]{ID: int64(*id), V: doc})
	}
	added, err := t.kind.Add(t.tx, &doc)
	*id = uint32(added)
	return err
}

func (t table[D, T]) Remove(id uint32) error { return t.kind.Remove(t.tx, "id = ?", id) }
