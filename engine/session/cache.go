package session

import (
	"hash/maphash"
	"math/rand/v2"

	"muster/protocol"
)

// Cache keeps the sessions of the tickets seen last, for senders of many records. A ticket has one of four
// places. Only sessions under which a record opened are kept, so an unauthenticated peer pushes none out.
type Cache struct {
	tags     [sessionSets][4]uint32 // of the tickets: most searches find nothing, and read only these
	sessions [sessionSets][4]protocol.Session
}

// sessionSets times 4 sessions are 1 MiB, and 13 MiB if all have ciphers.
const sessionSets = 2048

// cacheSeed hides from senders which tickets share a set, and so push each other out.
var cacheSeed = maphash.MakeSeed()

func placeOf(t *protocol.Ticket) (set, tag uint32) {
	h := maphash.Bytes(cacheSeed, t[:])
	return uint32(h) % sessionSets, uint32(h>>32) | 1
}

// Find returns the session of a ticket, nil if it is not kept. It is valid until the next Add.
func (c *Cache) Find(t *protocol.Ticket) *protocol.Session {
	set, tag := placeOf(t)
	for i, kept := range c.tags[set] {
		if kept == tag && c.sessions[set][i].Ticket == *t {
			return &c.sessions[set][i]
		}
	}
	return nil
}

// Add keeps a copy of a session, in place of an earlier one of its ticket. In a full set, it takes a place at random.
func (c *Cache) Add(s *protocol.Session) {
	set, tag := placeOf(&s.Ticket)
	place := rand.N(4)
	for i, kept := range c.tags[set] {
		if kept == 0 || kept == tag { // a set fills from its first place on
			place = i
			break
		}
	}
	c.tags[set][place], c.sessions[set][place] = tag, *s
}
