package admin

import (
	"context"
	"net/http"
	"sync"

	"muster/admin/access"
	"muster/admin/audit"
	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/accounts"
	"muster/internal/notices"
)

// shared is what all resources of the API use: the server, its audit
// and its access control.
type shared struct {
	Config
	notices *notices.Log
	audit   *audit.Log
	access  *access.Control

	outlooks sync.Map // by ordinal of the item: see lastForecast
}

// catalog is the published catalog, or the error while there is none.
func (a *shared) catalog() (*catalog.Catalog, error) {
	if c := a.Catalog(); c != nil {
		return c, nil
	}
	return nil, ErrUnavailable
}

// Do implements [objects.Decider]. It refuses a caller who has lost access since the request was let in.
func (a *shared) Do(ctx context.Context, f func(*engine.Core) error) error {
	who := accounts.CallerOf(ctx)
	return a.LicenseServer.Do(ctx, func(c *engine.Core) error {
		if err := access.CheckStill(c, who); err != nil {
			return err
		}
		return f(c)
	})
}

// callerName is who makes a request, for the audit.
func callerName(r *http.Request) string {
	who := accounts.CallerOf(r.Context())
	return who.Who()
}

// now is the time that everything is decided by, unix seconds.
func (a *shared) now() int64 { return a.Now() / 1e9 }

// read is what the audit has of a secret that somebody was shown.
type read struct {
	Read bool `json:"read"`
}

// isReady says whether devices are served.
func (a *shared) isReady() bool { return a.Condition().State == StateServing }
