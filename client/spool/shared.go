package spool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"muster/client"
	"muster/internal/files"
	"muster/license"
	"muster/protocol"
)

// A shared folder belongs to no process. Usage is counted there by processes that find no
// folder of their own, and by all processes whose license limits unreported usage, see credit.go. A process has the
// files of a shared folder for the moment of a change. While it sends from the folder it has another lock, and the
// files are free: counting never waits for the network.

// sendingName is the lock of the process that sends.
const sendingName = "sending"

func (s *Spool) hasNoFolder() bool { return s.own().inMemory }

// memoryFolder is for a process that finds no folder of its own.
func (o *Options) memoryFolder() *folder {
	return &folder{inMemory: true, disk: o.Disk, lock: free{}, sending: free{}, kept: kept{State: o.firstState()}}
}

// firstState is what a process begins with that has no stream yet: the newest grant that the
// directory has for the same use. Nothing is set aside for its own stream [SCAN-4].
func (o *Options) firstState() client.State {
	newest, ended := &client.State{}, o.endings()
	for _, known := range o.stored() {
		if equal(known.Use, &o.Use) && len(known.Grant) > 0 && known.Clock >= newest.Clock && ended.of(o, &o.Use, known.Grant) == nil {
			newest = known
		}
	}
	state := withoutStream(*newest)
	if state.Use != nil {
		state.Use = &o.Use // with the day of this release
	}
	if state.UUID = o.UUID; o.sharedCredit().Item != 0 {
		state.Credit = creditElsewhere
	}
	return state
}

// withoutStream is a state for another stream of the device.
func withoutStream(state client.State) client.State {
	state.Stream, state.Token, state.Seq, state.Queue, state.Credit = 0, 0, 0, nil, client.Credit{}
	return state
}

// here are the options, with the client UUID that the process has now.
func (s *Spool) here() *Options {
	o := s.options
	o.UUID = s.UUID()
	return &o
}

// with makes a call that needs a place at the server: in the stream of this process, or in a
// shared one, whose grant this process then takes over.
func (s *Spool) with(ctx context.Context, call func(*stream) (refusals []error, err error)) (refusals []error, err error) {
	fits := s.here().fit
	switch {
	case s.hasNoFolder():
	case s.sharesCredit():
		fits = s.here().fitForCredit
	default:
		return call(s.own())
	}
	for {
		refusals, err = s.withShared(ctx, fits, call)
		if !errors.Is(err, errOvertaken) {
			return refusals, err
		}
	}
}

func (s *Spool) withShared(ctx context.Context, fits func(*folder) fit, call func(*stream) ([]error, error)) (refusals []error, err error) {
	f, _, err := s.borrow(ctx, fits, true)
	if err != nil {
		return nil, err
	}
	own, same := s.own(), s.here().fit(f) == fitsWell
	state, mine := &f.kept.State, own.client.State()
	lends := len(mine.Grant) > 0 && (s.hasNoFolder() || len(state.Grant) == 0) // as after the release of another process
	if !same || lends {
		if !same {
			state.Credit = client.Credit{}
		}
		state.Use, state.Grant, state.Proof = mine.Use, mine.Grant, mine.Proof
		same = false
	}
	shared, err := s.streamOf(f, same)
	if err != nil {
		return nil, errors.Join(err, f.close())
	}
	refusals, err = call(shared)
	news := shared.client.State()
	if news.Credit.Item != 0 {
		news.Credit = creditElsewhere
	}
	return refusals, errors.Join(err, own.client.ShareGrant(news), s.putAway(shared))
}

// streamOf is the client that sends from a shared folder: the one of the last time with its connection, if the folder has not
// changed since.
func (s *Spool) streamOf(f *folder, same bool) (*stream, error) {
	if !f.yields {
		return newStream(&s.options, f)
	}
	shared := s.sender.Swap(nil)
	if shared == nil || !same || shared.path != f.path || !shared.goOn(f) {
		if shared != nil {
			_ = shared.client.Close()
		}
		var err error
		if shared, err = newStream(&s.options, f); err != nil {
			return nil, err
		}
		f.mu.Lock()
		f.release()
		f.mu.Unlock()
	}
	if s.newest.Store(shared); s.hurries.Load() {
		shared.client.Hurry()
	}
	return shared, nil
}

// putAway gives a shared folder back, and keeps its client for the next time.
func (s *Spool) putAway(shared *stream) error {
	if !shared.yields {
		return shared.close()
	}
	s.noteLeft(shared.folder)
	shared.mark(shared.client.Times(), 0)
	err := shared.folder.close()
	if last := s.sender.Swap(shared); last != nil {
		err = errors.Join(err, last.client.Close())
	}
	if s.closed.Load() { // meanwhile
		s.closeSender()
	}
	return err
}

// closeSender ends the client that sends from shared folders. Its folder was given back before.
func (s *Spool) closeSender() {
	if last := s.sender.Swap(nil); last != nil {
		_ = last.client.Close()
	}
}

// leave counts usage in a shared folder. Where the license limits unreported usage, the folder has to
// be one for which the server has set uses aside.
func (s *Spool) leave(g *license.Grant, line protocol.Line) error {
	s.leaving.Lock()
	defer s.leaving.Unlock()
	err := s.countShared(g, line)
	if g.Credit == 0 || !errors.Is(err, ErrTaken) && !errors.Is(err, ErrHeld) && !errors.Is(err, client.ErrCredit) {
		return err
	}
	switch c := s.lookAside(g.Item); {
	case c.locked >= uint64(line.Count):
		return fmt.Errorf("%s: %w", s.options.Dir, ErrHeld)
	case c.unread != nil:
		return c.unread
	}
	return client.ErrCredit
}

func (s *Spool) countShared(g *license.Grant, line protocol.Line) error {
	if s.own().isClosed() {
		return ErrClosed
	}
	o, limited := s.here(), g.Credit > 0
	f, _, err := s.borrow(context.Background(), func(f *folder) fit {
		switch how := o.fit(f); {
		case limited:
			return f.fitToCount(how, g.Item, line.Count)
		case how != fitsWell && how != fitsOther:
			return how
		}
		return fitsWell // its stream serves for all items
	}, false)
	if err != nil {
		return err
	}
	defer f.close()
	var limit *client.Credit
	if limited {
		limit = &client.Credit{Item: g.Item}
		defer s.noteLeft(f)
	}
	if err = f.add(g.Item, line, limit); err == nil {
		s.unseen.Add(uint64(line.Count))
	} else if !errors.Is(err, client.ErrCredit) {
		err = errors.Join(err, f.undo()) // the application counts again
	}
	return err
}

// borrow takes the shared folder that fits best, and waits where others have a better one. sends: to send from it.
func (s *Spool) borrow(ctx context.Context, fits func(*folder) fit, sends bool) (f *folder, how fit, err error) {
	for began := time.Now(); ; {
		f, how, busy, err := s.lookForShared(ctx, fits, sends)
		switch {
		case err != nil:
			return nil, how, err
		case f != nil && (how <= fitsBlank || !busy):
			if err := s.begin(f); err != nil {
				return nil, how, errors.Join(err, f.close())
			}
			return f, how, nil
		case !busy && s.anyHeld():
			return nil, how, fmt.Errorf("%s: %w", s.options.Dir, ErrHeld)
		case !busy:
			return nil, how, ErrTaken
		}
		if err := errors.Join(closeFolder(f), s.waitForSender(ctx, &began)); err != nil {
			return nil, how, err
		}
	}
}

// anyHeld says whether a stopped process keeps one of the shared folders.
func (s *Spool) anyHeld() bool {
	for n := foldersMax + 1; n <= foldersAll; n++ {
		if s.locks[n].held() {
			return true
		}
	}
	return false
}

// lookForShared opens the best shared folder. busy: other processes are sending from some.
func (s *Spool) lookForShared(ctx context.Context, fits func(*folder) fit, sends bool) (chosen *folder, best fit, busy bool, err error) {
	best = fitsNot
	for n := foldersMax + 1; n <= foldersAll && best != fitsWell; n++ {
		path := s.options.dir().folderPath(n)
		if _, err := s.options.Disk.List(path); missing(err) {
			if blank := fits(&folder{}); blank >= best || busy && blank > fitsBlank {
				break // they are made one after the other
			}
			if err := files.MakeDir(s.options.Disk, path); err != nil {
				return nil, best, busy, errors.Join(err, closeFolder(chosen))
			}
		}
		f, err := s.openShared(ctx, n, sends)
		switch {
		case errors.Is(err, files.ErrLocked):
			busy = true
			continue
		case errors.Is(err, ErrHeld) && ctx.Err() == nil:
			continue // another one may serve
		}
		if err == nil {
			if how := fits(f); how < best {
				f, chosen, best = chosen, f, how
			}
			err = closeFolder(f)
		}
		if err != nil {
			return nil, best, busy, errors.Join(err, closeFolder(chosen))
		}
	}
	return chosen, best, busy, nil
}

// openShared opens a shared folder, and waits while others change it. [files.ErrLocked]: another process sends from it, too.
// [ErrHeld]: a process has stopped in the middle of a change; that is waited for only once.
func (s *Spool) openShared(ctx context.Context, number int, sends bool) (f *folder, err error) {
	path, sending := s.options.dir().folderPath(number), io.Closer(free{})
	if sends {
		if sending, err = s.lockToSend(path); err != nil {
			return nil, err
		}
	}
	err = s.locks[number].take(ctx, directory{path, s.options.Disk}, func() (err error) {
		var damage error
		f, damage, err = openFolder(path, s.options.dir().asidePath(), s.options.Disk)
		s.damaged(damage)
		return err
	})
	if err != nil {
		return nil, errors.Join(err, sending.Close())
	}
	f.yields, f.sending = sends, sending
	return f, nil
}

// lockToSend takes the lock of the process that sends. If that one has stopped, it is passed over: when it goes on, it finds
// that it was overtaken.
func (s *Spool) lockToSend(path string) (io.Closer, error) {
	sending, err := s.options.Disk.Lock(filepath.Join(path, sendingName))
	if errors.Is(err, files.ErrLocked) && s.passes.Load() {
		return free{}, nil
	}
	s.passes.Store(false)
	return sending, err
}

// waitForSender waits for a moment, and at most gateMax for a process that may have stopped while it sends.
func (s *Spool) waitForSender(ctx context.Context, began *time.Time) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("another process is still sending: %w", err)
	}
	if time.Since(*began) < gateMax {
		pause(*began)
		return nil
	}
	if s.passes.Swap(true) {
		return fmt.Errorf("%s: %w", s.options.Dir, ErrHeld)
	}
	*began = time.Now()
	return nil
}

// begin makes a folder that was never used, or in which nothing waits, one of this device. What is
// reported without a stream needs to know a use to check in for.
func (s *Spool) begin(f *folder) error {
	if how := s.here().fit(f); how != fitsBlank && how != fitsBare && f.kept.State.Use != nil {
		return nil
	}
	f.kept.Servers = s.options.key().servers
	return f.keep(withoutStream(s.own().client.State()))
}

// openFree opens a folder that no process keeps. It waits while others send from a shared one.
func (s *Spool) openFree(ctx context.Context, number int) (f *folder, err error) {
	for began := time.Now(); ; {
		if number <= foldersMax {
			f, damage, err := openFolder(s.options.dir().folderPath(number), s.options.dir().asidePath(), s.options.Disk)
			s.damaged(damage)
			return f, err
		}
		if f, err = s.openShared(ctx, number, true); !errors.Is(err, files.ErrLocked) {
			return f, err
		}
		if err := s.waitForSender(ctx, &began); err != nil {
			return nil, err
		}
	}
}
