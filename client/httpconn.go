package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/license"
	"muster/protocol"
)

// httpConn is a connection over HTTP: each write posts whole records, and reads get what
// answers them [WEB-1]. So everything above it works as over TCP. Proxies of the
// environment are used (HTTPS_PROXY, NO_PROXY).
type httpConn struct {
	client  http.Client
	pool    *http.Transport // of this connection alone; nil: each request closes its TCP connection
	address license.Address
	in      bytes.Buffer           // of answers that are not read yet
	trace   *httptrace.ClientTrace // may be nil

	mu       sync.Mutex
	deadline time.Time
	cancel   context.CancelFunc // of the request under way
}

// newHTTPConn posts with the settings of a client, but leaves no TCP connection in that client's pool. HTTP/2 keeps
// a connection after a time-out, so every later try would take the same dead one.
func newHTTPConn(client *http.Client, a license.Address) *httpConn {
	p := &httpConn{client: *client, address: a}
	transport := client.Transport
	if transport == nil {
		transport = http.DefaultTransport
	}
	if shared, ok := transport.(*http.Transport); ok {
		p.pool = cloneTransport(shared)
		p.client.Transport = p.pool
	}
	return p
}

// cloneTransport keeps HTTP/2 on. The plain clone of a zero transport offers HTTP/2 to servers, but can't speak it.
func cloneTransport(t *http.Transport) *http.Transport {
	clone := t.Clone()
	if clone.TLSClientConfig != nil && slices.Contains(clone.TLSClientConfig.NextProtos, "h2") {
		clone.ForceAttemptHTTP2 = true
	}
	return clone
}

// responseMax bounds a response: an answer may be longer than its request.
const responseMax = 16 * protocol.MaxRecord

// Write implements [net.Conn].
func (p *httpConn) Write(records []byte) (int, error) {
	if len(records) == 0 {
		return 0, nil
	}
	ctx, done := p.begin()
	defer done()
	if p.trace != nil {
		ctx = httptrace.WithClientTrace(ctx, p.trace)
	}
	url := p.address.String() + "/"
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(records))
	if err != nil {
		return 0, err
	}
	r.Header.Set("Content-Type", "application/octet-stream")
	r.Close = p.pool == nil
	answer, err := p.client.Do(r)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, responseMax))
	if err != nil {
		return 0, err
	}
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "application/octet-stream" {
		line, _, _ := strings.Cut(string(body[:min(len(body), 200)]), "\n")
		return 0, &responseError{url: url, code: answer.StatusCode, status: answer.Status, line: line}
	}
	p.in.Write(body)
	return len(records), nil
}

// responseError is a response that holds no records.
type responseError struct {
	url, status, line string
	code              int
}

func (e *responseError) Error() string {
	return fmt.Sprintf("%s is no license server, or a proxy is in the way: %s: %s", e.url, e.status, e.line)
}

// begin makes the context of a request, which ends with the deadline.
func (p *httpConn) begin() (ctx context.Context, done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, p.cancel = context.Background(), nil
	if p.deadline.IsZero() {
		ctx, p.cancel = context.WithCancel(ctx)
	} else {
		ctx, p.cancel = context.WithDeadline(ctx, p.deadline)
	}
	return ctx, p.cancel
}

// Read implements [net.Conn].
func (p *httpConn) Read(b []byte) (int, error) {
	if p.in.Len() == 0 {
		return 0, errors.New("the response has no further record")
	}
	return p.in.Read(b)
}

// SetDeadline implements [net.Conn]; one that is over ends the request under way.
func (p *httpConn) SetDeadline(t time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deadline = t
	if p.cancel != nil && !t.IsZero() && !t.After(time.Now()) {
		p.cancel()
	}
	return nil
}

// Close implements [net.Conn].
func (p *httpConn) Close() error {
	err := p.SetDeadline(time.Unix(1, 0))
	if p.pool != nil {
		p.pool.CloseIdleConnections()
	}
	return err
}

// The rest of [net.Conn].
func (p *httpConn) SetReadDeadline(t time.Time) error  { return p.SetDeadline(t) }
func (p *httpConn) SetWriteDeadline(t time.Time) error { return p.SetDeadline(t) }
func (p *httpConn) LocalAddr() net.Addr                { return httpAddr("") }
func (p *httpConn) RemoteAddr() net.Addr               { return httpAddr(p.address.String()) }

// httpAddr is the address of a server as a URL.
type httpAddr string

func (httpAddr) Network() string  { return "http" }
func (a httpAddr) String() string { return string(a) }
