package session

import (
	"crypto/subtle"
	"log/slog"
	"net/netip"
	"time"

	"muster/engine/catalog"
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

// hello has a worker answer a handshake. False means that too many wait.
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

// worker answers handshakes until Close: those that wait, one after the other,
// and then who brought them gets the replies.
func (s *Service) worker() {
	yieldToOthers()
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
		s.decider.Deny(a.Project, a.Code, hello.UUID)
	}
	if out, err = hello.AppendReply(nil, reply); err != nil {
		s.Notices.Tell(slog.LevelError, "handshake reply", 1, "the answer to a handshake could not be made; please report this line as a bug", "error", err)
		return nil, given, false
	}
	return out, given, a.Code == protocol.OK
}
