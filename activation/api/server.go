package api

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"muster/activation/access"
	"muster/activation/hostsync"
	"muster/activation/outbox"
	"muster/activation/sale"
	"muster/activation/signer"
	"muster/activation/store"
	"muster/internal/accounts"
	"muster/internal/backups"
	"muster/internal/notices"
	"muster/internal/outbound"
	"muster/internal/problems"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// Config is what a server is made of.
type Config struct {
	Store  *store.Store
	Signer *signer.Signer
	// Token opens the signing key in its PKCS#11 token; nil for a key in the store.
	Token func(pin []byte, public license.PublicKey) (license.SigningKey, error)
	// CustomerURL is the address of the customers' portal, for links. It ends with a slash.
	CustomerURL func() string
	// Backup makes a backup in a file, which the caller removes.
	Backup func(ctx context.Context) (*os.File, error)
	// Backups is where the server keeps the backups that it writes itself. It is nil only in muster's own simulation.
	Backups *backups.Folder
	// HostTransport carries the requests to hosts. It is nil, except in muster's own simulation.
	HostTransport http.RoundTripper

	Version     string
	Hosts       []string       // names, beside loopback ones and IP addresses, by which the server is reached
	ProxiedFrom []netip.Prefix // of proxies whose X-Forwarded-For is believed
	LocalToken  string         // the machine's own
	SetupCode   func() string  // the one-time code, "" when it is used up
	SetupDone   func() error   // uses it up

	Now      func() int64 // unix nanoseconds
	Log      *slog.Logger
	Problems *problems.Board // of the server around the API, which adds its own. May be nil
}

// Server is the API over one store.
type Server struct {
	Config
	access  *accounts.Control
	outbox  *outbox.Outbox
	notices *notices.Log
	codes   web.Backoff // delays guesses at activation codes

	office   *sale.Office
	keeper   *hostsync.Keeper
	backups  *backups.Keeper
	metrics  http.Handler
	useTurns turns
	repeats  repeats
	budget   web.Budget

	trialSenders chan struct{} // a semaphore
	lastRetried  int64         // the id of an undelivered order, see followUpOrders

	outgrown atomic.Pointer[outgrownCount]
}

// New makes the API.
func New(c Config) *Server {
	if c.Problems == nil {
		c.Problems = &problems.Board{}
	}
	s := &Server{Config: c, outbox: outbox.New(c.Store, c.Now, c.Log), notices: notices.New(c.Log), codes: web.Backoff{Free: codesFree}}
	s.trialSenders = make(chan struct{}, trialSendersMax)
	s.outbox.Letter = s.letter
	s.office = &sale.Office{
		Store: c.Store, Signer: c.Signer, Outbox: s.outbox, Now: c.Now, CustomerURL: c.CustomerURL, IsMailed: isMailed,
		HostWork: make(chan struct{}, 1),
	}
	s.outbox.MailTried = s.office.MailTried
	s.keeper, s.useTurns = hostsync.New(s.office, c.Log, s.notices), newTurns()
	s.keeper.Links.Transport = c.HostTransport
	s.access = access.New(c.Store, accounts.Config{
		Notices: s.notices, Now: c.Now, LocalToken: c.LocalToken, SetupCode: c.SetupCode, SetupDone: c.SetupDone,
	})
	s.backups = &backups.Keeper{Config: backups.Config{
		Server: backedUp{s}, Folder: c.Backups, Log: c.Log, Problems: c.Problems,
	}}
	s.Problems.Watch(s.backups.Failures)
	reach := outbound.Reach{Hold: s.backups.Hold}
	s.keeper.Links.Reach = reach
	s.outbox.SetReach(reach)
	s.metrics = s.metricsHandler()
	return s
}

// StartBackups prepares the schedule. isNew says that this start has created the data directory.
func (s *Server) StartBackups(ctx context.Context, isNew bool) error {
	return s.backups.Start(ctx, isNew)
}

// Run delivers events and refused orders, keeps the hosts up to date, writes the scheduled backups and looks for licenses
// that expire, until ctx ends. When it returns, nothing uses the store any more.
func (s *Server) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { s.outbox.Run(ctx) })
	running.Go(func() { s.keeper.Run(ctx) })
	running.Go(func() { repeat(ctx, retryEvery, s.followUpOrders) })
	if s.Backups != nil {
		running.Go(func() { repeat(ctx, backups.Poll, s.backups.BackUpIfDue) })
		running.Go(func() { repeat(ctx, backups.Poll, s.backups.CheckOverdue) })
	}
	repeat(ctx, sweepEvery, s.tidy)
	running.Wait()
}

// repeat does some work now and after each interval, until ctx ends.
func repeat(ctx context.Context, interval time.Duration, work func(context.Context)) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		work(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (s *Server) tidy(ctx context.Context) {
	err := s.Sweep(ctx)
	s.Problems.Note(sweepFails, err)
	if err != nil && ctx.Err() == nil {
		s.Log.Error("licenses that expire could not be looked for; it is tried again", "error", err)
	}
	s.purge()
	s.tellProblems(ctx)
}

func (s *Server) unix() int64 { return s.Now() / 1e9 }

// Guarded puts the checks that need no login before pages and APIs.
func (s *Server) Guarded(next http.Handler) http.Handler { return s.guard().Before(next) }

func (s *Server) guard() *web.Guard {
	return &web.Guard{
		Hosts: s.Hosts, AllowHost: "muster-vendor serve --host", ProxiedFrom: s.ProxiedFrom, AllowProxy: "muster-vendor serve --proxied-from",
		Port: "the activation server", Notices: s.notices, Budget: &s.budget,
	}
}

// Staff is the API for the vendor's people and programs.
func (s *Server) Staff() http.Handler { return s.Guarded(rest.Mux(s.staffRoutes(), s.serve)) }

// UnattendedPaths begin the paths that applications and license servers call on their own, with an address that
// they have stored. They are served without TLS too: a refusal would stop applications, and the code is already sent.
var UnattendedPaths = []string{codeKeyPath, "/api/v1/licenses"}

// Customers is the API for customers.
func (s *Server) Customers() http.Handler {
	guard := s.guard()
	guard.AnyOrigin = "POST " + codeKeyPath
	return guard.Before(forEveryOrigin(rest.Mux(s.customerRoutes(), s.serve)))
}

// Limits of what a request may hold, in bytes.
const (
	bodyMax = 256 << 10
	// ImportMax is that of a table.
	ImportMax = 16 << 20
)

// serve wraps a route: it checks the caller and the size of the request, and answers errors.
func (s *Server) serve(rt *route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		x := &apiRequest{Server: s, w: w, route: rt}
		x.r = r.WithContext(context.WithValue(r.Context(), requestKey{}, x))
		err := x.enter()
		if err == nil {
			err = rt.Serve(w, x.r)
		}
		if err != nil {
			x.logged(err).Write(w)
		}
	}
}

// enter checks what all routes have in common.
func (x *apiRequest) enter() (err error) {
	x.r.Body = http.MaxBytesReader(x.w, x.r.Body, x.route.Limit(bodyMax))
	if x.route.Needs == codeHolder {
		err = x.enterCustomer()
		if err == nil {
			web.NameCaller(x.r.Context(), string(codeHolder), x.who.Who())
		}
	} else if x.who, err = x.access.Authorize(accounts.Scope(x.route.Needs), x.r); err == nil {
		x.r = x.r.WithContext(x.who.With(x.r.Context()))
	}
	if err != nil {
		return err
	}
	return x.route.Check(x.r)
}

// breakOff ends the connection when an answer fails of which a part is sent: without its end the
// caller can't take the part for all.
func (x *apiRequest) breakOff(err error) {
	x.logged(err)
	panic(http.ErrAbortHandler)
}

// logged is the problem that an error is for the caller; one of the server's own is logged.
func (x *apiRequest) logged(err error) *web.Problem {
	p := sale.ProblemOf(err)
	if p.Kind() == "internal" {
		x.notices.Tell(slog.LevelError, "request "+x.r.Pattern, 1,
			"a request failed; if it lasts, please report this line as a bug",
			"method", x.r.Method, "path", x.r.URL.Path, "error", err)
	}
	if x.route.Needs == codeHolder && (p.Kind() == signer.KindLocked || p.Kind() == signer.KindStopped) {
		return web.Refuse(p.Status, p.Kind(), "your vendor can't issue licenses at the moment; "+
			"your activation code stays valid, so try again later, or ask your vendor")
	}
	return p
}
