package replica

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"muster/internal/errno"
	"muster/internal/web"
	"muster/server/parts"
	"muster/storage/cluster"
)

// Paths that nodes ask each other for; all others are the admin API's.
const infoPath = "/node"

// nodeListener gives connections of other nodes to an HTTP server.
type nodeListener struct {
	conns  chan net.Conn
	ended  chan struct{}
	once   sync.Once
	server *http.Server
}

func newNodeListener() *nodeListener {
	return &nodeListener{conns: make(chan net.Conn), ended: make(chan struct{}), server: &http.Server{ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute}}
}

// Accept implements [net.Listener].
func (l *nodeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ended:
		return nil, net.ErrClosed
	}
}

// Close implements [net.Listener].
func (l *nodeListener) Close() error {
	l.once.Do(func() { close(l.ended) })
	return nil
}

// Addr implements [net.Listener]. The HTTP server does not use it.
func (l *nodeListener) Addr() net.Addr { return &net.TCPAddr{} }

// waitedFor is a connection whose goroutine waits until it is closed.
type waitedFor struct {
	net.Conn
	closed sync.Once
	done   chan struct{}
}

func (c *waitedFor) Close() error {
	err := c.Conn.Close()
	c.closed.Do(func() { close(c.done) })
	return err
}

// serve hands a connection to the HTTP server, and waits until it is closed.
func (l *nodeListener) serve(c net.Conn) {
	w := &waitedFor{Conn: c, done: make(chan struct{})}
	select {
	case l.conns <- w:
		<-w.done
	case <-l.ended:
		_ = c.Close()
	}
}

// answer answers other nodes until end.
func (l *nodeListener) answer(h http.Handler) {
	l.server.Handler = h
	go func() { _ = l.server.Serve(l) }() // it ends with the listener
}

// lastAnswers is how long requests under way may take at the end: a node that was removed may have passed that
// request on, and has to bring the answer.
const lastAnswers = 5 * time.Second

func (l *nodeListener) end() {
	ctx, cancel := context.WithTimeout(context.Background(), lastAnswers)
	defer cancel()
	_ = errors.Join(l.Close(), l.server.Shutdown(ctx), l.server.Close()) // nothing can be done about what is late
}

// routes is what other nodes ask this one, and pass on.
func (r *Replica) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+infoPath, func(w http.ResponseWriter, _ *http.Request) {
		if info, ok := r.info(); ok {
			_ = json.NewEncoder(w).Encode(info) // a peer that misses it asks again
		}
	})
	mux.HandleFunc("POST "+overPath, r.serveOver)
	mux.HandleFunc("/", func(w http.ResponseWriter, q *http.Request) {
		if r.Admin == nil {
			http.Error(w, "no admin API", http.StatusServiceUnavailable)
			return
		}
		r.Admin.Forwarded().ServeHTTP(&indexed{ResponseWriter: w, server: r.server}, q)
	})
	return r.whileTakingPart(mux)
}

// routesForLeft has the only request that is accepted from a node which this one went on without.
func (r *Replica) routesForLeft() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+overPath, r.serveOver)
	return r.whileTakingPart(mux)
}

// whileTakingPart refuses requests until the node takes part: some of its parts are not there before.
func (r *Replica) whileTakingPart(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if r.member.Load() == nil {
			http.Error(w, "this node starts or stops", http.StatusServiceUnavailable)
			return
		}
		mux.ServeHTTP(w, q)
	})
}

// to is how HTTP requests reach another node, also at the host that it has connected from.
func (r *Replica) to(peer cluster.Peer) *http.Transport { return toNode(r.connections, peer) }

func toNode(connections *cluster.Connections, peer cluster.Peer) *http.Transport {
	return transport(func(ctx context.Context) (net.Conn, error) { return connections.Dial(ctx, peer, cluster.ForAdmin) })
}

// toAddress is how HTTP requests reach a node at its address alone, as the node whose key a seed makes.
func toAddress(peer cluster.Peer, seed []byte) *http.Transport {
	return transport(func(ctx context.Context) (net.Conn, error) { return cluster.Dial(ctx, peer, cluster.ForAdmin, seed) })
}

func transport(dial func(context.Context) (net.Conn, error)) *http.Transport {
	return &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true, DisableCompression: true,
	}
}

// askTime bounds how long another node is waited for. A connection takes two round trips, and an answer one more.
const askTime = 3 * time.Second

// ask asks a node how it is. One that is too old counts as away.
func (r *Replica) ask(ctx context.Context, peer cluster.Peer) (i nodeInfo, ok bool) {
	i, err := ask(ctx, r.to(peer))
	return i, err == nil && !i.tooOld()
}

func ask(ctx context.Context, to *http.Transport) (i nodeInfo, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://node"+infoPath, nil)
	if err != nil {
		return i, err
	}
	answer, err := to.RoundTrip(q)
	if err != nil {
		return i, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return i, errors.New(answer.Status)
	}
	err = json.NewDecoder(io.LimitReader(answer.Body, joinBytesMax)).Decode(&i)
	return i, err
}

// sureTime is how long a node is asked that seems to be gone, before others go on without it:
// it may only be slow.
const sureTime = 10 * time.Second

// isGone finds out whether a node is gone. A refused connection shows it at once.
func isGone(ctx context.Context, to *http.Transport) (i nodeInfo, gone bool) {
	for began := time.Now(); ; time.Sleep(tickOfHandOver) {
		i, err := ask(ctx, to)
		if err == nil {
			return i, false
		}
		if errors.Is(err, errno.Refused) || ctx.Err() != nil || time.Since(began) > sureTime {
			return i, true
		}
	}
}

// ToLeader is how requests reach the node that leads, nil while this one does, and for a single server,
// whose replica is nil.
func (r *Replica) ToLeader() http.RoundTripper {
	if r == nil || r.leads.Load() {
		return nil
	}
	if r.replacedBy.Load() == diverged {
		return noLeader{web.Refuse(http.StatusServiceUnavailable, "no-leader", "this node has diverged from its "+
			`cluster, and makes no changes: use another node, and see "muster cluster status"`)}
	}
	leader, ok := r.leader()
	if !ok || leader.ID == r.file.ID {
		return noLeader{errors.New("no node leads")}
	}
	return caughtUp{r.to(leader), r.server}
}

// noLeader is the way to a leader that there is not.
type noLeader struct{ why error }

// RoundTrip implements [http.RoundTripper].
func (n noLeader) RoundTrip(*http.Request) (*http.Response, error) { return nil, n.why }

// A client that makes a change through a node that does not lead must see it there afterwards: otherwise a
// login would end at the login page. So the leader says how far its state went when it answered, and the
// other node passes the answer on once it has caught up to there.

// indexHeader is the last entry of the leader's state.
const indexHeader = "Muster-Index"

// catchUpTime bounds how long an answer waits for a node that is behind.
const catchUpTime = 5 * time.Second

// indexed writes the node's last entry into the header of an answer.
type indexed struct {
	http.ResponseWriter
	server *parts.Parts
	done   bool
}

// Unwrap is for [http.ResponseController].
func (w *indexed) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements [http.ResponseWriter].
func (w *indexed) WriteHeader(status int) {
	if !w.done {
		w.done = true
		w.Header().Set(indexHeader, strconv.FormatUint(w.server.Decider.Stats.Index.Load(), 10))
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *indexed) Write(b []byte) (int, error) {
	if !w.done {
		w.WriteHeader(http.StatusOK)
	}
	return w.ResponseWriter.Write(b)
}

// caughtUp sends requests to the leader. It returns an answer when this node has the changes of the leader up to then.
type caughtUp struct {
	http.RoundTripper
	server *parts.Parts
}

// RoundTrip implements [http.RoundTripper].
func (c caughtUp) RoundTrip(q *http.Request) (*http.Response, error) {
	answer, err := c.RoundTripper.RoundTrip(q)
	if err != nil {
		return nil, err
	}
	index, _ := strconv.ParseUint(answer.Header.Get(indexHeader), 10, 64) // none before the leader takes part
	answer.Header.Del(indexHeader)
	for began := time.Now(); c.server.Decider.Stats.Index.Load() < index && time.Since(began) < catchUpTime && q.Context().Err() == nil; {
		time.Sleep(time.Millisecond)
	}
	return answer, nil
}
