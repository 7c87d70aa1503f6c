// Package admintest is a license server for tests of the admin plane: a real engine that decides in place, and
// what else a server is asked, as a test sets it.
package admintest

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"net/http"
	"sync"
	"testing"
	"time"

	"muster/engine"
	"muster/engine/catalog"
	"muster/license"
)

// Noon is when tests begin.
var Noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// Server implements admin.LicenseServer except for the method Condition, whose result is a type of package admin.
type Server struct {
	Core     *engine.Core
	Vendor   license.PrivateKey // whose license files it takes
	Identity license.ServerIdentity
	Time     time.Time     // of all decisions
	Ahead    time.Duration // how much the machine's clock is ahead of Time

	Runs    int   // edits that were run
	Changes int   // edits that changed something
	Refuse  error // what Do returns instead of running an edit
	Fail    error // what Do returns after it ran an edit, whose outcome is in doubt then

	Recovering, Stopped       bool
	DiskFull, CheckpointFault bool

	Setup      string // the code for the first setup of the server
	SetupFault error  // why it can't be used up

	TCP, HTTP string            // where devices are served
	Nodes     []license.Address // of a cluster

	mutex sync.Mutex // an edit is alone, as in the decider
	setup sync.Mutex // the code is used up within an edit
	key   ed25519.PrivateKey
}

// New makes a server with nothing in it. options change the settings of its engine.
func New(t testing.TB, options ...func(*engine.Config)) *Server {
	t.Helper()
	vendor, err := license.GenerateKey("Acme Inc", rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ring := &license.KeyRing{}
	if err := ring.Add(vendor.Public()); err != nil {
		t.Fatal(err)
	}
	signing, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	s := newServer(signing, ring, options...)
	s.Vendor, s.key = vendor, key
	if err := s.Core.Start(0); err != nil {
		t.Fatal(err)
	}
	return s
}

// newServer makes a server whose engine is not started.
func newServer(signing ed25519.PublicKey, ring *license.KeyRing, options ...func(*engine.Config)) *Server {
	s := &Server{
		Identity: license.ServerIdentity{Mode: license.BindKey, SigningKey: signing, HandshakeKey: [32]byte{1, 2, 3}},
		Time:     Noon, Setup: "open-sesame", TCP: "[::]:4808",
	}
	config := engine.Config{
		Server: s.Identity, Trusted: ring, DevicesMax: 200, Alloc: func(n int) []byte { return make([]byte, n) },
	}
	for _, option := range options {
		option(&config)
	}
	s.Core = engine.New(config)
	return s
}

// Do runs an edit.
func (s *Server) Do(_ context.Context, f func(*engine.Core) error) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.Refuse != nil {
		return s.Refuse
	}
	s.Runs++
	s.Core.Begin(s.Time.UnixNano(), nil)
	err := f(s.Core)
	if s.Core.Close() != nil {
		s.Changes++
	}
	s.Core.Publish()
	if s.Fail != nil {
		return s.Fail
	}
	return err
}

// Catalog is the published catalog, nil while the state is recovered.
func (s *Server) Catalog() *catalog.Catalog {
	if s.Recovering {
		return nil
	}
	return s.Core.Catalog()
}

func (s *Server) Tallies(visit func(uint32, engine.Code, uint64)) { s.Core.Tallies(visit) }
func (s *Server) Now() int64                                      { return s.Time.UnixNano() }
func (s *Server) DiskLow() bool                                   { return s.DiskFull }
func (s *Server) CheckpointFails() bool                           { return s.CheckpointFault }
func (s *Server) ClockOffset() time.Duration                      { return s.Ahead }
func (s *Server) ClockCorrection() time.Duration                  { return 0 }
func (s *Server) DeviceAddr() string                              { return s.TCP }
func (s *Server) DeviceURL() string                               { return s.HTTP }
func (s *Server) NodeAddrs() []license.Address                    { return s.Nodes }
func (s *Server) Leader() http.RoundTripper                       { return nil }
func (s *Server) Sign(message []byte) []byte                      { return ed25519.Sign(s.key, message) }

// DerivePassword differs by text.
func (s *Server) DerivePassword(text string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text)))
}

// PurgedThrough covers all entries: this server has no files.
func (s *Server) PurgedThrough() uint64 { return math.MaxUint64 }

// Backup writes something: real backups are tested with the real server.
func (s *Server) Backup(_ context.Context, w io.Writer) error {
	_, err := io.WriteString(w, "a backup")
	return err
}

// RotateTickets does nothing: the real keys are tested with the real server.
func (s *Server) RotateTickets(bool) (uint32, error) { return 2, nil }

// AcceptClock follows the machine's clock.
func (s *Server) AcceptClock() int64 {
	s.Time, s.Ahead = s.Time.Add(s.Ahead), 0
	return s.Time.UnixNano()
}

func (s *Server) SetupCode() string {
	s.setup.Lock()
	defer s.setup.Unlock()
	return s.Setup
}

func (s *Server) SetupDone() error {
	s.setup.Lock()
	defer s.setup.Unlock()
	if s.SetupFault == nil {
		s.Setup = ""
	}
	return s.SetupFault
}
