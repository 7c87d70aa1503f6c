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
var ErrTaken = errors.New("this directory is full of usage for other license servers: connect to them, or give this process a directory of its own")

// choose takes a folder for this process. The caller holds the gate.
func choose(o *Options) (chosen *folder, damage, err error) {
	best := fitsNot
	for n := 1; n <= foldersMax; n++ {
		if _, err := o.Disk.List(o.dir().folderPath(n)); missing(err) && best <= fitsBlank {
			break // they are made one after the other
		}
		if err := o.Disk.MakeDir(o.dir().folderPath(n)); err != nil {
			return nil, damage, errors.Join(err, closeFolder(chosen))
		}
		f, bad, err := openToCompare(o.dir().folderPath(n), o.dir().asidePath(), o.Disk)
		damage = errors.Join(damage, bad)
		switch {
		case errors.Is(err, files.ErrLocked), missing(err): // a Java program may have just taken its usage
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
	if !s.options.dir().hasMany() && !s.mayGetCredit() {
		return free{}
	}
	return s.lockTurn(ctx, crowded)
}

// turnForSeat is turn for a call that takes or gives back the seat, so that these do not cross on their way.
func (s *Spool) turnForSeat(ctx context.Context) io.Closer { return s.lockTurn(ctx, false) }

func (s *Spool) lockTurn(ctx context.Context, crowded bool) io.Closer {
	o, most := &s.options, creditMax
	if o.dir().hasMany() {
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
