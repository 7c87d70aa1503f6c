package judge

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"testing"
	"time"

	"muster/admin"
	"muster/admin/admintest"
	"muster/engine"
	"muster/internal/build"
	"muster/protocol"
)

// server is the engine with a journal in memory, behind the admin API.
type server struct {
	*admintest.Server
	api       http.Handler
	config    engine.Config
	mu        sync.Mutex
	journal   []entry
	restarted time.Time
	ahead     time.Duration // of the true time
}

type entry struct {
	time int64
	body []byte
}

// single is a server without a cluster, and closed is its port for other machines.
type (
	single struct{ admin.Cluster }
	closed struct{ admin.RemotePort }
)

func (single) Follows() bool                        { return false }
func (single) FindDevices(context.Context) []string { return nil }
func (single) AsOf() time.Time                      { return time.Time{} }

const token = "the-machines-own-token"

func newServer(t *testing.T) *server {
	s := &server{Server: admintest.New(t)}
	s.config = engine.Config{
		Server: s.Identity, Trusted: s.Core.Catalog().Trusted, Alloc: alloc,
	}
	s.restart()
	s.restarted = time.Time{}
	s.api = admin.New(admin.Config{
		LicenseServer: s, Cluster: single{}, Remote: closed{}, ID: s.Identity.UUID(), Mode: s.Identity.Mode,
		LocalToken: token, Version: build.Version(), Log: slog.New(slog.DiscardHandler),
	}).Handler()
	return s
}

// One core lives at a time, so each takes over the memory of the one before.
var (
	chunks     [][]byte
	chunksUsed int
)

func alloc(n int) []byte {
	if chunksUsed == len(chunks) {
		chunks = append(chunks, make([]byte, n))
	}
	chunk := chunks[chunksUsed][:n]
	chunksUsed++
	clear(chunk)
	return chunk
}

func (s *server) Condition() admin.Condition { return admin.Condition{State: admin.StateServing} }
func (s *server) Now() int64                 { return time.Now().Add(s.ahead).UnixNano() }
func (s *server) ClockOffset() time.Duration { return -s.ahead }

func (s *server) AcceptClock() int64 {
	s.ahead = 0
	return s.Now()
}

// Do runs one batch, as the decider does.
func (s *server) Do(_ context.Context, f func(*engine.Core) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Core.Begin(s.Now(), nil)
	err := f(s.Core)
	if body := s.Core.Close(); body != nil {
		s.journal = append(s.journal, entry{s.Now(), body})
		s.Core.SignGrants(s.Sign)
	}
	s.Core.Publish()
	return err
}

// tick is the empty batch with which an idle server lets time pass.
func (s *server) tick() { check(s.Do(context.Background(), func(*engine.Core) error { return nil })) }

// restart loses all but the journal.
func (s *server) restart() { s.replay(len(s.journal)) }

// failOver hands over to a node that has started in the middle of the journal, and has followed since.
func (s *server) failOver() { s.replay(len(s.journal) / 2) }

func (s *server) replay(loaded int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	chunksUsed = 0
	s.Core, s.restarted = engine.New(s.config), time.Now()
	apply := func(from, to int) {
		for i, e := range s.journal[from:to] {
			check(s.Core.Replay(uint64(from+i+1), e.time, e.body))
		}
	}
	apply(0, loaded)
	check(s.Core.Follow(uint64(loaded)))
	apply(loaded, len(s.journal))
	s.Core.Publish()
	s.Core.Lead()
}

// keepsSeatsForWaiters says whether the waiters of the former leader may still come back.
func (s *server) keepsSeatsForWaiters() bool { return time.Since(s.restarted) < 16*time.Second }

// exchange answers a device, given the id of its project.
func (s *server) exchange(project string, from netip.Addr, r *protocol.Request) *protocol.Answer {
	if r.Kind == protocol.KindPing {
		return &protocol.Answer{Kind: protocol.KindPong, ID: r.ID, Time: uint64(s.Now() / 1e6)}
	}
	batch := []engine.Decision{{Greeted: true, Client: from}}
	must(new(protocol.Decoder).Request(protocol.AppendRequest(nil, r), &batch[0].Request))
	check(s.Do(context.Background(), func(c *engine.Core) error {
		p, _ := c.Catalog().Project(project)
		batch[0].Project, batch[0].Generation = p.Ordinal, p.Generation
		c.Decide(batch)
		return nil
	}))
	a := &protocol.Answer{}
	must(protocol.DecodeAnswer(batch[0].AppendAnswer(nil), a))
	return a
}

// call makes a request of the operator, and reports whether it was granted. Bytes travel as they are, all else as JSON.
func (s *server) call(method, path string, in, out any) bool {
	body, kind := []byte(nil), "text/plain"
	switch in := in.(type) {
	case nil:
	case []byte:
		body = in
	default:
		body, kind = must(json.Marshal(in)), "application/json"
	}
	r, w := httptest.NewRequest(method, "http://127.0.0.1"+path, bytes.NewReader(body)), httptest.NewRecorder()
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {kind}}
	s.api.ServeHTTP(w, r)
	switch text, plain := out.(*[]byte); {
	case w.Code == http.StatusNotFound, w.Code == http.StatusConflict, w.Code == http.StatusUnprocessableEntity:
		return false
	case w.Code >= 300:
		panic(fmt.Sprint(method, " ", path, ": ", w.Code, " ", w.Body))
	case plain:
		*text = w.Body.Bytes()
	case out != nil:
		check(json.Unmarshal(w.Body.Bytes(), out))
	}
	return true
}

func (s *server) mustCall(method, path string, in, out any) {
	if !s.call(method, path, in, out) {
		panic(method + " " + path + " was refused")
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
