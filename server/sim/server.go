package sim

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/front"
	"muster/engine/session"
	"muster/license"
	"muster/protocol"
	"muster/server"
	"muster/storage"
)

// Options are what a [Server] is started with.
type Options struct {
	Dir     string           // data directory
	Trusted *license.KeyRing // vendor keys
	// Now is the clock of all its parts, in unix nanoseconds; nil is the wall clock.
	Now func() int64
	// DevicesMax bounds the device table, 0 for the default.
	DevicesMax uint32
	// HTTP opens a port where devices post their records, too.
	HTTP bool
	// Listen and ListenHTTP are the addresses of an earlier start; "" is a free port of 127.0.0.1.
	Listen, ListenHTTP string
}

// Server is a real server in this process, with more device ports than one.
type Server struct {
	Identity license.ServerIdentity
	Main     *Port        // the first device port
	Core     *engine.Core // nil until the state is recovered
	// Tickets are the keys of the main port's tickets.
	Tickets *session.TicketKeys

	options Options
	node    *server.Server
	key     *protocol.HandshakeKey
	more    []*Port
}

// Port is a device port with a service of its own: its tickets are no other's.
type Port struct {
	*front.Port
	service *session.Service
}

// Served counts what was served there.
func (p *Port) Served() *session.Stats { return &p.service.Stats }

// Suspend ends serving there, until Resume.
func (p *Port) Suspend() { p.service.Suspend() }

// Resume serves again.
func (p *Port) Resume() { p.service.Resume() }

// Start starts a server that serves.
func Start(o Options) (*Server, error) {
	s, err := Listen(o)
	if err != nil {
		return nil, err
	}
	if err := s.Recover(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

const (
	// portsMax bounds the loops of all further device ports.
	portsMax = 32
	// segmentBytes is a small journal segment: two are filled with zeros at a start.
	segmentBytes = 2 << 20
)

// Listen does the first half of a start: the port is open, and requests are
// answered with 100 until [Server.Recover].
func Listen(o Options) (*Server, error) {
	if o.Now == nil {
		o.Now = func() int64 { return time.Now().UnixNano() }
	}
	web := ""
	if o.HTTP {
		web = cmp.Or(o.ListenHTTP, "127.0.0.1:0")
	}
	n, err := server.Listen(server.Config{
		Data: o.Dir, Trusted: o.Trusted, Binding: license.BindKey, DevicesMax: o.DevicesMax,
		// The time since boot goes with the clock: however far it is set, it is followed.
		Now: o.Now, Boot: func() time.Duration { return time.Duration(o.Now()) },
		Listen: cmp.Or(o.Listen, "127.0.0.1:0"), HTTP: web,
		Loops: 1, UDPLoops: 1, Fronts: portsMax, SegmentBytes: segmentBytes,
	})
	if err != nil {
		return nil, err
	}
	s := &Server{Identity: n.Identity.Public, Main: &Port{n.Port, n.Service}, Tickets: n.Tickets, options: o, node: n}
	if s.key, err = session.NewHandshakeKey(&n.Identity.HandshakeKey); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Recover does the second half of a start: the state is read, and the main port
// serves.
func (s *Server) Recover() error {
	if err := s.node.Recover(); err != nil {
		return err
	}
	s.Core = s.node.Store.Core
	return nil
}

// Front opens one more device port, with ticket keys of its own. Until
// [Server.Serve] it answers 100, as a server does that is starting.
func (s *Server) Front() (*Port, error) {
	dir, err := os.MkdirTemp(s.options.Dir, "tickets")
	if err != nil {
		return nil, err
	}
	tickets, err := session.OpenTicketKeys(filepath.Join(dir, "keys"), time.Unix(0, s.options.Now()), storage.WriteFile)
	if err != nil {
		return nil, err
	}
	log := server.Silent()
	service := session.New(session.Config{Key: s.key, Tickets: tickets, Now: s.options.Now, Log: log})
	p := &Port{front.New(service, front.Config{Listen: "127.0.0.1:0", Loops: 1, UDPLoops: 1, Log: log}), service}
	if err := p.Start(); err != nil {
		service.Close()
		return nil, err
	}
	s.more = append(s.more, p)
	return p, nil
}

// HTTPAddr is the port of Options.HTTP.
func (s *Server) HTTPAddr() net.Addr { return s.node.HTTP.Addr() }

// Serve lets a new device port serve. After [Port.Suspend], call [Port.Resume] instead.
func (s *Server) Serve(p *Port) {
	p.service.Attach(s.Core, s.node.Decider)
	p.service.Resume()
}

// Address is that of a device port, as license keys have it.
func (s *Server) Address(p *Port) license.Address {
	return license.Address{Transport: "tcp", HostPort: p.Addr().String(), HandshakeKey: s.key.Public()}
}

// Do runs f in the decider, as an operator's edits are, and returns when what it
// changed is durable.
func (s *Server) Do(f func(*engine.Core) error) error {
	return s.node.Decider.Do(context.Background(), f)
}

// StopFront closes a device port and its connections.
func (s *Server) StopFront(p *Port) error {
	i := slices.Index(s.more, p)
	if i < 0 {
		return p.Stop(context.Background())
	}
	s.more = slices.Delete(s.more, i, i+1)
	err := p.Stop(context.Background())
	p.service.Close()
	return err
}

// Close stops the server: decided requests are answered, then the ports close, then
// the state.
func (s *Server) Close() (err error) {
	for _, p := range s.more {
		p.Suspend()
	}
	for _, p := range slices.Clone(s.more) {
		p.Flush(context.Background())
		err = errors.Join(err, s.StopFront(p))
	}
	if err = errors.Join(err, s.node.Close()); err != nil {
		return fmt.Errorf("server in %s: %w", s.options.Dir, err)
	}
	return nil
}

// Forget gives back the memory of a closed server, whose state then reads as empty.
func (s *Server) Forget() { s.node.Store.Forget() }

// Vendor signs license files.
type Vendor struct{ Key license.PrivateKey }

// NewVendor makes a vendor with a fresh key.
func NewVendor(name string) (Vendor, error) {
	key, err := license.GenerateKey(name, rand.Reader)
	return Vendor{key}, err
}

// Ring holds the vendor's public key alone.
func (v Vendor) Ring() (*license.KeyRing, error) {
	ring := &license.KeyRing{}
	return ring, ring.Add(v.Key.Public())
}

// Terms are what a vendor writes into a license file.
type Terms struct {
	Header   []license.Field   // as [license.Draft] takes it
	Items    [][]license.Field // each with the fields of a license text
	Revision uint32            // 0: the first
	Servers  []license.UUID
	Issued   int64 // unix seconds
	// Activated is 0 when it is the moment of issue; a later revision repeats it.
	Activated int64
}

// Issue drafts, activates and signs a license file, and returns its text.
func (v Vendor) Issue(t Terms) ([]byte, error) {
	file, err := license.Draft(t.Header, t.Items, t.Issued)
	if err != nil {
		return nil, err
	}
	if t.Activated == 0 {
		t.Activated = t.Issued
	}
	if file, err = license.Activate(file, t.Servers, t.Activated); err != nil {
		return nil, err
	}
	file.Revision = max(1, t.Revision)
	return file.Sign(v.Key)
}

// Import imports a license file's text, as an operator does; it runs in the decider.
func Import(c *engine.Core, text []byte, target catalog.ImportTarget) (*catalog.ImportResult, error) {
	file, err := c.Edit.Current().ParseLicense(text)
	if err != nil {
		return nil, err
	}
	return c.Edit.ImportLicense(file, target)
}
