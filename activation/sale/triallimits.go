package sale

import (
	"net/http"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/web"
	"muster/internal/words"
)

// Anybody can ask for a trial, and each request sends a mail. These are the limits for 24 hours, beside the offer's own.
const (
	sourceRequestsMax  = 10
	mailboxRequestsMax = 3
)

// TrialRequest is a visitor's request, before the address is confirmed.
type TrialRequest struct {
	Offer   TrialOffer
	Address string
	Source  string // the visitor's network
}

// Room refuses a request beyond a limit. Else it returns how many requests the offer has left.
func (r *TrialRequest) Room(tx *store.Tx, now int64) (left int, err error) {
	var ofOffer, ofSource, ofMailbox int
	const counts = "SELECT total(template = ?), total(source = ?), total(mailbox = ?) FROM trial_requests WHERE at > ?"
	err = tx.Each(counts, []any{r.Offer.Template, digestOf(r.Source), mailboxOf(r.Address), now - day},
		func(scan func(...any) error) error { return scan(&ofOffer, &ofSource, &ofMailbox) })
	switch {
	case err != nil:
		return 0, err
	case ofSource >= sourceRequestsMax:
		return 0, tooManyTrials("your network has asked for many trials; try again in 24 hours")
	case ofMailbox >= mailboxRequestsMax:
		return 0, tooManyTrials("this address was entered several times; look in your spam folder, or try again in 24 hours")
	case ofOffer >= r.Offer.daily:
		return 0, tooManyTrials("today's trials are all taken; try again in 24 hours")
	}
	return r.Offer.daily - ofOffer, nil
}

func tooManyTrials(detail string) error {
	return web.RefuseFor(day, http.StatusTooManyRequests, "too-many-attempts", "%s", detail)
}

// CountTrialRequest counts a request, or refuses it. The staff learn once a day that an offer is used up.
func (o *Office) CountTrialRequest(tx *store.Tx, r *TrialRequest) error {
	left, err := r.Room(tx, o.Unix())
	if err != nil {
		return err
	}
	err = tx.Run("INSERT INTO trial_requests VALUES (?, ?, ?, ?)",
		o.Unix(), r.Offer.Template, digestOf(r.Source), mailboxOf(r.Address))
	if err != nil || left > 1 {
		return err
	}
	text := "template " + r.Offer.Template + " has reached its " + words.Plural(r.Offer.daily, "trial", "trials") +
		" a day, so visitors are refused; if the demand is real, raise that number in the template"
	if sent, err := outbox.SentSince(tx, text, o.Unix()-day); err != nil || sent {
		return err
	}
	return o.TellStaff(tx, outbox.ServerWarning, text)
}

// ForgetTrialRequests removes the requests that count no more, and those that a wrong clock has dated ahead.
func ForgetTrialRequests(tx *store.Tx, now int64) error {
	return tx.Run("DELETE FROM trial_requests WHERE at NOT BETWEEN ? AND ?", now-day, now+day)
}
