package judge

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/client"
	"muster/client/spool"
	"muster/internal/testing/proof"
	"muster/protocol"
)

// A fleet that fills its quota starts in one second, counts in every slot, and loses its server for two minutes.
func TestFloatingFleetHasNoPeak(t *testing.T) { // [GRANT-1] [SEAT-4]
	proof.Long(t)
	const size, step, window = 1200, 10 * time.Second, 3
	playAndLook(t, []string{"item a ChargeWay=concurrent-device Quota=1200 OveruseBudget=0"}, func(w *world) {
		var f fleet
		defer f.start(w, size)()
		busiest := func(length time.Duration) float64 {
			sums := []int64{f.requests.Load()}
			for range length / step {
				w.letWaitersRun(step)
				f.work(t)
				sums = append(sums, f.requests.Load())
			}
			most, last := int64(0), len(sums)-1
			for i := window; i <= last; i++ {
				most = max(most, sums[i]-sums[i-window])
			}
			return float64(most) / window / (float64(sums[last]-sums[0]) / float64(last))
		}
		busiest(4 * time.Minute)
		before := busiest(3 * time.Minute)
		f.offline.Store(true)
		busiest(2 * time.Minute)
		f.offline.Store(false)
		busiest(6 * time.Minute)
		after := busiest(3 * time.Minute)
		t.Logf("the busiest 30 s have %.2f × the average, and %.2f × in the third slot after the outage", before, after)
		if u := w.usages()["a"]; max(before, after) > 1.3 || u.Held != size || u.Overuse != 0 {
			t.Errorf("want at most 1.3 ×, all seats held and no overuse; the usage is %+v", u)
		}
	})
}

// fleet is many applications with background work. The book does not know them.
type fleet struct {
	apps     []*spool.App
	offline  atomic.Bool
	requests atomic.Int64
}

func (f *fleet) start(w *world, size int) (stop func()) {
	exchange := func(_ context.Context, r *protocol.Request) (*protocol.Answer, error) {
		if f.offline.Load() {
			return nil, client.ErrNoAnswer
		}
		f.requests.Add(1)
		return w.exchange(projectID("P"), netip.Addr{}, r), nil
	}
	key, vendorKey := w.device("d1").licenseKey(), string(must(w.Vendor.Public().MarshalText()))
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for range size {
		app := must(spool.Start(key, vendorKey, "CAD", func(o *spool.StartOptions) {
			o.Dir, o.Disk, o.Exchange, o.Manual = "state", newDisk(), exchange, true
		}))
		f.apps = append(f.apps, app)
		running.Go(func() {
			app.Run(ctx, func(error) {})
			check(app.Close())
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

func (f *fleet) work(t *testing.T) {
	if i := slices.IndexFunc(f.apps, func(app *spool.App) bool { return !app.Valid() || app.Add("", 1) != nil }); i >= 0 {
		t.Errorf("application %d can't work at %v", i, time.Since(beginning))
	}
}
