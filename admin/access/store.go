package access

import (
	"context"
	"crypto/subtle"
	"slices"
	"sync"

	"muster/admin/audit"
	"muster/admin/objects"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
)

// objectStore is the [accounts.Store] over the replicated objects. Its decider calls CheckStill.
type objectStore struct {
	edits    *objects.Store
	audit    *audit.Log
	accounts table[accounts.StoredAccount]
	sessions table[accounts.StoredSession]
	tokens   table[accounts.StoredToken]
}

func newObjectStore(edits *objects.Store, log *audit.Log) *objectStore {
	return &objectStore{
		edits: edits, audit: log,
		accounts: newTable(edits, catalog.ObjectAccount, func(a *accounts.StoredAccount) (*uint32, []byte) {
			return &a.ID, []byte(a.Name)
		}),
		sessions: newTable(edits, catalog.ObjectSession, func(s *accounts.StoredSession) (*uint32, []byte) {
			return &s.ID, s.Hash
		}),
		tokens: newTable(edits, catalog.ObjectToken, func(t *accounts.StoredToken) (*uint32, []byte) {
			return &t.ID, t.Hash
		}),
	}
}

// Read uses the remembered objects, so it does not go through the decider.
func (s *objectStore) Read(ctx context.Context, f func(accounts.Tx) error) error {
	return f(s.tx(ctx, nil))
}

func (s *objectStore) Write(ctx context.Context, f func(accounts.Tx) error) error {
	edit := func(core *engine.Core) error { return f(s.tx(ctx, core)) }
	return s.edits.Edit(ctx, edit, s.accounts.kind, s.sessions.kind, s.tokens.kind)
}

// tx is the store in an edit, or outside of one if core is nil.
func (s *objectStore) tx(ctx context.Context, core *engine.Core) accounts.Tx {
	return accounts.Tx{
		Accounts: s.accounts.in(ctx, core), Sessions: s.sessions.in(ctx, core), Tokens: s.tokens.in(ctx, core),
		Record: func(e accounts.Entry) error {
			if e.What == accounts.AccountPassword || e.What == accounts.AccountLogin {
				e.What = accounts.AccountSet // this audit has one name for all three
			}
			return s.audit.Record(core, e.Who, e.What, e.Target, e.Before, e.After)
		},
	}
}

// CheckStill refuses, in an edit, a caller whose session or token has ended since the request was authorized.
func CheckStill(core *engine.Core, who accounts.Caller) error {
	key := catalog.ObjectKey{Kind: catalog.ObjectSession, ID: who.Session.ID}
	if who.Token != 0 {
		key = catalog.ObjectKey{Kind: catalog.ObjectToken, ID: who.Token}
	}
	if key.ID == 0 || who.Session.ID > aloneID && !core.Leads() || core.Object(key) != nil {
		return nil
	}
	return who.Ended()
}

// table is an [accounts.Table] over a kind of object.
type table[T any] struct {
	kind *objects.Kind[T]
	keys func(*T) (id *uint32, key []byte)
	ctx  context.Context
	core *engine.Core // nil outside of an edit
}

func newTable[T any](edits *objects.Store, number catalog.ObjectKind, keys func(*T) (*uint32, []byte)) table[T] {
	return table[T]{kind: objects.NewKind[T](edits, number), keys: keys}
}

func (t table[T]) in(ctx context.Context, core *engine.Core) table[T] {
	t.ctx, t.core = ctx, core
	return t
}

func (t table[T]) objects() ([]objects.Object[T], error) {
	if t.core == nil {
		return t.kind.All(t.ctx)
	}
	return t.kind.View(t.core)
}

// record copies an object, which may be a remembered one, and gives the copy its ID.
func (t table[T]) record(o objects.Object[T]) *T {
	id, _ := t.keys(&o.V)
	*id = o.ID
	if account, ok := any(&o.V).(*accounts.StoredAccount); ok {
		account.Passkeys = slices.Clone(account.Passkeys) // a login changes them
	}
	return &o.V
}

func (t table[T]) All() (all []T, err error) {
	list, err := t.objects()
	for _, o := range list {
		all = append(all, *t.record(o))
	}
	return all, err
}

// Find compares all keys, each in constant time: they may be hashes of secrets.
func (t table[T]) Find(key []byte) (found *T, err error) {
	list, err := t.objects()
	for i := range list {
		if _, other := t.keys(&list[i].V); subtle.ConstantTimeCompare(key, other) == 1 {
			found = t.record(list[i])
		}
	}
	return found, err
}

func (t table[T]) Put(v *T) (err error) {
	id, _ := t.keys(v)
	if *id != 0 {
		return t.kind.Put(t.core, *id, v)
	}
	*id, err = t.kind.Add(t.core, v)
	return err
}

func (t table[T]) Remove(id uint32) error {
	t.kind.Remove(t.core, id)
	return nil
}

// aloneID is where the IDs of sessions without a leader begin. Those of stored sessions count up from 1.
const aloneID = 1 << 31

// aloneStore is the [accounts.Store] for logins on a node that sees no leader. Nothing can be stored then,
// but people have to get in, to see what is wrong and to promote or recover the node. Their sessions are in
// the memory of this node and count here alone. Accounts are those of the state that the node has.
type aloneStore struct {
	stored *objectStore

	mutex    sync.Mutex
	sessions []accounts.StoredSession // the oldest first
	added    uint32
	steps    map[string]int64 // of the last code of an app, by account
}

func (s *aloneStore) Read(ctx context.Context, f func(accounts.Tx) error) error {
	return s.Write(ctx, f)
}

func (s *aloneStore) Write(ctx context.Context, f func(accounts.Tx) error) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	tx := s.stored.tx(ctx, nil)
	tx.Accounts, tx.Sessions = aloneAccounts{tx.Accounts, s.steps}, aloneSessions{tx.Sessions, s}
	return f(tx)
}

func (s *aloneStore) endAll() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.sessions = nil
}

// aloneAccounts are the stored accounts. Of a change they keep only the step of the app, so that a code
// works once.
type aloneAccounts struct {
	accounts.Table[accounts.StoredAccount]
	steps map[string]int64
}

func (t aloneAccounts) Find(name []byte) (*accounts.StoredAccount, error) {
	account, err := t.Table.Find(name)
	if account != nil {
		account.AppStep = max(account.AppStep, t.steps[account.Name])
	}
	return account, err
}

func (t aloneAccounts) Put(account *accounts.StoredAccount) error {
	t.steps[account.Name] = account.AppStep
	return nil
}

// aloneSessions are the sessions in memory. Find finds the stored ones too.
type aloneSessions struct {
	stored accounts.Table[accounts.StoredSession]
	memory *aloneStore
}

func (t aloneSessions) All() ([]accounts.StoredSession, error) {
	return slices.Clone(t.memory.sessions), nil
}

func (t aloneSessions) Find(hash []byte) (*accounts.StoredSession, error) {
	for _, s := range t.memory.sessions {
		if subtle.ConstantTimeCompare(s.Hash, hash) == 1 {
			return &s, nil
		}
	}
	return t.stored.Find(hash)
}

func (t aloneSessions) Put(s *accounts.StoredSession) error {
	t.memory.added++
	s.ID = aloneID + t.memory.added
	t.memory.sessions = append(t.memory.sessions, *s)
	return nil
}

func (t aloneSessions) Remove(id uint32) error {
	t.memory.sessions = slices.DeleteFunc(t.memory.sessions, func(s accounts.StoredSession) bool { return s.ID == id })
	return nil
}
