// Package remote is the client of both servers' APIs, and what their command lines have in common.
//
// A command line describes its server with a [Program] and calls [Program.Connect] with its flags,
// which finds the server and trusts its certificate. A program that knows the address calls
// [Program.At]. Both make requests with [Client.Call]. A mistake in the flags is a [UsageError].
package remote

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"muster/internal/errno"
	"muster/internal/outbound"
	"muster/internal/web"
)

// Program is a server and the files that it leaves in its data directory for its own
// machine.
type Program struct {
	Name string // of the program, whose verb "serve" runs the server
	Env  string // what its variables begin with, such as MUSTER for MUSTER_URL

	URLFile, TokenFile, CertFile, CertPathFile string

	// ServiceData is the data directory of the installed service, unless its unit or the file ServiceSettings names
	// another. Commands without a given server, and without one in the default directory, talk to that service.
	ServiceData, ServiceSettings string

	// NoAPI says of a data directory why its server has no API, if it has none and that is
	// right. It may be nil.
	NoAPI func(data string) error
}

// Client makes requests of a server's API, one at a time. Copies of a Client may be used at the same time.
type Client struct {
	Base  string // without a slash at the end
	Token string
	Raw   []byte            // the last answer
	Heard func(http.Header) // gets the header of each good answer; nil: not called
	// Notices gets a line when a request waits for a busy server; it may be nil.
	Notices io.Writer

	program *Program
	http    *http.Client
	source  string // file that Base was read from, "" if it was given
}

const (
	timeout = 30 * time.Second
	// AnswerMax bounds an answer, bytes.
	AnswerMax = 64 << 20
)

// plainHTTP follows no redirect: the token is for one address.
var plainHTTP = &http.Client{
	Timeout:       timeout,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// directHTTP is plainHTTP with its own connections, and without a proxy.
func directHTTP() *http.Client {
	client, transport := *plainHTTP, http.DefaultTransport.(*http.Transport).Clone()
	client.Transport, transport.Proxy = transport, nil
	return &client
}

// Local is a client of a server that the caller has started, with the token in a file of its data directory.
// It has its own connections, so a request never takes one that a former server at that address has closed.
func Local(program, base, tokenFile string) (*Client, error) {
	token, err := os.ReadFile(tokenFile)
	if err != nil {
		return nil, err
	}
	c := &Client{Base: strings.TrimSuffix(base, "/"), Token: strings.TrimSpace(string(token)), program: &Program{Name: program}, http: directHTTP()}
	c.WaitFor(0)
	return c, nil
}

// Path is a path below /api/v1. The parts are escaped.
func Path(parts ...string) string {
	path := "/api/v1"
	for _, part := range parts {
		escaped := url.PathEscape(part)
		if part == "." || part == ".." { // a name, which the server must not resolve
			escaped = strings.Repeat("%2E", len(part))
		}
		path += "/" + escaped
	}
	return path
}

// Open asks for an answer that may take any time to read.
func (c *Client) Open(ctx context.Context, path string) (body io.ReadCloser, err error) {
	patient := *c.http
	patient.Timeout = 0
	err = c.await(ctx, func() error {
		body, err = c.request(ctx, &patient, http.MethodGet, path, "", nil)
		return err
	})
	return body, err
}

// WaitFor sets how long each further request may take; 0 for no limit.
func (c *Client) WaitFor(limit time.Duration) {
	patient := *c.http
	patient.Timeout = limit
	c.http = &patient
}

// Call is [Client.Send] with in as a JSON body, or without a body if in is nil.
func (c *Client) Call(ctx context.Context, method, path string, in, out any) error {
	if in == nil {
		return c.Send(ctx, method, path, "", nil, out)
	}
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return c.Send(ctx, method, path, "application/json", body, out)
}

// Send makes a request and reads the answer into Raw, and as JSON into out unless that is nil.
// If the server refuses, the error has the server's own sentence.
func (c *Client) Send(ctx context.Context, method, path, contentType string, body []byte, out any) error {
	err := c.await(ctx, func() error {
		answer, err := c.request(ctx, c.http, method, path, contentType, body)
		if err != nil {
			return err
		}
		return c.read(answer)
	})
	if err != nil || out == nil {
		return err
	}
	if err := json.Unmarshal(c.Raw, out); err != nil {
		return fmt.Errorf("%s answered with something that is not muster's: %w; check --url", c.Base, err)
	}
	return nil
}

// request returns the body of a good answer. It waits while the server is busy.
func (c *Client) request(ctx context.Context, by *http.Client, method, path, contentType string, body []byte) (io.ReadCloser, error) {
	var reached atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { reached.Store(true) }})
	r, err := http.NewRequestWithContext(ctx, method, c.Base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+c.Token)
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	answer, err := web.RetryBusy(by, r, cmp.Or(c.Notices, io.Discard))
	if os.IsTimeout(err) && reached.Load() {
		return nil, fmt.Errorf("the server at %s was reached, but did not answer in time: %w; it may be busy: "+
			"look at its log, and whether the request took effect, then try again", c.Base, errors.Unwrap(err))
	}
	if err != nil {
		return nil, c.unreachable(err)
	}
	if answer.StatusCode/100 != 2 {
		if err := c.read(answer.Body); err != nil {
			return nil, err
		}
		return nil, c.refused(answer)
	}
	if c.Heard != nil {
		c.Heard(answer.Header)
	}
	return answer.Body, nil
}

// read reads the body of an answer into Raw, and closes it.
func (c *Client) read(body io.ReadCloser) (err error) {
	defer body.Close()
	if c.Raw, err = io.ReadAll(io.LimitReader(body, AnswerMax+1)); err != nil {
		return fmt.Errorf("the answer of %s broke off: %w; look whether the request took effect", c.Base, err)
	}
	if len(c.Raw) > AnswerMax {
		return fmt.Errorf("the answer of %s has more than %d bytes, which is the limit here; use curl for it", c.Base, AnswerMax)
	}
	return nil
}

// where is the server's address, with the file that has it or the proxy that leads to it.
func (c *Client) where() string {
	if c.source != "" {
		return c.Base + " (from " + c.source + ")"
	}
	if proxy := outbound.ProxyOf(c.Base); proxy != "" {
		return c.Base + " through " + proxy
	}
	return c.Base
}

// unreachable says why there was no answer.
func (c *Client) unreachable(err error) error {
	where := c.where()
	if errors.Is(err, errno.Refused) {
		start := fmt.Sprintf("start it with \"%s serve\", or name another with --url or --data", c.program.Name)
		if c.source != "" {
			start = cmp.Or(c.program.serviceDown(filepath.Dir(c.source)), start)
		}
		return awayError("no server answers at " + where + ": " + start)
	}
	if inner := (*url.Error)(nil); errors.As(err, &inner) {
		err = inner.Err
	}
	if unknown := (*tls.CertificateVerificationError)(nil); errors.As(err, &unknown) {
		return fmt.Errorf("the certificate of %s is not trusted: %w; give the one that it is trusted by with --ca, such as a copy of %s from the server's data directory", where, unknown.Err, c.program.CertFile)
	}
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("the server at %s ended the connection without an answer; its log says why", where)
	}
	return fmt.Errorf("no answer from %s: %w; check the address: the server prints it at its start", where, err)
}

// refused is the server's own sentence, if it is a muster that answered.
func (c *Client) refused(answer *http.Response) error {
	var p web.Problem
	if json.Unmarshal(c.Raw, &p) != nil || !strings.HasPrefix(p.Type, web.ProblemPrefix) {
		return fmt.Errorf("%s answered %s, and not as a muster does; check --url", c.where(), answer.Status)
	}
	switch p.Status {
	case http.StatusUnauthorized:
		return fmt.Errorf("token refused by %s: %w", c.Base, &p)
	case http.StatusForbidden:
		return fmt.Errorf("permission denied by %s: %w", c.Base, &p)
	}
	return &p
}
