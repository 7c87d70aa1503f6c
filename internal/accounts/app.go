package accounts

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"

	"muster/internal/fips"
	"muster/internal/web"
)

// App is what an authenticator app is set up with. It counts once it is confirmed.
type App struct {
	Secret string `json:"secret"` // the secret in base32, to type into the app
	URL    string `json:"url"`    // an otpauth: address, to show as a QR code
}

// AppConfirmation shows that an authenticator app works.
type AppConfirmation struct {
	Secret string `json:"secret"` // the secret that the app was set up with
	Code   string `json:"code"`   // the digits that the app shows now
}

// NewApp makes a secret for the caller's authenticator app.
func (c *Control) NewApp(r *http.Request) (App, error) {
	session, err := c.ownSession(r.Context())
	if err != nil {
		return App{}, err
	}
	if err := checkAppsAllowed(); err != nil {
		return App{}, err
	}
	key, err := totp.Generate(totp.GenerateOpts{Issuer: c.policy.Program, AccountName: session.Account, SecretSize: 20})
	if err != nil {
		return App{}, err
	}
	return App{Secret: key.Secret(), URL: key.URL()}, nil
}

// ConfirmApp makes the app's code part of every login with the caller's password [PKG-5].
func (c *Control) ConfirmApp(r *http.Request, in AppConfirmation) error {
	return c.changeOwn(r.Context(), func(account *StoredAccount) error {
		if err := account.checkLocal(); err != nil {
			return err
		}
		account.App, account.AppStep = in.Secret, 0
		return account.useCode(in.Code, c.Unix())
	})
}

// RemoveApp removes the caller's app.
func (c *Control) RemoveApp(r *http.Request) error {
	return c.changeOwn(r.Context(), func(account *StoredAccount) error {
		account.App = ""
		return account.checkLocal()
	})
}

func checkAppsAllowed() error {
	if err := fips.Check("an authenticator app", "SHA-1 on the server"); err != nil {
		return web.RefuseField(http.StatusForbidden, "wrong-code", "code", "%v", err)
	}
	return nil
}

// useCode checks a code of the account's app, and notes its time step: a code works once.
func (a *StoredAccount) useCode(code string, now int64) error {
	if err := checkAppsAllowed(); err != nil {
		return err
	}
	const period = 30 // seconds, as in all apps
	for _, offset := range []int64{0, -1, 1} {
		step := now/period + offset
		want, err := totp.GenerateCode(a.App, time.Unix(step*period, 0))
		if err == nil && want == code && step > a.AppStep {
			a.AppStep = step
			return nil
		}
	}
	return web.RefuseField(http.StatusForbidden, "wrong-code", "code", "that is not the code that the authenticator "+
		"app shows now, or it was used already; wait for the next one, and see that the clocks are right")
}

// ticketLife is how long a person has to enter the code after the password.
const ticketLife = 5 * time.Minute

// askForCode refuses a login that lacks only the code. A ticket that was shown is not renewed.
func (c *Control) askForCode(account *StoredAccount, shown string) error {
	p := web.RefuseField(http.StatusForbidden, "code-needed", "code",
		"give the code that your authenticator app shows now")
	p.Ticket = cmp.Or(shown, c.ticket(account, c.Unix()+int64(ticketLife/time.Second)))
	return p
}

// ticket proves until a unix second that somebody knew an account's present password. Its key is in memory
// alone: a backup has the hash of the password and the secret of the app, and must not be enough to log in.
func (c *Control) ticket(account *StoredAccount, end int64) string {
	mac := hmac.New(sha256.New, []byte(c.ticketKey))
	fmt.Fprintf(mac, "%d %q %q", end, account.Name, account.Password)
	return fmt.Sprintf("%d.%x", end, mac.Sum(nil))
}

// checkTicket is [Control.checkPassword] for a ticket. The attempt is charged, for it is one at the code.
func (c *Control) checkTicket(r *http.Request, name, ticket string) (account *StoredAccount, passed func(), err error) {
	if account, err = c.readAccount(r.Context(), name); err != nil {
		return nil, nil, err
	}
	until, _, _ := strings.Cut(ticket, ".")
	end, _ := strconv.ParseInt(until, 10, 64) // 0 has passed
	if account == nil || account.App == "" || end < c.Unix() || !hmac.Equal([]byte(ticket), []byte(c.ticket(account, end))) {
		return nil, nil, web.Refuse(http.StatusForbidden, "login-expired",
			"this login has expired; enter your password again")
	}
	passed, err = c.charge(r, name, account.Password)
	return account, passed, err
}
