package protocol

// Cause tells the reasons behind one code apart [SOLD-2]. Values are frozen. A device that does not know a cause shows
// the text of the code.
type Cause uint8

// The causes. Those that name no code belong to [LimitExceeded]; CauseCap and CauseReserve also to [MoreThanQuota].
const (
	CauseQuota    Cause = iota + 1 // the item's quota is used up; Amount is the quota
	CauseCap                       // the project has reached its cap; Amount is the cap
	CauseReserve                   // the rest is reserved for other projects; Amount is their unused reserve
	CauseWaiters                   // the free seats are kept for devices that wait
	CauseLoans                     // no more seats can be borrowed; Amount is the quota
	CauseSetAside                  // the rest is set aside for other devices; Amount is that rest
	CauseRevoked                   // of [SeatFreed]: the vendor has revoked the report's item
	CauseIdle                      // the seat was not used while another device waits; Amount is the project's time, in minutes
	CauseSeats                     // CauseQuota of an item that counts seats, in answers to devices
)

var causeNames = []string{"", "quota", "cap", "reserve", "waiters", "loans", "set-aside", "revoked", "idle", "seats"}

// String is the cause's name in the API, "" for none or an unknown one.
func (c Cause) String() string {
	if int(c) >= len(causeNames) {
		return ""
	}
	return causeNames[c]
}

// Reason is the cause of a refusal, with its figures. The zero value is no cause.
type Reason struct {
	Cause  Cause
	Amount uint64 // in the unit of the quota; see the causes
	// NextPeriod is the unix second at which the item's quota starts again, 0 if it never does [PER-1].
	NextPeriod int64
}

// EndedGrant says that an item no longer permits the use of a check-in. A grant for that item from a revision before
// this one ends [SOLD-4].
type EndedGrant struct{ Item, Revision uint32 }

// EveryRevision is the revision of an [EndedGrant] whose seat was freed [SEAT-2].
const EveryRevision = 1<<32 - 1

// MaxEndedGrants bounds the list in one answer.
const MaxEndedGrants = 64

func appendReason(dst []byte, r *Reason) []byte {
	return appendUint(appendUint(appendUint(dst, uint64(r.Cause)), r.Amount), uint64(r.NextPeriod))
}

func (c *cursor) reason() Reason {
	return Reason{Cause(min(c.uint("cause"), 255)), c.uint("amount"), int64(c.uint("next period"))}
}

func appendEnded(dst []byte, list []EndedGrant) []byte {
	dst = appendArray(dst, 2*len(list))
	for _, e := range list {
		dst = appendUint(appendUint(dst, uint64(e.Item)), uint64(e.Revision))
	}
	return dst
}

func (c *cursor) ended() (list []EndedGrant) {
	n := c.array("ended grants")
	if n%2 != 0 || n > 2*MaxEndedGrants {
		c.fail("ended grants")
		return nil
	}
	for range n / 2 {
		list = append(list, EndedGrant{c.uint32("item"), c.uint32("revision")})
	}
	return list
}
