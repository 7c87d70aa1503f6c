package spool

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"muster/client"
	"muster/license"
)

// Where the license names a Credit, the server sets uses aside for a stream, and no more may be used before they are
// reported [SCAN-4]. That holds for a device, not for each of its processes. So the stream is in a shared folder, where
// each use is counted: the process that checks in first gives its own folder for that. Reports bring new uses, so the
// background sends when half of them is gone, and a device in contact never stops.

// aside is what was left in a shared folder when this process saw it last.
type aside struct {
	item   uint32
	credit uint32 // as the server's newest answer says
	waits  uint64 // not reported yet
	left   uint64 // in a folder that this process can count in
	locked uint64 // left in a folder that a stopped process keeps
	unread error  // why nothing is known
}

// usedUp says that the device has no uses left, and that no lock or failing disk hides any.
func (a aside) usedUp() bool { return a.left == 0 && a.locked == 0 && a.unread == nil }

// creditElsewhere is the credit in the state of a client that uses the one of a shared folder. It is not zero, or the client
// would renew its grant at once. It is not written to the disk: a process of an earlier version that goes on from there has
// to check in for a credit of its own.
var creditElsewhere = client.Credit{Uses: 1}

// limit is what is set aside for the stream of this process; nil: nothing is.
func (f *folder) limit(g *license.Grant) *client.Credit {
	f.mu.Lock()
	defer f.mu.Unlock()
	if credit := f.kept.State.Credit; f.credited() && credit.Item == g.Item {
		return &credit
	}
	return nil
}

// Left is how many scans or pages may be used before they are reported. It is false where the
// license does not limit that. With nothing left [Spool.Valid] is false, and Add returns
// [client.ErrCredit]. Under a device license, these are its uses.
func (s *Spool) Left() (uses uint64, limited bool) {
	c, limited := s.credit()
	return cmp.Or(c.left, c.locked), limited
}

// credit returns the uses that are left, and false where the license does not limit them.
func (s *Spool) credit() (c aside, limited bool) {
	own := s.own()
	g := own.client.Grant()
	if g == nil || g.Credit == 0 {
		return aside{}, false
	}
	if s.alone != nil {
		return aside{left: s.alone.left()}, true
	}
	if limit := own.limit(g); limit != nil {
		own.mu.Lock()
		defer own.mu.Unlock()
		return aside{left: own.left(limit)}, true
	}
	s.mu.Lock()
	known := s.aside
	s.mu.Unlock()
	if known.item != g.Item || known.left == 0 { // others may have sent since
		known = s.lookAside(g.Item)
	}
	return known, true
}

// creditUsedUp says whether the license limits unreported usage, and all of that is used.
func (s *Spool) creditUsedUp() bool {
	c, limited := s.credit()
	return limited && c.usedUp()
}

// lookAside looks what is set aside of an item for all processes. [Spool.Valid] rests on it, so it takes no lock: others
// may be writing to their disk.
func (s *Spool) lookAside(item uint32) aside {
	o, found := s.here(), aside{item: item}
	locked, unread := uint64(0), error(nil)
	for n := foldersMax + 1; n <= foldersAll && found.left == 0; n++ {
		f := &folder{path: o.dir().folderPath(n), disk: o.Disk}
		err := f.look()
		switch {
		case missing(err), errors.Is(err, ErrDamaged):
		case err != nil:
			unread = err
		case f.fitToCount(o.fit(f), item, 1) == fitsNot:
		case s.locks[n].held():
			locked = max(locked, f.aside().left)
		default:
			found = f.aside()
		}
	}
	found.locked, found.unread = locked, unread
	s.mu.Lock()
	defer s.mu.Unlock()
	if unread == nil || found.left > 0 { // else the last figure serves on
		s.aside = found
	}
	return found
}

func (f *folder) aside() aside {
	f.mu.Lock()
	defer f.mu.Unlock()
	credit := f.kept.State.Credit
	waits := f.waiting(func(item uint32) bool { return item == credit.Item })
	return aside{item: credit.Item, credit: credit.Uses, waits: waits, left: f.left(&credit)}
}

func (s *Spool) noteLeft(f *folder) {
	now := f.aside()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.aside = now
}

// fitToCount is how well a shared folder serves for uses of a limited item.
func (f *folder) fitToCount(how fit, item, count uint32) fit {
	switch credit := f.kept.State.Credit; {
	case how != fitsWell && how != fitsOther || credit.Item != item:
		return fitsNot
	case f.left(&credit) < uint64(count):
		return fitsOther
	}
	return fitsWell
}

// sharesCredit says whether this process checks in by the stream that has the device's credit.
func (s *Spool) sharesCredit() bool {
	own := s.own()
	own.mu.Lock()
	credited := own.credited()
	own.mu.Unlock()
	if g := own.client.Grant(); credited || g != nil && g.Credit == 0 {
		return false
	}
	return s.here().sharedCredit().Item != 0
}

// sharedCredit is what the server has set aside for the same use in a shared folder; zero: there is none.
func (o *Options) sharedCredit() client.Credit {
	for n := foldersMax + 1; n <= foldersAll; n++ {
		f := folder{}
		if read(o.Disk, filepath.Join(o.dir().folderPath(n), stateName), stateName, &f.kept) == nil && o.fit(&f) == fitsWell && f.credited() {
			return f.kept.State.Credit
		}
	}
	return client.Credit{}
}

// fitForCredit is fit for a check-in that keeps to the one credit of the device. Another folder is only taken if there is no
// such credit.
func (o *Options) fitForCredit(f *folder) fit {
	how := o.fit(f)
	if how == fitsWell && !f.credited() || how == fitsBlank {
		return fitsOther
	}
	return how
}

// mayGetCredit says whether the next check-in may be the one for which the server sets uses aside: others have to wait for it.
func (s *Spool) mayGetCredit() bool {
	own := s.own()
	if g := own.client.Grant(); g != nil {
		return g.Credit > 0 && own.limit(g) == nil && s.here().sharedCredit().Item == 0
	}
	way := s.options.Use.ChargeWay
	return way == 0 || way == license.Scan || way == license.Page
}

// shareCredit gives the folder of this process to all, if the server has set uses aside for its stream, and takes another one.
func (s *Spool) shareCredit(ctx context.Context) error {
	own := s.own()
	own.mu.Lock()
	credited := own.credited() && !own.closed
	own.mu.Unlock()
	if !credited || s.hasNoFolder() || s.options.dir().unusedShared() == "" {
		return nil
	}
	s.talking.Lock()
	defer s.talking.Unlock()
	gate, err := s.options.dir().gate(ctx) // which may take long, and Add does not wait for it
	if err != nil {
		return err
	}
	defer gate.Close()
	s.adding.Lock()
	defer s.adding.Unlock()
	if s.closed.Load() {
		return nil
	}
	o, closed := s.here(), own.close()
	// Not left to take, which may choose another folder first, with an older grant and no credit.
	if shared := o.dir().unusedShared(); shared != "" && o.Disk.Rename(own.path, shared) == nil {
		closed = errors.Join(closed, o.Disk.SyncDir(o.Dir))
	}
	if err = s.enter(o); err == nil {
		return errors.Join(closed, s.own().takeOver(own.client.State()))
	}
	inMemory, failed := newStream(o, o.memoryFolder()) // the disk refuses: work goes on in memory
	if failed == nil {
		s.working.Store(inMemory)
	}
	return errors.Join(err, failed)
}

// takeOver goes on with the grant of a folder that has just become a shared one. This folder may have an older grant.
func (s *stream) takeOver(state client.State) error {
	if mine := s.client.State(); mine.Credit != creditElsewhere || bytes.Equal(mine.Grant, state.Grant) {
		return nil
	}
	state.Credit = creditElsewhere
	return s.client.ShareGrant(state)
}

// unusedShared is a place for one more shared folder, "" if there is none.
func (d directory) unusedShared() string {
	for n := foldersMax + 1; n <= foldersAll; n++ {
		if _, err := d.disk.List(d.folderPath(n)); missing(err) {
			return d.folderPath(n)
		}
	}
	return ""
}

// take chooses a folder for this process. One with a credit becomes a shared one before. The caller holds the gate.
func take(o *Options) (f *folder, damage, err error) {
	for {
		f, bad, err := choose(o)
		damage = errors.Join(damage, bad)
		shared := o.dir().unusedShared()
		if err != nil || !f.credited() || shared == "" {
			return f, damage, err
		}
		if err := f.close(); err != nil {
			return nil, damage, err
		}
		if o.Disk.Rename(f.path, shared) != nil { // as Windows does while another program looks into it
			f, bad, err := openFolder(f.path, o.dir().asidePath(), o.Disk)
			if err == nil && o.fit(f) == fitsOther {
				f.kept.State.Grant = nil // as choose does
			}
			return f, errors.Join(damage, bad), err
		}
		if err := o.Disk.SyncDir(o.Dir); err != nil {
			return nil, damage, err
		}
	}
}

// takeSharedGrant takes over the grant that another process has just got, for this one's first check-in. So of many
// processes that begin at the same time, one asks, and uses are set aside once.
func (s *Spool) takeSharedGrant() bool {
	state := s.here().firstState()
	return len(state.Grant) > 0 && state.Credit == creditElsewhere && s.own().client.ShareGrant(state) == nil && s.Valid()
}

// sendEarly makes Run send at once if less than half of the credit is left.
func (s *Spool) sendEarly(g *license.Grant) {
	if c, limited := s.credit(); limited && c.left < uint64(g.Credit+1)/2 {
		s.wake()
	}
}

// wake ends the rest of Run.
func (s *Spool) wake() {
	select {
	case s.low <- struct{}{}:
	default: // it knows
	}
}
