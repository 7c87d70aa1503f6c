// Package hosted measures a vendor who hosts many licenses [HOST-1]. His activation server, a single host and a cluster
// of three nodes run in this process, on a clock that jumps from day to day. [Run.Measure] takes these steps:
//
//  1. On each of the first four days, a quarter of the licenses is sold. This gives memory and time.
//  2. On each day, some buyers use their programs through the Go SDK, and the shop renews and refunds.
//  3. Halfway, the cluster's leader crashes during the day's work and further sales.
//
// Each buyer keeps his own counts, and predicts each answer from the manual's rules. On some days, all counts are
// compared with the buyers' pages. A difference ends the measurement with an error.
package hosted

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/activation/signer"
	"muster/client/spool"
	"muster/internal/machine"
	"muster/license"
	"muster/protocol"
	"muster/server"
)

// Run is one measurement.
type Run struct {
	Dir    string // empty
	Sales  int
	Days   int
	Pause  int // between two uses by a buyer, in days, on average
	Starts int // how often the time to a licensed program is taken
	Seed   uint64
	Out    io.Writer

	vendor  *hostedtest.Vendor
	cluster *hostedtest.Cluster
	ring    *license.KeyRing
	machine machine.Facts
	buyers  []*buyer

	first time.Time    // midnight of day 0
	today int          // days since then
	ahead atomic.Int64 // of the real clock, in nanoseconds

	mutex  sync.Mutex
	events map[string]int
}

const (
	singleHost  = "host1"
	clusterHost = "cluster"
	quarters    = 4
	comparisons = 8  // of all pages, after the one that follows the sales
	workers     = 16 // shops and buyers at the same time
	day         = 24 * time.Hour
)

// Measure measures and prints.
func (r *Run) Measure(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.open(); err != nil {
		return err
	}
	if err := r.timeStarts(ctx); err != nil {
		return err
	}
	r.printMemory()
	for day := range r.Days {
		r.beginDay(day)
		if err := r.liveDay(ctx); err != nil {
			return fmt.Errorf("day %d: %w", day, err)
		}
	}
	r.printMemory()
	if err := r.timeHosts(ctx); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "\nin %d days:\n", r.Days)
	for _, event := range slices.Sorted(maps.Keys(r.events)) {
		fmt.Fprintf(r.Out, "%9d %s\n", r.events[event], event)
	}
	return nil
}

func (r *Run) open() (err error) {
	began := time.Now()
	r.first, r.events, r.machine = began.UTC().Truncate(day).Add(day), map[string]int{}, machine.Read()
	r.vendor, err = hostedtest.Start(hostedtest.Config{
		Dir:  r.Dir,
		Now:  func() time.Time { return time.Now().Add(time.Duration(r.ahead.Load())) },
		Boot: func() time.Duration { return time.Since(began) + time.Duration(r.ahead.Load()) },
	})
	if err != nil {
		return err
	}
	if r.ring, err = spool.VendorKeys(r.vendor.VendorKey); err != nil {
		return err
	}
	single := r.vendor.Hosts[0]
	allowOneAddress(&single.Config)
	if err := errors.Join(single.Stop(), single.Start(), r.allowTrials()); err != nil {
		return err
	}
	if r.cluster, err = r.vendor.AddCluster(clusterHost, 3, allowOneAddress); err != nil {
		return err
	}
	return r.switchBackupsOff()
}

// switchBackupsOff keeps the servers from writing a backup for each simulated day.
func (r *Run) switchBackupsOff() (err error) {
	for _, call := range []func(string, string, any, any) error{r.vendor.Call, r.vendor.Hosts[0].Call, r.cluster.Call} {
		err = errors.Join(err, call(http.MethodPut, "backup-schedule", map[string]string{"every": "off"}, nil))
	}
	return err
}

// allowOneAddress lifts the limits of a source, since all devices have the same address here.
func allowOneAddress(c *server.Config) { c.Rates.ConnectionBurst, c.Rates.HandshakeBurst = 1e6, 1e6 }

// allowTrials raises the signer's limit if a day's trials need that. 10,000 sales fit into the default.
func (r *Run) allowTrials() error {
	hourly := r.Sales / 20
	if hourly <= signer.HourlyDefault {
		return nil
	}
	return r.vendor.Call(http.MethodPut, "signer/limit", map[string]int{"hourly": hourly}, nil)
}

func (r *Run) close() (err error) {
	if r.vendor != nil {
		err = r.vendor.Close()
	}
	if r.cluster != nil {
		err = errors.Join(err, r.cluster.Close())
	}
	return err
}

// beginDay moves the clock to the start of a slot. Each day begins a slot later than the one before, so that no seat
// ends just while the buyers work.
func (r *Run) beginDay(n int) {
	const slot = protocol.SlotSeconds * time.Second
	r.today = n
	r.ahead.Store(int64(time.Until(r.first.Add(time.Duration(n) * (day + slot)))))
}

// dateOf is the date of a day, without the slots that [Run.beginDay] adds.
func (r *Run) dateOf(n int) string { return r.first.AddDate(0, 0, n).Format(time.DateOnly) }

func (r *Run) liveDay(ctx context.Context) (err error) {
	if r.today < quarters {
		err = r.sellQuarter(ctx)
	} else if r.today == r.Days/2 {
		err = r.failOver(ctx)
	} else {
		err = r.work(ctx, r.buyers)
	}
	if r.today == quarters-1 && err == nil {
		return errors.Join(r.comparePages(ctx), r.timeHosts(ctx))
	}
	due := r.today == r.Days/2 || r.today*comparisons/r.Days < (r.today+1)*comparisons/r.Days
	if err != nil || !due {
		return err
	}
	return r.comparePages(ctx)
}

// work lets buyers do what they do today.
func (r *Run) work(ctx context.Context, buyers []*buyer) error {
	busy := slices.DeleteFunc(slices.Clone(buyers), func(b *buyer) bool { return !b.isBusy() })
	return forEach(ctx, busy, (*buyer).liveDay)
}

func forEach(ctx context.Context, buyers []*buyer, f func(*buyer, context.Context) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(workers)
	for i := 0; i < len(buyers) && running.Err() == nil; i++ {
		group.Go(func() error {
			b := buyers[i]
			if err := f(b, running); err != nil {
				return fmt.Errorf("%s license %s: %w", b.model.Name, b.license, err)
			}
			return nil
		})
	}
	return errors.Join(group.Wait(), ctx.Err())
}

func (r *Run) count(event string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.events[event]++
}

func (r *Run) newBuyers(n int) []*buyer {
	for range n {
		r.buyers = append(r.buyers, newBuyer(r, len(r.buyers)))
	}
	return r.buyers[len(r.buyers)-n:]
}

// sell sells to buyers, and waits until the hosts have all licenses.
func (r *Run) sell(ctx context.Context, buyers []*buyer) error {
	if err := forEach(ctx, buyers, (*buyer).buy); err != nil {
		return err
	}
	return r.awaitHosts(ctx)
}

// awaitHosts waits until all hosts serve and have all changes. It fails after a minute without progress.
func (r *Run) awaitHosts(ctx context.Context) error {
	for before, progress := -1, time.Now(); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		var list api.HostList
		if err := r.vendor.Call(http.MethodGet, "hosts", nil, &list); err != nil {
			return err
		}
		open := list.Unplaced
		for _, h := range list.Hosts {
			open += h.Waiting
			if !h.Up {
				open++
			}
		}
		switch {
		case open == 0:
			return nil
		case open != before:
			before, progress = open, time.Now()
		case time.Since(progress) > time.Minute:
			return fmt.Errorf("licenses do not arrive: %+v", list)
		}
	}
	return ctx.Err()
}

func (r *Run) sellQuarter(ctx context.Context) error {
	buyers, began := r.newBuyers(r.Sales*(r.today+1)/quarters-len(r.buyers)), time.Now()
	if err := r.sell(ctx, buyers); err != nil {
		return err
	}
	each := time.Since(began) / time.Duration(len(buyers))
	fmt.Fprintf(r.Out, "%d sales: %.2f ms for each of the last %d, until its host has it\n",
		len(r.buyers), each.Seconds()*1e3, len(buyers))
	if err := r.work(ctx, r.buyers); err != nil {
		return err
	}
	r.printMemory()
	return nil
}

// failOver crashes the leader when the shop has made half of some further sales. The buyers work all the time.
func (r *Run) failOver(ctx context.Context) error {
	old, began := r.buyers, time.Now()
	for _, b := range old[:len(old)/4] {
		b.nextUse = r.today
	}
	further := r.newBuyers(max(r.Sales/50, 6))
	var group errgroup.Group
	group.Go(func() error { return r.work(ctx, old) })
	group.Go(func() error {
		err := forEach(ctx, further[:len(further)/2], (*buyer).buy)
		group.Go(r.cluster.CrashLeader)
		return errors.Join(err, r.sell(ctx, further[len(further)/2:]))
	})
	if err := errors.Join(group.Wait(), r.work(ctx, further)); err != nil {
		return err
	}
	fmt.Fprintf(r.Out, "day %d: the leader crashed during %d further sales; the day took %.1f s\n",
		r.today, len(further), time.Since(began).Seconds())
	return errors.Join(r.cluster.Mend(), r.awaitHosts(ctx))
}
