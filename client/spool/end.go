package spool

import (
	"cmp"
	"context"

	"muster/client"
	"muster/internal/sdkspec/timing"
)

// WithKeepSeat keeps floating and server seats when the application or a feature is closed, until their grants end.
// A program that runs often then checks in less, and also starts during a short outage.
func WithKeepSeat() Option { return func(o *StartOptions) { o.KeepSeat = true } }

// HoldsShortSeat says whether the device has a floating or server seat that is not borrowed. Only such a seat is given
// back automatically: a release would end a loan, and that of any other seat counts against FreeCap.
// It is only for muster itself.
func (s *Spool) HoldsShortSeat() bool {
	g := s.Grant()
	return s.alone == nil && g != nil && g.ChargeWay.Leased() && !s.Borrowed()
}

// End is [Spool.Finish] for a program that does not go on. After [Start], it also gives back the short seats of the
// spool and of its features [APP-11]. Usage can still be counted afterwards. It is only for muster itself.
func (s *Spool) End(ctx context.Context) error {
	sent := s.Finish(ctx)
	ofFeatures := s.features.endEach(func(child *Spool) error { return child.End(ctx) })
	if (sent == nil || refused(sent)) && s.givesSeatBack() {
		s.releaseAtEnd(ctx)
	}
	return cmp.Or(sent, ofFeatures)
}

// givesSeatBack needs a client UUID that the directory has drawn. Any other may be in use in another directory, whose
// grant would outlast the seat [SOLD-6].
func (s *Spool) givesSeatBack() bool {
	s.follow() // another program may have just borrowed the seat
	started := s.features.options
	return started != nil && !started.KeepSeat && s.options.drawn && s.HoldsShortSeat()
}

// releaseAtEnd ignores a failure: the seat then ends with its grant.
func (s *Spool) releaseAtEnd(ctx context.Context) {
	if s.own().reach(ctx) != nil {
		return
	}
	s.setHurry(false, (*client.Client).Relax) // in a hurry, the release could cross another program's check-in
	s.finalGrant.Store(s.Grant())
	_ = s.release(ctx)
}

// Briefly makes the last call of a program that has named no time to wait [APP-4]. It is only for muster itself.
func (s *Spool) Briefly(ctx context.Context, last func(context.Context) error) error {
	return s.options.patience.Wait(ctx, timing.LastSend, last)
}
