package accounts

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"muster/internal/web"
)

const (
	passkeysMax      = 20 // of an account
	challengeSeconds = 300
	challengesMax    = 1000
)

// Passkey is a passkey of an account.
type Passkey struct {
	Name    string    `json:"name"`    // what its owner calls the passkey
	Created time.Time `json:"created"` // when it was added
}

// PasskeyRequest is what a browser gives to navigator.credentials (WebAuthn, section 5.1).
type PasskeyRequest struct {
	PublicKey json.RawMessage `json:"publicKey"` // the options for navigator.credentials, as WebAuthn defines them
}

// PasskeyAnswer is what the browser gets back from there.
type PasskeyAnswer struct {
	Name       string          `json:"name,omitempty"` // what the owner calls a new passkey
	Credential json.RawMessage `json:"credential"`     // the result of navigator.credentials, as JSON
}

// passkeyUser makes an account a [webauthn.User].
type passkeyUser struct{ *StoredAccount }

func (u passkeyUser) WebAuthnID() []byte          { return u.Handle }
func (u passkeyUser) WebAuthnName() string        { return u.Name }
func (u passkeyUser) WebAuthnDisplayName() string { return u.Name }
func (u passkeyUser) WebAuthnCredentials() (list []webauthn.Credential) {
	for _, p := range u.Passkeys {
		list = append(list, p.Credential)
	}
	return list
}

// BeginPasskey asks the browser to make a passkey for the caller's account.
func (c *Control) BeginPasskey(r *http.Request) (PasskeyRequest, error) {
	account, err := c.ownWithHandle(r.Context())
	if err != nil {
		return PasskeyRequest{}, err
	}
	if len(account.Passkeys) >= passkeysMax {
		return PasskeyRequest{}, web.Refuse(http.StatusConflict, "too-many-passkeys",
			"%q has %d passkeys, which is the limit; remove one that is not needed", account.Name, passkeysMax)
	}
	party, err := c.party(r)
	if err != nil {
		return PasskeyRequest{}, err
	}
	selection := webauthn.WithAuthenticatorSelection(protocol.AuthenticatorSelection{
		ResidentKey: protocol.ResidentKeyRequirementRequired, UserVerification: protocol.VerificationRequired,
	})
	options, asked, err := party.BeginRegistration(passkeyUser{account}, selection)
	if err != nil {
		return PasskeyRequest{}, err
	}
	return c.challenges.add(options.Response, asked, c.Unix())
}

// ownWithHandle returns the caller's account, which gets its handle with the first passkey.
func (c *Control) ownWithHandle(ctx context.Context) (*StoredAccount, error) {
	return within(ctx, c.store.Write, func(tx Tx) (*StoredAccount, error) {
		account, err := c.own(ctx, tx)
		if err == nil {
			err = account.checkLocal()
		}
		if err != nil || account.Handle != nil {
			return account, err
		}
		account.Handle = []byte(NewSecret(""))
		return account, tx.Accounts.Put(account)
	})
}

// AddPasskey stores the passkey that the browser made after BeginPasskey.
func (c *Control) AddPasskey(r *http.Request, in PasskeyAnswer) error {
	account, err := c.readOwn(r.Context())
	if err != nil {
		return err
	}
	party, err := c.party(r)
	if err != nil {
		return err
	}
	parsed, err := protocol.ParseCredentialCreationResponseBytes(in.Credential)
	if err != nil {
		return wrongPasskey(err)
	}
	asked, err := c.challenges.take(parsed.Response.CollectedClientData.Challenge, c.Unix())
	if err != nil {
		return err
	}
	credential, err := party.CreateCredential(passkeyUser{account}, asked, parsed)
	if err != nil {
		return wrongPasskey(err)
	}
	if in.Name == "" || len(in.Name) > 100 {
		in.Name = "Passkey"
	}
	return c.changeOwn(r.Context(), func(account *StoredAccount) error {
		made := StoredPasskey{Name: in.Name, Created: c.Unix(), Credential: *credential}
		account.Passkeys = append(account.Passkeys, made)
		return account.checkLocal()
	})
}

// RemovePasskey removes the caller's passkey {number}, which counts from 0.
func (c *Control) RemovePasskey(r *http.Request) error {
	number := r.PathValue("number")
	i, err := strconv.Atoi(number)
	if err != nil {
		return web.NotFound("no passkey %q: passkeys are numbered from 0, in the order of your account", number)
	}
	return c.changeOwn(r.Context(), func(account *StoredAccount) error {
		if err := account.checkLocal(); err != nil {
			return err
		}
		if i < 0 || i >= len(account.Passkeys) {
			return web.NotFound("you have no passkey number %d", i)
		}
		account.Passkeys = slices.Delete(account.Passkeys, i, i+1)
		return nil
	})
}

// BeginPasskeyLogin asks the browser for a passkey. The passkey names its account.
func (c *Control) BeginPasskeyLogin(r *http.Request) (PasskeyRequest, error) {
	party, err := c.party(r)
	if err != nil {
		return PasskeyRequest{}, err
	}
	options, asked, err := party.BeginDiscoverableLogin(webauthn.WithUserVerification(protocol.VerificationRequired))
	if err != nil {
		return PasskeyRequest{}, err
	}
	return c.challenges.add(options.Response, asked, c.Unix())
}

// PasskeyLogin begins a session for the passkey that the browser used after BeginPasskeyLogin.
func (c *Control) PasskeyLogin(r *http.Request, in PasskeyAnswer) (NewSession, error) {
	account, used, err := c.checkPasskey(r, in)
	if err != nil {
		return NewSession{}, err
	}
	isUsed := func(p StoredPasskey) bool { return slices.Equal(p.Credential.ID, used.ID) }
	return c.beginSession(r.Context(), account, func(tx Tx, current *StoredAccount) error {
		i := slices.IndexFunc(current.Passkeys, isUsed)
		if i < 0 {
			return wrongPasskey("it was removed at this moment")
		}
		current.Passkeys[i].Credential = *used // it counts its uses
		return tx.Accounts.Put(current)
	})
}

// checkPasskey returns the account and the passkey of an answer that is right.
func (c *Control) checkPasskey(r *http.Request, in PasskeyAnswer) (*StoredAccount, *webauthn.Credential, error) {
	party, err := c.party(r)
	if err != nil {
		return nil, nil, err
	}
	parsed, err := protocol.ParseCredentialRequestResponseBytes(in.Credential)
	if err != nil {
		return nil, nil, wrongPasskey(err)
	}
	asked, err := c.challenges.take(parsed.Response.CollectedClientData.Challenge, c.Unix())
	if err != nil {
		return nil, nil, err
	}
	all, err := within(r.Context(), c.store.Read, func(tx Tx) ([]StoredAccount, error) { return tx.Accounts.All() })
	if err != nil {
		return nil, nil, err
	}
	handle := parsed.Response.UserHandle
	i := slices.IndexFunc(all, func(a StoredAccount) bool { return len(handle) > 0 && slices.Equal(a.Handle, handle) })
	if i < 0 {
		return nil, nil, wrongPasskey("its account was removed")
	}
	user := func(_, _ []byte) (webauthn.User, error) { return passkeyUser{&all[i]}, nil }
	_, used, err := party.ValidatePasskeyLogin(user, asked, parsed)
	if err != nil {
		return nil, nil, wrongPasskey(err)
	}
	return &all[i], used, nil
}

// party is this server as the browser knows it: a passkey works for one host name.
func (c *Control) party(r *http.Request) (*webauthn.WebAuthn, error) {
	host, scheme := web.HostOf(r.Host), "http://"
	if web.IsSecure(r) {
		scheme = "https://"
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return nil, web.Refuse(http.StatusConflict, "no-passkeys-here", "browsers keep passkeys for names, "+
			"not for the address %s; open the portal by a name, such as localhost", host)
	}
	return webauthn.New(&webauthn.Config{
		RPID: host, RPDisplayName: c.policy.Program, RPOrigins: []string{scheme + r.Host},
		// Browsers may add outputs of extensions (WebAuthn, section 7.1). None is used here.
		ExtensionsUnsolicitedOutputPolicy: protocol.UnsolicitedOutputPolicyIgnore,
	})
}

func wrongPasskey(reason any) error {
	return web.Refuse(http.StatusForbidden, "wrong-passkey",
		"the passkey was not accepted: %v; try again, or log in with your password", reason)
}

// challenges are the requests that browsers have not answered yet. They are in memory, so an answer has to
// reach the process that asked.
type challenges struct {
	mutex sync.Mutex
	open  map[string]challenge
}

type challenge struct {
	webauthn.SessionData
	until int64 // unix seconds
}

// add remembers a request. Unauthenticated browsers can ask too, so the oldest request goes when there are
// too many; its browser has to try again.
func (c *challenges) add(options any, asked *webauthn.SessionData, now int64) (PasskeyRequest, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	oldest := ""
	for key, old := range c.open {
		if old.until < now {
			delete(c.open, key)
		} else if oldest == "" || old.until < c.open[oldest].until {
			oldest = key
		}
	}
	if len(c.open) >= challengesMax {
		delete(c.open, oldest)
	}
	c.open[asked.Challenge] = challenge{*asked, now + challengeSeconds}
	publicKey, err := json.Marshal(options)
	return PasskeyRequest{publicKey}, err
}

// take returns a request and forgets it: it can be answered once.
func (c *challenges) take(key string, now int64) (webauthn.SessionData, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	asked, known := c.open[key]
	delete(c.open, key)
	if !known || asked.until < now {
		return asked.SessionData, wrongPasskey("it took too long, or was sent twice")
	}
	return asked.SessionData, nil
}
