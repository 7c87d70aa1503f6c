package spool

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"muster/client"
	"muster/internal/sdkspec/sentences"
	"muster/license"
)

// Causes of a [NotValid], beside [client.ErrNoGrant] and [client.ErrCredit].
var (
	// ErrGrantOver means that the time of the grant is over.
	ErrGrantOver = errors.New("the grant is over")
	// ErrElsewhere means that the grant holds on another machine.
	ErrElsewhere = errors.New(sentences.OtherMachine)
)

// NotValid is why an application may not work. [errors.Is] finds its cause: [client.ErrNoGrant],
// [ErrGrantOver], [client.ErrCredit] or [ErrElsewhere]. A device license may also not verify, which is
// [license.ErrGrant]. [client.CodeOf] finds 125 where the license's updates have ended before this release.
// While a credit can't be read, the cause is the error of the disk.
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
		return s.wordReason(reason)
	}
	return nil // a check-in has just ended
}

const unreadRemedy = "correct that, and call again"

func (s *Spool) reason() *NotValid {
	if s.alone != nil {
		return s.reasonAlone()
	}
	g, now, unfit := s.Grant(), s.Now().Unix(), s.own().unfit
	revoked, lost := s.own().client.Revoked(), s.events.loss()
	switch {
	case revoked != nil:
		return &NotValid{"", revoked.What(), revoked.Remedy(), client.ErrNoGrant}
	case g == nil && unfit != nil && s.events.checkIns.Load() == 0:
		return dropped(unfit)
	case s.seatLost():
		return lost.addQueue(&NotValid{"", sentences.SeatFreed, sentences.SeatFreedRemedy, client.ErrNoGrant})
	case g == nil && lost.taken:
		return lost.addRefusal(&NotValid{"", sentences.GrantTaken, sentences.GrantEndedRemedy, client.ErrNoGrant})
	case g == nil:
		return lost.addRefusal(&NotValid{"", sentences.NoGrant, sentences.NoGrantRemedy, client.ErrNoGrant})
	case s.Elsewhere():
		if what := s.own().client.Unreadable(); what != "" {
			return &NotValid{itemName(g), what, sentences.FactsUnreadableRemedy, ErrElsewhere}
		}
		return &NotValid{itemName(g), sentences.OtherMachine, sentences.OtherMachineRemedy, ErrElsewhere}
	case now >= g.ActiveUntil:
		return lost.addRefusal(grantOver(g, now))
	}
	switch c, limited := s.credit(); {
	case !limited || c.left > 0 || c.locked > 0:
		return nil
	case c.unread != nil:
		return &NotValid{"", "the license directory can't be read: " + c.unread.Error(), unreadRemedy, c.unread}
	}
	return creditUsed(g)
}

// seatLost says whether the device has no grant because its seat was freed [SEAT-2].
func (s *Spool) seatLost() bool { return s.Grant() == nil && s.own().client.State().Freed }

// addRefusal adds why the server gives no new grant, if it has no room.
func (l loss) addRefusal(reason *NotValid) *NotValid {
	if l.refused != nil {
		reason.What, reason.Remedy = reason.What+", and "+l.refused.What(), l.refused.Remedy()
	}
	return l.addQueue(reason)
}

func (l loss) addQueue(reason *NotValid) *NotValid {
	if l.position > 0 {
		reason.What += "; " + fmt.Sprintf(sentences.Queued, strconv.Itoa(l.position))
		reason.Remedy = sentences.QueuedRemedy
	}
	return reason
}

// dropped is why the grant of an earlier run is not valid.
func dropped(unfit error) *NotValid {
	if refusal := (*client.Error)(nil); errors.As(unfit, &refusal) {
		return &NotValid{"", refusal.What(), refusal.Remedy(), refusal}
	}
	return &NotValid{"", "the stored " + errors.Unwrap(unfit).Error(), "check in again", client.ErrNoGrant}
}

func grantOver(g *license.Grant, now int64) *NotValid {
	if g.Expires != 0 && now >= g.GraceUntil {
		what := fmt.Sprintf(sentences.LicenseEnded, lastDay(g.Expires))
		return &NotValid{itemName(g), what, sentences.LicenseEndedRemedy, ErrGrantOver}
	}
	what := fmt.Sprintf(sentences.GrantEnded, time.Unix(g.ActiveUntil, 0).UTC().Format(time.DateTime))
	return &NotValid{itemName(g), what, sentences.GrantEndedRemedy, ErrGrantOver}
}

func creditUsed(g *license.Grant) *NotValid {
	return &NotValid{itemName(g), sentences.CreditUsed, sentences.CreditUsedRemedy, client.ErrCredit}
}

// lastDay is the day, in UTC, of the last second before an end.
func lastDay(end int64) string { return time.Unix(end-1, 0).UTC().Format(time.DateOnly) }

func itemName(g *license.Grant) string {
	if g == nil {
		return ""
	}
	return g.LicenseID + "/" + g.ItemID
}
