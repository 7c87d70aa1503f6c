package session

import (
	"hash/maphash"
	"slices"
	"sync"
)

// guesses bounds the wrong passwords that a source tries on a project [PRJ-3]. The
// same wrong one again says nothing new and is free: an application with an old
// license key does not shut out the others behind its proxy. Who holds a good ticket
// of the project has a count of their own, which others can't use up.
type guesses struct {
	mu        sync.Mutex
	seed      maphash.Seed
	perMinute uint64
	burst     uint64
	tried     map[guess]*tried
}

// guess is who tries, and what on.
type guess struct {
	project uint32 // ordinal, however it was asked for
	source  [8]byte
	holder  bool // of a ticket
}

// tried is what was tried, in the last minutes.
type tried struct {
	bucket
	wrong []uint64 // hashes of passwords, the newest last
}

const (
	// guessersMax bounds the table; beyond it the one of a few that has tried least
	// is forgotten.
	guessersMax = 1 << 16
	// wrongKept is how many wrong passwords of a source are known again.
	wrongKept = 8
)

func (g *guesses) init(r Rates) {
	g.seed, g.perMinute, g.burst = maphash.MakeSeed(), uint64(r.PasswordRate), uint64(r.PasswordBurst)
	g.tried = map[guess]*tried{}
}

// open says whether a password may be tried at a second of uptime. One that was wrong
// before may be.
func (g *guesses) open(k guess, password string, now int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	t := g.tried[k]
	if t == nil {
		return true
	}
	t.refill(now, g.perMinute)
	return t.has(g.burst) || slices.Contains(t.wrong, maphash.String(g.seed, password))
}

// fail notes a wrong password.
func (g *guesses) fail(k guess, password string, now int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	t := g.tried[k]
	if t == nil {
		g.makeRoom(now)
		t = &tried{bucket: bucket{second: uint32(now)}}
		g.tried[k] = t
	}
	hash := maphash.String(g.seed, password)
	if slices.Contains(t.wrong, hash) {
		return
	}
	t.spent += 60
	t.wrong = append(t.wrong[max(0, len(t.wrong)+1-wrongKept):], hash)
}

// makeRoom forgets one of a full table: one whose time is over, if a look finds it.
func (g *guesses) makeRoom(now int64) {
	const looks = 16
	if len(g.tried) < guessersMax {
		return
	}
	var least guess
	spent, n := ^uint64(0), 0
	for k, t := range g.tried {
		if t.refill(now, g.perMinute); t.spent < spent {
			least, spent = k, t.spent
		}
		if n++; n == looks || spent == 0 {
			break
		}
	}
	delete(g.tried, least)
}
