package spool

import (
	"bytes"
	"context"
	"iter"
	"time"

	"muster/client"
	"muster/internal/sdkspec/timing"
	"muster/license"
)

// A process follows what other processes of the directory have learned: loans, endings and new revisions.

// glance is follow for [Spool.Valid]. Only a loan can take the seat from a running program, so without one a look
// each second is enough.
func (s *Spool) glance() {
	g, second := s.Grant(), time.Now().Unix()
	if g == nil || g.BorrowFor > 0 || isBorrowed(g) || s.glanced.Swap(second) != second {
		s.follow()
	}
}

// follow takes over a borrowed grant, and drops a grant that has ended. It never waits for the network: while
// this process talks to the server, a later call follows.
func (s *Spool) follow() {
	own := s.own()
	if s.alone != nil || !own.turn.TryLock() {
		return
	}
	defer own.turn.Unlock()
	s.followEndings(own)
	s.followLoan(own)
	s.hideOtherProjectsGrant(own)
	s.showPresence()
	if reason := own.client.Revoked(); reason != nil {
		s.noteRevoked(reason)
	}
}

func (s *Spool) followEndings(own *stream) {
	o, g := s.here(), own.client.Grant()
	if g == nil {
		return
	}
	data, err := o.Disk.Read(o.endingsPath())
	if err != nil || g == own.checked && bytes.Equal(data, own.endings) {
		return
	}
	own.checked, own.endings = g, data
	all := o.endings()
	if e := all.of(o, &o.Use, own.client.State().Grant); e != nil {
		s.loseGrant(own, *e)
		return
	}
	s.seeRevision(all.revisionOf(o, g.Item))
}

// seeRevision notes a revision that another use has met. Its stream may carry this program's reports, see refresh.
func (s *Spool) seeRevision(revision uint32) {
	s.revisionSeen.Store(max(s.revisionSeen.Load(), revision))
}

// loseGrant drops a grant that another process has ended. The caller has the stream's turn.
func (s *Spool) loseGrant(own *stream, why ending) {
	_ = own.dropGrant(why) // it holds in memory, also if the disk refuses
	switch {
	case why.Revoked || !s.works.Load():
	case why.Freed:
		s.noteFreed()
	default:
		s.events.grantTaken()
	}
	s.wake() // an application that runs needs another grant
}

func (s *stream) dropGrant(why ending) error {
	state := s.client.State()
	state.Grant, state.Revoked, state.Freed = nil, why.Revoked, why.Freed
	return s.client.ShareGrant(state)
}

// stored reads the states of this device's folders by their numbers, without their locks.
func (o *Options) stored() iter.Seq2[int, *client.State] {
	return func(yield func(int, *client.State) bool) {
		for n, k := range o.dir().states() {
			if o.knows(k.Servers) && k.State.UUID == o.UUID && !yield(n, &k.State) {
				return
			}
		}
	}
}

// followRevision takes over a grant of a newer revision from another folder of the same use [SOLD-4].
// A seat that the operator has freed needs a check-in instead.
func (s *Spool) followRevision() {
	own := s.own()
	if s.alone != nil || s.seatFreed() || !own.turn.TryLock() {
		return
	}
	defer own.turn.Unlock()
	o := s.here()
	for n, other := range o.stored() {
		g := own.client.Grant()
		if g == nil || own.limit(g) != nil { // its own reports bring the grant, with the credit
			return
		}
		if !replaces(peek(other.Grant), g, s.Now()) {
			continue
		}
		if !equal(other.Use, &o.Use) {
			s.seeRevision(peek(other.Grant).Revision)
			continue
		}
		limited := other.Credit.Item != 0
		if limited && n <= foldersMax || o.endings().of(o, &o.Use, other.Grant) != nil {
			continue
		}
		other.Use = &s.options.Use
		if o.sharedCredit().Item != 0 {
			other.Credit = creditElsewhere
		}
		_ = own.client.ShareGrant(*other) // one that does not verify changes nothing
		if now := own.client.Grant(); now != nil && now.Item != g.Item {
			s.refreshDue.Store(true)
		}
	}
}

// replaces says whether a grant, which may be nil, has a newer revision than another. A valid loan stays.
func replaces(g, old *license.Grant, now time.Time) bool {
	return g != nil && g.LicenseID == old.LicenseID && g.Project == old.Project && g.Revision > old.Revision &&
		(isBorrowed(g) || !isBorrowed(old) || now.Unix() >= old.ActiveUntil)
}

// noteReports follows a Send. The server answers a report after a revision so that the stream checks in, and the
// new grant is then the application's. A stream that has lost its place checks in too. before is the grant before
// the Send.
func (s *Spool) noteReports(ctx context.Context, before *license.Grant) {
	s.followRevision()
	s.follow()
	g := s.Grant()
	if g == nil || g == before {
		return
	}
	changed := before != nil && (g.Item != before.Item || g.Revision != before.Revision || isBorrowed(g) != isBorrowed(before))
	if !changed && !s.events.loss().lapsed {
		return
	}
	s.share(ctx, before)
	s.noteCheckIn(before, nil)
}

// share passes the loan or the credit of a new grant on to the other processes.
func (s *Spool) share(ctx context.Context, before *license.Grant) {
	if err := s.shareLoan(s.own().client, before); err != nil {
		s.tell([]error{err})
	}
	if s.Grant() == nil {
		return
	}
	if err := s.shareCredit(ctx); err != nil {
		s.tell([]error{err})
	}
}

const refreshSeconds = int64(timing.Refresh / time.Second)

// refresh checks in after a day, when another use has a newer revision, or when refreshDue is set [SOLD-4].
// The grant is still valid, so a failure is no problem. It pings first: a check-in without an answer would wait in the
// queue, and delay the end of an offline program.
func (s *Spool) refresh(ctx context.Context) {
	g, now := s.Grant(), s.Now().Unix()
	if g == nil || isBorrowed(g) || now >= s.RenewAt().Unix() {
		return
	}
	reported := s.events.takeReported(g.Item)
	if reported && g.Credit == 0 && !s.hasNoFolder() { // a shared folder may check in for another use
		s.refreshed.Store(now)
	}
	seen := s.revisionSeen.Swap(0)
	revised := seen > g.Revision && seen != s.revisionAsked.Load()
	if !revised && !s.refreshDue.Load() && now < max(g.Issued, s.refreshed.Load())+refreshSeconds {
		return
	}
	briefly, cancel := context.WithTimeout(ctx, timing.StartRenewal)
	defer cancel()
	reach := func(ctx context.Context) error { return s.own().reach(ctx) } // a new key may bring another stream
	if s.withPortal(briefly, reach) != nil {
		return
	}
	s.seat.Lock()
	defer s.seat.Unlock()
	if s.Grant() != g || s.waiting.Load() > 0 {
		return
	}
	s.revisionAsked.Store(seen)
	s.refreshDue.Store(false)
	if _, err := s.checkIn(ctx, client.Extras{}); refused(err) {
		s.refreshed.Store(now)
	}
}
