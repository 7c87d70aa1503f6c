package spool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"muster/internal/files"
)

// Processes hold the gate and the shared folders for moments, and try again while another one has them. A busy process
// would take the lock again before any other tries. So a process that waits makes a file with a random mark, and tries
// often. Others pause while that file is there, and whoever gets the lock removes it. A new mark therefore shows that
// the lock has changed hands: a wait fails only after gateMax under one mark. The file only orders the processes, so
// a full disk can do without it.

// ErrHeld means that another process keeps a lock of the directory, as one does that was stopped while it wrote.
var ErrHeld = errors.New("another process holds the directory: continue or end it if it is stopped, and call again")

const (
	// gateMax is how long a process may hold such a lock. It needs some milliseconds, unless it was stopped meanwhile.
	gateMax = 10 * time.Second
	// firstPause is that of the process that has made the mark. It is shorter than all others.
	firstPause  = time.Millisecond / 2
	waitingName = "waiting"
)

// lockWait waits for one lock. Its zero value is ready.
type lockWait struct {
	stuck atomic.Pointer[string] // the mark under which the last wait has failed
}

// held says whether the last wait has failed. The next one fails at once, unless the lock has changed hands.
func (w *lockWait) held() bool { return w.stuck.Load() != nil }

// take calls try until that returns no [files.ErrLocked]. It returns [ErrHeld] if the lock of the directory stays with
// one process, or when ctx ends.
func (w *lockWait) take(ctx context.Context, d directory, try func() error) error {
	_, noMark := d.disk.Read(d.file(waitingName))
	err := files.ErrLocked
	if noMark != nil {
		err = try()
	}
	if errors.Is(err, files.ErrLocked) {
		err = w.wait(ctx, d, try)
	}
	if !errors.Is(err, ErrHeld) {
		w.stuck.Store(nil)
	}
	return err
}

func (w *lockWait) wait(ctx context.Context, d directory, try func() error) error {
	began, since := time.Now(), time.Now()
	mark, first := d.markWaiting()
	for {
		if first {
			time.Sleep(firstPause)
		} else {
			pause(began)
		}
		err := try()
		if !errors.Is(err, files.ErrLocked) {
			_ = d.disk.Remove(d.file(waitingName)) // else the next process does
			return err
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w: %w", d.path, ctx.Err(), ErrHeld)
		}
		if newest, made := d.markWaiting(); newest != mark {
			mark, first, since = newest, made, time.Now()
		}
		if stuck := w.stuck.Load(); time.Since(since) >= gateMax || stuck != nil && *stuck == mark {
			w.stuck.Store(&mark)
			return fmt.Errorf("%s: %w", d.path, ErrHeld)
		}
	}
}

// markWaiting returns the mark of the directory, and writes one if it has none. It is "" if the disk refuses.
func (d directory) markWaiting() (mark string, made bool) {
	path := d.file(waitingName)
	if there, err := d.disk.Read(path); !missing(err) {
		return string(there), false
	}
	f, err := d.disk.Create(path)
	if err != nil {
		return "", false
	}
	mark = rand.Text()
	_, err = f.Write([]byte(mark))
	if errors.Join(err, f.Close()) != nil {
		return "", false
	}
	return mark, true
}

// pause comes between two tries to get a lock. Hundreds of processes may wait: those that have
// waited for long try less often.
func pause(began time.Time) {
	time.Sleep(min(max(time.Since(began)/8, 2*time.Millisecond), 50*time.Millisecond))
}
