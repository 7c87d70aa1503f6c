package web

import (
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// Unauthenticated connections get their share of the processors' time, after what may be ahead.
func TestTurnsTakeTheirShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const work, rounds = 3 * time.Millisecond, 100
		var all turns
		began := time.Now()
		for range rounds {
			all.take()
			time.Sleep(work)
			all.took(work)
		}
		paid := (rounds - 1) * max(work, turnsShare*work/time.Duration(runtime.NumCPU()))
		if took := time.Since(began); took < paid-turnsAhead || took > paid+work {
			t.Errorf("%d turns of %v took %v, want %v", rounds, work, took, paid)
		}
	})
}

// An unknown client waits for its turn by HTTP/2, in clear and under TLS, and does not by HTTP/1;
// known clients never wait.
func TestWhoTakesTurns(t *testing.T) {
	for _, secure := range []bool{false, true} {
		cs := &Connections{Max: 8}
		server := serveTurns(t, cs, secure, func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/known" {
				KnowCaller(r.Context())
			}
		})
		// takes says whether the third request of a client has turns: what the first one began, the
		// second one ended.
		takes := func(version int, path string) bool {
			client := clientOf(server, version)
			var before time.Time
			for range 3 {
				cs.turns.mu.Lock()
				before = cs.turns.next
				cs.turns.mu.Unlock()
				answer, err := client.Get(server.URL + path)
				if err != nil {
					t.Fatal(err)
				}
				answer.Body.Close()
				if answer.ProtoMajor != version {
					t.Fatalf("%s, want version %d", answer.Proto, version)
				}
			}
			cs.turns.mu.Lock()
			defer cs.turns.mu.Unlock()
			return !cs.turns.next.Equal(before)
		}
		if takes(1, "/") {
			t.Errorf("TLS %v: HTTP/1 takes turns", secure)
		}
		if !takes(2, "/") {
			t.Errorf("TLS %v: an unauthenticated client by HTTP/2 takes no turns", secure)
		}
		if takes(2, "/known") {
			t.Errorf("TLS %v: who is known takes turns", secure)
		}
	}
}

func serveTurns(t *testing.T, cs *Connections, secure bool, serve http.HandlerFunc) *httptest.Server {
	server := httptest.NewUnstartedServer(serve)
	server.Listener = cs.Listen(server.Config, server.Listener)
	if server.EnableHTTP2 = secure; secure {
		server.StartTLS()
	} else {
		server.Config.Protocols = new(http.Protocols)
		server.Config.Protocols.SetHTTP1(true)
		server.Config.Protocols.SetUnencryptedHTTP2(true)
		server.Start()
	}
	t.Cleanup(server.Close)
	return server
}

// clientOf has connections of its own that speak one version of HTTP.
func clientOf(server *httptest.Server, version int) *http.Client {
	transport := server.Client().Transport.(*http.Transport).Clone()
	if transport.TLSClientConfig != nil {
		transport.TLSClientConfig.NextProtos = nil
	}
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(version == 1)
	transport.Protocols.SetHTTP2(version == 2)
	transport.Protocols.SetUnencryptedHTTP2(version == 2)
	return &http.Client{Transport: transport, Timeout: 20 * time.Second}
}
