package accounts

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"muster/internal/web"
)

// LoginLink lets somebody in without a password, once. An admin could set a new password instead, but that
// ends the account's sessions. A link also works while new browsers are delayed because of guesses.
type LoginLink struct {
	Account string    `json:"account"` // the name of the account that it logs in to
	Path    string    `json:"path"`    // the link, to be appended to the portal's address
	Expires time.Time `json:"expires"` // when the link stops working
}

// LinkMinutes is how long a link can be used.
const LinkMinutes = 10

// NewLink makes a login link for the account {name}.
func (c *Control) NewLink(r *http.Request) (LoginLink, error) {
	name, who := r.PathValue("name"), CallerOf(r.Context()).Who()
	return within(r.Context(), c.store.Write, func(tx Tx) (LoginLink, error) {
		account, err := tx.Accounts.Find([]byte(name))
		if account == nil {
			return LoginLink{}, cmp.Or(err, c.noAccountForLink(tx, name))
		}
		made, err := c.AddSession(tx, account, LinkMinutes*time.Minute, true)
		if err != nil {
			return LoginLink{}, err
		}
		link := LoginLink{name, "login/link?link=" + made.Secret, made.Session.Expires}
		return link, tx.Record(Entry{Who: who, What: "account.login-link", Target: name})
	})
}

func (c *Control) noAccountForLink(tx Tx, name string) error {
	if all, err := tx.Accounts.All(); err == nil && len(all) == 0 {
		return web.NotFound("there is no account yet: %q on the server's machine makes one, "+
			"and so does the first visit to the portal", c.policy.ResetCommand)
	}
	return web.NotFound("no account %q: see the list of accounts", name)
}

// followLink uses up a login link, and begins a session.
func (c *Control) followLink(ctx context.Context, secret string) (NewSession, error) {
	return within(ctx, c.store.Write, func(tx Tx) (NewSession, error) {
		link, err := tx.Sessions.Find(HashOf(secret))
		if link == nil || !link.Link || link.Expires <= c.Unix() {
			return NewSession{}, cmp.Or(err, c.wrongLink())
		}
		account, err := tx.Accounts.Find([]byte(link.Account))
		if account == nil {
			return NewSession{}, cmp.Or(err, c.wrongLink())
		}
		if err := tx.Sessions.Remove(link.ID); err != nil {
			return NewSession{}, err
		}
		life := SessionLife
		if account.Subject != "" {
			life = SignedOnLife
		}
		return c.AddSession(tx, account, life, false)
	})
}

func (c *Control) wrongLink() error {
	return web.Refuse(http.StatusForbidden, "wrong-link", `this login link was used already, or is older than `+
		`%d minutes; "%s login-link" on the server's machine makes a new one`, LinkMinutes, c.policy.Program)
}
