package spool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"muster/internal/files"
	"muster/internal/sdkspec/sentences"
	"muster/license"
	"muster/protocol"
)

// Release sends all usage and gives the seat back [CLI-6]. The grant ends then, and
// nothing can be added before the next CheckIn, which Run leaves to the application. While no
// server answers, Release fails and the grant stays. Under a device license it returns [client.ErrNoServer].
//
// The seat stays with other programs of the directory that still run under it: the last one gives it back. A borrowed
// seat is returned for all programs, but only by the use that has called [Spool.Borrow] [SOLD-6].
//
// A release beyond the license's FreeCap succeeds too. [Spool.SeatKept] is then reported as a problem.
func (s *Spool) Release(ctx context.Context) error {
	s.seatKept.Store(nil)
	err := s.release(ctx)
	notice := s.SeatKept()
	if notice != nil && s.runs.Load() {
		s.report(notice)
	} else if notice != nil && s.problem != nil {
		s.problem(notice)
	}
	return err
}

// SeatKept is nil unless the last [Spool.Release] has left the seat taken, see [client.Client.SeatKept].
func (s *Spool) SeatKept() error {
	notice := s.seatKept.Load()
	switch {
	case notice == nil:
		return nil
	case s.options.hosted != nil:
		return &BuyerError{notice.What(), sentences.BuyerSeatKeptRemedy, notice}
	}
	return notice
}

func (s *Spool) release(ctx context.Context) error {
	if s.alone != nil {
		return s.own().client.Release(ctx)
	}
	s.restore()
	s.follow()
	if err := s.FlushAdders(); err != nil && s.Grant() != nil {
		return err
	}
	s.carryUsage(ctx)
	s.seat.Lock()
	defer s.seat.Unlock()
	s.queue.leave()
	s.works.Store(false)
	defer s.works.Store(true)
	defer s.turnForSeat(ctx).Close()
	s.talking.RLock()
	defer s.talking.RUnlock()
	s.adopting.Lock() // a folder that Run has adopted would look like a running program
	defer s.adopting.Unlock()
	granted := s.Grant() != nil
	refusals, err := s.with(ctx, func(in *stream) ([]error, error) {
		refusals, err := in.send(ctx)
		if err != nil {
			return refusals, err
		}
		defer in.talk()()
		return refusals, s.giveBack(ctx, in)
	})
	if s.Grant() == nil && (granted || err == nil) { // with an error only the answer was lost: it is sent again
		s.released.Store(true)
	}
	s.follow()
	return s.forBuyer(errors.Join(append(refusals, err)...))
}

// giveBack releases the seat of a stream. Other processes lose their grants before the server frees the seat.
// The caller has the stream's turn.
func (s *Spool) giveBack(ctx context.Context, in *stream) error {
	g := in.client.Grant()
	if g == nil {
		return nil
	}
	now, err := in.client.Ping(ctx)
	if err != nil {
		return err
	}
	terms, err := s.leaveSeat(ctx, in, g, max(now.Unix(), g.Issued))
	if err != nil {
		return err
	}
	err = in.client.ReleaseWith(ctx, terms)
	s.seatKept.Store(in.client.SeatKept())
	return err
}

// leaveSeat ends the grants that a release ends, and returns its terms. If the seat stays with other programs, the
// stream has no grant afterwards, and so nothing to release. All this happens under the gate: of two programs
// that release together, the second sees that the first has left.
func (s *Spool) leaveSeat(ctx context.Context, in *stream, g *license.Grant, now int64) (protocol.Terms, error) {
	o := s.here()
	twins := o.twins()
	dirs := append(slices.Clip(twins), o)
	slices.SortFunc(dirs, func(a, b *Options) int { return strings.Compare(a.Dir, b.Dir) }) // one order of the gates
	for _, dir := range dirs {
		gate, err := dir.dir().gate(ctx)
		if err != nil {
			return 0, err
		}
		defer gate.Close()
	}
	lent := func(dir *Options) bool { return len(dir.loans(dir.endings(), g.Item, now)) > 0 }
	if isBorrowed(g) || slices.ContainsFunc(dirs, lent) {
		terms, err := s.leaveLoan(o.endings(), g.Item, now)
		if err == nil && terms == protocol.TermWholeSeat {
			err = endGrants(twins, g.Item, now)
		}
		return terms, err
	}
	if slices.ContainsFunc(dirs, func(dir *Options) bool { return s.othersRun(dir, g.Item, now) }) {
		var err error
		defer s.showPresence()
		s.own().noteLeftSeat()
		if in != s.own() {
			err = s.own().dropGrant(ending{})
		}
		return 0, errors.Join(err, in.dropGrant(ending{}))
	}
	return 0, endGrants(dirs, g.Item, now)
}

// endGrants ends all grants of an item in some directories. The caller holds their gates.
func endGrants(dirs []*Options, item uint32, now int64) error {
	for _, o := range dirs {
		all := o.endings()
		all.add(o, ending{Item: item, At: now})
		if err := o.dir().replace(o.endingsPath(), endingsKind, all); err != nil {
			return err
		}
	}
	return nil
}

// noteLeftSeat takes effect when the state is stored without its grant.
func (f *folder) noteLeftSeat() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.kept.LeftSeat = true
}

// rejoinSeat follows a release that has left the seat to other programs: the folder gets their grant, if they still
// have one. The caller holds the gate.
func (f *folder) rejoinSeat(o *Options) {
	if !f.kept.LeftSeat || len(f.kept.State.Grant) > 0 {
		return
	}
	others := o.firstState()
	if len(others.Grant) > 0 {
		f.kept.State.Grant, f.kept.State.Proof, f.begun = others.Grant, others.Proof, false
	}
}

// othersRun says whether another process works under a valid grant of an item. Its lock shows that it runs.
// The caller holds the gate.
func (s *Spool) othersRun(o *Options, item uint32, now int64) bool {
	all := o.endings()
	for n, state := range o.stored() {
		if n > foldersMax || o.dir().folderPath(n) == s.own().path {
			continue
		}
		g := peek(state.Grant)
		valid := g != nil && g.Item == item && now < g.ActiveUntil && all.of(o, state.Use, state.Grant) == nil
		if valid && held(o.Disk.LockDir(o.dir().folderPath(n))) {
			return true
		}
	}
	return s.othersPresent(o, item, now)
}

// held takes the result of a try to lock, and says whether another process has the lock.
func held(lock io.Closer, err error) bool {
	if err == nil {
		_ = lock.Close()
	}
	return errors.Is(err, files.ErrLocked)
}

// presence shows the grant of a process without a folder to others: it locks a file that is named after the grant.
type presence struct {
	mu    sync.Mutex
	grant *license.Grant
	path  string
	lock  io.Closer
}

// presenceName has the device, the item, the end of the grant and a random number.
const presenceName = "running-%16s-%d-%d-%x"

func (s *Spool) showPresence() {
	if !s.hasNoFolder() {
		return
	}
	p := &s.presence
	p.mu.Lock()
	defer p.mu.Unlock()
	g, o := s.Grant(), s.here()
	if s.closed.Load() {
		g = nil
	}
	if g == p.grant {
		return
	}
	oldPath, oldLock := p.path, p.lock
	p.grant, p.path, p.lock = g, "", nil
	if g != nil {
		path := filepath.Join(o.Dir, fmt.Sprintf(presenceName, digest(o.UUID), g.Item, g.ActiveUntil, rand.Uint64()))
		if lock, err := o.Disk.Lock(path); err == nil { // else it checks in again after the release of another process
			p.path, p.lock = path, lock
		}
	}
	if oldLock != nil {
		unlockAndRemove(o.Disk, oldLock, oldPath)
	}
}

// othersPresent is othersRun for processes without a folder. It removes the files of those that were killed.
func (s *Spool) othersPresent(o *Options, item uint32, now int64) (found bool) {
	s.presence.mu.Lock()
	defer s.presence.mu.Unlock()
	names, _ := o.Disk.List(o.Dir)
	for _, name := range names {
		path, device, g := filepath.Join(o.Dir, name), "", license.Grant{}
		_, err := fmt.Sscanf(name, presenceName, &device, &g.Item, &g.ActiveUntil, new(uint64))
		switch {
		case err != nil || path == s.presence.path:
		case !held(o.Disk.Lock(path)):
			_ = o.Disk.Remove(path)
		case device == digest(o.UUID) && g.Item == item && now < g.ActiveUntil:
			found = true
		}
	}
	return found
}
