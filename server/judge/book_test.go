package judge

import (
	"cmp"
	"math"
	"time"
)

// item is the judge's book of one item: what was sold, and what devices got and did.
type item struct {
	terms
	id            string
	caps, reserve map[string]int // by project
	overuse       int            // as the API showed it last

	mostSeats int // the highest limit of all revisions
	seats     map[*device]*seat
	freed     map[*device]int64 // when the operator freed the seat; earlier grants may work on [DEV-4]

	converted bool // a revision has added or removed the term Tokens

	revised bool // in a term that changes how uses are limited
	vague   bool // uses were disputed, or can't be dated: only the agreement of the numbers is judged
	made    int  // uses that programs were allowed
	reports []*report
	credits map[stream]credit

	userMayMove bool // to another machine, once after each freeing
}

// seat is one that a device may still hold.
type seat struct {
	project     string
	parts       parts
	until, lent time.Time
	taken, used time.Time
	leftBehind  bool                 // another stream may have its loan from the former project
	freed       bool                 // and taken until its grant ends [SEAT-3]
	machines    map[string]time.Time // of a user: until when each may count
}

// report is a line of usage that the server has accepted.
type report struct {
	device         *device
	used, arrived  time.Time
	n              int
	rejected       bool
	earlierCredits bool // may be paid from a credit of an earlier period
}

func (r *report) counts(from, to time.Time) bool {
	return !r.rejected && !r.used.Before(from) && (to.IsZero() || r.used.Before(to))
}

type stream struct {
	*device
	number uint32
}

// credit is what the server said last that a stream may use.
type credit struct {
	n     int
	told  time.Time
	first time.Time // when the stream got its first credit
}

// use is an amount of an item by project.
type use map[string]int

func (u use) sum() int { return u["P"] + u["Q"] }

func other(project string) string { return map[string]string{"P": "Q", "Q": "P"}[project] }

func (it *item) name() string { return "1001/" + it.id }

// seatLimit is unbounded while a concurrent item has overuse left.
func (it *item) seatLimit() int {
	if it.is(concurrent) && !it.isStrict() {
		return math.MaxInt32
	}
	return it.limit()
}

func (it *item) isStrict() bool {
	return it.overuse >= number(cmp.Or(it.terms["OveruseBudget"], "1000"))
}

// left is how much more a project can have beside a use, under a limit.
func (it *item) left(project string, u use, limit int) int {
	reserved := min(it.reserve[other(project)]-u[other(project)], it.quota()-it.reserve[project])
	left := limit - u.sum() - max(0, reserved)
	if most, capped := it.caps[project]; capped {
		return min(left, most-u[project])
	}
	return left
}

// most is an upper bound of the use, without the seat of one device.
func (it *item) most(without *device) use {
	u := use{}
	for d, s := range it.seats {
		if d != without {
			u[s.project] += it.mayHold(d)
		}
	}
	from, to, _ := it.period()
	for _, r := range it.reports {
		if r.counts(from, to) {
			u[r.device.project] += r.n
		}
	}
	for of, c := range it.credits {
		if !c.told.Before(from) || it.revised {
			u[of.project] += c.n
		}
	}
	return u
}

// least is a lower bound of the use, without the seat of one device.
func (it *item) least(without *device) use {
	u := it.working(without, anyProgramCounts)
	from, to, _ := it.period()
	for _, r := range it.reports {
		if r.counts(from, to) && !r.earlierCredits && !it.vague {
			u[r.device.project] += r.n
		}
	}
	return u
}

// ahead are the uses that device licenses have taken from the next period.
func (it *item) ahead() (n int) {
	for _, r := range it.reports {
		if r.used.After(time.Now()) {
			n += r.n
		}
	}
	return n
}

// lent are the seats that work without contact.
func (it *item) lent(without *device) use { return it.working(without, (*program).withoutContact) }

// working are the seats on which some programs said last that they may work.
func (it *item) working(without *device, counts func(*program) bool) use {
	u := use{}
	for d, s := range it.seats {
		if d != without {
			u[s.project] += it.workingParts(d, counts).weight()
		}
	}
	return u
}

// mayHold is the weight of the seat that a device may have.
func (it *item) mayHold(d *device) int {
	switch s := it.seats[d]; {
	case s == nil || !s.until.After(time.Now()):
		return 0
	case it.terms["ChargeWay"] == "concurrent-instance":
		return s.parts.weight()
	}
	return 1
}

// hold notes that a device has got a seat, or has used it.
func (it *item) hold(d *device, until time.Time) *seat {
	if it.mayHold(d) == 0 {
		it.seats[d] = &seat{project: d.project, taken: time.Now(), parts: parts{}}
	}
	s := it.seats[d]
	s.until = later(later(s.until, until), time.Now().Add(activeDays[it.terms["ChargeWay"]]*day))
	return s
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
