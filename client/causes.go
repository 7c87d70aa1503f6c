package client

import (
	"strconv"
	"strings"
	"time"

	"muster/internal/sdkspec/sentences"
	"muster/protocol"
)

const largerQuota = "get a larger quota from the vendor"

var seatsTaken = text{sentences.SeatsTaken, sentences.SeatsTakenRemedy}

// causeKey is one number for a code and a cause. No code is as large.
func causeKey(code protocol.Code, cause protocol.Cause) int { return 100_000*int(cause) + int(code) }

// causeTexts replace the text of a code where the server names the cause [SOLD-2].
var causeTexts = map[int]text{
	causeKey(protocol.LimitExceeded, protocol.CauseSeats): seatsTaken,
	causeKey(protocol.LimitExceeded, protocol.CauseCap): {
		"the project has reached its cap of {amount}", "ask the operator to raise the cap",
	},
	causeKey(protocol.LimitExceeded, protocol.CauseReserve): {
		"the rest of the quota is reserved for other projects",
		"ask the operator to lower their unused reserve of {amount}",
	},
	causeKey(protocol.LimitExceeded, protocol.CauseWaiters): {
		"the free seats are kept for devices that wait", "wait for a seat, or try again later",
	},
	causeKey(protocol.LimitExceeded, protocol.CauseLoans): {
		"no more seats can be borrowed from the quota of {amount}",
		"work without borrowing, or try again when a borrowed seat is returned",
	},
	causeKey(protocol.LimitExceeded, protocol.CauseSetAside): {
		"the rest of the quota, {amount}, is set aside for other devices", largerQuota,
	},
	causeKey(protocol.LimitExceeded, protocol.CauseIdle): {
		"the seat goes to a waiting device, since it was not used for {amount} minutes", "wait for a seat, or try again later",
	},
	causeKey(protocol.MoreThanQuota, protocol.CauseCap): {
		"more was asked for than the project's cap of {amount}",
		"ask for fewer instances or modules, or ask the operator to raise the cap",
	},
	causeKey(protocol.MoreThanQuota, protocol.CauseReserve): {
		"more was asked for than the reserves of other projects leave",
		"ask for fewer instances or modules, or ask the operator to lower their unused reserve of {amount}",
	},
	causeKey(protocol.SeatFreed, protocol.CauseRevoked): {
		"a new revision of the license has ended this grant", "check in again, or ask the operator for another license",
	},
}

// nextPeriod is added to the text of a refusal if the quota starts again.
var nextPeriod = text{"; the quota starts again on ", "wait until then, or "}

// explain words a refusal by its reason. general is the text of its code.
func explain(code protocol.Code, r protocol.Reason, general text) text {
	t, known := causeTexts[causeKey(code, r.Cause)]
	if !known {
		t = general
	}
	if r.NextPeriod != 0 {
		if !known { // such a quota has no seats to free
			t.remedy = largerQuota
		}
		day := time.Unix(r.NextPeriod, 0).UTC().Format(time.DateOnly)
		t = text{t.what + nextPeriod.what + day, nextPeriod.remedy + t.remedy}
	}
	fill := strings.NewReplacer("{amount}", strconv.FormatUint(r.Amount, 10))
	return text{fill.Replace(t.what), fill.Replace(t.remedy)}
}

// limitsProject says whether the operator's settings cause a refusal, so that a larger quota may not help.
func limitsProject(r protocol.Reason) bool {
	return r.Cause == protocol.CauseCap || r.Cause == protocol.CauseReserve
}

// Revoked returns why a new revision of the license has left the client without a grant, or nil [SOLD-4].
func (c *Client) Revoked() *Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.grant != nil || !c.state.Revoked {
		return nil
	}
	return &Error{Code: protocol.SeatFreed, reason: protocol.Reason{Cause: protocol.CauseRevoked}}
}

// SeatKept returns a notice with the code 120 if the last release was beyond the license's FreeCap, or nil. The grant
// has ended then, but the seat stays taken [DEV-6].
func (c *Client) SeatKept() *Error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.seatKept {
		return nil
	}
	return &Error{Code: protocol.LimitExceeded, narrowed: text{sentences.SeatKept, sentences.SeatKeptRemedy}}
}
