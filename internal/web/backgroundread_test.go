package web

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
)

// readSpy is a listener that counts the single-byte reads of its connections.
type readSpy struct {
	net.Listener
	background, others atomic.Int32
}

func (s *readSpy) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	return spiedConn{c, s}, err
}

type spiedConn struct {
	net.Conn
	spy *readSpy
}

func (c spiedConn) Read(p []byte) (int, error) {
	switch {
	case len(p) != 1:
	case bytes.Contains(debug.Stack(), []byte("net/http.(*connReader).backgroundRead")):
		c.spy.background.Add(1)
	default:
		c.spy.others.Add(1)
	}
	return c.Conn.Read(p)
}

// isBackgroundRead rests on how net/http is written inside. It was checked against the source of Go 1.26.
func TestOnlyBackgroundReadsAreSingleBytes(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, iotest.OneByteReader(r.Body))
	}))
	spy := &readSpy{Listener: server.Listener}
	server.Listener = spy
	server.Start()
	defer server.Close()
	for _, size := range []int{0, 1, 2, 4095, 4096, 4097, 65537} {
		text := strings.Repeat("a", size)
		for _, body := range []io.Reader{strings.NewReader(text), io.NopCloser(strings.NewReader(text))} { // the second is chunked
			answer, err := server.Client().Post(server.URL, "text/plain", body)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
		}
	}
	if spy.background.Load() == 0 || spy.others.Load() > 0 {
		t.Errorf("net/http of %s made %d background reads and %d other reads of a single byte; Go 1.26 makes only the former: change isBackgroundRead",
			runtime.Version(), spy.background.Load(), spy.others.Load())
	}
}
