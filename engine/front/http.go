package front

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine/session"
	"muster/internal/accept"
	"muster/internal/notices"
	"muster/internal/web"
	"muster/protocol"
)

// HTTPConfig is what a front for HTTP is made of.
type HTTPConfig struct {
	Listen         string       // host:port
	TLS            *tls.Config  // nil: in clear, records are sealed anyway
	Guards         Guards       // RecordTime, IdleTime, UnreadMax and ProxiedFrom count here
	ConnectionsMax int          // open at once; required
	Log            *slog.Logger // required
}

// HTTP serves devices that can't open a socket, web pages above all: the records of the
// other fronts are the body of a POST, and those that answer them the body of the response
// [WEB-1]. Tickets are good on every front.
type HTTP struct {
	Stats HTTPStats

	config  HTTPConfig
	notices *notices.Log
	service *session.Service
	server  *http.Server
	addr    net.Addr
	ended   chan error
	unread  atomic.Int64 // bytes of answers that are being written
	idle    sync.Pool    // of *httpBatch
	bodies  sync.Pool    // of *bytes.Buffer
	paused  atomic.Int64 // nanoseconds that the latest connections waited to be accepted

	// Requests that have waited for the decider's beat with their connection, and those that have yet to.
	waited, waiting httpGroups

	mu       sync.Mutex // of sessions; no cipher runs under it
	sessions session.Cache
}

// HTTPStats are counters for metrics; any goroutine may read them.
type HTTPStats struct {
	Requests atomic.Uint64 // POST requests with records
	Refused  atomic.Uint64 // requests that got a status of 400 and above
	// AcceptErrors counts connections that the system could not open for the server.
	AcceptErrors atomic.Uint64
}

// Limits of a request.
const (
	httpBodyMax    = 2 * protocol.MaxRecord
	httpHeaderMax  = 8 << 10
	httpStreamsMax = 8 // that a connection of HTTP/2 has open at a time
)

// NewHTTP makes a front that serves by a service; Start listens.
func NewHTTP(service *session.Service, c HTTPConfig) *HTTP {
	c.Guards = c.Guards.withDefaults()
	h := &HTTP{config: c, notices: notices.New(c.Log), service: service, ended: make(chan error, 1)}
	h.bodies.New = func() any { return new(bytes.Buffer) }
	h.idle.New = func() any { return &httpBatch{Batch: session.NewBatch(new(session.Backoff), httpBatchRequests)} }
	h.server = &http.Server{
		Handler: h, ReadHeaderTimeout: c.Guards.RecordTime, ReadTimeout: c.Guards.RecordTime, WriteTimeout: 2 * c.Guards.RecordTime,
		TLSConfig: c.TLS, IdleTimeout: c.Guards.IdleTime, MaxHeaderBytes: httpHeaderMax, HTTP2: &http.HTTP2Config{MaxConcurrentStreams: httpStreamsMax},
		ErrorLog: slog.NewLogLogger(c.Log.Handler(), slog.LevelDebug), Protocols: new(http.Protocols),
	}
	h.server.Protocols.SetHTTP1(true)
	h.server.Protocols.SetHTTP2(c.TLS != nil)
	h.server.Protocols.SetUnencryptedHTTP2(c.TLS == nil)
	return h
}

// Start listens and serves; it returns once the port is open.
func (h *HTTP) Start() error {
	l, err := listenTCP(h.config.Listen, deferAccept)
	if err != nil {
		return accept.ListenError("--http", h.config.Listen, err)
	}
	h.addr = l.Addr()
	if h.pacesAccepts() {
		l = &paced{TCPListener: l.(*net.TCPListener), wait: h.pauseAccepts}
	}
	connections := &web.Connections{
		Max: h.config.ConnectionsMax, Known: h.config.Guards.ProxiedFrom, Brief: true, Grace: firstRecordSeconds * time.Second,
	}
	l = accept.Patiently(l, func(err error) {
		h.Stats.AcceptErrors.Add(1)
		h.service.Notices.Tell(slog.LevelError, "accept", 1, "a client could not connect to the --http address; it tries again, and so does the server", "error", err)
	})
	l = connections.Listen(h.server, &rated{l, h})
	serve := h.server.Serve
	if h.config.TLS != nil {
		serve = func(l net.Listener) error { return h.server.ServeTLS(l, "", "") }
	}
	go func() {
		if err := serve(l); !errors.Is(err, http.ErrServerClosed) {
			h.ended <- fmt.Errorf("HTTP for devices: %w", err)
		}
	}()
	return nil
}

// Addr is where the front listens.
func (h *HTTP) Addr() net.Addr { return h.addr }

// URL is where devices post, for callers on the same machine.
func (h *HTTP) URL() string {
	scheme := "http://"
	if h.config.TLS != nil {
		scheme = "https://"
	}
	return scheme + h.addr.String()
}

// Ended gets why the front stopped by itself.
func (h *HTTP) Ended() <-chan error { return h.ended }

// Stop answers what was taken and closes the port. When ctx ends, requests that take longer
// are cut off.
func (h *HTTP) Stop(ctx context.Context) error {
	err := h.server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return h.server.Close()
	}
	return err
}

// ServeHTTP implements [http.Handler].
func (h *HTTP) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header()["Access-Control-Allow-Origin"] = anyOrigin
	status, line := h.serve(w, r)
	if status == 0 {
		return
	}
	if status >= http.StatusBadRequest {
		h.Stats.Refused.Add(1)
		web.Fault(r.Context())
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, line+"\n")
}

// serve answers a request, or says with which status and line to refuse it.
func (h *HTTP) serve(w http.ResponseWriter, r *http.Request) (status int, line string) {
	switch {
	case r.URL.Path != "/":
		return http.StatusNotFound, "There is nothing at this path: devices post to /. A proxy that shows this server below a path has to take the path away."
	case r.Method == http.MethodOptions:
		preflight(w, r)
		return 0, ""
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		return http.StatusOK, "This is a muster license server. Applications post their records here; people find it at the address of its portal."
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", "GET, HEAD, OPTIONS, POST")
		return http.StatusMethodNotAllowed, "Devices send their records with POST."
	case r.Header.Get("Content-Encoding") != "":
		return http.StatusUnsupportedMediaType, "The body is compressed: send the records as they are."
	case !strings.HasPrefix(r.Header.Get("Content-Type"), recordsType):
		return http.StatusUnsupportedMediaType, "Expected records, as " + recordsType + "."
	}
	body := h.bodies.Get().(*bytes.Buffer)
	defer func() {
		body.Reset()
		h.bodies.Put(body)
	}()
	_, err := body.ReadFrom(http.MaxBytesReader(w, r.Body, httpBodyMax))
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return http.StatusRequestEntityTooLarge, fmt.Sprintf("The body is longer than %d bytes: send fewer records at once.", httpBodyMax)
	}
	if err != nil {
		return http.StatusBadRequest, "The body did not come as announced."
	}
	h.Stats.Requests.Add(1)
	return h.answer(w, r, body.Bytes())
}

const recordsType = "application/octet-stream"

// Headers of every answer, made once.
var (
	recordsHeader = []string{recordsType}
	anyOrigin     = []string{"*"} // without credentials: a page brings its license key
)

// preflight lets pages of any origin post [WEB-2], also from the internet into a private
// network, and lets the browser remember it for a day.
func preflight(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Access-Control-Allow-Methods", "POST")
	header.Set("Access-Control-Allow-Headers", "Content-Type")
	header.Set("Access-Control-Max-Age", "86400")
	if r.Header.Get("Access-Control-Request-Private-Network") == "true" {
		header.Set("Access-Control-Allow-Private-Network", "true")
	}
	w.WriteHeader(http.StatusNoContent)
}

// originOf is the host of the page that sends a request, for validation [WEB-2]: "" when no
// page does. A page without an origin of its own, such as a file, sends "null", which is no
// domain.
func originOf(r *http.Request) string {
	origin := r.Header.Get("Origin")
	if origin == "" {
		return ""
	}
	if u, err := url.Parse(origin); err == nil && u.Host != "" {
		return u.Hostname()
	}
	return origin
}

// sourceOf returns the address of a device. Behind trusted proxies it is the address that they forward.
func (h *HTTP) sourceOf(r *http.Request) netip.Addr {
	addr, _ := netip.ParseAddr(web.ClientOf(r, h.config.Guards.ProxiedFrom, h.notices))
	return addr.Unmap()
}
