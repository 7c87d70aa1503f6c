package hosted

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"muster/activation/api"
	"muster/activation/hostedtest"
	"muster/activation/signer"
	"muster/client/spool"
	"muster/license/issue"
)

// printMemory shows the whole process: five servers, and the buyers with their devices.
func (r *Run) printMemory() {
	runtime.GC() // pools are emptied by the second collection
	debug.FreeOSMemory()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	var size, resident int
	statm, _ := os.ReadFile("/proc/self/statm") // other systems show 0
	_, _ = fmt.Sscan(string(statm), &size, &resident)
	fmt.Fprintf(r.Out, "%d sales, day %d: heap %.0f MB, resident %.0f MB\n",
		len(r.buyers), r.today, float64(stats.HeapAlloc)/1e6, float64(resident*os.Getpagesize())/1e6)
}

// timeHosts takes the time of a full comparison of each host, and then that of starts.
func (r *Run) timeHosts(ctx context.Context) error {
	for _, name := range []string{singleHost, clusterHost} {
		var host api.Host
		began := time.Now()
		if err := r.vendor.Call(http.MethodPost, "hosts/"+name+"/check", nil, &host); err != nil {
			return err
		}
		if !host.Up || host.Waiting > 0 {
			return fmt.Errorf("after its comparison, a host is %+v", host)
		}
		fmt.Fprintf(r.Out, "comparison of %s with its %d licenses: %.2f s\n", name, host.Licenses, time.Since(began).Seconds())
	}
	return r.timeStarts(ctx)
}

// timeStarts takes the time from the shop's request to a licensed program, for one sale after the other.
func (r *Run) timeStarts(ctx context.Context) error {
	if err := r.awaitHosts(ctx); err != nil {
		return err
	}
	times := make([]time.Duration, r.Starts)
	for i := range times {
		var err error
		if times[i], err = r.timeStart(ctx, fmt.Sprintf("start%d-%d@example.org", len(r.buyers), i)); err != nil {
			return err
		}
	}
	slices.Sort(times)
	fmt.Fprintf(r.Out, "%d sales, day %d: from the shop's request to a licensed program, median %.2f s, worst of %d %.2f s\n",
		len(r.buyers), r.today, times[len(times)/2].Seconds(), len(times), slices.Max(times).Seconds())
	return nil
}

func (r *Run) timeStart(ctx context.Context, mail string) (time.Duration, error) {
	dir, err := os.MkdirTemp(r.Dir, "program-")
	if err != nil {
		return 0, err
	}
	began := time.Now()
	sold, err := r.vendor.Sell(issue.Perpetual, mail, signer.Terms{"Quota": "1"})
	if err != nil {
		return 0, err
	}
	app, err := spool.Start(sold.Code, r.vendor.VendorKey, hostedtest.Product, spool.WithPortal(r.vendor.Portal),
		func(o *spool.StartOptions) { o.Dir, o.Context = dir, ctx })
	if err != nil {
		return 0, err
	}
	took := time.Since(began)
	return took, errors.Join(app.Reason(), app.Close())
}
