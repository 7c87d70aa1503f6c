package access

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"strings"

	"muster/internal/accounts"
	"muster/internal/web"
)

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
		if err != nil || account == nil {
			return err
		}
		if err := c.SpendLogin(account); err != nil {
			return err
		}
		session, err = c.AddSession(tx, account, accounts.SignedOnLife, false)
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
