package engine

import (
	"net/netip"
	"unsafe"

	"muster/engine/catalog"
	"muster/protocol"
)

// Decision is one request on its way through the decider: the request and the
// ticket's claims go in, the reply comes out in place.
type Decision struct {
	Request protocol.Request
	// Project and Generation are what the ticket says.
	Project    uint32
	Generation uint32
	// Greeted says that the request came by the connection on which its ticket was given
	// out, so it can't be a recorded one.
	Greeted bool
	// Client is the source of the request, for items that serve some networks only, and for the log.
	Client netip.Addr
	Reply  Reply
	// shown is the generation + 1 of the stream whose token a check-in has shown, 0: it has shown none.
	shown uint32
	// resumed says that this is the first change of a retired stream since it has asked for its place.
	resumed bool
	// module is the ordinal of the module of a token pool that a report or release names, 0: none.
	module uint16
	// Memory is where an answer that is more than a Reply stands; nil: anywhere.
	Memory *Answers
}

// Reply is a verdict. Its fields are enough for most answers; Detail is set for
// the others.
type Reply struct {
	Kind   uint8
	Seq    uint32
	Detail *protocol.Answer
}

// Answer returns the reply as a message for the wire.
func (d *Decision) Answer() protocol.Answer {
	if d.Reply.Detail != nil {
		return *d.Reply.Detail
	}
	return protocol.Answer{Kind: d.Reply.Kind, ID: d.Request.ID, Seq: d.Reply.Seq}
}

// AppendAnswer appends the reply as a message. Unlike [Decision.Answer] it copies
// no answer: see reportEffect.apply for what that costs.
func (d *Decision) AppendAnswer(out []byte) []byte {
	if d.Reply.Detail != nil {
		return protocol.AppendAnswer(out, d.Reply.Detail)
	}
	if d.Reply.Kind == protocol.KindAccepted {
		return protocol.AppendAccepted(out, d.Request.ID, d.Reply.Seq)
	}
	var a protocol.Answer
	a.Kind, a.ID, a.Seq = d.Reply.Kind, d.Request.ID, d.Reply.Seq
	return protocol.AppendAnswer(out, &a)
}

// Answers is memory for the answers of a batch, used again once they have left.
// Of a nil one, memory is new.
type Answers struct {
	answers arena[protocol.Answer]
	grants  arena[byte]
}

// Reset gives the memory of all answers back.
func (m *Answers) Reset() {
	m.answers.reset()
	m.grants.reset()
}

// answer is a zero answer.
func (m *Answers) answer() *protocol.Answer {
	if m == nil {
		return new(protocol.Answer)
	}
	a := &m.answers.take(1)[0]
	*a = protocol.Answer{}
	return a
}

// grant is empty, with room for so many bytes.
func (m *Answers) grant(size int) []byte {
	if m == nil {
		return make([]byte, 0, size)
	}
	return m.grants.take(size)[:0]
}

// detail makes the answer of a decision one that is more than a Reply.
func (d *Decision) detail(kind uint8) *protocol.Answer {
	a := d.Memory.answer()
	a.Kind, a.ID = kind, d.Request.ID
	d.Reply.Detail = a
	return a
}

// prefetchWindow is how many requests are touched ahead; below prefetchRows the
// table fits the cache and touching costs more than it saves.
const (
	prefetchWindow = 64
	prefetchRows   = 20_000
)

// Decide decides requests one after the other, in the order of the slice.
func (c *Core) Decide(requests []Decision) {
	c.seeEdits()
	for len(requests) > 0 {
		n := min(prefetchWindow, len(requests))
		if c.deviceTable.Rows() > prefetchRows {
			c.prefetched += c.prefetch(requests[:n])
		}
		for i := range requests[:n] {
			c.decide(&requests[i])
		}
		requests = requests[n:]
	}
}

// decide decides one change. Pings change nothing: the front answers them.
func (c *Core) decide(d *Decision) {
	if c.cluster.newerEpoch.Load() != nil { // another server counts [HA-10]
		c.answerRefused(d, protocol.NotServing, nil, 0)
		return
	}
	if d.Request.Item > catalog.ItemsMax {
		c.decideForModule(d)
		return
	}
	if p := c.catalog.ProjectAt(d.Project); p != nil && d.Generation != p.Generation {
		c.noteOldPassword(p, d.Generation)
	}
	switch d.Request.Kind {
	case protocol.KindReport, protocol.KindReportReceipt:
		if len(d.Request.Position) > 0 {
			if c.checkPosition(d.Request.Position); c.cluster.newerEpoch.Load() != nil {
				c.answerRefused(d, protocol.NotServing, nil, 0)
				return
			}
		}
		c.report(d)
	case protocol.KindCheckIn:
		c.checkIn(d)
		c.traceCheckIn(d)
	case protocol.KindRelease:
		c.release(d)
	case protocol.KindProbe:
		c.probe(d)
	case protocol.KindWait:
		c.wait(d)
	case protocol.KindSeats:
		c.listSeats(d)
	}
}

// decideForModule decides a request that names a module of a token pool, see [hold.grantItem].
func (c *Core) decideForModule(d *Decision) {
	number := d.Request.Item
	d.module, d.Request.Item = uint16(number>>16), uint32(uint16(number))
	c.decide(d)
	if a := d.Reply.Detail; a != nil && a.Item == d.Request.Item {
		a.Item = number
	}
	d.module, d.Request.Item = 0, number
}

// refuse answers with a code and records the denial [STAT-4].
func (c *Core) refuse(d *Decision, code protocol.Code, item *catalog.Item, stream uint32) {
	c.answerRefused(d, code, item, stream)
	c.denyRequest(d, shortage{code: code})
}

// answerRefused answers with a code. stream is 0 when the device has none.
func (c *Core) answerRefused(d *Decision, code protocol.Code, item *catalog.Item, stream uint32) {
	a := d.detail(protocol.KindRefused)
	a.Code = code
	if item != nil {
		a.Item, a.ItemName = item.Ordinal, []byte(item.Name())
	}
	if code == protocol.NotAllowed {
		c.tellNotAllowed(d)
	}
	if r := &d.Request; r.Kind == protocol.KindCheckIn && r.CheckIn.Terms&protocol.TermReasons != 0 && code != protocol.NotServing {
		a.Ended = c.freedGrants(&r.UUID)
	}
	if stream != 0 {
		row := c.device(stream - 1)
		a.Seq, a.Stream, a.Token = row.lastSeq, stream, c.token(row, stream)
	}
}

func (c *Core) busy(d *Decision, milliseconds uint32) {
	d.detail(protocol.KindBusy).RetryAfter = milliseconds
}

// noStream answers that the stream or its token is not known: check in again.
func (c *Core) noStream(d *Decision) { d.Reply = Reply{Kind: protocol.KindNoStream} }

// step takes the request's sequence number and nothing else.
func (c *Core) step(d *Decision, row uint32) {
	e := stepEffect{row, d.Request.Seq, d.Request.Tag, d.Project}
	c.body = e.append(c.body)
	e.apply(c)
}

// arena is memory that is taken piece by piece and given back as a whole. It
// grows by chunks, so allocated memory never moves.
type arena[T any] struct {
	chunks [][]T
	chunk  int // that the next piece comes from
	used   int // of it
}

// arenaChunk is the size of a chunk in bytes.
const arenaChunk = 64 << 10

func (a *arena[T]) reset() { a.chunk, a.used = 0, 0 }

// take returns n elements, which hold what they held when they were given back.
func (a *arena[T]) take(n int) []T {
	for ; a.chunk < len(a.chunks); a.chunk, a.used = a.chunk+1, 0 {
		if c := a.chunks[a.chunk]; n <= len(c)-a.used {
			from := a.used
			a.used += n
			return c[from:a.used:a.used]
		}
	}
	var one T
	a.chunks = append(a.chunks, make([]T, max(n, arenaChunk/int(unsafe.Sizeof(one)))))
	a.used = n
	return a.chunks[a.chunk][:n:n]
}

// The next names let administration read verdicts without package protocol.

// Code is a licensing verdict, for readers of [Core.Tallies] that know nothing
// of the wire.
type Code = protocol.Code

// Cause tells the reasons behind one code apart.
type Cause = protocol.Cause
