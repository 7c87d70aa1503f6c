package session

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"hash/maphash"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"muster/engine/catalog"
	"muster/internal/priority"
	"muster/protocol"
)

// Hello is a handshake on its way through a worker.
type Hello struct {
	Record []byte
	Source netip.Addr
	// Conn is whose it is, for From, which gets the answer.
	Conn any
	From Greeter
}

// Greeter gets the answers to handshakes, several at once: waking an event loop
// costs as much as a handshake. A worker calls it.
type Greeter interface{ Greet([]Greeting) }

// Greeting is the answer to a Hello.
type Greeting struct {
	Conn    any
	Reply   []byte // nil: the record can't be read
	Granted bool   // a ticket is in it
	Ticket  protocol.Ticket
}

// hello passes a handshake to a worker. False means that too many wait.
func (s *Service) hello(h *Hello) bool {
	select {
	case s.hellos <- h:
		return true
	default:
		s.Stats.Busy.Add(1)
		return false
	}
}

// handshakesTogether is how many replies a worker gives back at once.
const handshakesTogether = 16

// worker answers handshakes until Close: it answers the waiting ones in turn, then gives the replies to their fronts.
func (s *Service) worker() {
	priority.Set(priority.Lowest) // handshakes get the CPU that event loops and decider leave
	for {
		var h *Hello
		select {
		case h = <-s.hellos:
		case <-s.quit:
			return
		}
		replies := map[Greeter][]Greeting{}
		for n := 1; h != nil; n++ {
			g := Greeting{Conn: h.Conn}
			g.Reply, g.Ticket, g.Granted = s.greet(h.Record, h.Source)
			replies[h.From] = append(replies[h.From], g)
			h = nil
			if n < handshakesTogether {
				select {
				case h = <-s.hellos:
				default:
				}
			}
		}
		for from, list := range replies {
			from.Greet(list)
		}
	}
}

// holds says whether a Hello shows a good ticket of the project, with its key.
func (s *Service) holds(h *protocol.Hello, project uint32) bool {
	ticket, key, ok := h.Resumes()
	if !ok || ticket.Project() != project {
		return false
	}
	keys, ok := s.tickets.open(s.seconds.Load(), &ticket)
	return ok && s.admitted(&ticket) && subtle.ConstantTimeCompare(keys.Up[:], key) == 1
}

// greet opens a Hello and makes its reply; nil means that it can't be read.
func (s *Service) greet(record []byte, source netip.Addr) (out []byte, given protocol.Ticket, granted bool) {
	hello, err := protocol.OpenHello(s.key, record)
	if err != nil {
		s.Stats.Malformed.Add(1)
		s.log.Debug("handshake refused", "error", err)
		return nil, given, false
	}
	now, attempt := s.now(), guess{source: network(source)}
	a := catalog.Admission{Code: protocol.NotServing}
	if s.ready.Load() {
		a = s.core.Catalog().Admit(hello.Project, hello.Organization, hello.Password, now/1e9)
		attempt.project, attempt.holder = a.Project, s.holds(&hello.Hello, a.Project)
	}
	if a.Project != 0 && !s.guesses.open(attempt, hello.Password, s.uptime.Load()) {
		s.Stats.Limited.Add(1)
		return protocol.AppendReject(nil, protocol.RejectBusy), given, false
	}
	reply := &protocol.HelloReply{Code: a.Code, Time: uint64(now / 1e6)}
	if a.Code == protocol.OK {
		ticket, keys := s.tickets.issue(time.Unix(0, now), a.Project, a.Generation)
		given = ticket
		reply.Ticket, reply.Up, reply.Down = ticket[:], keys.Up[:], keys.Down[:]
		s.Stats.Handshakes.Add(1)
	} else if a.Code != protocol.NotServing {
		if a.Code == protocol.WrongPassword {
			s.guesses.fail(attempt, hello.Password, s.uptime.Load())
		}
		s.decider.Deny(a.Project, a.Code, hello.UUID, source)
	}
	if out, err = hello.AppendReply(nil, reply); err != nil {
		s.Notices.Tell(slog.LevelError, "handshake reply", 1, "the answer to a handshake could not be made; please report this line as a bug", "error", err)
		return nil, given, false
	}
	return out, given, a.Code == protocol.OK
}

// cookieSeconds is how long a cookie is good for at least, and half of the longest time.
const cookieSeconds = 60

// Begin passes a peer's Hello or HelloAgain record to a worker. Otherwise now is the immediate answer: busy, or
// under load a cookie. The peer comes again with the cookie, and so proves that it receives answers at its address.
func (s *Service) Begin(record []byte, source netip.Addr, conn any, from Greeter) (now []byte, again bool) {
	shown := false
	if kind, _, _ := protocol.Header(record); kind == protocol.TypeHelloAgain {
		cookie, hello := protocol.HelloBehind(record)
		shown, record = s.gave(cookie, source), hello
	}
	busy := !s.allowHello(source)
	if !busy && !shown && s.Loaded() {
		return protocol.AppendCookie(nil, s.cookieNow(source)), true
	}
	if busy || !s.hello(&Hello{Record: bytes.Clone(record), Source: source, Conn: conn, From: from}) {
		return protocol.AppendReject(nil, protocol.RejectBusy), false
	}
	return nil, false
}

// Loaded says that so many handshakes wait for a worker that only peers with a cookie
// may join them.
func (s *Service) Loaded() bool { return len(s.hellos) >= cap(s.hellos)/2 }

// cookieNow is what a source network shows with its Hello while the server is under load:
// a MAC under the newest ticket key, so nothing is stored, and every server with the
// same keys knows it.
func (s *Service) cookieNow(source netip.Addr) [protocol.CookieBytes]byte {
	return s.cookie(source, s.seconds.Load()/cookieSeconds)
}

// gave says whether a source network got the cookie a moment ago.
func (s *Service) gave(cookie [protocol.CookieBytes]byte, source netip.Addr) bool {
	now := s.seconds.Load() / cookieSeconds
	for _, minute := range []int64{now, now - 1} {
		if want := s.cookie(source, minute); hmac.Equal(cookie[:], want[:]) {
			return true
		}
	}
	return false
}

func (s *Service) cookie(source netip.Addr, minute int64) [protocol.CookieBytes]byte {
	from := network(source)
	mac := hmac.New(sha256.New, s.tickets.newest())
	mac.Write(binary.BigEndian.AppendUint64(append([]byte("muster cookie v1\x00"), from[:]...), uint64(minute)))
	return [protocol.CookieBytes]byte(mac.Sum(nil))
}

// guesses bounds the wrong passwords that a source tries on a project [PRJ-3]. The
// same wrong one again says nothing new and is free: an application with an old
// license key does not shut out the others behind its proxy. A device with a valid ticket of the
// project has its own count, which others can't use up.
type guesses struct {
	mu        sync.Mutex
	seed      maphash.Seed
	perMinute uint64
	burst     uint64
	tried     map[guess]*tried
}

// guess identifies a source that tries passwords on a project.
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
