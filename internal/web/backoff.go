package web

import (
	"cmp"
	"net/http"
	"sync"
	"time"
)

// Backoff makes whoever guesses secrets wait longer and longer. An attempt is
// charged before it is looked at, so that many at the same time count as many. It
// remembers a bounded number of names, which are the caller's: networks, accounts.
// The zero value is ready for use, by any number of goroutines.
type Backoff struct {
	Free    int           // wrong attempts before the first wait; 0: 2
	WaitMax time.Duration // the first wait is 1 s, each further one twice as long, up to this; 0: 5 minutes

	mu    sync.Mutex
	tried map[string]*attempts
}

type attempts struct {
	count int   // that were not given back by Passed
	until int64 // unix nanoseconds; no attempt is looked at before
}

const (
	forgetAfter = time.Hour
	triedMax    = 1024
)

// Enter charges an attempt to a name, or refuses it because the name has to wait.
// now is in unix nanoseconds.
func (b *Backoff) Enter(name string, now int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.tried[name]
	if a != nil && a.until > now {
		seconds := (a.until - now + 999_999_999) / 1e9
		return RefuseFor(seconds, http.StatusTooManyRequests, "too-many-attempts", "too many failed attempts; try again in %d s", seconds)
	}
	switch {
	case a == nil:
		b.makeRoom()
		a = &attempts{}
		b.tried[name] = a
	case a.until+int64(forgetAfter) < now:
		a.count = 0
	}
	a.count++
	a.until = now + int64(b.wait(a.count))
	return nil
}

func (b *Backoff) wait(count int) time.Duration {
	over := count - cmp.Or(b.Free, 2)
	if over <= 0 {
		return 0
	}
	return min(time.Second<<min(over-1, 20), cmp.Or(b.WaitMax, 5*time.Minute))
}

// Passed refunds an attempt that was right. Earlier ones stay charged, so an attacker can't log in
// to their own account to keep guessing at another.
func (b *Backoff) Passed(name string, now int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if a := b.tried[name]; a != nil {
		a.count--
		a.until = min(a.until, now)
	}
}

// makeRoom forgets the name with the fewest attempts, and of those the one that was
// quiet longest, when there are too many: so a flood of new names drives out
// itself.
func (b *Backoff) makeRoom() {
	if b.tried == nil {
		b.tried = map[string]*attempts{}
	}
	if len(b.tried) < triedMax {
		return
	}
	var least string
	var of *attempts
	for name, a := range b.tried {
		if of == nil || cmp.Or(cmp.Compare(a.count, of.count), cmp.Compare(a.until, of.until)) < 0 {
			least, of = name, a
		}
	}
	delete(b.tried, least)
}
