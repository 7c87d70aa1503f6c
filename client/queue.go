package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/license"
	"muster/protocol"
)

// Change is something the device asks for that has a place in its stream. It
// keeps its number and tag from the first time it was sent until the server has
// answered, so that it counts once [CLI-3].
type Change struct {
	Kind  uint8           `json:"kind"`
	Item  uint32          `json:"item,omitempty"`
	Lines []protocol.Line `json:"lines,omitempty"`
	Use   *Use            `json:"use,omitempty"`   // check-in
	Terms protocol.Terms  `json:"terms,omitempty"` // release
	Tag   uint32          `json:"tag"`
	Seq   uint32          `json:"seq"`
	Sent  bool            `json:"sent"` // Seq is final
	// Fresh says that an answer has shown that another change has its number: the
	// device was restored from a backup, and gave the number after that [CLI-5].
	Fresh bool `json:"fresh,omitempty"`

	// These are not stored. receipt and challenge only shape the next request, in any state.
	mine      bool   // this process gave the number
	receipt   bool   // ask for a receipt; only the first try gets one
	challenge uint64 // from the server's last answer, to be sent back
}

// The states of a change. They matter when the server's stream is past the change's number:
//
//	state      Sent  mine  Fresh  how it got there                the server is past its number
//	queued     no    any   any    enqueue, or takeStream          (number gives it the next one)
//	numbered   yes   yes   no     number                          another copy used it: not counted
//	collided   yes   any   yes    losePlace, from numbered        the same, also after a restart
//	inherited  yes   no    no     loaded; it was numbered before  counted before the backup was restored
//
// An answer that decides a change removes it from the queue. A check-in with Sent and Seq 0 asks for
// a place in a stream.

// numberedSinceRestore reports whether the change is numbered or collided.
func (ch *Change) numberedSinceRestore() bool { return ch.mine || ch.Fresh }

// errLostPlace means that the server does not know the stream and that there
// was no check-in yet to ask for a new one with.
var errLostPlace = errors.New("the server does not know this client: check in")

// ErrCrowded means that the device's stream lost its place again and again, as when many of its processes
// send at the same time. Nothing is lost.
var ErrCrowded = errors.New("license server: no agreement on the number of this client's next report; check in later")

// do queues a change and sends the queue. After an error that is no refusal the
// change stays queued, and the next call sends it first.
func (c *Client) do(ctx context.Context, ch Change) error {
	if c.alone != nil { // no server takes reports
		return nil
	}
	c.enqueue(ch)
	return c.flush(ctx)
}

func (c *Client) enqueue(ch Change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unkept = true
	if ch.Kind == protocol.KindCheckIn {
		c.state.Use = ch.Use
	}
	if n := len(c.state.Queue); ch.Kind == protocol.KindCheckIn && n > 0 && c.state.Queue[n-1].Kind == protocol.KindCheckIn {
		c.state.Queue[n-1].Use = ch.Use // the one in doubt is asked again, with its number
		return
	}
	ch.Tag = random32()
	if ch.Kind == protocol.KindCheckIn {
		c.unwritten = ch.Tag
	}
	c.state.Queue = append(c.state.Queue, ch)
}

// flush sends the queue in order until it is empty or an error stops it, and stores
// the state before anything rests on it and at the end.
func (c *Client) flush(ctx context.Context) error {
	if c.alone != nil { // what waits is for the server of an earlier license key
		return nil
	}
	err := c.drain(ctx)
	if errors.Is(err, ErrNotKept) {
		return err
	}
	if unkept := c.store(); unkept != nil {
		return errors.Join(err, unkept)
	}
	return err
}

func (c *Client) drain(ctx context.Context) error {
	const tooMany = 8 // answers in a row that move the place instead of the queue
	anew := false     // asked again after a new handshake
	c.labelAsked = false
	for lost := 0; len(c.state.Queue) > 0; {
		before := len(c.state.Queue)
		ch := &c.state.Queue[0]
		use := ch.Use
		c.number(ch)
		if err := c.store(); err != nil {
			return err
		}
		r := c.request(ch)
		a, err := c.exchange(ctx, r)
		if err != nil {
			return err
		}
		err = c.settle(ch, a)
		if asksForLabel(r, a) {
			c.askWithLabel(use)
			continue
		}
		if CodeOf(err) == protocol.WrongPassword && !anew && c.options.Exchange == nil { // else the application makes the handshakes
			anew, err = true, c.askAnew(ctx, use)
		}
		if err != nil {
			return err
		}
		if lost++; len(c.state.Queue) < before {
			lost = 0
		}
		if lost > tooMany {
			return ErrCrowded
		}
	}
	return nil
}

// askAnew follows a check-in that was refused because the password has changed
// since its ticket was given: the license key may hold the present one. Only what
// a new handshake says is final. If it fails, the old ticket stays: it still
// serves for reports.
func (c *Client) askAnew(ctx context.Context, use *Use) error {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	c.cancelHangUp()
	defer c.hangUpLater(nil)
	conn, err := c.contact(Ticket{}).dialFirst(ctx, c.addresses)
	switch {
	case final(err):
		return err
	case err != nil:
		return serverError(err)
	}
	if err := c.greet(conn); err != nil {
		return errors.Join(err, conn.Close())
	}
	c.keep(conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unkept = true
	c.askLast(use)
	return nil
}

// askLast asks with a new check-in at the end of the queue, where it takes no
// number that a change before it was given.
func (c *Client) askLast(use *Use) {
	c.state.Queue = append(c.state.Queue, Change{Kind: protocol.KindCheckIn, Use: use, Tag: random32()})
}

func (c *Client) number(ch *Change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ch.Sent {
		return
	}
	ch.Sent, ch.mine, ch.Fresh, ch.Seq = true, true, false, 0
	c.unkept = true
	if c.state.Stream != 0 {
		ch.Seq = c.state.Seq + 1
	}
}

func (c *Client) request(ch *Change) *protocol.Request {
	r := &protocol.Request{
		Kind: ch.Kind, UUID: protocol.UUID(c.state.UUID), Stream: c.state.Stream, Token: c.state.Token,
		Seq: ch.Seq, Tag: ch.Tag, Item: ch.Item, Lines: ch.Lines, Terms: ch.Terms,
	}
	if ch.Seq != 0 && c.abandoned(ch) { // without a number, it asks for the place that usage needs
		r.Kind, r.Item = protocol.KindRelease, noItem
		return r
	}
	if ch.receipt {
		r.Kind = protocol.KindReportReceipt
		c.mu.Lock()
		ch.receipt = false
		c.mu.Unlock()
	}
	metered := c.grant != nil && c.grant.Item == ch.Item && c.grant.ChargeWay.Metered()
	if ch.Kind == protocol.KindReport && (metered || c.state.Remaining.Item == ch.Item) {
		r.Terms = protocol.TermRemaining
	}
	if ch.Kind != protocol.KindReport {
		r.UserMachine = c.userMachine()
	}
	if ch.Use != nil {
		r.CheckIn = c.checkIn(ch.Use)
		r.CheckIn.Challenge = ch.challenge
	}
	return r
}

// settle applies the answer to the first change of the queue.
func (c *Client) settle(ch *Change, a *protocol.Answer) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unkept = true
	if ch.Kind == protocol.KindReport && c.options.Answered != nil {
		c.options.Answered(ch.Item, a)
	}
	if c.options.Decided != nil {
		c.options.Decided(*ch, a)
	}
	switch a.Kind {
	case protocol.KindGranted:
		return c.granted(a)
	case protocol.KindRefused:
		return c.refused(ch, a)
	case protocol.KindReceipt:
		c.receipt = bytes.Clone(a.Receipt)
		return c.accepted(ch, a)
	case protocol.KindAccepted:
		return c.accepted(ch, a)
	case protocol.KindOutOfStep: // the server's stream is shorter: it was restored
		c.state.Seq, ch.Seq = a.Seq-1, a.Seq
		return nil
	case protocol.KindNoStream:
		if a.Challenge != 0 && a.Challenge != ch.challenge { // the same again, with the challenge
			ch.challenge = a.Challenge
			return nil
		}
		return c.losePlace(ch)
	}
	return fmt.Errorf("license server: unexpected answer of type %d", a.Kind)
}

func (c *Client) granted(a *protocol.Answer) error {
	c.pop()
	c.takeStream(a)
	c.freed, c.seatKept, c.state.Revoked, c.state.Freed = false, false, false, false
	if a.DeviceKey != 0 {
		c.state.DeviceKey = a.DeviceKey
	}
	if len(a.Position) > 0 {
		c.state.Position = bytes.Clone(a.Position)
	}
	if c.state.LabelMark = a.LabelMark; a.LabelMark == protocol.LabelMark(c.label()) {
		c.state.Labelled = len(c.label()) > 0
	}
	c.state.Credit = Credit{}
	if a.Limited {
		c.state.Credit = Credit{a.Item, a.Credit}
	}
	c.noteRemaining(a.Item, a)
	releases := func(ch Change) bool { return ch.Kind == protocol.KindRelease && ch.Item == a.Item }
	if slices.ContainsFunc(c.state.Queue, releases) { // the check-in has only asked for the place of that release
		return nil
	}
	return c.takeGrant(a)
}

// noteRemaining keeps what an answer says of an item's quota, or that it says nothing.
func (c *Client) noteRemaining(item uint32, a *protocol.Answer) {
	if c.state.Remaining = (Remaining{}); a.HasRemaining {
		c.state.Remaining = Remaining{item, a.Remaining, c.time.now().UnixMilli()}
	}
}

func (c *Client) refused(ch *Change, a *protocol.Answer) error {
	c.pop()
	if c.takeStream(a); ch.Use != nil && c.state.Stream == 0 && !slices.Contains(keepSeats, a.Code) {
		c.dropReleases()
	}
	if a.LabelMark != 0 { // the operator wants to know who is refused: the next check-in tells
		c.state.LabelMark, c.labelSent = a.LabelMark, false // once it is let in, it tells again
	}
	if a.Code == protocol.SeatFreed || a.Code == protocol.InvalidItem && c.grant != nil && c.grant.Item == ch.Item { // or a restored server never granted it
		c.renewAt = time.Time{} // ask for another one at once
	}
	refusal := refusalOf(a, ch.Use)
	refusal.narrow(ch.Use, c.grant, c.time.now().Unix())
	switch {
	case c.grant != nil && frees(a, c.grant):
		c.loseSeat()
	case c.grant != nil && ends(a, ch, c.grant):
		c.grant, c.state.Grant, c.renewAt, c.state.Revoked = nil, nil, time.Time{}, true
	case a.Code == protocol.SeatFreed && c.grant != nil && c.grant.Item == ch.Item:
		c.freed = true
	case c.freed && ch.Use != nil && a.Code != protocol.NotServing: // another device may have the seat [DEV-4]
		c.loseSeat()
	}
	return refusal
}

// frees says whether a refusal ends a grant because its seat was freed [SEAT-2].
func frees(a *protocol.Answer, g *license.Grant) bool {
	return slices.Contains(a.Ended, protocol.EndedGrant{Item: g.Item, Revision: protocol.EveryRevision})
}

func (c *Client) loseSeat() {
	c.state.Freed = c.state.Freed || c.grant != nil
	c.grant, c.state.Grant, c.renewAt = nil, nil, time.Time{}
}

// ends says whether the refusal of a change ends a grant, because the license has a new revision [SOLD-4].
func ends(a *protocol.Answer, ch *Change, g *license.Grant) bool {
	older := func(e protocol.EndedGrant) bool { return e.Item == g.Item && g.Revision < e.Revision }
	return a.Reason.Cause == protocol.CauseRevoked && ch.Item == g.Item || slices.ContainsFunc(a.Ended, older)
}

// keepSeats are refusals after which a device may still have a seat.
var keepSeats = []protocol.Code{
	protocol.NoSuchProject, protocol.WrongPassword, protocol.Clone, protocol.ClientBlocked, protocol.ProjectDisabled,
	protocol.NotAllowed,
}

// dropReleases forgets seats that were to be given back. A device that has no place and gets no license has none, and each
// try would ask for a license again.
func (c *Client) dropReleases() {
	c.state.Queue = slices.DeleteFunc(slices.Clone(c.state.Queue), func(ch Change) bool { return ch.Kind == protocol.KindRelease })
}

func (c *Client) pop() { c.state.Queue = c.state.Queue[1:] }

func (c *Client) accepted(ch *Change, a *protocol.Answer) error {
	switch {
	case a.Seq > ch.Seq && a.Seq > c.state.Seq && ch.numberedSinceRestore(): // another copy of this device is ahead
		return c.losePlace(ch)
	case ch.Kind == protocol.KindCheckIn && !c.abandoned(ch): // decided before, its time has passed: ask again
		use := ch.Use
		c.state.Seq = max(c.state.Seq, a.Seq)
		c.pop()
		c.askLast(use)
		return nil
	}
	if ch.Kind == protocol.KindRelease && c.grant != nil && c.grant.Item == ch.Item { // of a check-in that had to ask for a place first
		c.grant, c.state.Grant, c.renewAt = nil, nil, time.Time{}
	}
	if ch.Kind == protocol.KindRelease {
		c.seatKept = a.Flags&protocol.SeatKept != 0
	}
	if a.HasRemaining && ch.Kind == protocol.KindReport {
		c.noteRemaining(ch.Item, a)
	}
	if a.Limited && ch.Item == c.state.Credit.Item {
		c.state.Credit.Uses = a.Credit
	}
	c.state.Seq = max(c.state.Seq, a.Seq)
	c.pop()
	return nil
}

// losePlace turns a lost place into the next question: a sequenced check-in asks
// for the place with number 0; if that is refused too, for a new stream. Before
// another change, a check-in has to ask.
func (c *Client) losePlace(ch *Change) error {
	ch.Fresh = ch.numberedSinceRestore() // what this process knows, the next one has to know
	switch {
	case ch.Kind != protocol.KindCheckIn && c.state.Use == nil:
		return errLostPlace
	case ch.Kind != protocol.KindCheckIn:
		ask := Change{Kind: protocol.KindCheckIn, Use: c.state.Use, Tag: random32(), Sent: true}
		c.state.Queue = append([]Change{ask}, c.state.Queue...)
	case ch.Seq != 0:
		ch.Seq = 0
	default:
		c.state.Stream, c.state.Token, c.state.Seq = 0, 0, 0
	}
	return nil
}

// takeStream takes over the place that the server names. Queued changes that
// went out under the same stream up to it were counted, by this device before
// its state was restored; those that this process numbered were not: they met
// numbers that another copy had used.
func (c *Client) takeStream(a *protocol.Answer) {
	if a.Stream == 0 {
		return
	}
	same := a.Stream == c.state.Stream
	moved := a.Token != c.state.Token || a.Code == protocol.Clone // copies share the token, and their numbers collide
	c.state.Stream, c.state.Token, c.state.Seq = a.Stream, a.Token, a.Seq
	kept := c.state.Queue[:0]
	for _, ch := range c.state.Queue {
		counted := same && ch.Sent && !ch.numberedSinceRestore() && ch.Seq <= a.Seq
		if !same || moved && (a.Code != protocol.Clone || ch.numberedSinceRestore()) {
			ch.Sent = false
		}
		if !counted {
			kept = append(kept, ch)
		}
	}
	c.state.Queue = kept
}
