package engine

import "muster/protocol"

// A retired stream comes back in three steps:
//
//	state     flags                       ends with
//	dormant   flagRetired                 an ask
//	resumed   flagRetired, flagResumed    a change
//	woken     flagWoken                   a further change
//
// Only the second change shows that the answer to the ask has arrived. The first may be a late copy of the change that
// found the stream dormant.

// dormant says that the stream is retired and has not asked for its place.
func (d *deviceRow) dormant() bool { return d.flags&(flagRetired|flagResumed) == flagRetired }

// resume gives a retired stream its place back [CLI-9]. The token stays, and the answer
// says how far the stream is, so that the device knows what was counted.
func (c *Core) resume(d *Decision, row *deviceRow) placement {
	if !c.answersChallenge(d) {
		return answered
	}
	if cl, ok := c.client(&row.uuid); ok {
		c.makeRoom(cl)
	}
	c.setFlags(d.Request.Stream-1, row.flags|flagResumed)
	return ownStream(d, row)
}

// wake takes a resumed or woken stream to its next state, and keeps a client that the operator has removed.
func (c *Core) wake(n uint32, d *deviceRow) {
	if d.flags&wakeFlags != 0 {
		c.setFlags(n, d.wokenFlags())
	}
}

const wakeFlags = flagRetired | flagResumed | flagWoken | flagRemoved

func (d *deviceRow) wokenFlags() uint16 {
	if d.flags&flagResumed != 0 {
		return d.flags&^wakeFlags | flagWoken
	}
	return d.flags &^ wakeFlags
}

// wokenAsk is the first ask of a woken stream. Streams share the cells, and nothing is stored: a forgotten ask costs a
// restored device one more.
type wokenAsk struct{ stream, seq, tag uint32 }

// placeWoken serves an ask of a woken stream. If it is the resent ask that resumed the stream, a new token would make
// the device renumber its change, which would count twice [CLI-3]. So the first ask gets the place from before that
// change. A device that has really lost its place then loses it again, and asks with another tag.
func (c *Core) placeWoken(d *Decision, row *deviceRow) placement {
	if !c.answersChallenge(d) {
		return answered
	}
	ask := wokenAsk{d.Request.Stream, row.lastSeq, d.Request.Tag}
	first := &c.wokenAsks[ask.stream%askCells]
	if first.stream == ask.stream && first.seq == ask.seq && first.tag != ask.tag {
		return c.placeLost(d, row)
	}
	*first = ask
	if c.repeatAnswer(d, ask.stream-1) {
		d.Reply.Detail.Seq = ask.seq - 1
	} else {
		d.Reply = Reply{Kind: protocol.KindAccepted} // with a sequence, a restored device would give up its stream
	}
	return answered
}
