package native

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/sdkspec/timing"
)

// StartOptions are those of [Start]. Directory and Label may be empty: see [spool.StartOptions].
type StartOptions struct {
	Options
	NoLabel  bool          // not even the host name
	Quiet    bool          // problems are not logged; [Client.Problem] has them in any case
	Wait     time.Duration // see [spool.StartOptions]
	Seat     time.Duration // how long it waits for a seat
	Portal   string        // see [spool.WithPortal]
	KeepSeat bool          // see [spool.WithKeepSeat]
}

// Start opens a client, checks in unless a stored grant is valid, and begins the background work
// [SDK-9]. It returns the client's number. Call [Finish] at the end of the program.
func Start(o StartOptions) (uint64, *Fault) { return start(context.Background(), o, nil) }

func start(ctx context.Context, o StartOptions, moved func(position int)) (uint64, *Fault) {
	o.takesCode = o.Portal != ""
	options, bad := o.spool()
	if bad != nil {
		return 0, bad
	}
	if bad := checkTimes(o.Wait, o.Seat); bad != nil {
		return 0, bad
	}
	var report func(error)
	app, err := spool.Start(o.LicenseKey, o.VendorKey, o.Product, func(so *spool.StartOptions) {
		if options.Label == "" && !o.NoLabel {
			options.Label = so.Label
		}
		if o.Quiet {
			so.Problem = func(error) {}
		}
		so.Portal, so.KeepSeat = o.Portal, o.KeepSeat
		so.Wait, so.Seat, so.Context = o.Wait, client.Wait{For: o.Seat, Position: moved}, ctx
		so.Options, so.Manual, report = options, true, so.Problem // a Client's background work survives a panic
	})
	if err != nil {
		return 0, startFault(err)
	}
	c := newClient(app.Spool)
	c.report = report
	c.Start()
	return register(c), nil
}

func startFault(err error) *Fault {
	if errors.Is(err, spool.ErrNoHome) {
		return splitRemedy(BadDirectory, err)
	}
	return directoryFault(Explain(err))
}

// Finish writes the sums of all adders, ends the background work of all clients of [Start], sends what
// waits, and gives seats back as [spool.App.Close] does. They stay open until the process ends: other threads and exit
// handlers may still count, and the next run sends that. A second call sends only for clients that have counted since.
func Finish() { finishAll(func(c *Client) { c.finish(c.spool.End) }) }

// SendAll is [Finish] for a program that may go on, because it may handle the signal that has come: the seats stay, and
// the background work begins again.
func SendAll() {
	finishAll(func(c *Client) {
		ran := c.background.runs()
		c.finish(c.spool.Finish)
		c.finished.Store(false)
		if ran {
			c.Start()
		}
	})
}

func finishAll(finish func(*Client)) {
	clients.RLock()
	all := slices.Collect(maps.Values(clients.byID))
	clients.RUnlock()
	var sending sync.WaitGroup
	for _, c := range all {
		if err := c.spool.FlushAdders(); err != nil && c.report != nil {
			c.report(err)
		}
		if c.report != nil && !c.finished.Swap(true) {
			sending.Go(func() { finish(c) })
		}
	}
	sending.Wait()
}

func (c *Client) finish(last func(context.Context) error) {
	switch bad := c.sendLast(timing.LastSend, last); {
	case bad == nil || bad.Code == Closed:
	case c.spool.Unsent() > 0:
		c.report(fmt.Errorf("%w: %s", spool.ErrUnsent, bad.What))
	default:
		c.report(bad)
	}
}
