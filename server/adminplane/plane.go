// Package adminplane is the HTTP side of a license server for people and for what watches it: the API, the
// portal, health and metrics.
package adminplane

import (
	"context"
	"crypto/tls"
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/admin/metrics"
	"muster/internal/accounts"
	"muster/internal/build"
	"muster/internal/outbound"
	"muster/internal/web"
	"muster/server/parts"
	"muster/server/replica"
	"muster/storage"
)

// SetupFile holds the one-time code with which the first admin sets the server up, in
// the data directory, mode 0600.
const SetupFile = "setup-code"

// Config is what a plane is made of, beside the parts of its server.
type Config struct {
	Replica *replica.Replica // nil: a single server
	Cluster admin.Cluster    // as the API knows it

	Ports         Ports          // that are open already
	Listen        string         // host:port of the admin API, "": none
	TLS           *tls.Config    // nil: none
	Hosts         []string       // names under which it is reached
	Proxies       []netip.Prefix // networks of proxies whose X-Forwarded-For is believed
	Metrics       string         // host:port for health and metrics alone, "": the admin API's
	MetricsToken  bool           // /metrics asks for a token from this machine too
	AlertInterval time.Duration
	// AlertLinkLocal lets mails and webhooks go to link-local and metadata addresses.
	AlertLinkLocal bool
}

// Plane is the admin plane of a license server.
type Plane struct {
	API        *admin.Admin // nil without an admin port
	Address    string       // host:port where it listens, "" without one
	URL        string       // of the admin API, "" without one
	MetricsURL string       // of the port for health and metrics, "" without one
	Ports      Ports        // still open after Pause

	server   *parts.Parts
	config   Config
	served   []served
	serving  atomic.Bool        // the server's state is recovered
	endLoops context.CancelFunc // of what runs beside requests
}

// Open opens the admin port, and that of metrics if it has one of its own. The API answers 503
// until Recovered. A server without an admin port has a plane without ports.
func Open(server *parts.Parts, config Config) (*Plane, error) {
	p := &Plane{Ports: config.Ports, server: server, config: config}
	if config.Listen == "" {
		return p, nil
	}
	if err := p.open(); err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), parts.CloseTimeout)
		defer cancel()
		return nil, errors.Join(err, p.Close(ctx))
	}
	return p, nil
}

// Recovered says that the server's state is there.
func (p *Plane) Recovered() { p.serving.Store(true) }

// Note writes into the audit and the ledger what the state does not know yet of this server's past,
// and makes a setup code where there is no way in.
func (p *Plane) Note() error {
	if p.API == nil { // a server without an admin port has no audit of its own
		return nil
	}
	if p.config.Replica == nil {
		if err := errors.Join(p.API.RecordRestores(context.Background(), p.server.Restores()), p.offerSetup()); err != nil {
			return err
		}
	}
	if losses := p.server.Identity.Losses; p.server.Dir.Fresh && len(losses) > 0 {
		return p.API.RecordLoss(context.Background(), losses)
	}
	return nil
}

// offerSetup makes a setup code where there is no account and no code, as after a restore.
func (p *Plane) offerSetup() error {
	needed, err := p.API.NeedsSetup(context.Background())
	if err == nil && needed {
		_, err = accounts.SecretFile(p.server.Path(SetupFile))
	}
	return err
}

func (p *Plane) open() error {
	token, err := accounts.SecretFile(p.server.Path(admin.TokenFile))
	if err != nil {
		return err
	}
	if p.server.Dir.Fresh && !p.server.Dir.Replicated {
		if _, err := accounts.SecretFile(p.server.Path(SetupFile)); err != nil {
			return err
		}
	}
	l, err := listen(&p.Ports.admin, "--admin", p.config.Listen)
	if err != nil {
		return err
	}
	p.Address = l.Addr().String()
	scheme := "http://"
	if p.config.TLS != nil {
		scheme = "https://"
	}
	p.URL = scheme + web.Reachable(p.Address)
	p.API = admin.New(p.apiConfig(token))
	p.API.Metrics.MustRegister(metrics.NewRuntimeCollector(p.runtimeSource()))
	ctx, cancel := context.WithCancel(context.Background())
	p.endLoops = cancel
	p.serve(l, p.handler(), connectionsMax).RegisterOnShutdown(p.API.EndEvents)
	if err := storage.WriteFile(p.server.Path(admin.URLFile), []byte(p.URL+"\n")); err != nil {
		return err
	}
	go p.API.RunAlerts(ctx)
	if p.config.Metrics == "" {
		return nil
	}
	if l, err = listen(&p.Ports.metrics, "--metrics-listen", p.config.Metrics); err != nil {
		return err
	}
	p.MetricsURL = scheme + web.Reachable(l.Addr().String())
	p.serve(l, healthHandler(p.API.Handler()), parts.MetricsConnectionsMax)
	return nil
}

func (p *Plane) apiConfig(token string) admin.Config {
	public := p.server.Identity.Public
	return admin.Config{
		LicenseServer: licenseServer{p}, Cluster: p.config.Cluster, Clustered: p.config.Replica != nil, Version: build.Version(), Started: p.server.Started,
		HandshakeKey: public.HandshakeKey, ID: public.UUID(), Mode: public.Mode, Moved: p.server.Identity.Moved,
		Hosts: p.config.Hosts, ProxiedFrom: p.config.Proxies, LocalToken: token, URL: p.URL,
		AlertInterval: p.config.AlertInterval, AlertReach: outbound.Reach{LinkLocal: p.config.AlertLinkLocal, Flag: "--alert-link-local"},
		MetricsToken: p.config.MetricsToken, Metrics: metrics.NewRegistry(build.Version()), Log: p.server.Log,
	}
}
