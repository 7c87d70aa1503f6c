package engine

import (
	"time"

	"muster/engine/catalog"
	"muster/protocol"
)

// placement is the stream that a check-in continues. The zero value stands for a new stream,
// which is made if the check-in is granted.
type placement struct {
	stream   uint32 // row + 1
	row      *deviceRow
	answered bool // the check-in has its answer already, and nothing is left to decide
}

// answered is the placement of a check-in that has its answer already.
var answered = placement{answered: true}

// ownStream places a check-in on the stream that it names.
func ownStream(d *Decision, row *deviceRow) placement {
	return placement{stream: d.Request.Stream, row: row}
}

// findStream finds the stream that a check-in continues. A check-in with sequence number 0 is
// an ask: the device has no place in a stream, and asks for one.
//
//	stream   token     ask                 with a sequence number
//	unknown            placeNew            no such stream
//	known    invalid   placeInvalidToken   no such stream
//	known    valid     placeValidToken     placeBySequence
//
// Only an ask can mark a clone: a numbered check-in may be a recording that is played again.
func (c *Core) findStream(d *Decision) placement {
	r := &d.Request
	row, known, valid := c.stream(r)
	if known && row.flags&flagSecondary == 0 {
		c.recent = client{r.Stream - 1, row}
	}
	if d.shown = 0; valid {
		d.shown = uint32(row.generation) + 1
	}
	if r.Seq != 0 {
		if !known || !valid {
			c.noStream(d)
			return answered
		}
		return c.placeBySequence(d, row)
	}
	switch {
	case !known:
		return c.placeNew(d)
	case !valid:
		return c.placeInvalidToken(d, row)
	}
	return c.placeValidToken(d, row)
}

// answersChallenge says whether an ask carries the right challenge. If not, the device is sent the
// challenge and asks again. So a recorded ask that is played again makes no stream and marks no clone.
func (c *Core) answersChallenge(d *Decision) bool {
	challenge := c.challenge(&d.Request)
	if d.Request.CheckIn.Challenge == challenge {
		return true
	}
	d.detail(protocol.KindNoStream).Challenge = challenge
	return false
}

// placeNew serves an ask for a new stream. An unknown client gets no challenge on the connection
// of its own handshake, unless this very ask was refused before. The first release had no challenges.
func (c *Core) placeNew(d *Decision) placement {
	r := &d.Request
	if _, known := c.client(&r.UUID); !known && d.Greeted && c.refusedAsk(&r.UUID).tag != uint64(r.Tag)+1 {
		return placement{}
	}
	if n, resent := c.resentFirst(r); resent {
		c.regrant(d, n)
		return answered
	}
	return placement{answered: !c.answersChallenge(d)}
}

// placeBySequence serves a check-in by how its number compares with the stream's last one.
func (c *Core) placeBySequence(d *Decision, row *deviceRow) placement {
	n := d.Request.Stream - 1
	switch row.standing(&d.Request) {
	case standsNext:
		c.wake(n, row)
		return ownStream(d, row)
	case standsResend:
		c.regrant(d, n)
	case standsAhead:
		d.Reply = Reply{Kind: protocol.KindOutOfStep, Seq: row.lastSeq + 1}
	case standsOld:
		d.Reply = Reply{Kind: protocol.KindAccepted, Seq: row.lastSeq}
	case standsDiverge:
		c.noStream(d)
	}
	return answered
}

// placeValidToken serves an ask that has the stream's current token.
func (c *Core) placeValidToken(d *Decision, row *deviceRow) placement {
	switch {
	case row.flags&flagResumed != 0: // the ask that resumed the stream, resent: its answer was lost
		c.regrant(d, d.Request.Stream-1)
		return answered
	case row.lastSeq > 0 && row.flags&(flagWoken|flagClone) == flagWoken:
		return c.placeWoken(d, row)
	case row.lastSeq > 0:
		return c.placeLost(d, row)
	}
	return c.placeBySequence(d, row)
}

// placeLost serves a device that lost its place in its own stream: it was restored from a backup,
// or is one of two copies. The first time it is forgiven and gets the stream's next token. A second
// copy is then recognized by the old token [CLI-5].
func (c *Core) placeLost(d *Decision, row *deviceRow) placement {
	if row.flags&(flagClone|flagForgiven) != 0 {
		return c.placeClone(d, row)
	}
	if !c.answersChallenge(d) {
		return answered
	}
	c.rewrite(d.Request.Stream-1, row.generation+1, d.Request.Tag, row.flags&^flagWoken|flagForgiven)
	return ownStream(d, row)
}

// placeClone marks the stream as cloned. admit then refuses the check-in with [protocol.Clone].
func (c *Core) placeClone(d *Decision, row *deviceRow) placement {
	if row.flags&flagClone == 0 {
		if !c.answersChallenge(d) {
			return answered
		}
		c.setFlags(d.Request.Stream-1, row.flags|flagClone)
	}
	return ownStream(d, row)
}

// placeInvalidToken serves an ask whose token is dormant or was replaced.
func (c *Core) placeInvalidToken(d *Decision, row *deviceRow) placement {
	r := &d.Request
	if row.dormant() && r.Token == c.token(row, r.Stream) {
		return c.resume(d, row)
	}
	if row.flags&flagForgiven == 0 || r.Token != c.tokens.token(&row.uuid, r.Stream, row.generation-1) {
		return placement{answered: !c.answersChallenge(d)} // the row went to another stream: the device gets a new one
	}
	if r.Tag != row.lastTag { // the token from before the stream was forgiven: this is the second copy
		return c.placeClone(d, row)
	}
	// The ask that was forgiven, resent: its answer was lost.
	if c.repeatAnswer(d, r.Stream-1) || !c.answersChallenge(d) {
		return answered
	}
	c.rewrite(r.Stream-1, row.generation, row.lastTag, row.flags) // its grant is over; a new one brings the token
	return ownStream(d, row)
}

// Rows of the device table are used again: devices that keep coming and going can't fill it for good.
// What was counted stays; a device that comes back after its row was given away counts as new once more.

const (
	// reuseSeconds is for how long a client has been silent whose rows may go to
	// another: no late report is to be expected of it any more [SLOT-1].
	reuseSeconds = LateSeconds
	// removeSeconds is the same for a client that the operator has removed. No entry
	// that a start may have to replay is so old: applying one reads whose the row is.
	removeSeconds = 86400
	// newDevicesMin is what every project may add in a day to a table that is nearly full.
	newDevicesMin = 10_000
	// reuseRows is how many rows are looked at for a new device.
	reuseRows = 4096
)

// reusable says whether a client's rows may go to another one: it was silent for long,
// holds nothing, and nothing stands against it.
func (c *Core) reusable(cl client) bool {
	silent := uint32(reuseSeconds)
	if cl.row.flags&flagRemoved != 0 {
		silent = removeSeconds
	}
	free := true
	c.streams(cl, func(_ uint32, d *deviceRow) bool {
		free = d.flags&(flagBlocked|flagClone) == 0 && d.lastSeen+silent < c.second
		return free
	})
	seats := clientSeats{c, cl, true}
	seats.each(func(_ place, s *seat) bool {
		free = free && !s.held(c.second)
		return free
	})
	return free
}

// reuse gives the rows of a client that may be forgotten to a new one, and returns the
// first of them. It looks at a bounded number, from where it found the last one.
func (c *Core) reuse(e streamEffect) (n uint32, ok bool) {
	for range min(reuseRows, c.deviceTable.Rows()) {
		at := c.reuseAt % c.deviceTable.Rows()
		c.reuseAt = at + 1
		row := c.device(at)
		if cl := (client{at, row}); row.flags&flagSecondary == 0 && c.reusable(cl) {
			c.take(cl, e)
			return cl.primary, true
		}
	}
	return 0, false
}

// take makes the rows of a client those of another. Further streams stay with them, as
// retired ones whose tokens are unknown everywhere, and so do places for seats.
func (c *Core) take(cl client, e streamEffect) {
	c.forgetLabels(cl.primary)
	c.setMachine(cl.primary, 0)
	seats := clientSeats{c, cl, true}
	seats.each(func(at place, s *seat) bool {
		if s.item != 0 {
			c.setSeat(at, seat{})
		}
		return true
	})
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		c.forgetCredits(n)
		given := e
		given.row, given.generation = n, d.generation+1
		if n != cl.primary {
			given.flags = flagSecondary | flagRetired
		}
		c.addStream(&given)
		return true
	})
}

// mayAdd says whether a project may bring one more device that was never here. The operator may set
// a daily limit. Once the table is three quarters full, a project may also add at most a hundredth
// of the table a day, so that one license key can't take it all.
func (c *Core) mayAdd(project uint32) bool {
	most := uint64(1<<64 - 1)
	if p := c.catalog.ProjectAt(project); p != nil && p.NewDevicesMax > 0 {
		most = p.NewDevicesMax
	}
	if all := uint64(c.config.DevicesMax); 4*uint64(c.deviceTable.Rows()) > 3*all {
		most = min(most, max(newDevicesMin, all/100))
	}
	k, at := seriesKey(project, 0, 0, NewDevices, Day, c.day())
	return c.counters.value(k, int(at)) < most
}

// RemoveDevice forgets a client that holds no seat: after a day its place in the
// device table may go to another one, instead of after 30. If it returns before that, it stays.
// Its labels are deleted at once.
func (c *Core) RemoveDevice(uuid [16]byte) error {
	cl, err := c.knownClient(uuid)
	if err != nil {
		return err
	}
	seats := clientSeats{c, cl, true}
	if _, held := seats.find(func(s *seat) bool { return s.item != 0 && s.held(c.second) }); held != nil {
		return catalog.Refuse(catalog.ErrConflict, "", "device %s holds a seat or a grant until %s: free the seat first, or wait", uuidText(uuid), time.Unix(int64(held.activeUntil), 0).UTC().Format(time.DateTime))
	}
	if cl.row.flags&flagRemoved == 0 {
		c.forgetLabels(cl.primary)
		c.setFlags(cl.primary, cl.row.flags|flagRemoved)
	}
	return nil
}
