package spool

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"muster/client"
	"muster/internal/files"
	"muster/license"
)

const (
	// foldersMax is how many processes have a folder of their own. Others share the next ones, see
	// [Spool.borrow]. A server keeps 32 streams of a client UUID: those that others use meanwhile
	// come back without a loss.
	foldersMax = 24
	sharedMax  = 4
	foldersAll = foldersMax + sharedMax
	// foldersLive is how many of them may talk to the server as they like: of a client UUID,
	// so many streams are live [CLI-9]. One more takes the place of another each time, so with
	// more processes one of them talks at a time.
	foldersLive = 8
)

// ErrTaken means that there is no folder for this process.
var ErrTaken = errors.New("spool: this directory is full of usage for other license servers: connect to them, or give this process a directory of its own")

// ErrHeld means that another process looks for a folder, and does not end that.
var ErrHeld = errors.New("another process holds the directory: is it stopped?")

func (o *Options) folderPath(number int) string { return filepath.Join(o.Dir, strconv.Itoa(number)) }

func (o *Options) asidePath() string { return filepath.Join(o.Dir, asideName) }

const asideName = "damaged"

// gate is held during the search for a folder, so that no other process finds one busy that
// is only looked at. The end of ctx ends the wait for another process.
func (o *Options) gate(ctx context.Context) (io.Closer, error) {
	path := o.gatePath()
	for began := time.Now(); ; pause(began) {
		gate, err := o.Disk.Lock(path)
		switch {
		case !errors.Is(err, files.ErrLocked):
			return gate, err
		case ctx.Err() != nil:
			return nil, fmt.Errorf("another process held %s: %w", path, ctx.Err())
		case time.Since(began) >= gateMax:
			return nil, fmt.Errorf("%w: %s", ErrHeld, path)
		}
	}
}

func (o *Options) gatePath() string { return filepath.Join(o.Dir, "lock") }

// A process holds the gate for some milliseconds, unless it was stopped meanwhile.
const gateMax = 10 * time.Second

// pause comes between two tries to get a lock. Hundreds of processes may wait: those that have
// waited for long try less often.
func pause(began time.Time) {
	time.Sleep(min(max(time.Since(began)/8, 2*time.Millisecond), 50*time.Millisecond))
}

// choose takes a folder for this process. The caller holds the gate.
func choose(o *Options) (chosen *folder, damage, err error) {
	best := fitsNot
	for n := 1; n <= foldersMax; n++ {
		if _, err := o.Disk.List(o.folderPath(n)); missing(err) && best <= fitsBlank {
			break // they are made one after the other
		}
		if err := o.Disk.MakeDir(o.folderPath(n)); err != nil {
			return nil, damage, errors.Join(err, closeFolder(chosen))
		}
		f, bad, err := openToCompare(o.folderPath(n), o.asidePath(), o.Disk)
		damage = errors.Join(damage, bad)
		switch {
		case errors.Is(err, files.ErrLocked):
			continue
		case errors.Is(err, os.ErrPermission) && belowDefaultParent(o.Dir): // an earlier release ran as root [APP-6]
			damage = errors.Join(damage, withOwnerRemedy(fmt.Errorf("%w: %w", ErrDamaged, err), o.Dir))
			continue
		case err != nil:
			return nil, damage, errors.Join(err, closeFolder(chosen))
		}
		worse := f
		if how := o.fit(f); how < best || how == best && how == fitsWell && f.heard() > chosen.heard() {
			worse, chosen, best = chosen, f, how
		}
		if err := closeFolder(worse); err != nil {
			return nil, damage, errors.Join(err, closeFolder(chosen))
		}
	}
	if chosen == nil {
		return nil, damage, ErrTaken
	}
	// A killed process may have left the folder or its state without a sync.
	if err := errors.Join(o.Disk.SyncDir(o.Dir), o.Disk.SyncDir(chosen.path)); err != nil {
		return nil, damage, errors.Join(err, chosen.close())
	}
	switch best {
	case fitsWell:
		chosen.rejoinSeat(o)
	case fitsBlank, fitsBare:
		chosen.kept.State = o.firstState() // it can work before a server answers
		chosen.begun = false               // what is on disk may be of another server
	case fitsOther:
		chosen.kept.State.Grant = nil
	}
	return chosen, damage, nil
}

// deviceKey is what another process of a client UUID was given by one of the license
// key's servers, 0 if none was [CLI-10].
func (o *Options) deviceKey(uuid license.UUID) uint64 {
	for n := 1; n <= foldersAll; n++ {
		f := folder{}
		if read(o.Disk, filepath.Join(o.folderPath(n), stateName), stateName, &f.kept) == nil &&
			f.kept.State.UUID == uuid && f.kept.State.DeviceKey != 0 && f.serves(o.key()) {
			return f.kept.State.DeviceKey
		}
	}
	if heir := o.inheritance(); heir.UUID == uuid {
		return heir.DeviceKey
	}
	return 0
}

func closeFolder(f *folder) error {
	if f == nil {
		return nil
	}
	return f.close()
}

// fit is how well a free folder serves a process, best first.
type fit int

const (
	fitsWell  fit = iota // the same application's, with its stream and grant; best the newest grant
	fitsBlank            // never used
	fitsOther            // of another use: the stream serves, the grant does not
	fitsBare             // of another server or client UUID, nothing in it waits
	fitsNot
)

func (o *Options) fit(f *folder) fit {
	state := &f.kept.State
	switch same := f.serves(o.key()) && state.UUID == o.UUID; {
	case state.UUID == license.UUID{}:
		return fitsBlank
	case same && equal(state.Use, &o.Use):
		return fitsWell
	case same:
		return fitsOther
	case f.unsent() == 0: // an unanswered check-in loses nothing
		return fitsBare
	}
	return fitsNot
}

// equal compares uses as they are kept. The day of the release does not count: a new release goes on with the grant.
func equal(a, b *client.Use) bool {
	if a == nil {
		return false
	}
	same := *a
	same.Released = b.Released
	x, errX := json.Marshal(&same)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// heard is when a server was heard of last in a folder, by its clock.
func (f *folder) heard() uint64 { return f.kept.State.Clock }

// turn waits until this process may talk to the server. One process does at a time where there are more of them than a
// device has live streams, and for a check-in that may bring a credit. Close what it returns. It does not wait for ever,
// for the other process may be stopped or offline, and in a hurry not at all.
func (s *Spool) turn(ctx context.Context) io.Closer { return s.waitForTurn(ctx, false) }

// waitForTurn is turn. With crowded it also waits in a hurry: the server answers, and others are in the way.
func (s *Spool) waitForTurn(ctx context.Context, crowded bool) io.Closer {
	if !s.options.hasMany() && !s.mayGetCredit() {
		return free{}
	}
	return s.lockTurn(ctx, crowded)
}

// turnForSeat is turn for a call that takes or gives back the seat, so that these do not cross on their way.
func (s *Spool) turnForSeat(ctx context.Context) io.Closer { return s.lockTurn(ctx, false) }

// hasMany says whether the directory has more folders than the device has live streams.
func (o *Options) hasMany() bool {
	_, err := o.Disk.List(o.folderPath(foldersLive + 1))
	return err == nil
}

func (s *Spool) lockTurn(ctx context.Context, crowded bool) io.Closer {
	o, most := &s.options, creditMax
	if o.hasMany() {
		most = gateMax
	}
	for began := time.Now(); ; pause(began) {
		lock, err := o.Disk.Lock(filepath.Join(o.Dir, "turn"))
		if err == nil {
			return lock
		}
		if !errors.Is(err, files.ErrLocked) || ctx.Err() != nil || time.Since(began) > most ||
			s.hurries.Load() && !crowded {
			return free{}
		}
	}
}

// creditMax is how long a first check-in waits for another one, whose grant it may share.
const creditMax = 3 * time.Second

type free struct{}

func (free) Close() error { return nil }

func (free) Check() error { return nil }
