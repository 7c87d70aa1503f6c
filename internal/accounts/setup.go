package accounts

import (
	"log/slog"
	"net/http"

	"muster/internal/web"
)

// Setup exchanges the one-time code for the first administrator [OPS-2].
type Setup struct {
	Code     string `json:"code"`     // the one-time setup code from the server's first start
	Name     string `json:"name"`     // the name of the first account
	Password string `json:"password"` // the password of the first account
}

// SetupState says whether the server is set up: then there is no code any more.
type SetupState struct {
	Done bool `json:"done"` // the setup code was used
}

// setupName is the name in the audit of the visitor who used the code.
const setupName = "setup code"

// SetupState says whether the code is used up.
func (c *Control) SetupState(*http.Request) (SetupState, error) {
	return SetupState{Done: c.SetupCode() == ""}, nil
}

// SpendSetupCode uses the code up, if there still is one.
func (c *Control) SpendSetupCode() error {
	if c.SetupCode() == "" {
		return nil
	}
	return c.SetupDone()
}

// SetUp exchanges the code for an administrator and a session.
func (c *Control) SetUp(r *http.Request, in Setup) (NewSession, error) {
	if err := c.checkSetupCode(r, in.Code); err != nil {
		return NewSession{}, err
	}
	hash, err := c.hashing.newHash(r.Context(), in.Password, "password")
	if err != nil {
		return NewSession{}, err
	}
	return within(r.Context(), c.store.Write, func(tx Tx) (NewSession, error) {
		if err := c.checkNotSetUp(); err != nil { // another request may have been faster
			return NewSession{}, err
		}
		admin, err := c.changed(tx, in.Name, AccountChange{Role: c.policy.adminRole()}, hash)
		if err == nil {
			err = SaveAccount(tx, admin, Entry{Who: setupName, What: AccountSet})
		}
		if err != nil {
			return NewSession{}, err
		}
		return c.AddSession(tx, admin, SessionLife, false)
	})
}

// SetUpToken exchanges the code for a token with the highest scope.
func (c *Control) SetUpToken(r *http.Request, code string) (Token, error) {
	if err := c.checkSetupCode(r, code); err != nil {
		return Token{}, err
	}
	return within(r.Context(), c.store.Write, func(tx Tx) (Token, error) {
		if err := c.checkNotSetUp(); err != nil { // another request may have been faster
			return Token{}, err
		}
		if err := c.SetupDone(); err != nil {
			return Token{}, err
		}
		return c.addToken(tx, &StoredToken{Name: "setup", Scope: c.policy.highestScope(), Created: c.Unix()}, setupName)
	})
}

// checkSetupCode refuses a wrong code, logs it and delays its network.
func (c *Control) checkSetupCode(r *http.Request, given string) error {
	from := web.SourceOf(r).String()
	if err := c.guesses.setup.Enter(from, c.Now()); err != nil {
		return err
	}
	if code := c.SetupCode(); code != "" && !sameSecret(code, given) {
		c.Notices.Tell(slog.LevelWarn, "setup code", 1, "wrong setup code: the right one is in the file setup-code of "+
			"the data directory; if nobody of yours tried, keep others from this port", "from", from)
		return web.RefuseField(http.StatusForbidden, "wrong-setup-code", "code",
			"that is not the setup code; it stands in the file setup-code of the server's data directory")
	}
	c.guesses.setup.Passed(from, c.Now())
	return c.checkNotSetUp()
}

func (c *Control) checkNotSetUp() error {
	if c.SetupCode() != "" {
		return nil
	}
	return web.Refuse(http.StatusConflict, "setup-done", `this server is set up already; on its machine, `+
		`"%[1]s account set" makes an account and "%[1]s token create" a token`, c.policy.Program)
}
