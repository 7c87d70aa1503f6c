package spool

import (
	"errors"
	"fmt"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/protocol"
)

// ErrBadCode means that the activation code is missing or mistyped, or that the portal has no license key for it.
var ErrBadCode = errors.New("no usable activation code")

// BuyerError is a failure under an activation code, in words for the buyer. Its text may have the address of the
// buyer's page, which is as secret as the code: show it, and do not log it.
//
// [errors.Is] finds [ErrBadCode] or [client.ErrNoAnswer], and [client.CodeOf] the code of a refusal: 113 after a
// refund, 162 during a suspension, and 111 after the end of the license.
type BuyerError struct {
	What   string // what happened
	Remedy string // what the buyer can do next
	cause  error
}

// Error is the whole sentence.
func (e *BuyerError) Error() string { return e.What + "; " + e.Remedy }

// Unwrap returns the cause.
func (e *BuyerError) Unwrap() error { return e.cause }

// buyerTexts replace the texts of refusals that speak of operators, projects or items.
var buyerTexts = map[protocol.Code]string{
	protocol.NoSuchProject:      sentences.BuyerNotAccepted,
	protocol.WrongPassword:      sentences.BuyerNotAccepted,
	protocol.BadProjectID:       sentences.BuyerNotAccepted,
	protocol.NoDefaultProject:   sentences.BuyerNotAccepted,
	protocol.ProjectOfOther:     sentences.BuyerNotAccepted,
	protocol.NoProjectGiven:     sentences.BuyerNotAccepted,
	protocol.ProductMismatch:    sentences.BuyerOtherProduct,
	protocol.ValidationMismatch: sentences.BuyerOtherProduct,
	protocol.ChargeWayMismatch:  sentences.BuyerOtherProduct,
	protocol.NothingFits:        sentences.BuyerNoModules,
	protocol.Expired:            sentences.BuyerExpired,
	protocol.InvalidItem:        sentences.BuyerRevoked,
	protocol.SeatFreed:          sentences.BuyerDeviceFreed,
	protocol.ProjectDisabled:    sentences.BuyerSuspended,
	protocol.TooManyMachines:    sentences.BuyerTooManyMachines,
	protocol.NotAllowed:         sentences.BuyerNotAllowed,
	protocol.BorrowForbidden:    "the license does not allow borrowing a seat",
}

// wordRefusal words a refusal of the host for the buyer. It is nil for other errors, and without an activation code.
func (s *Spool) wordRefusal(err error) *BuyerError {
	h, refusal := s.options.hosted, (*client.Error)(nil)
	if h == nil || !refused(err) || !errors.As(err, &refusal) {
		return nil
	}
	page, counts := h.purchase().Page, h.purchase().Counts
	words := &BuyerError{refusal.What(), fmt.Sprintf(sentences.BuyerRemedy, page), err}
	if text, ok := buyerTexts[refusal.Code]; ok {
		words.What = text
	}
	switch {
	case refusal.Code == protocol.SeatFreed && s.own().client.Revoked() != nil:
		words.What = sentences.BuyerRevoked
	case words.What == sentences.QuotaUsedUp && s.Grant() == nil && s.options.Use.ChargeWay == 0 && counts != "uses":
		words.What = sentences.BuyerSeatsOrQuota
		if counts == "seats" {
			words.What = sentences.SeatsTaken
		}
		fallthrough
	case words.What == sentences.SeatsTaken:
		words.Remedy = fmt.Sprintf(sentences.BuyerSeatsRemedy, page)
	}
	return words
}

// forBuyer is an error with the words of wordRefusal, for a call that does not ask the portal.
func (s *Spool) forBuyer(err error) error {
	if errors.As(err, new(*BuyerError)) {
		return err
	}
	if words := s.wordRefusal(err); words != nil {
		return words
	}
	return err
}

// lastRefusal is why the device has got no new grant; nil if that is not known.
func (h *hosted) lastRefusal() *BuyerError {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.refusal
}

// wordReason words a reason for the buyer. Its cause stays.
func (s *Spool) wordReason(reason *NotValid) *NotValid {
	h, lost := s.options.hosted, s.events.loss()
	if h == nil || lost.position > 0 || errors.Is(reason, client.ErrCredit) {
		return reason
	}
	words := h.lastRefusal()
	if revoked := s.own().client.Revoked(); words == nil && revoked != nil {
		words = s.wordRefusal(revoked)
	}
	switch {
	case words != nil && s.seatLost() && words.What != sentences.BuyerDeviceFreed:
		reason.What, reason.Remedy = sentences.BuyerDeviceFreed+", and "+words.What, words.Remedy
	case words != nil:
		reason.What, reason.Remedy = words.What, words.Remedy
	case s.seatLost():
		reason.What, reason.Remedy = sentences.BuyerDeviceFreed, fmt.Sprintf(sentences.BuyerRemedy, h.purchase().Page)
	case reason.Remedy == sentences.LicenseEndedRemedy || refused(reason):
		reason.Remedy = fmt.Sprintf(sentences.BuyerRemedy, h.purchase().Page)
	}
	return reason
}

// noteRevoked emits the event for a grant that a revision, a refund or a suspension has ended. Under an activation code,
// a call that is under way does that when it has the portal's sentence.
func (s *Spool) noteRevoked(revoked *client.Error) {
	h := s.options.hosted
	if h == nil {
		s.events.ended(revoked.What())
	} else if h.calls.Load() == 0 {
		reason := s.wordReason(&NotValid{})
		s.events.ended(reason.What + "; " + reason.Remedy)
	}
}

// noteFreed emits the event if the grant has ended because its seat was freed.
func (s *Spool) noteFreed() {
	switch {
	case !s.seatLost():
	case s.options.hosted == nil:
		s.events.ended(sentences.SeatFreed)
	default:
		reason := s.wordReason(&NotValid{What: sentences.BuyerDeviceFreed, Remedy: sentences.QueuedRemedy})
		s.events.ended(reason.What + "; " + reason.Remedy)
	}
}

// wordEvent adds the buyer's page to an event that he can do something about.
func (h *hosted) wordEvent(e Event) Event {
	remedy := sentences.BuyerRemedy
	switch {
	case e.Text == sentences.SeatsTaken:
		remedy = sentences.BuyerSeatsRemedy
	case e.Kind != InGrace && (e.Kind != UsedUp || e.Text == sentences.CreditUsed):
		return e
	}
	e.Text += "; " + fmt.Sprintf(remedy, h.purchase().Page)
	return e
}
