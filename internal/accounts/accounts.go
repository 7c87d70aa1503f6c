package accounts

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"muster/internal/web"
	"muster/internal/words"
)

// AccountsMax bounds the list that a login looks through.
const AccountsMax = 200

// Account is somebody who may log in to the portal.
type Account struct {
	Name            string    `json:"name"`                     // the name to log in with
	Role            Role      `json:"role"`                     // what the account may do: viewer or admin
	Created         time.Time `json:"created"`                  // when the account was created
	PasswordChanged time.Time `json:"passwordChanged,omitzero"` // when its password was last set
	App             bool      `json:"app"`                      // the login also needs the code of an authenticator app
	// It logs in by single sign-on, which also decides its role.
	SignsOn bool `json:"signsOn,omitempty"`
	// The IANA time zone in which this person sees times; missing: the server's.
	Zone     string    `json:"zone,omitempty"`
	Passkeys []Passkey `json:"passkeys,omitempty"` // the passkeys that can log in to the account
}

// AccountList is the answer to GET accounts.
type AccountList struct {
	Accounts []Account `json:"accounts"` // the people who may log in
}

// AccountChange makes or changes an account. Empty fields change nothing.
type AccountChange struct {
	// What the account may do. An activation server has auditor (the default of a new account), support, issuer and
	// owner.
	Role Role `json:"role,omitempty"`
	// The new password; required for a new account. It removes the app and all passkeys, which may be a thief's.
	Password string `json:"password,omitempty"`
}

// View is the account as the API and the audit show it.
func (a *StoredAccount) View() Account {
	view := Account{
		Name: a.Name, Role: a.Role, Created: words.UnixTime(a.Created), PasswordChanged: words.UnixTime(a.Changed),
		App: a.App != "", SignsOn: a.Subject != "", Zone: a.Zone, Passkeys: []Passkey{},
	}
	for _, p := range a.Passkeys {
		view.Passkeys = append(view.Passkeys, Passkey{Name: p.Name, Created: words.UnixTime(p.Created)})
	}
	return view
}

// Accounts lists all accounts.
func (c *Control) Accounts(r *http.Request) (AccountList, error) {
	return within(r.Context(), c.store.Read, func(tx Tx) (AccountList, error) {
		all, err := tx.Accounts.All()
		list := AccountList{Accounts: []Account{}}
		for _, a := range all {
			list.Accounts = append(list.Accounts, a.View())
		}
		return list, err
	})
}

var accountName = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,62}$`)

// NameLike makes an account's name of a person's: "Zoë Miller" becomes "zoe.miller". It is "" if that fails.
func NameLike(person string) string {
	withoutAccents := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFD.String(cases.Fold().String(person)))
	if name := strings.Join(strings.Fields(withoutAccents), "."); accountName.MatchString(name) {
		return name
	}
	return ""
}

// CheckName refuses a name that a new account may not have.
func (c *Control) CheckName(name string) error {
	if !accountName.MatchString(name) {
		proposal := ""
		if like := NameLike(name); like != "" {
			proposal = fmt.Sprintf("; take %q", like)
		}
		return web.Invalid("name", "account name %q: expected 1 to 63 of a to z, 0 to 9, point, hyphen and underline%s",
			name, proposal)
	}
	if name == Local || name == Anonymous || slices.Contains(c.policy.Reserved, name) {
		return web.Invalid("name", "account name %q: in the audit log that is the server itself; take another", name)
	}
	return nil
}

// SetAccount makes or changes the account {name}, and ends its sessions.
func (c *Control) SetAccount(r *http.Request, in AccountChange) (after Account, made bool, err error) {
	if in.Role != "" {
		err = oneOf("role", in.Role, c.policy.Roles)
	}
	hash := ""
	if err == nil && in.Password != "" {
		hash, err = c.hashing.newHash(r.Context(), in.Password, "password")
	}
	if err != nil {
		return after, false, err
	}
	entry := Entry{Who: CallerOf(r.Context()).Who(), What: AccountSet, NewPassword: hash != ""}
	err = c.store.Write(r.Context(), func(tx Tx) error {
		account, err := c.changed(tx, r.PathValue("name"), in, hash)
		if err != nil {
			return err
		}
		after, made = account.View(), account.ID == 0
		return SaveAccount(tx, account, entry)
	})
	return after, made, err
}

// changed checks a change and returns the account after it, for the caller to save. hash is that of the
// new password, "" for none. An administrator uses up the setup code.
func (c *Control) changed(tx Tx, name string, in AccountChange, hash string) (*StoredAccount, error) {
	account, err := tx.Accounts.Find([]byte(name))
	if err == nil && account == nil {
		account, err = c.NewAccount(tx, name)
	}
	switch {
	case err != nil:
		return nil, err
	case account.Subject != "":
		return nil, web.Refuse(http.StatusConflict, "signs-on",
			"%q logs in by single sign-on: password and role are set there", name)
	case account.ID == 0 && hash == "":
		return nil, web.Invalid("password", "account %q is new; give it a password", name)
	}
	account.Role = cmp.Or(in.Role, account.Role)
	if hash != "" {
		account.Password, account.Changed = hash, c.Unix()
		account.App, account.Passkeys = "", nil
	}
	if account.Role == c.policy.adminRole() {
		return account, c.SpendSetupCode()
	}
	if account.ID == 0 && c.policy.AnyOrder {
		return account, nil
	}
	return account, c.checkOtherAdmin(tx, name)
}

// NewAccount checks that one more account with this name may be made, and returns it unsaved.
func (c *Control) NewAccount(tx Tx, name string) (*StoredAccount, error) {
	if err := c.CheckName(name); err != nil {
		return nil, err
	}
	all, err := tx.Accounts.All()
	if err == nil && len(all) >= AccountsMax && !c.policy.Unlimited {
		err = web.Refuse(http.StatusConflict, "too-many-accounts",
			"there may be %d accounts at most; remove one that is not needed", AccountsMax)
	}
	return &StoredAccount{Name: name, Role: c.policy.Roles[0], Created: c.Unix()}, err
}

// checkOtherAdmin refuses unless an account with another name is an administrator. One of the single
// sign-on does not count: it cannot log in while the provider is away.
func (c *Control) checkOtherAdmin(tx Tx, name string) error {
	role := c.policy.adminRole()
	isOther := func(a StoredAccount) bool { return a.Role == role && a.Subject == "" && a.Name != name }
	all, err := tx.Accounts.All()
	if err != nil || slices.ContainsFunc(all, isOther) {
		return err
	}
	return web.Refuse(http.StatusConflict, "last-"+string(role),
		"there would be no %s without %q; make another account an %s first", role, name, role)
}

// SaveAccount stores an account, ends its sessions, and completes and records the entry.
func SaveAccount(tx Tx, account *StoredAccount, entry Entry) error {
	if err := endSessions(tx, account.Name); err != nil {
		return err
	}
	return putAccount(tx, account, entry)
}

// putAccount is SaveAccount for a change that leaves the sessions alone.
func putAccount(tx Tx, account *StoredAccount, entry Entry) error {
	before, err := tx.Accounts.Find([]byte(account.Name))
	if err != nil {
		return err
	}
	if entry.Target, entry.After = account.Name, account.View(); before != nil {
		entry.Before = before.View()
	}
	if err := tx.Accounts.Put(account); err != nil {
		return err
	}
	return tx.Record(entry)
}

// RemoveAccount removes the account {name} and ends its sessions.
func (c *Control) RemoveAccount(r *http.Request) error {
	name := r.PathValue("name")
	return c.store.Write(r.Context(), func(tx Tx) error {
		account, err := tx.Accounts.Find([]byte(name))
		if err != nil {
			return err
		}
		if account == nil {
			return web.NotFound("no account %q; see the list of accounts", name)
		}
		if err := c.checkOtherAdmin(tx, name); err != nil {
			return err
		}
		return DeleteAccount(tx, account, CallerOf(r.Context()).Who())
	})
}

// DeleteAccount deletes an account and its sessions without any check, and records who did it.
func DeleteAccount(tx Tx, account *StoredAccount, who string) error {
	if err := endSessions(tx, account.Name); err != nil {
		return err
	}
	if err := tx.Accounts.Remove(account.ID); err != nil {
		return err
	}
	return tx.Record(Entry{Who: who, What: "account.remove", Target: account.Name, Before: account.View()})
}

// OwnAccount shows the caller's account.
func (c *Control) OwnAccount(r *http.Request) (Account, error) {
	account, err := c.readOwn(r.Context())
	if err != nil {
		return Account{}, err
	}
	return account.View(), nil
}

// SetZone sets the time zone in which the caller sees times; "" is that of the server. The audit leaves that out.
func (c *Control) SetZone(r *http.Request, zone string) error {
	return c.store.Write(r.Context(), func(tx Tx) error {
		account, err := c.own(r.Context(), tx)
		if err != nil {
			return err
		}
		account.Zone = zone
		return tx.Accounts.Put(account)
	})
}

// changeOwn changes the caller's account. Its sessions go on.
func (c *Control) changeOwn(ctx context.Context, change func(*StoredAccount) error) error {
	return c.store.Write(ctx, func(tx Tx) error {
		account, err := c.own(ctx, tx)
		if err != nil {
			return err
		}
		if err := change(account); err != nil {
			return err
		}
		if err := c.spend(c.ownChanges, account); err != nil {
			return err
		}
		return putAccount(tx, account, Entry{Who: account.Name, What: AccountLogin})
	})
}

func (c *Control) readOwn(ctx context.Context) (*StoredAccount, error) {
	return within(ctx, c.store.Read, func(tx Tx) (*StoredAccount, error) { return c.own(ctx, tx) })
}

// own finds the caller's account.
func (c *Control) own(ctx context.Context, tx Tx) (*StoredAccount, error) {
	session, err := c.ownSession(ctx)
	if err != nil {
		return nil, err
	}
	account, err := tx.Accounts.Find([]byte(session.Account))
	if err == nil && account == nil {
		err = sessionOver()
	}
	return account, err
}
