package bench

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"muster/client"
	"muster/protocol"
)

// Way is how devices reach the server. On every way but [Shared], each device has its own ticket
// and its own address, as it has in the field [FLEET-1].
type Way string

// The ways.
const (
	// Shared puts many devices on one connection. No SDK does that: it measures the engine alone.
	Shared Way = "shared"
	// Datagram sends reports as datagrams, and all else on a new connection. A datagram without an answer
	// falls back to a connection.
	Datagram Way = "datagram"
	// Connection opens a connection for each request, as the SDKs do where datagrams don't get through.
	Connection Way = "connection"
	// HTTP posts each request on a new connection.
	HTTP Way = "http"
)

// Separate says whether each device has its own ticket and address. The empty way is [Shared].
func (w Way) Separate() bool { return w != "" && w != Shared }

// Ticket is a ticket with its keys.
type Ticket struct {
	protocol.Ticket
	protocol.Keys
}

// session is the device's end of the ticket: a server's end with the keys exchanged, which keeps no cipher.
func (t *Ticket) session() (s protocol.Session) {
	s.InitServer(t.Ticket, protocol.Keys{Up: t.Down, Down: t.Up})
	return s
}

// TicketMaker returns a function that makes tickets as the server does, for the project of a ticket that it gave.
// Ten million handshakes would take the load an hour.
func (s *Server) TicketMaker() (func(like client.Ticket) Ticket, error) {
	data, err := os.ReadFile(filepath.Join(s.DataDir(), "ticket-keys.json"))
	if err != nil {
		return nil, err
	}
	var keys []struct {
		Epoch uint32
		Key   []byte
	}
	if err := json.Unmarshal(data, &keys); err != nil {
		return nil, fmt.Errorf("the server's ticket keys: %w", err)
	}
	if len(keys) == 0 || len(keys[0].Key) != 32 {
		return nil, errors.New("the server's ticket keys are of another format: use the muster-bench of its release")
	}
	key, expires := protocol.NewTicketKey((*[32]byte)(keys[0].Key)), uint32(time.Now().Add(24*time.Hour).Unix())
	return func(like client.Ticket) (t Ticket) {
		var random [8]byte
		rand.Read(random[:])
		given := &like.Session().Ticket
		project, generation := uint16(given.Project()), uint16(given.PasswordGeneration())
		t.Ticket = key.MakeTicket(keys[0].Epoch, expires, project, generation, random)
		t.Keys = key.DeriveKeys(&t.Ticket)
		return t
	}, nil
}

// loopbackAddresses is how many addresses devices get, from 127.1.0.0 on.
const loopbackAddresses = 16_000_000

// addressOf is the address of the nth device. It is not valid where the system chooses: only
// Linux has many loopback addresses, and only a server on this machine can answer them.
func addressOf(n int, server netip.Addr) netip.Addr {
	if runtime.GOOS != "linux" || !server.IsLoopback() || !server.Is4() {
		return netip.Addr{}
	}
	n = 1<<16 + n%loopbackAddresses
	return netip.AddrFrom4([4]byte{127, byte(n >> 16), byte(n >> 8), byte(n)})
}

// deviceAt is the inverse of addressOf. It counts from the device with the number first.
func deviceAt(address netip.Addr, first int) int {
	b := address.As16()
	n := int(b[13])<<16 + int(b[14])<<8 + int(b[15]) - 1<<16
	return (n - first%loopbackAddresses + loopbackAddresses) % loopbackAddresses
}
