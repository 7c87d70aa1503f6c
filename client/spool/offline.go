package spool

import (
	"context"
	"slices"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// WorksOffline says whether the application can work if a check-in finds no server. It is only for muster itself.
func (s *Spool) WorksOffline() bool { return s.Valid() || s.coveringGrant() != nil }

// coveringGrant finds a valid grant that the device got for another use or project, such as an earlier version, and that
// covers this one too [APP-3]. It returns the state with the grant that lasts longest, or nil.
func (s *Spool) coveringGrant() (best *client.State) {
	if s.alone != nil || s.own().client.Valid() {
		return nil
	}
	o := s.here()
	ended, until := o.endings(), s.Now().Unix()
	for _, state := range o.stored() {
		if state.Use == nil || ended.of(o, state.Use, state.Grant) != nil || ended.of(o, &o.Use, state.Grant) != nil {
			continue
		}
		foreign := o.ofOtherProject(peek(state.Grant))
		if foreign && slices.Contains(ended.Refused, o.key().ProjectID) || !foreign && equal(state.Use, &o.Use) {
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
	claimed := peek(state.Grant) // verifying the grant of each feature would take long
	if slices.ContainsFunc(o.Use.Modules, func(module string) bool { return checkModule(claimed, module) != nil }) {
		return nil
	}
	state.Use = &o.Use
	c, err := client.New(o.clientOptions(state))
	if err != nil || !c.Valid() {
		return nil
	}
	return c.Grant()
}

// takeCoveringGrant follows a check-in without an answer. That check-in stays in the queue, so the server decides on
// this use when it is back.
func (s *Spool) takeCoveringGrant() {
	if state := s.coveringGrant(); state != nil {
		s.standIn.Store(true)
		state.Use, state.Credit = &s.options.Use, client.Credit{}
		_ = s.own().client.ShareGrant(*state) // it holds in memory, also if the disk refuses
	}
}

// ofOtherProject says whether a grant, which may be nil, belongs to another project than the license key.
func (o *Options) ofOtherProject(g *license.Grant) bool {
	return g != nil && o.key().ProjectID != "" && o.key().ProjectID != g.Project
}

// hideOtherProjectsGrant takes such a grant from this process once a server answers, and leaves it on disk for the
// programs of its project. The caller has the stream's turn.
func (s *Spool) hideOtherProjectsGrant(own *stream) {
	if s.standIn.Load() || !s.options.ofOtherProject(own.client.Grant()) {
		return
	}
	state := own.client.State()
	own.mu.Lock()
	own.grant, own.proof = state.Grant, state.Proof
	own.mu.Unlock()
	_ = own.dropGrant(ending{}) // it holds in memory, also if the disk refuses
}

// noteRefusal keeps the grant of another project from serving again [APP-9]. A default directory never has one.
func (s *Spool) noteRefusal() {
	s.standIn.Store(false)
	o, project := s.here(), s.options.key().ProjectID
	if project != "" && !belowDefaultParent(o.Dir) && !slices.Contains(o.endings().Refused, project) {
		_ = o.editEndings(func(all *endings) { all.Refused = appendBounded(all.Refused, project) }) // else next time
	}
	if own := s.own(); o.ofOtherProject(own.client.Grant()) {
		own.turn.Lock() // follow would leave the grant while another goroutine talks
		defer own.turn.Unlock()
		s.hideOtherProjectsGrant(own)
	}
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
