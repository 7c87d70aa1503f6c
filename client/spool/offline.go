package spool

import (
	"context"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// WorksOffline says whether the application can work if a check-in finds no server. It is only for muster itself.
func (s *Spool) WorksOffline() bool { return s.Valid() || s.coveringGrant() != nil }

// coveringGrant finds a valid grant that the device got for another use, such as an earlier version, and that covers
// this one too [APP-3]. It returns the state with the grant that lasts longest, or nil.
func (s *Spool) coveringGrant() (best *client.State) {
	if s.alone != nil || s.own().client.Valid() {
		return nil
	}
	o := s.here()
	ended, until := o.endings(), s.Now().Unix()
	for n := 1; n <= foldersAll; n++ {
		state := o.stored(n)
		if state == nil || state.Use == nil || equal(state.Use, &o.Use) ||
			ended.of(o, state.Use, state.Grant) != nil || ended.of(o, &o.Use, state.Grant) != nil {
			continue
		}
		if g := o.covered(*state); g != nil && g.ActiveUntil > until {
			best, until = state, g.ActiveUntil
		}
	}
	return best
}

// covered returns the grant of a state, if it is valid for this use on this machine.
func (o *Options) covered(state client.State) *license.Grant {
	if state.Use.Validation != o.Use.Validation || state.Use.Instances < o.Use.Instances { // the server checks these
		return nil
	}
	state.Use = &o.Use
	c, err := client.New(o.clientOptions(state))
	if err != nil || !c.Valid() || o.key().ProjectID != "" && o.key().ProjectID != c.Grant().Project {
		return nil
	}
	return c.Grant()
}

// takeCoveringGrant follows a check-in without an answer. That check-in stays in the queue, so the server decides on
// this use when it is back.
func (s *Spool) takeCoveringGrant() {
	if state := s.coveringGrant(); state != nil {
		state.Use, state.Credit = &s.options.Use, client.Credit{}
		_ = s.own().client.ShareGrant(*state) // it holds in memory, also if the disk refuses
	}
}

// FinishSoon is [Spool.Finish] for a program that has named no time to wait. It is only for muster itself.
func (s *Spool) FinishSoon(ctx context.Context) error {
	return s.options.patience.Wait(ctx, timing.LastSend, s.Finish)
}

// renewBriefly gives a renewal that is due a moment: a short program would never renew in the background.
func (s *Spool) renewBriefly(ctx context.Context) error {
	if s.options.hosted == nil { // in a hurry, the portal is not asked
		s.Hurry()
		defer s.setHurry(false, (*client.Client).Relax)
	}
	return s.options.patience.Wait(ctx, timing.StartRenewal, func(ctx context.Context) error {
		return s.renew(ctx, client.Extras{})
	})
}
