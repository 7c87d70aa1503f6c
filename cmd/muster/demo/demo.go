// Package demo is the command "muster demo": a real server with an invented company, see [Command].
//
// A run has three parts. First, a server inside this process decides three months of the company's requests by a
// clock that leaps from hour to hour. Then "muster serve" starts on that data, and the devices go on over the
// network. At the end, the counts of devices and server are compared.
//
// # Files
//
//   - company.go, habits.go: what the company has bought, its devices, and what they did in the past
//   - history.go: the first part; live.go: the second; compare.go: the third
//   - vendor.go, hosted.go, cluster.go: the flags --vendor and --nodes
//   - screen.go: what is printed
package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/bench"
	"muster/internal/input"
	"muster/internal/remote"
)

const (
	connections = 20
	// rateOfDevice is in requests a second. A device waits for each answer, so more would queue up as latency.
	rateOfDevice = 10
	rateMax      = 10_000_000
)

// demo is one run.
type demo struct {
	devices  int
	rate     float64
	duration time.Duration
	http     bool
	nodes    int
	vendor   bool
	dir      string

	program string // this one
	screen  *screen
	err     io.Writer
	keepDir bool
	running atomic.Bool // all devices have checked in
}

// Command makes the command.
func Command() *cobra.Command {
	d := &demo{}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Try muster: a server with an invented company, its history and its devices at work",
		Long: "Run a server with an invented company: its licenses, three months of history, and its devices at work.\n" +
			"Open the link to the portal. At the end, the counts of devices and server are compared.",
		Example: "  muster demo\n" +
			"  muster demo --vendor       # with the vendor's activation server and host\n" +
			"  muster demo --rate 20000   # under load\n" +
			"  muster demo --nodes 3      # a cluster that loses its leader again and again",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGHUP) // the terminal was closed
			defer stop()
			// A write to a closed pipe would kill this process, and leave its servers running.
			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
			d.screen, d.err = newScreen(cmd.OutOrStdout(), stop), cmd.ErrOrStderr()
			if !cmd.Flags().Changed("rate") {
				d.rate = min(d.rate, rateOfDevice*float64(d.devices))
			}
			if err := d.run(ctx); !d.stoppedEarly(ctx) {
				return err
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.IntVar(&d.devices, "devices", 2000, "simulated scanners; the first 2,000 have names and a history")
	f.Float64Var(&d.rate, "rate", 100, "check-ins and reports per second, in total; by default at most 10 per device")
	f.DurationVar(&d.duration, "duration", 0, "how long to run; 0 means until Ctrl-C")
	f.BoolVar(&d.http, "http", false, "simulate web pages: each posts by HTTP again as soon as it has an answer (ignores --rate)")
	f.IntVar(&d.nodes, "nodes", 1, "number of servers; 3 or 5 form a cluster, whose leader is killed every few seconds")
	f.BoolVar(&d.vendor, "vendor", false, "start the vendor's activation server and host too: the licenses come from there")
	f.StringVar(&d.dir, "dir", "", "directory for the server's data (default: a temporary directory, removed at the end)")
	return cmd
}

// stoppedEarly says that the demo was ended while it started. What failed then is no fault.
func (d *demo) stoppedEarly(ctx context.Context) bool { return ctx.Err() != nil && !d.running.Load() }

func (d *demo) run(ctx context.Context) (err error) {
	if err := d.checkFlags(); err != nil {
		return err
	}
	if d.program, err = os.Executable(); err != nil {
		return err
	}
	if d.dir == "" {
		d.dir, err = os.MkdirTemp("", "muster-demo-")
	} else {
		d.keepDir, err = true, os.MkdirAll(d.dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("no directory for the demo's data: %w; name another one with --dir", err)
	}
	defer func() {
		if !d.keepDir {
			os.RemoveAll(d.dir)
		}
	}()
	if d.nodes > 1 {
		return d.runCluster(ctx)
	}
	return d.runCompany(ctx)
}

func (d *demo) checkFlags() error {
	switch {
	case d.devices < 1 || !(d.rate > 0):
		return remote.Usage("--devices and --rate must be above 0")
	case d.rate > rateMax:
		return remote.Usage("--rate %g is more than one machine can send; give at most %d", d.rate, rateMax)
	case d.nodes < 1 || d.nodes > 1 && d.http:
		return remote.Usage("--nodes must be above 0, and does not go with --http")
	case d.nodes%2 == 0:
		return remote.Usage("--nodes %d is even, and a cluster has an odd number of voting nodes; give 3 or 5", d.nodes)
	case d.nodes > 1 && d.vendor:
		return remote.Usage("--vendor shows one server; leave --nodes out")
	}
	for _, name := range d.folders() {
		data := filepath.Join(d.dir, name)
		if entries, _ := os.ReadDir(data); d.dir != "" && len(entries) > 0 {
			return remote.Usage("%s is not empty, and the demo starts with new data; name another directory with --dir", data)
		}
	}
	return d.checkFiles()
}

// ownFiles are the files beside the demo's folders, with a pattern for those that an earlier demo has left.
var ownFiles = map[string]*regexp.Regexp{
	"vendor.pub": regexp.MustCompile(vendorName + "|Demo Vendor"),
	"passphrase": regexp.MustCompile("^" + demoPassphrase + "$"),
}

const demoPassphrase = "demo\n"

// checkFiles refuses to replace a real key or passphrase [ACT-7].
func (d *demo) checkFiles() error {
	for name, own := range ownFiles {
		path := filepath.Join(d.dir, name)
		if d.dir == "" || !remote.Exists(path) || name == "passphrase" && !d.vendor {
			continue
		}
		if text, err := input.File(path, input.PEMMax); err != nil || !own.Match(text) {
			return remote.Usage("the demo would replace %s; name another directory with --dir", path)
		}
	}
	return nil
}

// folders are the data directories of this run, below its directory.
func (d *demo) folders() (names []string) {
	switch {
	case d.vendor:
		return []string{dataFolder, vendorFolder, hostFolder}
	case d.nodes == 1:
		return []string{dataFolder}
	}
	for i := range d.nodes {
		names = append(names, filepath.Join(bench.NodeName(i), dataFolder))
	}
	return names
}

// The folders of the demo's directory.
const (
	dataFolder   = "data" // as [bench.Server.DataDir] has it
	vendorFolder = "vendor"
	hostFolder   = "host"
)

func (d *demo) deployment() string {
	if d.http {
		return "browser"
	}
	return "desktop"
}

// load is the traffic of the scanners.
func (d *demo) load() bench.Load {
	load := bench.Load{
		Devices: d.devices, Conns: min(connections, d.devices), PerRecord: 1, Mix: bench.Renewing(8),
		Uses: bench.SeatAndScanUses(d.deployment()), Module: "QR",
	}
	if d.http {
		load.HTTP, load.Depth = true, 1 // a request has its answer before the next one
	}
	return load
}

// forDuration returns a context that also ends when the demo's time is over.
func (d *demo) forDuration(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.duration > 0 {
		return context.WithTimeout(ctx, d.duration)
	}
	return context.WithCancel(ctx)
}
