package spool

import (
	"errors"
	"time"

	"muster/client"
	"muster/license"
)

// Causes of a [NotValid], beside [client.ErrNoGrant] and [client.ErrCredit].
var (
	// ErrGrantOver means that the time of the grant is over.
	ErrGrantOver = errors.New("the grant is over")
	// ErrElsewhere means that the grant holds on another machine.
	ErrElsewhere = errors.New("the grant was given to another machine")
)

// NotValid is why an application may not work. [errors.Is] finds its cause: [client.ErrNoGrant],
// [ErrGrantOver], [client.ErrCredit] or [ErrElsewhere]. A device license may also not verify, which is
// [license.ErrGrant]. [client.CodeOf] finds 125 where the license's updates have ended before this release.
type NotValid struct {
	Item   string // "LicenseId/ItemId" of the grant, or empty
	What   string // what happened
	Remedy string // what a person can do next
	cause  error
}

// Error says what happened. It leaves out the remedy, so that another error can follow it in a sentence.
func (e *NotValid) Error() string { return e.What }

// Unwrap returns the cause.
func (e *NotValid) Unwrap() error { return e.cause }

// Reason is nil while [Spool.Valid], and otherwise a [*NotValid]. It does not contact the server.
func (s *Spool) Reason() error {
	if s.Valid() { // which also keeps the time
		return nil
	}
	if reason := s.reason(); reason != nil {
		return reason
	}
	return nil // a check-in has just ended
}

func (s *Spool) reason() *NotValid {
	if s.alone != nil {
		return s.reasonAlone()
	}
	g, now, unfit := s.Grant(), s.Now().Unix(), s.own().unfit
	revoked := s.own().client.Revoked()
	switch {
	case revoked != nil:
		return &NotValid{"", revoked.What(), revoked.Remedy(), client.ErrNoGrant}
	case g == nil && unfit != nil && s.events.checkIns.Load() == 0:
		return dropped(unfit)
	case g == nil && s.events.isDropped():
		return &NotValid{"", seatLost, "ask the operator for a seat, and check in again", client.ErrNoGrant}
	case g == nil:
		return &NotValid{"", "nothing was granted yet", "check in first", client.ErrNoGrant}
	case s.Elsewhere():
		remedy := "check in: this machine needs a grant of its own"
		return &NotValid{itemName(g), ErrElsewhere.Error(), remedy, ErrElsewhere}
	case now >= g.ActiveUntil:
		return grantOver(g, now)
	}
	if left, limited := s.Left(); limited && left == 0 {
		return creditUsed(g)
	}
	return nil
}

// dropped is why the grant of an earlier run is not valid.
func dropped(unfit error) *NotValid {
	if refusal := (*client.Error)(nil); errors.As(unfit, &refusal) {
		return &NotValid{"", refusal.What(), refusal.Remedy(), refusal}
	}
	return &NotValid{"", "the stored " + errors.Unwrap(unfit).Error(), "check in again", client.ErrNoGrant}
}

const seatLost = "the operator freed this device's seat, and the license server gave it no new one"

func grantOver(g *license.Grant, now int64) *NotValid {
	if g.Expires != 0 && now >= g.GraceUntil {
		what := "the license ended on " + lastDay(g.Expires)
		return &NotValid{itemName(g), what, "have the operator import a renewed license file", ErrGrantOver}
	}
	what := "the grant ended at " + time.Unix(g.ActiveUntil, 0).UTC().Format(time.DateTime) + " UTC"
	return &NotValid{itemName(g), what, "check in again", ErrGrantOver}
}

func creditUsed(g *license.Grant) *NotValid {
	what := "the device has used all that was set aside for it"
	return &NotValid{itemName(g), what, "connect to the license server, and send what waits", client.ErrCredit}
}

// lastDay is the day, in UTC, of the last second before an end.
func lastDay(end int64) string { return time.Unix(end-1, 0).UTC().Format(time.DateOnly) }

func itemName(g *license.Grant) string {
	if g == nil {
		return ""
	}
	return g.LicenseID + "/" + g.ItemID
}
