package program

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/admin/access"
	"muster/bench"
	"muster/client"
	"muster/internal/accounts"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/license"
)

func demoCommand() *cobra.Command {
	d := demo{}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a server with simulated devices, and compare the counts of both sides",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := context.WithCancel(cmd.Context())
			defer stop()
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // else the first write after that ends only this process
			d.out, d.err = demoOutput{cmd.OutOrStdout(), stop}, cmd.ErrOrStderr()
			if d.terminal = input.IsTerminal(cmd.OutOrStdout()); !cmd.Flags().Changed("rate") {
				d.rate = min(d.rate, demoRateOfDevice*float64(d.devices))
			}
			if err := d.run(ctx); !d.stoppedEarly(ctx) {
				return err
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.IntVar(&d.devices, "devices", 2000, "simulated devices")
	f.Float64Var(&d.rate, "rate", 20_000, "check-ins and reports a second, in total; by default at most 10 a device")
	f.DurationVar(&d.duration, "duration", 0, "how long to run; 0 means until Ctrl-C")
	f.BoolVar(&d.http, "http", false, "simulate web pages: each posts by HTTP again as soon as it has an answer (ignores --rate)")
	f.IntVar(&d.nodes, "nodes", 1, "number of servers; several form a cluster, whose leader is killed every few seconds")
	f.BoolVar(&d.vendor, "vendor", false, "start the vendor's activation server too: the license comes from there, as a customer gets it")
	f.StringVar(&d.dir, "dir", "", "directory for the server's data (default: a temporary directory, removed at the end)")
	return cmd
}

// demoOutput ends the demo, with its servers, when its reader has stopped, as in "muster demo | head".
// The signal SIGPIPE can't tell: it also comes from the connection to a node that was killed.
type demoOutput struct {
	io.Writer
	end func()
}

// Write implements [io.Writer].
func (o demoOutput) Write(p []byte) (int, error) {
	n, err := o.Writer.Write(p)
	if err != nil {
		o.end()
	}
	return n, err
}

// demo is one run of the demo.
type demo struct {
	devices  int
	rate     float64
	duration time.Duration
	http     bool
	nodes    int
	vendor   bool
	began    time.Time
	killed   atomic.Pointer[time.Time] // when the last leader was
	dir      string
	out, err io.Writer
	terminal bool        // out is one, so a line can be written over
	running  atomic.Bool // all devices have checked in
}

// stoppedEarly says that the demo was ended while it started. What failed then is no fault.
func (d *demo) stoppedEarly(ctx context.Context) bool { return ctx.Err() != nil && !d.running.Load() }

const (
	demoProduct = "DemoReader"
	demoConns   = 20
	// demoRateOfDevice is in requests a second. A device waits for each answer, so more would queue up as latency.
	demoRateOfDevice = 10
)

// DemoItems is the demo's license: seats for half of the devices, scans for the others.
// Tests put servers under load with it too.
func DemoItems(devices int) [][]license.Field {
	item := func(id, way, quota string) []license.Field {
		return []license.Field{
			{Name: "ItemId", Value: id}, {Name: "Product", Value: demoProduct}, {Name: "Modules", Value: "1D, QR"},
			{Name: "ChargeWay", Value: way}, {Name: "Quota", Value: quota},
			{Name: "Start", Value: time.Now().AddDate(0, 0, -1).Format(time.DateOnly)},
			{Name: "Expiry", Value: time.Now().AddDate(1, 0, 0).Format(time.DateOnly)},
		}
	}
	return [][]license.Field{
		item("seats", "device-monthly", strconv.Itoa(devices)),
		item("scans", "scan", "1000000000"),
	}
}

// DemoUses are what devices check in for under that license: a seat, or scans.
func DemoUses(deployment string) []client.Use {
	use := client.Use{Product: demoProduct, Version: 1, Deployment: deployment}
	seats, scans := use, use
	seats.ChargeWay, scans.ChargeWay = license.DeviceMonthly, license.Scan
	return []client.Use{seats, scans}
}

func (d *demo) load() bench.Load {
	deployment := "desktop"
	if d.http {
		deployment = "browser"
	}
	load := bench.Load{
		Devices: d.devices, Conns: min(demoConns, d.devices), PerRecord: 1, Mix: bench.Renewing(8),
		Uses: DemoUses(deployment), Module: "QR",
	}
	if d.http {
		load.HTTP, load.Depth = true, 1 // a request has its answer before the next one
	}
	return load
}

func (d *demo) run(ctx context.Context) error {
	if d.devices < 1 || d.rate <= 0 {
		return remote.Usage("--devices and --rate must be above 0")
	}
	if d.nodes < 1 || d.nodes > 1 && d.http {
		return remote.Usage("--nodes must be above 0, and does not go with --http")
	}
	d.began = time.Now()
	if d.dir == "" {
		dir, err := os.MkdirTemp("", "muster-demo-")
		if err != nil {
			return err
		}
		d.dir = dir
		defer func() {
			if dir != "" && d.dir != "" {
				os.RemoveAll(dir)
			}
		}()
	} else if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return err
	}
	if d.nodes > 1 && d.vendor {
		return remote.Usage("--vendor shows one server; leave --nodes out")
	}
	if d.nodes > 1 {
		return d.runNodes(ctx)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var args []string
	if d.http {
		args = []string{"--http", "127.0.0.1:0"}
	}
	options := bench.ServerOptions{Binary: self, Dir: d.dir, CPU: -1, Args: args, Stderr: d.err, Items: DemoItems(d.devices)}
	var shop *demoVendor
	if d.vendor {
		if shop, err = d.startVendor(ctx, filepath.Join(filepath.Dir(self), "muster-vendor")); err != nil {
			return err
		}
		defer shop.stop()
		options.Vendor = &shop.Vendor
	}
	server, err := bench.StartServer(ctx, options)
	if err != nil {
		return err
	}
	fmt.Fprintf(d.out, "server UUID   %s\nadmin API     %s\nlicense key   %s\ndata          %s\nprocess       %d\n", server.UUID, server.URL, server.Key, server.DataDir(), server.PID())
	d.offerLogin(ctx, server)
	fleet, err := d.drive(ctx, server)
	if d.stoppedEarly(ctx) {
		server.Kill()
		return nil
	}
	if err != nil {
		d.broken(server, fleet, err)
		return fmt.Errorf("the devices lost the server: %w", err)
	}
	equal, err := d.compare(fleet, server)
	if err == nil && shop != nil {
		err = shop.report(context.Background(), server) // ctx may have ended
	}
	if err = errors.Join(err, server.Stop(10*time.Second)); err == nil && !equal {
		err = errors.New("the server's counts differ from those of the devices")
	}
	return err
}

// offerLogin prints a link into the portal. The demo works without one, so a failure is only reported.
func (d *demo) offerLogin(ctx context.Context, server *bench.Server) {
	link, err := loginLink(ctx, server)
	if err == nil {
		fmt.Fprintf(d.out, "portal        %s\n", link)
	} else if ctx.Err() == nil {
		fmt.Fprintln(d.err, "muster: no link to the portal:", err)
	}
	fmt.Fprintln(d.out)
}

// loginLink creates an account with a random password, and returns a link that logs it in once.
func loginLink(ctx context.Context, server *bench.Server) (string, error) {
	const path = "/api/v1/accounts/demo"
	account := fmt.Appendf(nil, `{"role": %q, "password": %q}`, access.RoleAdmin, rand.Text())
	if _, err := server.Send(ctx, http.MethodPut, path, "application/json", account); err != nil {
		return "", err
	}
	var link accounts.LoginLink
	err := server.Admin().Send(ctx, http.MethodPost, path+"/login-link", "", nil, &link)
	return server.URL + "/" + link.Path, err
}

// drive runs the fleet with a live line of progress.
func (d *demo) drive(ctx context.Context, server *bench.Server) (*bench.Fleet, error) {
	load := d.load()
	key, err := server.KeyFor(load)
	if err != nil {
		return nil, err
	}
	fleet, err := bench.NewFleet(ctx, key, load)
	if err != nil {
		return nil, err
	}
	if d.duration > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.duration)
		defer cancel()
	}
	ended := make(chan error, 1)
	go func() {
		err := fleet.CheckIn(ctx)
		d.running.Store(err == nil)
		switch {
		case err != nil:
		case d.http:
			err = fleet.Run(ctx)
		default:
			err = fleet.RunAt(ctx, d.rate)
		}
		ended <- err
	}()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	began, last, before := time.Now(), time.Now(), uint64(0)
	for {
		select {
		case err := <-ended:
			if d.terminal {
				fmt.Fprintln(d.out)
			}
			return fleet, err
		case now := <-tick.C:
			if ctx.Err() != nil {
				continue // the last answers are on their way
			}
			total := fleet.Told.Granted.Load() + fleet.Told.Reports.Load() + fleet.Told.Refused.Load()
			d.line(ctx, server, fleet, now.Sub(began), float64(total-before)/now.Sub(last).Seconds())
			last, before = now, total
		}
	}
}

// line prints one line of progress, at a terminal over the one before.
func (d *demo) line(ctx context.Context, server *bench.Server, fleet *bench.Fleet, elapsed time.Duration, rate float64) {
	_, q := fleet.Latency().Quantiles(50, 99)
	var seats, scans uint64
	items, err := server.Counts(ctx)
	if err != nil {
		return // stopping; the fleet notices by itself if the server is gone
	}
	for _, i := range items {
		seats, scans = seats+i.Usage.Held, scans+i.Usage.Uses
	}
	line := fmt.Sprintf("%4.0fs  %7.0f requests/s   p50 %-8v p99 %-8v   %d seats held, %d scans counted",
		elapsed.Seconds(), rate, q[0].Round(10*time.Microsecond), q[1].Round(10*time.Microsecond), seats, scans)
	if d.terminal {
		fmt.Fprint(d.out, "\r", line, "   ")
	} else {
		fmt.Fprintln(d.out, line)
	}
}

// compare sets what the devices were told beside what the server counts.
func (d *demo) compare(fleet *bench.Fleet, server interface {
	Counts(context.Context) ([]bench.Counted, error)
}) (equal bool, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), nodesTime)
	defer cancel()
	counted, err := server.Counts(ctx)
	if err != nil {
		return false, err
	}
	told := fleet.Told.Items()
	fmt.Fprintf(d.out, "\n%-16s %-15s %15s %15s\n", "item", "", "devices told", "server counts")
	equal = true
	row := func(item, what string, told, counted uint64) {
		mark := ""
		if told != counted {
			mark, equal = "   differs", false
		}
		fmt.Fprintf(d.out, "%-16s %-15s %15d %15d%s\n", item, what, told, counted, mark)
	}
	for _, c := range counted {
		t := told[c.Name]
		row(c.Name, "check-ins", t.Granted, c.Usage.Authorizations)
		row("", "seats", t.Seats, c.Usage.Held)
		row("", "scans", t.Uses, c.Usage.Uses)
	}
	if n := fleet.Told.Other.Load(); n > 0 {
		fmt.Fprintf(d.out, "%d answers were out of order\n", n)
		equal = false
	}
	if equal {
		fmt.Fprintln(d.out, "\nboth sides agree to the last scan")
	}
	return equal, nil
}

// broken says what is known when the server went away, and keeps its data.
func (d *demo) broken(server *bench.Server, fleet *bench.Fleet, cause error) {
	if fleet != nil {
		for name, t := range fleet.Told.Items() {
			fmt.Fprintf(d.out, "acknowledged before: %-16s %d check-ins, %d scans\n", name, t.Granted, t.Uses)
		}
	}
	muster := os.Args[0]
	fmt.Fprintf(d.out, "start the server again on the same data, and in a second shell see that all of it is there:\n"+
		"  %s serve --data %s --vendor-key %s --binding key --listen 127.0.0.1:0 --admin 127.0.0.1:0\n  %s item list --data %s\n",
		muster, server.DataDir(), server.VendorKey(), muster, server.DataDir())
	d.dir = "" // keeps the directory
	select {
	case <-server.Ended():
	default:
		server.Kill()
	}
}

const (
	// killEvery is how often the demo kills the node that leads.
	killEvery = 4 * time.Second
	// nodesTime is how long a cluster may take to come up.
	nodesTime = time.Minute
)

// runNodes shows a cluster: devices go on while the node that leads is killed every few
// seconds, and at the end both sides have counted the same.
func (d *demo) runNodes(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, nodesTime)
	defer cancel()
	fmt.Fprintf(d.out, "starting %d nodes …\n", d.nodes)
	c, err := bench.StartCluster(starting, bench.ServerOptions{Binary: self, Dir: d.dir, CPU: -1, Stderr: d.err, Items: DemoItems(d.devices)}, d.nodes)
	if err != nil {
		return err
	}
	defer c.Kill()
	for i, s := range c.Servers {
		fmt.Fprintf(d.out, "node %s   admin API %s   process %d\n", bench.NodeName(i), s.URL, s.PID())
	}
	fleet, err := bench.NewFleet(ctx, c.Servers[0].Key, d.load())
	if err != nil {
		return err
	}
	defer fleet.Close()
	if err := fleet.CheckIn(ctx); err != nil {
		return err
	}
	d.running.Store(true)
	fmt.Fprintf(d.out, "%d devices have checked in; from now on the node that leads is killed every %v\n\n", d.devices, killEvery)
	if err := d.survive(ctx, c, fleet); err != nil {
		return err
	}
	equal, err := d.compare(fleet, c)
	if err == nil && !equal {
		err = errors.New("the cluster's counts differ from those of the devices")
	}
	return err
}

// survive runs the devices while leaders are killed, until ctx or the demo's time ends.
func (d *demo) survive(ctx context.Context, c *bench.Cluster, fleet *bench.Fleet) error {
	load, cancel := context.WithCancel(ctx)
	if d.duration > 0 {
		load, cancel = context.WithTimeout(ctx, d.duration)
	}
	defer cancel()
	killed := make(chan error, 1)
	go func() { killed <- d.killLeaders(load, c) }()
	var fault error
	for {
		err := fleet.RunAt(load, d.rate)
		if err == nil {
			break
		}
		waiting, stop := context.WithTimeout(context.WithoutCancel(ctx), nodesTime)
		fault = fleet.Failover(waiting)
		stop()
		if fault != nil {
			break
		}
		fmt.Fprintf(d.out, "%8.1fs   another node serves them, %v later   %d reports acknowledged\n",
			time.Since(d.began).Seconds(), time.Since(*d.killed.Load()).Round(time.Millisecond), fleet.Told.Reports.Load())
		if load.Err() != nil { // open requests get their answers
			waiting, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			fault = fleet.RunAt(waiting, 1)
			stop()
			break
		}
	}
	return errors.Join(fault, <-killed)
}

// killLeaders ends the node that leads as a power cut would, again and again, and starts
// it again a moment later.
func (d *demo) killLeaders(ctx context.Context, c *bench.Cluster) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(killEvery):
		}
		i := c.Leader(ctx)
		if i < 0 {
			continue
		}
		c.Servers[i].Kill()
		now := time.Now()
		d.killed.Store(&now)
		fmt.Fprintf(d.out, "%8.1fs   node %s led and was killed\n", time.Since(d.began).Seconds(), bench.NodeName(i))
		time.Sleep(killEvery / 4)
		if err := c.Restart(i); err != nil {
			return err
		}
	}
}
