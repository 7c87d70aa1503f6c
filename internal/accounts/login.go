package accounts

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"muster/internal/web"
)

// Login asks for a session.
type Login struct {
	Name     string `json:"name" api:"optional"`     // the name of the account; required without link
	Password string `json:"password" api:"optional"` // the account's password; required without ticket or link
	Code     string `json:"code,omitempty"`          // the digits of the authenticator app, for an account that has one
	// Replaces the password, for 5 minutes after a login that lacked only the code.
	Ticket string `json:"ticket,omitempty"`
	Link   string `json:"link,omitempty"` // the secret of a login link, instead of all the others
}

// PasswordChange changes the caller's own password.
type PasswordChange struct {
	Old string `json:"old"` // the current password
	New string `json:"new"` // the password from now on
}

// LogIn begins a session for an account's password and the code of its app, or for a login link.
func (c *Control) LogIn(r *http.Request, in Login) (NewSession, error) {
	if in.Link != "" {
		return c.followLink(r.Context(), in.Link)
	}
	check, secret := c.checkPassword, in.Password
	if in.Ticket != "" {
		check, secret = c.checkTicket, in.Ticket
	}
	account, passed, err := check(r, strings.TrimSpace(in.Name), secret)
	switch {
	case err != nil:
		return NewSession{}, err
	case account == nil:
		return NewSession{}, web.Refuse(http.StatusForbidden, "wrong-login", "that is not the name and password "+
			"of an account; %q on the server's machine sets a new password", c.policy.ResetCommand)
	case account.App != "" && in.Code == "":
		passed()
		return NewSession{}, c.askForCode(account, in.Ticket)
	case account.App == "" && len(account.Passkeys) > 0 && c.policy.PasskeyOnly:
		passed()
		return NewSession{}, web.Refuse(http.StatusForbidden, "passkey-needed", `this account logs in with its `+
			`passkey; if that is lost, an %s resets it with "%s %s --reset"`,
			c.policy.adminRole(), c.policy.ResetCommand, account.Name)
	}
	session, err := c.beginSession(r.Context(), account, func(tx Tx, current *StoredAccount) error {
		if current.App == "" {
			return nil
		}
		if err := current.useCode(in.Code, c.Unix()); err != nil {
			return err
		}
		return tx.Accounts.Put(current)
	})
	if err == nil {
		passed()
	}
	return session, err
}

// ChangePassword changes the caller's password. All sessions of the account end, and a new one begins.
func (c *Control) ChangePassword(r *http.Request, in PasswordChange) (NewSession, error) {
	session, err := c.ownSession(r.Context())
	if err != nil {
		return NewSession{}, err
	}
	account, passed, err := c.checkPassword(r, session.Account, in.Old)
	if err != nil {
		return NewSession{}, err
	}
	if account == nil {
		return NewSession{}, web.RefuseField(http.StatusForbidden, "wrong-password", "old",
			"that is not your current password")
	}
	passed()
	hash, err := c.hashing.newHash(r.Context(), in.New, "new")
	if err != nil {
		return NewSession{}, err
	}
	return c.beginSession(r.Context(), account, func(tx Tx, current *StoredAccount) error {
		if err := c.spend(c.ownChanges, current); err != nil {
			return err
		}
		current.Password, current.Changed = hash, c.Unix()
		return SaveAccount(tx, current, Entry{Who: current.Name, What: AccountPassword})
	})
}

// beginSession begins a session for an account whose password or passkey was checked. That takes long, so
// it refuses an account that has got another password meanwhile. first runs before, in the same change.
func (c *Control) beginSession(
	ctx context.Context, checked *StoredAccount, first func(tx Tx, current *StoredAccount) error,
) (NewSession, error) {
	return within(ctx, c.store.Write, func(tx Tx) (NewSession, error) {
		current, err := tx.Accounts.Find([]byte(checked.Name))
		if err != nil {
			return NewSession{}, err
		}
		if current == nil || current.Password != checked.Password {
			return NewSession{}, web.Refuse(http.StatusForbidden, "wrong-login",
				"the account %q was changed or removed at this moment; log in with its new password", checked.Name)
		}
		if err := c.SpendLogin(current); err != nil {
			return NewSession{}, err
		}
		if err := first(tx, current); err != nil {
			return NewSession{}, err
		}
		return c.AddSession(tx, current, SessionLife, false)
	})
}

// readAccount returns the account with a name, nil if there is none.
func (c *Control) readAccount(ctx context.Context, name string) (*StoredAccount, error) {
	return within(ctx, c.store.Read, func(tx Tx) (*StoredAccount, error) { return tx.Accounts.Find([]byte(name)) })
}

// checkPassword returns the account with a name and password, nil if there is none. The attempt is charged
// before the password is compared; passed gives it back.
func (c *Control) checkPassword(
	r *http.Request, name, password string,
) (account *StoredAccount, passed func(), err error) {
	if account, err = c.readAccount(r.Context(), name); err != nil {
		return nil, nil, err
	}
	hash, hasPassword := noPassword(), account != nil && account.Subject == ""
	if hasPassword {
		hash = account.Password
	}
	if passed, err = c.charge(r, name, hash); err != nil {
		return nil, nil, err
	}
	ok, err := c.hashing.matches(r.Context(), hash, password)
	if err != nil {
		return nil, nil, err
	}
	if ok && hasPassword {
		return account, passed, nil
	}
	source := web.SourceOf(r).String()
	c.Notices.Tell(slog.LevelWarn, "login "+source, 1, `failed login: if it was one of yours, "`+c.policy.ResetCommand+
		`" sets a new password; if not, keep that network from this port`, "from", source)
	return nil, passed, nil
}

// An account that is guessed at from many networks has a budget of its own. Its delays are short, because
// they also hit the owner with a new browser.
const (
	AccountFree    = 20
	AccountWaitMax = 30 * time.Second
)

// guesses count the wrong attempts at passwords, and at the setup code.
type guesses struct {
	sources, accounts, browsers, setup web.Backoff
}

// charge charges an attempt at the password with this hash: to the browser if it once knew the password,
// otherwise to the network and the account.
func (c *Control) charge(r *http.Request, name, hash string) (passed func(), err error) {
	type budget struct {
		of   *web.Backoff
		name string
	}
	if !accountName.MatchString(name) {
		name = "" // no account has it
	}
	budgets := []budget{{&c.guesses.sources, web.SourceOf(r).String()}, {&c.guesses.accounts, name}}
	if mark, err := r.Cookie(c.policy.BrowserCookie); err == nil && isMarked(hash, mark.Value) {
		budgets = []budget{{&c.guesses.browsers, mark.Value}}
	}
	giveBack := func(list []budget) {
		for _, b := range list {
			b.of.Passed(b.name, c.Now())
		}
	}
	for i, b := range budgets {
		if err := b.of.Enter(b.name, c.Now()); err != nil {
			giveBack(budgets[:i]) // nothing was tried
			return nil, err
		}
	}
	return func() { giveBack(budgets) }, nil
}

// browserLife is how long a browser stays known.
const browserLife = 180 * 24 * time.Hour

// markBrowser makes the mark of a browser that has logged in to an account: a random number, and its MAC
// under the hash of the password. That hash is secret, and changes with the password.
func markBrowser(hash string) string {
	random := NewSecret("")
	return random + "." + browserMAC(hash, random)
}

func isMarked(hash, mark string) bool {
	random, mac, _ := strings.Cut(mark, ".")
	return hmac.Equal([]byte(mac), []byte(browserMAC(hash, random)))
}

func browserMAC(hash, random string) string {
	mac := hmac.New(sha256.New, []byte(hash))
	mac.Write([]byte("browser " + random))
	return hex.EncodeToString(mac.Sum(nil))
}

// checkLocal refuses an app or a passkey for an account of the single sign-on.
func (a *StoredAccount) checkLocal() error {
	if a.Subject == "" {
		return nil
	}
	return web.Refuse(http.StatusConflict, "no-password",
		"%q has no password here, and so no app and no passkeys; where it signs on, it can have both", a.Name)
}
