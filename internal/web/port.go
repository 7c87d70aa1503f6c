package web

import (
	"crypto/tls"
	"errors"
	"log"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"muster/internal/accept"
	"muster/internal/certificate"
	"muster/internal/notices"
)

// Port is how each of our HTTP ports is served: slow and silent clients are cut off.
type Port struct {
	Name        string      // in the log, such as "the admin port"
	TLS         *tls.Config // nil for none
	Connections *Connections
	// Trust is how a client is brought to trust the certificate, for the log.
	Trust   string
	Notices *notices.Log
	Failed  func(error) // the port ended without a shutdown
	// PlainHTTP says whom the port serves if it has no TLS.
	PlainHTTP PlainHTTP
}

// Serve serves a port until it is shut down.
func (p Port) Serve(l net.Listener, handler http.Handler) *http.Server {
	if p.TLS == nil && !p.PlainHTTP.Allowed {
		handler = p.refusePlainHTTP(handler)
	}
	server := &http.Server{
		Handler: p.Connections.weighing(handler), ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute,
		WriteTimeout: time.Minute, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 32 << 10, ErrorLog: log.New(portLog(p), "", 0),
		TLSConfig: p.TLS,
		// By default, each connection may fill two buffers of 1 MiB.
		HTTP2: &http.HTTP2Config{MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 128 << 10},
	}
	l = p.Connections.Listen(server, accept.Patiently(l, func(err error) {
		p.Notices.Tell(slog.LevelError, "accept", 1, "a client could not connect to "+p.Name+"; it tries again, and so does the server", "error", err)
	}))
	serve := server.Serve
	if p.TLS != nil {
		serve = func(l net.Listener) error { return server.ServeTLS(l, "", "") }
	}
	go func() {
		if err := serve(l); !errors.Is(err, http.ErrServerClosed) {
			p.Failed(err)
		}
	}()
	return server
}

// portLog tells what net/http has to say: of handshakes that failed, for the most
// part, because a client does not trust the certificate.
type portLog Port

func (l portLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	cause, message := "http", l.Name+"'s HTTP server complains"
	if strings.Contains(text, "TLS handshake error") {
		cause, message = "tls", "a client of "+l.Name+" could not agree on TLS; let it trust the certificate ("+l.Trust+"), or use http:// when there is no TLS"
		if flaw := certificate.Flaw(l.TLS, time.Now()); flaw != "" {
			message = "a client of " + l.Name + " could not agree on TLS, probably because of the certificate: " + flaw + "; or let the client trust it (" + l.Trust + ")"
		}
	}
	l.Notices.Tell(slog.LevelWarn, cause, 1, message, "error", text)
	return len(line), nil
}

// Reachable turns an address that listens everywhere into one to connect to.
func Reachable(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return addr
}

// AnswerWithin gives a slow handler more time for its answer than the port's limit.
func AnswerWithin(w http.ResponseWriter, limit time.Duration) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(limit)) // not every writer has a deadline
}

// Patient writes with as much time for every part as others have for a whole answer: for
// downloads.
func Patient(w http.ResponseWriter) http.ResponseWriter {
	return &patient{w, http.NewResponseController(w)}
}

type patient struct {
	http.ResponseWriter
	control *http.ResponseController
}

// Unwrap is for [http.ResponseController].
func (p *patient) Unwrap() http.ResponseWriter { return p.ResponseWriter }

func (p *patient) Write(b []byte) (int, error) {
	_ = p.control.SetWriteDeadline(time.Now().Add(time.Minute))
	return p.ResponseWriter.Write(b)
}
