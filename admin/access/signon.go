package access

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"strings"
	"time"

	"muster/internal/accounts"
	"muster/internal/web"
)

// This file has the two ways in without a password or a passkey: single sign-on and login links.

// signedOnLife is how long a session of the single sign-on lasts. Then the person logs in at the provider
// again, which notices a change of the groups.
const signedOnLife = time.Hour

// signOnName is the name in the audit for changes that a provider's groups decided.
const signOnName = "sign-on"

// SignedOn is somebody for whom a provider vouches [PKG-5].
type SignedOn struct {
	Subject   string // the provider never gives it to another person
	Name      string
	Role      accounts.Role // "": this person may not log in
	Ungrouped string        // why the provider named no groups, "" if it did
}

var notInNames = regexp.MustCompile(`[^a-z0-9._-]+`)

// SignOn begins a session for somebody for whom a provider vouches. The first time makes the account, and
// each time sets its role. It has no password, and never is an account that was made here.
func (c *Control) SignOn(ctx context.Context, who SignedOn) (session accounts.NewSession, err error) {
	name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(who.Name), "-"), "-._")
	if c.CheckName(name) != nil {
		return session, web.Refuse(http.StatusForbidden, "no-name",
			"the provider calls this person %q, which is no name for an account", who.Name)
	}
	err = c.store.Write(ctx, func(tx accounts.Tx) error {
		account, err := c.updateSignedOn(tx, name, who)
		if err == nil && account != nil {
			session, err = c.AddSession(tx, account, signedOnLife, false)
		}
		return err
	})
	if err == nil && who.Role == "" {
		err = web.Refuse(http.StatusForbidden, "not-in-groups", "%q is in none of the groups that may log in here; %s",
			name, cmp.Or(who.Ungrouped, "ask an admin of this server"))
	}
	return session, err
}

// updateSignedOn makes, changes or removes the person's account. It returns nil if the person may not log in.
func (c *Control) updateSignedOn(tx accounts.Tx, name string, who SignedOn) (*accounts.StoredAccount, error) {
	account, err := tx.Accounts.Find([]byte(name))
	switch {
	case err != nil || account == nil && who.Role == "":
		return nil, err
	case account == nil:
		if account, err = c.NewAccount(tx, name); err != nil {
			return nil, err
		}
	case account.Subject != who.Subject:
		return nil, web.Refuse(http.StatusConflict, "name-taken",
			"another account here is called %q: log in with its password, or have an admin remove it", name)
	case who.Role == "":
		return nil, accounts.DeleteAccount(tx, account, signOnName)
	case who.Role == account.Role:
		return account, nil
	}
	account.Subject, account.Role = who.Subject, who.Role
	return account, accounts.SaveAccount(tx, account, accounts.Entry{Who: signOnName, What: accounts.AccountSet})
}

// LoginLink lets somebody in without a password, once. An admin could set a new password instead, but that
// ends the account's sessions. A link also works while new browsers are delayed because of guesses.
type LoginLink struct {
	Account string    `json:"account"`
	Path    string    `json:"path"` // of the portal's address
	Expires time.Time `json:"expires"`
}

// LinkMinutes is how long a link can be used.
const LinkMinutes = 10

// NewLink makes a login link for the account {name}.
func (c *Control) NewLink(r *http.Request) (link LoginLink, err error) {
	name, who := r.PathValue("name"), accounts.CallerOf(r.Context()).Who()
	err = c.store.Write(r.Context(), func(tx accounts.Tx) error {
		account, err := tx.Accounts.Find([]byte(name))
		if account == nil {
			return cmp.Or(err, noAccount(tx, name))
		}
		made, err := c.AddSession(tx, account, LinkMinutes*time.Minute, true)
		if err != nil {
			return err
		}
		link = LoginLink{name, "login/link?link=" + made.Secret, made.Session.Expires}
		return tx.Record(accounts.Entry{Who: who, What: "account.login-link", Target: name})
	})
	return link, err
}

func noAccount(tx accounts.Tx, name string) error {
	if all, err := tx.Accounts.All(); err == nil && len(all) == 0 {
		return web.Refuse(http.StatusNotFound, "not-found", `there is no account yet: "muster reset-admin" `+
			`on the server's machine makes one, and so does the first visit to the portal`)
	}
	return web.Refuse(http.StatusNotFound, "not-found", "no account %q: see the list of accounts", name)
}

// followLink uses up a login link, and begins a session.
func (c *Control) followLink(ctx context.Context, secret string) (session accounts.NewSession, err error) {
	err = c.store.Write(ctx, func(tx accounts.Tx) error {
		link, err := tx.Sessions.Find(accounts.HashOf(secret))
		if link == nil || !link.Link || link.Expires <= c.Unix() {
			return cmp.Or(err, wrongLink())
		}
		account, err := tx.Accounts.Find([]byte(link.Account))
		if account == nil {
			return cmp.Or(err, wrongLink())
		}
		if err := tx.Sessions.Remove(link.ID); err != nil {
			return err
		}
		life := accounts.SessionLife
		if account.Subject != "" {
			life = signedOnLife
		}
		session, err = c.AddSession(tx, account, life, false)
		return err
	})
	return session, err
}

func wrongLink() error {
	return web.Refuse(http.StatusForbidden, "wrong-link", `this login link was used already, or is older than `+
		`%d minutes; "muster login-link" on the server's machine makes a new one`, LinkMinutes)
}
