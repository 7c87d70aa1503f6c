package admin

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"muster/admin/access"
	"muster/admin/audit"
	"muster/admin/metrics"
	"muster/admin/objects"
	"muster/internal/accounts"
	"muster/internal/notices"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/internal/web/rest"
	"muster/license"
)

// Limits of what a request may hold, in bytes.
const (
	textMax      = 64 << 10            // JSON bodies, vendor keys
	fileMax      = license.FileSizeMax // license files [FILE-1]
	multipartMax = 64 << 10            // what a form adds to the file in it
)

// ForgetObjects drops the cached accounts, tokens, settings and end of the audit: another node
// has changed some. It is for the decider.
func (a *Admin) ForgetObjects() {
	a.store.Forget()
	a.audit.Forget()
}

// Config is what the API is made of. Fields without a remark are required.
type Config struct {
	LicenseServer
	// Cluster is the way to the cluster's nodes. That of a single server returns [ErrNoCluster].
	Cluster Cluster
	// Clustered says that the server is a node of one, whose nodes share the logins of browsers.
	Clustered bool

	Version string
	Started time.Time

	HandshakeKey [32]byte
	ID           license.UUID // of the server
	Mode         license.Binding
	Moved        bool // the hardware changed since the last start [SRV-2]

	Hosts       []string       // names, beside loopback ones and IP addresses, under which the API is reached
	ProxiedFrom []netip.Prefix // of proxies whose X-Forwarded-For is believed
	LocalToken  string         // the machine's own token, of write scope; "" for none

	// URL is the address of the web portal, for links in alerts, until the operator
	// sets another.
	URL        string
	AlertReach outbound.Reach // where messages of alerts may go
	// AlertInterval is how often alerts are evaluated by RunAlerts.
	AlertInterval time.Duration

	// MetricsToken asks for a token for /metrics from loopback too.
	MetricsToken bool

	Metrics *metrics.Registry // where /metrics comes from; nil for one with the product's metrics alone
	Log     *slog.Logger
}

// Admin is the API over one server.
type Admin struct {
	*shared
	store     *objects.Store
	resources []resource
	alerting  *alerting
	keys      *shownKeys
	events    *listeners
	api       func() http.Handler // without the checks before it
}

// resource is a part of the API.
type resource interface{ routes() []route }

// New makes the API and registers its collector with c.Metrics.
func New(c Config) *Admin {
	if c.Metrics == nil {
		c.Metrics = metrics.Empty()
	}
	p := &shared{Config: c, notices: notices.New(c.Log)}
	store, secrets := objects.NewStore(p), newSecrets(p)
	p.audit = audit.New(p)
	p.access = access.New(access.Config{
		Store: store, Audit: p.audit, MetricsToken: c.MetricsToken, Leaderless: p.leaderless,
		Config: accounts.Config{
			Notices: p.notices, Now: c.Now, LocalToken: c.LocalToken, SetupCode: c.SetupCode, SetupDone: c.SetupDone,
		},
	})
	zones := &zoneAPI{p, objects.NewKind[Zone](store, objects.Display)}
	keys := &shownKeys{p, objects.NewKind[shownKey](store, objects.ShownKey)}
	a := &Admin{shared: p, store: store, keys: keys, alerting: newAlerting(p, store), events: newListeners()}
	a.api = sync.OnceValue(a.mux)
	signOn := newSignOn(a.alerting, store)
	a.alerting.first = signOn.warnOfMail
	a.resources = []resource{
		&healthAPI{p}, &accountAPI{p.access, zones}, &serverAPI{p, keys}, zones, &backupAPI{p},
		&vendorKeyAPI{p}, &licenseFileAPI{p}, &itemAPI{p}, &disputeAPI{p}, &statementAPI{p}, &projectAPI{p, secrets},
		&keyAPI{p, keys, secrets}, &deviceAPI{p}, &auditAPI{p.audit}, &undoAPI{p, a.api}, &statisticAPI{p},
		&reportAPI{p}, &eventAPI{p, a.events}, signOn, &clusterAPI{p, keys}, &alertAPI{a.alerting, secrets},
	}
	c.Metrics.MustRegister(metrics.NewLedgerCollector(metrics.Source{Catalog: c.Catalog, Tallies: c.Tallies, Alerts: a.alerting.alertMetrics}))
	return a
}

// route is one operation of the API.
type route = rest.Route[access.Scope]

func (a *Admin) routes() (list []route) {
	for _, r := range a.resources {
		list = append(list, r.routes()...)
	}
	return append(list, a.description())
}

// Handler serves the API, /healthz, /readyz and /metrics.
func (a *Admin) Handler() http.Handler { return a.Guarded(a.api()) }

func (a *Admin) mux() http.Handler { return rest.Mux(a.routes(), a.serve) }

// Guarded puts the checks that need no token before other pages of this origin, as
// they stand before the API.
func (a *Admin) Guarded(next http.Handler) http.Handler {
	guard := &web.Guard{
		Hosts: a.Hosts, AllowHost: "muster serve --admin-host", ProxiedFrom: a.ProxiedFrom, AllowProxy: "muster serve --admin-proxied-from",
		Port: "the admin port", Notices: a.notices, SharedCookies: a.Clustered,
	}
	return guard.Before(next)
}

// serve wraps a route: it checks the caller and the size of the request, and answers
// errors.
func (a *Admin) serve(rt *route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		who, err := a.enter(rt, w, r)
		if leader := a.leaderFor(rt); err == nil && leader != nil {
			a.forward(w, r, who, leader)
			return
		}
		if err == nil {
			a.tellAge(w, rt)
			r := r.WithContext(who.With(r.Context()))
			if rt.Method != http.MethodGet {
				w, r = withUndo(w, r)
			}
			err = rt.Serve(w, r)
		}
		if leader := a.leaderFor(rt); errors.Is(err, ErrHandedOver) && leader != nil {
			a.forward(w, r, who, leader)
			return
		}
		if err != nil {
			a.writeProblem(w, r, err)
		} else if rt.Method != http.MethodGet && !rt.ReadOnly {
			a.Log.Info("admin change", "method", rt.Method, "path", r.URL.Path, "by", who.Who())
		}
	}
}

// enter checks what all routes have in common.
func (a *Admin) enter(rt *route, w http.ResponseWriter, r *http.Request) (accounts.Caller, error) {
	r.Body = http.MaxBytesReader(w, r.Body, cmp.Or(rt.BodyMax, textMax))
	who, err := a.access.Authorize(rt.Needs, r)
	if err != nil {
		return who, err
	}
	return who, rt.Check(r)
}

// RunAlerts evaluates alerts every Config.AlertInterval and delivers what is due,
// until ctx ends.
func (a *Admin) RunAlerts(ctx context.Context) { a.alerting.run(ctx) }

// EndEvents ends the streams of events, for they don't end by themselves when an
// http.Server shuts down.
func (a *Admin) EndEvents() { a.events.end() }
