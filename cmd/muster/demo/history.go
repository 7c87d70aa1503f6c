package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/bench"
	"muster/client"
	"muster/engine"
	"muster/internal/remote"
	"muster/internal/web"
	"muster/license"
	"muster/protocol"
	"muster/server"
)

// seller gives the company's server its licenses.
type seller interface {
	publicKey() license.PublicKey
	// deliver imports the license of a purchase into its project, which it makes if need be, and returns the project's id.
	deliver(ctx context.Context, to *history, p *purchase) (project string, err error)
}

// fileSeller is a vendor without an activation server.
type fileSeller struct{ key license.PrivateKey }

func newFileSeller() (fileSeller, error) {
	key, err := license.GenerateKey(vendorName, rand.Reader)
	return fileSeller{key}, err
}

func (s fileSeller) publicKey() license.PublicKey { return s.key.Public() }

func (s fileSeller) deliver(ctx context.Context, to *history, p *purchase) (string, error) {
	text, err := p.sign(s.key, to.server.Identity.Public.UUID(), to.company.began)
	if err != nil {
		return "", err
	}
	query := url.Values{"project": {"new"}, "name": {p.project}}
	if id, exists := to.projects[p.project]; exists {
		query = url.Values{"project": {id}}
	}
	var imported admin.ImportResult
	err = to.api.Send(ctx, http.MethodPost, remote.Path("license-files")+"?"+query.Encode(), "text/plain", text, &imported)
	return imported.Project, err
}

// history is the company's server in the past. It is a whole server, but devices reach its decider without a socket.
type history struct {
	company  *company
	server   *server.Server
	api      *remote.Client
	now      atomic.Int64      // unix nanoseconds
	projects map[string]string // ids by name
}

// makeHistory fills a new data directory, and returns the ids of the projects by their names.
func makeHistory(ctx context.Context, data string, c *company, from seller) (projects map[string]string, err error) {
	h := &history{company: c, projects: map[string]string{}}
	h.now.Store(c.began.UnixNano())
	ring := &license.KeyRing{}
	if err := ring.Add(from.publicKey()); err != nil {
		return nil, err
	}
	if err := h.open(data, ring); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, h.server.Close()) }()
	if err := h.setUp(ctx, from); err != nil {
		return nil, err
	}
	if err := h.connect(ctx, ring); err != nil {
		return nil, err
	}
	return h.projects, h.pass(ctx)
}

func (h *history) open(data string, ring *license.KeyRing) (err error) {
	config := server.Default()
	config.Data, config.Trusted, config.Binding = data, ring, license.BindKey
	config.Listen, config.Admin = "127.0.0.1:0", "127.0.0.1:0"
	config.UDPLoops, config.DiskFloor, config.BulkLoad = 0, 0, true
	config.Now = h.now.Load
	config.Boot = func() time.Duration { return time.Duration(h.now.Load()) } // it leaps too, so the clock is believed
	h.server, err = server.Open(config)
	return err
}

// setUp does the operator's work of the first day: licenses, and their projects.
func (h *history) setUp(ctx context.Context, from seller) (err error) {
	if err := os.WriteFile(h.server.Path(web.DemoFile), nil, 0o600); err != nil {
		return err
	}
	if h.api, err = remote.Local("muster", h.server.Plane.URL, h.server.Path(admin.TokenFile)); err != nil {
		return err
	}
	if err := bench.SwitchBackupsOff(ctx, h.api); err != nil {
		return err
	}
	for _, p := range h.company.purchases {
		if h.projects[p.project], err = from.deliver(ctx, h, &p); err != nil {
			return fmt.Errorf("license %s: %w", p.license, err)
		}
	}
	for _, id := range h.projects {
		named := admin.ProjectChange{DeviceLabels: new(true)}
		if err := h.api.Call(ctx, http.MethodPatch, remote.Path("projects", id), named, nil); err != nil {
			return err
		}
	}
	return h.api.Call(ctx, http.MethodPut, remote.Path("server", "company"), admin.Company{Name: companyName}, nil)
}

// connect gives each device its client.
func (h *history) connect(ctx context.Context, ring *license.KeyRing) error {
	options := map[string]client.Options{}
	for name, id := range h.projects {
		key, err := bench.LicenseKey(ctx, h.api, id)
		if err != nil {
			return err
		}
		options[name] = client.Options{LicenseKey: key, Vendor: ring, Exchange: h.exchange(id)}
	}
	for _, d := range h.company.devices() {
		if err := d.connect(options[d.project]); err != nil {
			return err
		}
	}
	return nil
}

// exchange carries the requests of a project's devices to the decider.
func (h *history) exchange(id string) func(context.Context, *protocol.Request) (*protocol.Answer, error) {
	project, _ := h.server.Store.Core.Catalog().Project(id) // setUp has made it
	return func(ctx context.Context, r *protocol.Request) (*protocol.Answer, error) {
		batch := []engine.Decision{{Request: *r, Project: project.Ordinal, Generation: project.Generation, Greeted: true}}
		err := h.server.Decider.Do(ctx, func(c *engine.Core) error {
			c.Decide(batch)
			return nil
		})
		if err != nil {
			return nil, err
		}
		return new(batch[0].Answer()), nil
	}
}

// pass lets the hours pass until now.
func (h *history) pass(ctx context.Context) error {
	devices := h.company.devices()
	var due []*device
	for hour := h.company.began; hour.Before(h.company.now); hour = hour.Add(time.Hour) {
		due = due[:0]
		for _, d := range devices {
			if d.habit.due(hour) {
				due = append(due, d)
			}
		}
		if err := h.step(ctx, hour, due, false); err != nil {
			return err
		}
	}
	return h.step(ctx, h.company.now, devices, true)
}

// step sets the clock, and lets devices act. They act together, so that they share journal entries.
func (h *history) step(ctx context.Context, now time.Time, devices []*device, last bool) error {
	h.now.Store(now.UnixNano())
	if len(devices) == 0 { // the server notes the seats of each hour
		return h.server.Decider.Do(ctx, func(*engine.Core) error { return nil })
	}
	return together(devices, func(d *device) error { return d.habit.act(ctx, d, now, last) })
}

// together calls f for all devices at once, and returns the first error.
func together(devices []*device, f func(*device) error) error {
	var running sync.WaitGroup
	faults := make([]error, len(devices))
	for i, d := range devices {
		running.Go(func() { faults[i] = f(d) })
	}
	running.Wait()
	if i := slices.IndexFunc(faults, func(err error) bool { return err != nil }); i >= 0 {
		return fmt.Errorf("device %s: %w", devices[i].label, faults[i])
	}
	return nil
}
