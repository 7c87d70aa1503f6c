package outbox

import (
	"context"
	"errors"
	"fmt"

	"muster/activation/store"
	"muster/internal/outbound"
)

// Refusal is a login that the mail server refused. Until then all mails wait, and none of them
// counts a try: more logins could have the account locked.
type Refusal struct {
	Until int64  `json:"until"` // unix seconds
	Error string `json:"error"`
}

const (
	refusalSetting = "mail-refusal"
	// loginAgain is how long mails wait after a refused login, seconds.
	loginAgain = 3600
)

// RefusalOf is why mails wait at a moment in unix seconds, nil if they don't. New settings of the
// mail server end it.
func RefusalOf(tx *store.Tx, now int64) (*Refusal, error) {
	var r Refusal
	if err := tx.Setting(refusalSetting, &r); err != nil || r.Until <= now {
		return nil, err
	}
	return &r, nil
}

// loginError is what a mail server said to a login with its settings.
type loginError struct {
	error
	server outbound.Mail
}

// Unwrap is for package errors.
func (e *loginError) Unwrap() error { return e.error }

// sendLetter sends a letter. A refused login is a [loginError].
func sendLetter(ctx context.Context, server *outbound.Mail, letter *outbound.Letter) error {
	err := server.Send(ctx, letter, outbound.Reach{})
	if outbound.IsLogin(err) {
		return &loginError{err, *server}
	}
	return err
}

// pause holds back all mails after a refused login. The letter that was tried stays due.
func (o *Outbox) pause(ctx context.Context, d *store.Row[Delivery], refused *loginError) error {
	now := o.now() / 1e9
	o.log.Error("the mail server refused the login; mails wait for an hour, or until its settings are saved again", "error", refused)
	return o.store.Write(ctx, func(tx *store.Tx) error {
		server, err := MailOf(tx)
		if err != nil || server == nil || *server != refused.server {
			return err // others are set meanwhile, and are tried at once
		}
		d.V.Last, d.V.Error = now, fmt.Sprintf("%v; all mails wait", refused)
		return errors.Join(deliveries.Put(tx, d), tx.Set(refusalSetting, Refusal{now + loginAgain, refused.Error()}))
	})
}
