package accounts

import (
	"context"

	"github.com/go-webauthn/webauthn/webauthn"
)

// Store is where a server keeps accounts, sessions and tokens.
type Store interface {
	// Read runs f, which changes nothing.
	Read(ctx context.Context, f func(Tx) error) error
	// Write runs f alone, and makes its changes durable together. It refuses a caller whose session or
	// token has ended since the request was authorized. A store need not roll back: f makes all its
	// checks before its first change.
	Write(ctx context.Context, f func(Tx) error) error
}

// Tx is the content of a store during a Read or a Write.
type Tx struct {
	Accounts Table[StoredAccount] // by name
	Sessions Table[StoredSession] // by hash; All has the oldest first
	Tokens   Table[StoredToken]   // by hash
	Record   func(Entry) error    // writes into the audit
}

// Table holds the records of one kind.
type Table[T any] interface {
	All() ([]T, error)
	// Find returns the record with a key, nil if there is none.
	Find(key []byte) (*T, error)
	// Put stores a record. One with ID 0 is new, and gets an ID that no other ever had.
	Put(*T) error
	Remove(id uint32) error
}

// Entry is a change, for the audit.
type Entry struct {
	Who, What, Target string
	Before, After     any  // as the API shows them, such as an Account or a Token; nil for none
	NewPassword       bool // an administrator has set a password
}

// Values of Entry.What for a changed account.
const (
	AccountSet      = "account.set"      // by an administrator
	AccountPassword = "account.password" // a new password, by its owner
	AccountLogin    = "account.login"    // any other change by its owner
)

// StoredAccount is an account as it is stored. Times of records are in unix seconds.
type StoredAccount struct {
	ID       uint32          `json:"-"`
	Name     string          `json:"name"`
	Role     Role            `json:"role"`
	Password string          `json:"password"`          // hash; "" with a Subject
	Subject  string          `json:"subject,omitempty"` // of a person who logs in by single sign-on
	Created  int64           `json:"created"`
	Changed  int64           `json:"changed"`           // when the password was set
	App      string          `json:"app,omitempty"`     // secret of the authenticator app, base32
	AppStep  int64           `json:"appStep,omitempty"` // time step of its last code
	Handle   []byte          `json:"handle,omitempty"`  // random; passkeys name their account by it
	Zone     string          `json:"zone,omitempty"`    // in which this person sees times
	Passkeys []StoredPasskey `json:"passkeys,omitempty"`
}

// StoredPasskey is a passkey as its account keeps it.
type StoredPasskey struct {
	Name       string              `json:"name"`
	Created    int64               `json:"created"`
	Credential webauthn.Credential `json:"credential"`
}

// StoredSession is a session as it is stored.
type StoredSession struct {
	ID      uint32 `json:"-"`
	Account string `json:"account"`
	Hash    []byte `json:"hash"` // of the cookie, see HashOf
	Created int64  `json:"created"`
	Expires int64  `json:"expires"`
	Link    bool   `json:"link,omitempty"` // it is a login link, and no session yet
}

// StoredToken is a token as it is stored.
type StoredToken struct {
	ID      uint32 `json:"-"`
	Name    string `json:"name"`
	Scope   Scope  `json:"scope"`
	Hash    []byte `json:"hash"` // of the token, see HashOf
	Created int64  `json:"created"`
	Expires int64  `json:"expires,omitempty"` // 0 for never
}

// within runs f in a Read or a Write, and returns its result.
func within[T any](
	ctx context.Context, run func(context.Context, func(Tx) error) error, f func(Tx) (T, error),
) (result T, err error) {
	err = run(ctx, func(tx Tx) (err error) {
		result, err = f(tx)
		return err
	})
	return result, err
}
