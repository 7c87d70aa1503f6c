package native

import (
	"context"
	"unicode/utf8"

	"muster/client/spool"
)

// Feature is a module that a client holds, see [spool.Spool.Feature].
type Feature struct {
	client  *Client
	module  string
	feature *spool.Feature
}

// OpenFeature takes the seat of a module, and returns the feature's number.
func (c *Client) OpenFeature(module string) (uint64, *Fault) {
	return c.openFeature(c.ctx, module, nil)
}

// WaitForFeature begins [Client.OpenFeature], and returns the wait's number.
func (c *Client) WaitForFeature(module string) uint64 {
	return begin(c.ctx, func(ctx context.Context, w *Wait) (bad *Fault) {
		w.started, bad = c.openFeature(ctx, module, w.moved)
		w.discard = CloseFeature
		return bad
	})
}

func (c *Client) openFeature(ctx context.Context, module string, moved func(position int)) (uint64, *Fault) {
	if !utf8.ValidString(module) {
		return 0, fault(NotUTF8, "the module is not UTF-8")
	}
	held, err := c.spool.Feature(ctx, module, func(o *spool.StartOptions) {
		o.Seat.Position, o.Problem = moved, c.noteProblem
	})
	if err != nil {
		return 0, startFault(err)
	}
	clients.Lock()
	defer clients.Unlock()
	clients.last++
	clients.features[clients.last] = &Feature{c, module, held}
	return clients.last, nil
}

// FindFeature is the feature of a number.
func FindFeature(id uint64) (*Feature, *Fault) {
	clients.RLock()
	defer clients.RUnlock()
	if f, ok := clients.features[id]; ok {
		return f, nil
	}
	return nil, &Fault{Code: Closed, What: "this feature was closed", Remedy: "open it again"}
}

// Valid returns nil if the application may use the module now, else the reason. It does not contact the server.
func (f *Feature) Valid() *Fault { return faultOf(f.feature.Reason(), Internal) }

// Add counts usage of the module, as [Client.Add] does.
func (f *Feature) Add(count int64) *Fault {
	return f.client.add(f.module, count, func(_ string, count uint32) error { return f.feature.Add(count) })
}

// CloseFeature ends a feature and frees its number. Usage that stays on disk is a problem of the feature's client.
func CloseFeature(id uint64) *Fault {
	f, bad := FindFeature(id)
	if bad != nil {
		return bad
	}
	clients.Lock()
	delete(clients.features, id)
	clients.Unlock()
	_ = f.feature.Close() // it reports what fails
	return nil
}
