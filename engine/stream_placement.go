package engine

import "muster/protocol"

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
