package spool

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"muster/client"
	"muster/license"
	"muster/protocol"
)

// stream is a folder and the client that goes on from its state.
type stream struct {
	*folder
	client  *client.Client
	options Options
	// turn is held by calls that talk to the server.
	turn    sync.Mutex
	heard   bool           // a server has answered a ping in this run
	unfit   error          // why the stored grant or the device license is not valid
	loan    []byte         // the file of loan.go as it was read last; turn guards it and all that follows
	endings []byte         // the same of ended.go
	checked *license.Grant // against that
	news    *news
}

// newStream makes the client of a folder. A grant that does not verify any more,
// because the application was given other vendor keys, is forgotten. One whose updates have ended
// before this release stays on disk, for the earlier release.
func newStream(o *Options, f *folder) (*stream, error) {
	f.kept.Servers = o.key().servers
	if equal(f.kept.State.Use, &o.Use) {
		f.kept.State.Use = &o.Use // with the day of this release
	}
	if o.User != "" {
		f.kept.State.User, f.kept.State.Device = protocol.UserName(o.User), o.device
	}
	co := o.clientOptions(f.kept.State)
	co.Terms, co.Keep = protocol.TermCredit, f.keep
	heard := &news{}
	co.Answered, co.Decided, co.Wanted = o.answered, heard.decided, o.wants
	c, err := client.New(co)
	unfit := err
	if errors.Is(err, license.ErrUpdatesEnded) {
		f.grant, f.proof = co.State.Grant, co.State.Proof
	}
	if errors.Is(err, license.ErrGrant) {
		co.State.Grant, co.State.Proof = nil, nil
		c, err = client.New(co)
	}
	if err != nil {
		return nil, err
	}
	for _, sheet := range f.sheets {
		for _, line := range sheet.Lines {
			c.NotBefore(time.Unix(int64(line.Slot)*protocol.SlotSeconds, 0))
		}
	}
	return &stream{folder: f, client: c, options: *o, unfit: unfit, news: heard}, nil
}

// wants says whether this program asks for a use, which may be nil.
func (o *Options) wants(use *client.Use) bool { return !o.ofOthers && equal(use, &o.Use) }

// clientOptions are those of a client that stores nothing.
func (o *Options) clientOptions(state client.State) client.Options {
	state.Roams = o.roams
	return client.Options{
		LicenseKey: o.key().text, Vendor: o.Vendor, Label: o.Label, Timeout: o.Timeout, Exchange: o.Exchange,
		Machine: o.machine, State: state,
		User: state.User, // the state may be that of another user
	}
}

func slotOf(t time.Time) uint32 { return uint32(t.Unix() / protocol.SlotSeconds) }

// send sends what waits now: first what may have been sent before, as it was then, and then the sheets. It ends although
// others count on [APP-7]. What is refused is settled too, and does not end it; err is why not all was sent.
func (s *stream) send(ctx context.Context) (refusals []error, err error) {
	defer s.talk()()
	last := s.lastSheet()
	refusals, err = s.settleAll(ctx, s.standing(), s.client.Flush(ctx))
	for err == nil && s.pending(last) {
		if err = s.hear(ctx); err != nil {
			break
		}
		var more []error
		more, err = s.report(ctx)
		if refusals = append(refusals, more...); slices.ContainsFunc(more, unknownItem) {
			break // as at a restored server: the rest waits for the next check-in
		}
	}
	return refusals, err
}

func unknownItem(err error) bool { return client.CodeOf(err) == protocol.InvalidItem }

// reach returns when a server has answered.
func (s *stream) reach(ctx context.Context) error {
	s.turn.Lock()
	defer s.turn.Unlock()
	_, err := s.client.Ping(ctx)
	return err
}

// report makes the oldest sheets the report under way, and sends that.
func (s *stream) report(ctx context.Context) (refusals []error, err error) {
	sheets, err := s.oldest()
	if len(sheets) == 0 {
		return nil, err
	}
	var lines []protocol.Line
	for _, next := range sheets {
		all, fits := with(lines, next.Lines...)
		if !fits || next.Item != sheets[0].Item {
			break
		}
		lines = all
		s.take()
	}
	before := s.standing()
	before.waiting++
	return s.settleAll(ctx, before, s.client.ReportLines(ctx, sheets[0].Item, lines))
}

// hear pings once in a run, before a report gets its number. The next run would take a numbered report for one that a
// former host or a copy from a backup may have sent.
func (s *stream) hear(ctx context.Context) error {
	if s.heard {
		return nil
	}
	_, err := s.client.Ping(ctx)
	s.heard = err == nil
	return err
}

// standing is how far a client is.
type standing struct {
	stream, seq uint32
	token       uint64
	waiting     int // changes in its queue
}

func (s *stream) standing() standing {
	state := s.client.State()
	return standing{state.Stream, state.Seq, state.Token, len(state.Queue)}
}

// settle goes on with the client's queue after a change of it was refused, until it
// is empty or nothing moves, because the server refuses the device or has no place for it.
// before is how far the client was with the change, before it was sent. The last
// error is returned apart. goOn sends the rest of the queue.
func (s *stream) settle(before standing, err error, goOn func() error) (refusals []error, last error) {
	for now := s.standing(); refused(err) && now.waiting > 0 && now != before; now = s.standing() {
		refusals, before = s.appendOwn(refusals, err), now
		err = goOn()
	}
	return refusals, err
}

// settleAll is settle where no change's refusal is more than the others': err is
// why something is left.
func (s *stream) settleAll(ctx context.Context, before standing, first error) (refusals []error, err error) {
	refusals, err = s.settle(before, first, func() error { return s.client.Flush(ctx) })
	if refused(err) && s.standing().waiting == 0 {
		return s.appendOwn(refusals, err), nil
	}
	return refusals, err
}

// appendOwn leaves out the refusal of a check-in that a program with another use has left unanswered, such as
// another version. It says nothing about this application's license.
func (s *stream) appendOwn(refusals []error, err error) []error {
	var refusal *client.Error
	if errors.As(err, &refusal) && refusal.Use() != nil && !equal(refusal.Use(), &s.options.Use) {
		return refusals
	}
	return append(refusals, err)
}

// checkIn asks for a grant behind what is in the queue. A check-in in doubt is asked
// again instead of another one.
func (s *stream) checkIn(ctx context.Context, use client.Use, extras client.Extras) (refusals []error, err error) {
	defer s.talk()()
	if state := s.client.State(); state.DeviceKey == 0 {
		s.client.ShareDeviceKey(s.options.deviceKey(state.UUID))
	}
	before, queue := s.standing(), s.client.State().Queue
	if n := len(queue); n == 0 || queue[n-1].Kind != protocol.KindCheckIn {
		before.waiting++
	}
	ask := func() error {
		_, err := s.client.CheckInWith(ctx, use, extras)
		return err
	}
	return s.settle(before, ask(), func() error {
		if queue := s.client.State().Queue; queue[len(queue)-1].Kind == protocol.KindCheckIn {
			return ask() // the same one, with its extras
		}
		return s.client.Flush(ctx)
	})
}

// refused says whether an error is the server's decision on one change, which is
// not sent again.
func refused(err error) bool {
	code := client.CodeOf(err)
	return code != protocol.OK && code != protocol.NotServing
}

// close ends the client and gives the folder back.
func (s *stream) close() error {
	s.turn.Lock()
	defer s.turn.Unlock()
	s.mark(s.client.Times(), 0)
	return errors.Join(s.client.Close(), s.folder.close())
}
