// Package adminserver is the HTTP side of a license server for people and for what watches it: the API, the
// portal, health and metrics.
package adminserver

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/admin/metrics"
	"muster/admin/portal"
	"muster/internal/accept"
	"muster/internal/accounts"
	"muster/internal/backups"
	"muster/internal/build"
	"muster/internal/monitoring"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/server/parts"
	"muster/server/replica"
	"muster/storage"
)

// SetupFile holds the one-time code with which the first admin sets the server up, in
// the data directory, mode 0600.
const SetupFile = "setup-code"

// Config is what a [Server] is made of, beside the parts of its server.
type Config struct {
	Replica *replica.Replica // nil: a single server
	Cluster admin.Cluster    // as the API knows it

	Ports         Ports          // that are open already
	Listen        string         // host:port of the admin API, "": none
	TLS           *tls.Config    // nil: none
	Cert, Key     string         // files of the operator's certificate, "" for none
	PlainHTTP     bool           // without TLS, other machines are served too
	Hosts         []string       // names under which it is reached
	Proxies       []netip.Prefix // networks of proxies whose X-Forwarded-For is believed
	Metrics       string         // host:port for health and metrics alone, "": the admin API's
	MetricsOpen   bool           // serve the port Metrics without TLS and without a token
	MetricsItems  *int           // see [metrics.Selection]; nil: all
	AlertInterval time.Duration
	// AlertLinkLocal lets mails and webhooks go to link-local and metadata addresses.
	AlertLinkLocal bool
	Offline        bool // no vendor is contacted
	Backups        *backups.Folder
	Presets        admin.Presets
}

// Server is the admin plane of a license server: its API, portal and metrics.
type Server struct {
	API        *admin.Admin // nil without an admin port
	Address    string       // host:port where it listens, "" without one
	URL        string       // of the admin API, "" without one
	MetricsURL string       // of the port for health and metrics, "" without one
	Ports      Ports        // still open after Pause

	server     *parts.Parts
	config     Config
	served     []served
	handler    http.Handler // of the API and the portal
	remote     *remotePort
	serving    atomic.Bool        // the server's state is recovered
	runPresets func()             // until endLoops
	endLoops   context.CancelFunc // of what runs beside requests
}

// Open opens the admin port, and that of metrics if it has one of its own. The API answers 503
// until Recovered. A server without an admin port gets a [Server] without ports.
func Open(server *parts.Parts, config Config) (*Server, error) {
	a := &Server{Ports: config.Ports, server: server, config: config}
	if config.Listen == "" {
		return a, nil
	}
	if err := a.open(); err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), parts.CloseTimeout)
		defer cancel()
		return nil, errors.Join(err, a.Close(ctx))
	}
	return a, nil
}

// RemoteURL is where other computers reach the portal, or "".
func (a *Server) RemoteURL() string {
	if a.remote == nil {
		return ""
	}
	return a.remote.Access().URL
}

// Recovered says that the server's state is there.
func (a *Server) Recovered() { a.serving.Store(true) }

// Note writes into the audit and the ledger what the state does not know yet of this server's past,
// and makes a setup code where there is no way in.
func (a *Server) Note() error {
	if a.API == nil { // a server without an admin port has no audit of its own
		return nil
	}
	if a.config.Replica == nil {
		if err := errors.Join(a.API.RecordRestores(context.Background(), a.server.Restores()), a.offerSetup()); err != nil {
			return err
		}
		if err := a.API.StartBackups(context.Background(), a.server.Dir.Fresh); err != nil {
			return err
		}
		a.API.ApplyPresets(context.Background()) // so that they are in force when the server says that it is ready
	}
	go a.runPresets()
	if losses := a.server.Identity.Losses; a.server.Dir.Fresh && len(losses) > 0 {
		return a.API.RecordLoss(context.Background(), losses)
	}
	return nil
}

// offerSetup makes a setup code where there is no account and no code, as after a restore.
func (a *Server) offerSetup() error {
	needed, err := a.API.NeedsSetup(context.Background())
	if err == nil && needed {
		_, err = accounts.SecretFile(a.server.Path(SetupFile))
	}
	return err
}

func (a *Server) open() error {
	token, err := accounts.SecretFile(a.server.Path(admin.TokenFile))
	if err != nil {
		return err
	}
	if a.server.Dir.Fresh && !a.server.Dir.Replicated {
		if _, err := accounts.SecretFile(a.server.Path(SetupFile)); err != nil {
			return err
		}
	}
	l, err := listen(&a.Ports.admin, "--admin", a.config.Listen)
	if err != nil {
		return err
	}
	a.Address = l.Addr().String()
	scheme := "http://"
	if a.config.TLS != nil {
		scheme = "https://"
	}
	a.URL = scheme + web.Reachable(a.Address)
	a.remote = newRemotePort(a)
	a.server.Problems.Watch(a.remote.problems)
	config := a.apiConfig(token)
	if config.Restore, err = a.pendingRestore(); err != nil {
		return err
	}
	a.API = admin.New(config)
	a.API.Metrics.MustRegister(metrics.NewRuntimeCollector(a.runtimeSource()), metrics.LimitsCollector(a.limits))
	ctx, cancel := context.WithCancel(context.Background())
	a.endLoops = cancel
	a.handler = a.newHandler()
	a.serve(l, a.config.TLS, a.config.PlainHTTP, a.handler, parts.AdminConnectionsMax).RegisterOnShutdown(a.API.EndEvents)
	a.remote.reopen()
	if err := storage.WriteFile(a.server.Path(admin.URLFile), []byte(a.URL+"\n")); err != nil {
		return err
	}
	go a.API.RunAlerts(ctx)
	go a.API.RunUpdates(ctx)
	go a.API.RunBackups(ctx)
	go a.API.RunProblems(ctx)
	a.runPresets = func() { a.API.RunPresets(ctx) }
	if a.config.Metrics == "" {
		return nil
	}
	if l, err = listen(&a.Ports.metrics, "--metrics-listen", a.config.Metrics); err != nil {
		return err
	}
	secure, handler := a.config.TLS, a.API.Handler()
	if a.config.MetricsOpen {
		scheme, secure, handler = "http://", nil, a.API.OpenHandler()
	}
	a.MetricsURL = scheme + web.Reachable(l.Addr().String())
	a.serve(l, secure, a.config.PlainHTTP || a.config.MetricsOpen, healthHandler(handler), parts.MetricsConnectionsMax)
	return nil
}

// pendingRestore is nil unless a restore has left its mark in the data directory.
func (a *Server) pendingRestore() (*admin.PendingRestore, error) {
	mark, err := a.server.Dir.RestoreMark()
	if mark == storage.NotRestored {
		return nil, err
	}
	return &admin.PendingRestore{Copy: mark == storage.RestoredCopy, Stored: a.server.Dir.RemoveRestoreMark}, nil
}

func (a *Server) apiConfig(token string) admin.Config {
	public := a.server.Identity.Public
	return admin.Config{
		LicenseServer: licenseServer{a}, Cluster: a.config.Cluster, Remote: a.remote, Clustered: a.config.Replica != nil, Version: build.Version(), Started: a.server.Started,
		HandshakeKey: public.HandshakeKey, ID: public.UUID(), Mode: public.Mode, Problems: &a.server.Problems,
		Hosts: a.config.Hosts, ProxiedFrom: a.config.Proxies, LocalToken: token, URL: a.URL, Backups: a.config.Backups,
		AlertInterval: a.config.AlertInterval, AlertReach: outbound.Reach{LinkLocal: a.config.AlertLinkLocal, Flag: "--alert-link-local"},
		Offline: a.config.Offline, Metrics: a.newRegistry(), Log: a.server.Log,
		Presets: a.config.Presets, OldIdentity: a.server.Identity.Old,
	}
}

// Ports are the listeners of a [Server]. They can outlive it: a node that restarts hands them to its next
// one, and clients that connect meanwhile wait in the kernel's queue.
type Ports struct{ admin, metrics *net.TCPListener }

// Close gives the ports back.
func (p *Ports) Close() {
	for _, port := range []**net.TCPListener{&p.admin, &p.metrics} {
		if *port != nil {
			_ = (*port).Close()
			*port = nil
		}
	}
}

// listen opens a port at an address that a flag has set, unless it is open already.
func listen(port **net.TCPListener, flag, address string) (*lent, error) {
	if *port == nil {
		l, err := net.Listen("tcp", address)
		if err != nil {
			return nil, accept.ListenError(flag, address, err)
		}
		*port = l.(*net.TCPListener)
	}
	l := &lent{TCPListener: *port, parked: make(chan struct{}), closed: make(chan struct{})}
	return l, l.SetDeadline(time.Time{})
}

// lent is a port as an HTTP server has it, which leaves it open at its end.
type lent struct {
	*net.TCPListener
	accepting sync.Mutex
	rests     atomic.Bool
	parking   sync.Once
	parked    chan struct{} // the server has taken over its last connection, and waits in Accept
	closing   sync.Once
	closed    chan struct{}
}

// Accept implements [net.Listener].
func (l *lent) Accept() (net.Conn, error) {
	if c, err := l.accept(); c != nil || err != nil {
		return c, err
	}
	l.parking.Do(func() { close(l.parked) })
	<-l.closed
	return nil, net.ErrClosed
}

// accept returns neither a connection nor an error when the port rests.
func (l *lent) accept() (net.Conn, error) {
	l.accepting.Lock()
	defer l.accepting.Unlock()
	if l.rests.Load() {
		return nil, nil
	}
	c, err := l.TCPListener.Accept()
	if err != nil && l.rests.Load() {
		return nil, nil
	}
	return c, err
}

// stopAccepting makes new connections wait for the next server.
func (l *lent) stopAccepting() {
	if l.rests.Swap(true) {
		return
	}
	_ = l.SetDeadline(time.Unix(1, 0)) // wakes Accept
	l.accepting.Lock()                 // until it has ended
	defer l.accepting.Unlock()
}

// awaitParked follows stopAccepting. Until it returns, the server may not know of the last connection.
func (l *lent) awaitParked(ctx context.Context) {
	select {
	case <-l.parked:
	case <-l.closed:
	case <-ctx.Done():
	}
}

// Close implements [net.Listener].
func (l *lent) Close() error {
	l.closing.Do(func() {
		l.stopAccepting()
		close(l.closed)
	})
	return nil
}

// newHandler serves the API, and the portal where the API is not.
func (a *Server) newHandler() http.Handler {
	api := a.API.Handler()
	mux := http.NewServeMux()
	mux.Handle("/api/", api)
	for _, path := range monitoring.Paths {
		mux.Handle(path, api)
	}
	pages := portal.Config{API: api, OldKeys: a.API.OldKeys, Now: a.server.Now, Log: a.server.Log, Demo: web.IsDemo(a.server.Data)}
	mux.Handle("/", a.API.Guarded(portal.New(pages)))
	return mux
}

// healthHandler serves the routes that watch the process, and nothing else of the API.
func healthHandler(api http.Handler) http.Handler {
	mux := http.NewServeMux()
	for _, path := range monitoring.Paths {
		mux.Handle(path, api)
	}
	return mux
}

// served is a port with its server.
type served struct {
	port        *lent
	connections *web.Connections
	server      *http.Server
}

// serve serves a port until Close.
func (a *Server) serve(l *lent, secure *tls.Config, plainHTTP bool, handler http.Handler, connectionsMax int) *http.Server {
	connections := &web.Connections{Max: a.server.WithinFiles(connectionsMax), Known: a.config.Proxies}
	port := web.Port{
		Name: "the admin port", TLS: secure, Connections: connections, Trust: "muster --ca", Notices: a.server.Notices,
		PlainHTTP: web.PlainHTTP{
			Allowed: plainHTTP, Proxies: a.config.Proxies,
			TLSFlag: "--admin-tls", ProxyFlag: "--admin-proxied-from", AllowFlag: "--admin-plain-http",
		},
		Failed: func(err error) {
			a.server.Log.Error("an HTTP port ended; devices are served on", "address", l.Addr(), "error", err)
		},
	}
	server := port.Serve(l, handler)
	a.served = append(a.served, served{l, connections, server})
	return server
}

// Close closes the ports for good.
func (a *Server) Close(ctx context.Context) error {
	if a.endLoops != nil {
		_ = os.Remove(a.server.Path(admin.URLFile)) // no server to find there any more
	}
	err := a.Pause(ctx)
	a.Ports.Close()
	return err
}

// Pause ends the admin plane of a server that restarts in a moment, and leaves its ports open for the next one.
// It lets requests under way end, until ctx does.
func (a *Server) Pause(ctx context.Context) error {
	if a.endLoops == nil {
		return nil
	}
	a.endLoops()
	a.remote.pause()
	defer a.remote.ending.Wait()
	var errs []error
	for _, s := range a.served {
		s.port.stopAccepting()
	}
	for _, s := range a.served {
		s.port.awaitParked(ctx)
		s.connections.AwaitRequests()
		err := s.server.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) {
			a.server.Log.Warn("requests to the admin port that took too long were cut off: the server stops")
			err = s.server.Close()
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// condition says whether this node serves devices, and if not, why. /readyz, the API, the portal and the
// commands show these words. [HA-11]
func (a *Server) condition() admin.Condition {
	switch r := a.config.Replica; {
	case !a.serving.Load():
		return admin.Condition{State: admin.StateStarting, Text: "this server reads its state, and serves devices afterwards"}
	case a.server.Service.Ready():
		return admin.Condition{State: admin.StateServing, Text: "devices are served"}
	case r != nil:
		return r.Condition()
	case a.server.Disk.Low.Load():
		return admin.Condition{State: admin.StateNotServing, Text: "the disk is nearly full: devices are not served until there is room again"}
	}
	return admin.Condition{State: admin.StateNotServing, Text: "this server starts or stops"}
}
