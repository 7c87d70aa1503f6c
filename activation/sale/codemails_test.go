package sale

import (
	"errors"
	"testing"
	"time"

	"muster/activation/outbox"
	"muster/activation/store"
	"muster/internal/outbound"
)

// tryMail reports the result of a mail, as the outbox does.
func (s *shop) tryMail(e Entitlement, kind outbox.Type, result error) {
	s.t.Helper()
	get(s, func(tx *store.Tx) (bool, error) {
		return s.MailTried(tx, &outbox.Event{Type: kind, License: e.License}, result)
	})
}

// [SALE-9]
func TestPaidLicenseIsUndeliveredUntilItsCodeIsMailed(t *testing.T) {
	s := newShop(t)
	e := s.sell(`"template": "monthly"`)
	s.sell(`"template": "trial"`)
	s.sellTo(`"name": "No Address"`)
	s.want("at once", s.undeliveredNames(), "")
	s.now = s.now.Add(10 * time.Minute)
	s.want("after ten minutes", s.undeliveredNames(), "license "+e.License)
	s.want("the reason", s.undelivered()[0].Reason, mailWaits)

	s.tryMail(e, outbox.Created, outbound.ErrGone)
	s.want("the reason without a mail server", s.undelivered()[0].Reason, mailRemoved)
	s.tryMail(e, outbox.Expiring, nil)
	s.want("after an email without the code", s.undeliveredNames(), "license "+e.License)
	s.tryMail(e, outbox.Requested, nil)
	s.want("after an email with the code", s.undeliveredNames(), "")
}

func TestDismissalGivesUpTheMailWithTheCode(t *testing.T) {
	s := newShop(t)
	s.tryMail(s.sell(`"template": "monthly"`), outbox.Created, errors.New("no answer"))
	s.write(s.dismissing(s.undelivered()[0]))
	s.want("the email", s.column("SELECT state FROM deliveries"), string(outbound.Failed))
}
