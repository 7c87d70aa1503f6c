package engine

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"

	"muster/protocol"
)

// standing is where a message stands in its stream.
type standing int

const (
	standsNext    standing = iota // the expected next change
	standsResend                  // the last change again: same kind of answer, no effect
	standsOld                     // an older one: nothing to say but how far the stream is
	standsAhead                   // a gap: something before it is missing
	standsDiverge                 // the last number with another tag: a copy of the device, or a restored one
)

func (d *deviceRow) standing(r *protocol.Request) standing {
	switch {
	case r.Seq == d.lastSeq+1:
		return standsNext
	case r.Seq > d.lastSeq:
		return standsAhead
	case r.Seq < d.lastSeq:
		return standsOld
	case r.Tag != d.lastTag:
		return standsDiverge
	}
	return standsResend
}

// stream finds the row of a message's stream: the stream number is the row's
// number + 1, so a report needs no index. ok is false when the row is not this
// client's; valid says whether the token is the row's present one and not dormant.
func (c *Core) stream(r *protocol.Request) (d *deviceRow, ok, valid bool) {
	if r.Stream == 0 || r.Stream > c.deviceTable.Rows() {
		return nil, false, false
	}
	d = c.device(r.Stream - 1)
	if d.uuid != r.UUID {
		return nil, false, false
	}
	return d, true, r.Token == c.token(d, r.Stream) && !d.dormant()
}

// next returns the stream's row when the request is its expected next change;
// otherwise it has answered the request and returns nil. Check-ins, which can
// ask for a place, have rules of their own.
func (c *Core) next(d *Decision) *deviceRow {
	row, ok, valid := c.stream(&d.Request)
	if !ok || !valid {
		c.noStream(d)
		return nil
	}
	switch row.standing(&d.Request) {
	case standsNext:
		d.resumed = row.flags&flagResumed != 0
		c.wake(d.Request.Stream-1, row)
		return row
	case standsAhead:
		d.Reply = Reply{Kind: protocol.KindOutOfStep, Seq: row.lastSeq + 1}
	case standsDiverge:
		if row.flags&flagResumed != 0 { // or each further ask would be taken for a resend
			c.wake(d.Request.Stream-1, row)
		}
		c.noStream(d)
	default: // a resend: taken before
		c.accept(d, row.lastSeq)
		if d.Request.Kind != protocol.KindRelease {
			c.tellUsedUp(d, d.Project)
		}
		if d.Request.Terms&protocol.TermRemaining != 0 {
			c.tellRemaining(d, d.Project)
		}
	}
	return nil
}

func (c *Core) token(d *deviceRow, stream uint32) uint64 {
	return c.tokens.token(&d.uuid, stream, d.generation)
}

// client is a UUID that the device table knows.
type client struct {
	primary uint32
	row     *deviceRow
}

func (c *Core) client(uuid *[16]byte) (client, bool) {
	if c.recent.is(uuid) {
		return c.recent, true
	}
	n, ok := c.byUUID.Find(uuid, &c.deviceTable)
	if !ok {
		return client{}, false
	}
	c.recent = client{n, c.device(n)}
	return c.recent, true
}

// is says whether the row is still the primary one of the client with this UUID.
func (cl client) is(uuid *[16]byte) bool {
	return cl.row != nil && cl.row.uuid == *uuid && cl.row.flags&flagSecondary == 0
}

// streams calls visit for each stream row of the client until it returns false.
func (c *Core) streams(cl client, visit func(n uint32, d *deviceRow) bool) {
	for n := cl.primary; visit(n, c.device(n)); n = c.device(n).nextStream - 1 {
		if c.device(n).nextStream == 0 {
			return
		}
	}
}

// prefetch touches the stream rows of a window of requests, so that their cache
// misses overlap instead of following one another.
func (c *Core) prefetch(requests []Decision) (sum uint32) {
	for i := range requests {
		sum += c.deviceTable.Touch(requests[i].Request.Stream - 1)
	}
	return sum
}

// newStream gives a client a new stream and returns its row. full means that
// the device table has no room.
func (c *Core) newStream(r *protocol.Request, project uint32) (n uint32, full bool) {
	// After a restore, a row may go to another stream than the one whose token a device still has: theirs have to differ.
	generation := uint16(r.Tag) | 1
	e := streamEffect{uuid: r.UUID, generation: generation, lastTag: r.Tag, project: project}
	cl, known := c.client(&r.UUID)
	if !known {
		if !c.mayAdd(project) {
			return 0, true
		}
		n, ok := c.newRow(e, c.config.DevicesMax)
		return n, !ok
	}
	c.makeRoom(cl)
	if r.CheckIn.DeviceKey != c.deviceKey(&r.UUID) && !protocol.IsUser(r.UUID) {
		e.flags = flagUnproven
	}
	v := c.survey(cl)
	if v.rows < StreamRowsMax {
		further := e
		further.flags |= flagSecondary
		if n, ok := c.newRow(further, c.streamsMax()); ok {
			c.link(v.last, n+1)
			return n, false
		}
	}
	if v.retired == 0 {
		return 0, true
	}
	e.flags |= c.device(v.oldestRetired).flags & (flagBlocked | flagSecondary)
	c.replaceStream(v.oldestRetired, e)
	return v.oldestRetired, false
}

// newRow gives a stream a row. A full table reuses one, or else grows up to so many rows.
func (c *Core) newRow(e streamEffect, most uint32) (n uint32, ok bool) {
	e.row = c.deviceTable.Rows()
	if e.row >= c.config.DevicesMax {
		if n, ok := c.reuse(e); ok || e.row >= most {
			return n, ok
		}
	}
	c.addStream(&e)
	return e.row, true
}

func (c *Core) link(row, next uint32) {
	e := linkEffect{row, next}
	c.body = e.append(c.body)
	e.apply(c)
}

// makeRoom retires the longest silent stream of a client that has as many live
// ones as it may.
func (c *Core) makeRoom(cl client) {
	if v := c.survey(cl); v.live >= StreamsMax {
		c.setFlags(v.oldestLive, c.device(v.oldestLive).flags&^flagResumed|flagRetired)
	}
}

// streamSurvey counts a client's streams.
type streamSurvey struct {
	rows, live, retired       int
	last, beforeLast          uint32 // rows
	oldestLive, oldestRetired uint32 // rows: unproven ones first, then by when they were last seen
}

func (c *Core) survey(cl client) (v streamSurvey) {
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		v.rows++
		v.last, v.beforeLast = n, v.last
		if d.dormant() {
			if v.retired == 0 || d.before(c.device(v.oldestRetired)) {
				v.oldestRetired = n
			}
			v.retired++
			return true
		}
		if v.live == 0 || d.before(c.device(v.oldestLive)) {
			v.oldestLive = n
		}
		v.live++
		return true
	})
	return v
}

// before says which of a client's streams makes room first: one that has not proved to
// be of the device, then the one that was silent longest.
func (d *deviceRow) before(other *deviceRow) bool {
	if unproven := d.flags & flagUnproven; unproven != other.flags&flagUnproven {
		return unproven != 0
	}
	return d.lastSeen < other.lastSeen
}

func (c *Core) addStream(e *streamEffect) {
	c.body = e.append(c.body)
	e.apply(c)
}

// resentFirst finds the stream that this very first check-in already made: its
// answer was lost on the way.
func (c *Core) resentFirst(r *protocol.Request) (found uint32, ok bool) {
	cl, known := c.client(&r.UUID)
	if !known {
		return 0, false
	}
	c.streams(cl, func(n uint32, d *deviceRow) bool {
		if d.lastSeq == 0 && d.lastTag == r.Tag {
			found, ok = n, true
		}
		return !ok
	})
	return found, ok
}

// rewrite gives a stream to the device that asked for its place, as of now and with the tag of that request. Another
// generation means another token: a device that still presents the old one is a second copy of the device [CLI-5].
func (c *Core) rewrite(n uint32, generation uint16, tag uint32, flags uint16) {
	d := c.device(n)
	e := streamEffect{
		row: n, uuid: d.uuid, generation: generation, flags: flags,
		lastSeq: d.lastSeq, lastTag: tag, project: uint32(d.project),
	}
	c.addStream(&e)
}

func (c *Core) setFlags(n uint32, flags uint16) {
	c.MustLead()
	e := flagsEffect{row: n, flags: flags}
	c.body = e.append(c.body)
	e.apply(c)
}

// tokenKey computes the tokens that prove streams: a PRF of (uuid, stream,
// generation), so that one licensed device cannot act for another. It is
// AES-CBC-MAC over exactly two blocks, a PRF for inputs of one fixed length
// (Bellare, Kilian, Rogaway 1994), cut to 8 bytes.
type tokenKey struct {
	block cipher.Block
	buf   *[aes.BlockSize]byte // on the heap once: the cipher's interface would put it there every time
}

func newTokenKey(key [16]byte) tokenKey {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic("engine: AES-128 refuses a 16-byte key: " + err.Error())
	}
	return tokenKey{block, new([aes.BlockSize]byte)}
}

func (k tokenKey) token(uuid *[16]byte, stream uint32, generation uint16) uint64 {
	*k.buf = *uuid
	k.block.Encrypt(k.buf[:], k.buf[:])
	head := le.Uint64(k.buf[:]) ^ (uint64(stream)<<16 | uint64(generation))
	le.PutUint64(k.buf[:], head)
	k.block.Encrypt(k.buf[:], k.buf[:])
	return le.Uint64(k.buf[:])
}

// deviceKey is a secret that only the applications of a device share [CLI-10]; its client UUID
// is not enough. It is the token of no stream.
func (c *Core) deviceKey(uuid *[16]byte) uint64 { return c.tokens.token(uuid, 0, 0) }

// askCells is how many refused asks, and how many asks of woken streams, are remembered.
const askCells = 4096

// refusal is the last ask for a place that was refused to a client, or to one that shares
// the cell: its journal index, at first that of the start, and its tag. A refusal leaves
// nothing else that a challenge could rest on. It is not stored: after a start all challenges
// are new.
type refusal struct {
	at  uint64
	tag uint64 // + 1, 0: none was refused
}

func (c *Core) refusedAsk(uuid *[16]byte) *refusal {
	r := &c.refusedAsks[c.tokens.token(uuid, 0, 1)%uint64(len(c.refusedAsks))]
	r.at = max(r.at, c.started)
	return r
}

// challenge is what a check-in that asks for a place has to repeat. It is a MAC over the check-in, the client's current
// streams, the last refusal of such a request, and the minute. Every granted request changes a generation, a flag, the
// number of streams or when its stream was last written. So a replayed request answers an outdated challenge.
func (c *Core) challenge(r *protocol.Request) uint64 {
	mac := hmac.New(sha256.New, c.config.TokenKey[:])
	b := append([]byte("muster challenge v1\x00"), r.UUID[:]...)
	b = le.AppendUint32(le.AppendUint32(b, r.Stream), r.Tag)
	if cl, known := c.client(&r.UUID); known {
		c.streams(cl, func(n uint32, d *deviceRow) bool {
			b = le.AppendUint16(le.AppendUint16(b, d.generation), d.flags)
			if n+1 == r.Stream {
				b = le.AppendUint32(le.AppendUint32(b, d.lastSeq), d.lastSeen)
			}
			return true
		})
	}
	b = le.AppendUint64(le.AppendUint64(b, c.refusedAsk(&r.UUID).at), uint64(c.now/60))
	mac.Write(b)
	return max(1, le.Uint64(mac.Sum(nil)))
}
