package web

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

// fakeConn is a connection from a given address.
type fakeConn struct {
	net.Conn
	from   string
	closed bool
}

// RemoteAddr implements [net.Conn].
func (g *fakeConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(g.from), Port: 1} }

// Close implements [net.Conn].
func (g *fakeConn) Close() error {
	g.closed = true
	return nil
}

// When there is no room, unknown clients are closed first, beginning with the network that holds
// most. Known clients with a request under way are never closed.
func TestWhoMakesRoom(t *testing.T) {
	cs := &Connections{Max: 6}
	server := &http.Server{}
	cs.Listen(server, nil)
	var conns []*fakeConn
	come := func(from string, known, active bool) bool {
		g := &fakeConn{from: from}
		c := cs.admit(g)
		if c == nil {
			return false
		}
		conns = append(conns, g)
		if known {
			KnowCaller(server.ConnContext(t.Context(), c))
		}
		if active {
			server.ConnState(c, http.StateActive)
		}
		return true
	}
	come("10.0.0.1", true, true)              // 0
	come("10.0.0.1", true, false)             // 1
	come("10.0.0.2", false, false)            // 2, alone
	come("10.0.0.3", false, true)             // 3
	come("10.0.0.3", false, false)            // 4
	come("10.0.0.3", false, true)             // 5
	for _, first := range []int{4, 3, 2, 6} { // each new connection is known and at work, but for the first
		before := len(conns)
		if !come("10.0.0.4", before > 6, before > 6) {
			t.Fatalf("new connection %d found no room", before)
		}
		for i, g := range conns {
			if g.closed != (i == first) {
				t.Errorf("new connection %d: connection %d closed: %v", before, i, g.closed)
			}
			g.closed = false
		}
	}
	if !come("10.0.0.4", true, false) || !conns[5].closed {
		t.Error("the last unknown connection made no room")
	}
	if !come("10.0.0.4", true, true) || !conns[1].closed {
		t.Error("an idle connection of somebody who is known made no room")
	}
	if len(cs.open) != cs.Max {
		t.Errorf("%d connections, want %d", len(cs.open), cs.Max)
	}
}

// Connections that say nothing, or begin a request and never end it, keep no request
// of others waiting.
func TestSilentConnectionsKeepNobodyOut(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") })}
	cs := &Connections{Max: 8}
	go func() { _ = server.Serve(cs.Listen(server, l)) }()
	for i := range 4 * cs.Max {
		c, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if i%2 == 0 {
			fmt.Fprint(c, "GET / HTTP/1.1\r\n")
		}
	}
	client := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for range 3 {
		answer, err := client.Get("http://" + l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
	}
	if err := server.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

// Nobody waits for the clients of brief requests, but for every byte that they send: also for one
// that comes alone.
func TestBriefRequests(t *testing.T) {
	echo := func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }
	for _, secure := range []bool{false, true} {
		server := serveTurns(t, &Connections{Max: 8, Brief: true}, secure, echo)
		for _, version := range []int{1, 2} {
			client := clientOf(server, version)
			for _, body := range []string{"a", "", "bc"} {
				answer, err := client.Post(server.URL, "text/plain", iotest.OneByteReader(strings.NewReader(body)))
				if err != nil {
					t.Fatalf("TLS %v, HTTP/%d, body %q: %v", secure, version, body, err)
				}
				got, err := io.ReadAll(answer.Body)
				answer.Body.Close()
				if err != nil || string(got) != body {
					t.Errorf("TLS %v, HTTP/%d, body %q: got %q, %v", secure, version, body, got, err)
				}
			}
		}
	}
}

// Two requests that come in all kinds of pieces are two requests.
func TestBriefRequestsInPieces(t *testing.T) {
	server := serveTurns(t, &Connections{Max: 8, Brief: true}, false, func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	const two = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\none" + "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 3\r\n\r\ntwo"
	for first := 1; first < len(two); first++ {
		c, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(c, two[:first])
		time.Sleep(time.Millisecond) // that the server reads so far is likely, and nothing fails if not
		_, _ = io.WriteString(c, two[first:])
		answers, err := io.ReadAll(c)
		c.Close()
		if text := string(answers); err != nil || strings.Count(text, "200 OK") != 2 || !strings.Contains(text, "\r\n\r\none") || !strings.HasSuffix(text, "\r\n\r\ntwo") {
			t.Fatalf("cut after %d bytes: %v, %q", first, err, text)
		}
	}
}

// On a port that is always full, a client that has just connected gets the time to log in.
func TestNewConnectionsHaveGrace(t *testing.T) { // [FLEET-2]
	cs := &Connections{Max: 4, Grace: time.Hour}
	server := &http.Server{}
	cs.Listen(server, nil)
	var conns []*fakeConn
	var admitted []net.Conn
	come := func() {
		conns = append(conns, &fakeConn{from: "10.0.0.1"})
		admitted = append(admitted, cs.admit(conns[len(conns)-1]))
	}
	for range 4 {
		come()
	}
	for _, i := range []int{0, 1, 2, 3, 0} {
		KnowCaller(server.ConnContext(t.Context(), admitted[i]))
	}
	for _, want := range []int{1, 2, 3, 4, 5} { // idle longest, until the new ones are the majority
		come()
		for i, c := range conns {
			if c.closed != (i == want) {
				t.Errorf("connection %d closed: %v, want only %d", i, c.closed, want)
			}
			c.closed = false
		}
	}
}
