package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"runtime/pprof"
	"time"

	"github.com/spf13/cobra"

	"muster/internal/build"
	"muster/internal/cli"
	"muster/internal/logqueue"
	"muster/internal/machine"
	"muster/internal/machine/tpm"
	"muster/internal/memory"
	"muster/internal/owner"
	"muster/internal/remote"
	"muster/internal/systemd"
	"muster/server"
	"muster/server/adminserver"
	"muster/server/replica"
	"muster/storage"
)

func serveCommand() *cobra.Command {
	var config serveConfig
	var check bool
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run the license server",
		Long: "Run the license server. You can also set every flag in the environment, as\n" +
			"MUSTER_NAME (MUSTER_LISTEN, MUSTER_VENDOR_KEY, …), or in a YAML file (--config).",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := config.complete(cmd.LocalNonPersistentFlags()); err != nil {
				return remote.UsageError{Err: err}
			}
			if check {
				return checkSettings(cmd, &config)
			}
			return serve(cmd.Context(), config, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	config.flags(cmd.Flags())
	// As a persistent flag it is no setting: a variable or a line in the file would keep a service from starting.
	cmd.PersistentFlags().BoolVar(&check, "check", false, "only check the settings and the files that they name, and end")
	cli.ExplainRemoved(cmd, retiredSettings)
	return cmd
}

// serve runs a server until ctx ends or it fails.
func serve(ctx context.Context, config serveConfig, stdout, stderr io.Writer) error {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(processors(config.Loops))
	}
	endProfile, err := profile(config.Profile)
	if err != nil {
		return err
	}
	out, log := logqueue.New(stdout), logqueue.New(stderr)
	defer out.Close()
	defer log.Close()
	stdout, config.Log, config.Facts = out, config.logger(log), machine.Read()
	log.ReportDrops(config.Log)
	ctx, stop := systemd.HandleHangup(ctx, config.Log)
	defer stop()
	memory.Respect(ctx, storage.TableBytes)
	if key, err := tpm.Read(); err == nil {
		config.Facts.Set(machine.TPM, key)
	} else {
		config.Log.Debug("no TPM: the server is bound to what else identifies the machine", "error", err)
	}
	if replica.IsWitness(config.Data) {
		return witness(ctx, config, stdout)
	}
	ownPace := os.Getenv("GOGC") == ""
	for {
		if ownPace {
			debug.SetGCPercent(heapGrowth)
		}
		s, err := server.Open(config.Config)
		if err != nil {
			return owner.Explain(config.Data, err)
		}
		Announce(stdout, s, config.Data)
		if err := systemd.Ready(); err != nil {
			config.Log.Warn("the service manager can't be told that the server is ready", "error", err)
		}
		running, ended := context.WithCancel(ctx)
		if ownPace {
			paceHeap(running)
		}
		err = s.Run(ctx)
		if ended(); err == nil {
			return errors.Join(endProfile(), s.Close())
		}
		if restart := (server.RestartError{}); !errors.As(err, &restart) {
			return err
		}
		config.Config = s.Again()
	}
}

// witness runs a node that only votes until ctx ends or it fails.
func witness(ctx context.Context, config serveConfig, stdout io.Writer) error {
	w, err := replica.OpenWitness(config.Witness())
	if err != nil {
		return owner.Explain(config.Data, err)
	}
	config.Log.Info("witness started", "version", build.Version(), "node", w.Name)
	fmt.Fprintf(stdout, "muster %s\n  witness       node %s of a cluster\n  other nodes   %s\n", build.Version(), w.Name, w.Address)
	if w.MetricsURL != "" {
		fmt.Fprintf(stdout, "  metrics       %s/metrics\n", w.MetricsURL)
	}
	fmt.Fprintf(stdout, "  data          %s\nready\n", config.Data)
	if err := systemd.Ready(); err != nil {
		config.Log.Warn("the service manager can't be told that the witness is ready", "error", err)
	}
	if err := w.Run(ctx); err != nil {
		return err
	}
	return w.Close()
}

// Announce says where a server that has started is found, and what is missing.
func Announce(w io.Writer, s *server.Server, data string) {
	fmt.Fprintf(w, "muster %s\n", build.Version())
	fmt.Fprintf(w, "  server UUID   %s (%s binding)\n", s.Identity.Public.UUID(), s.Identity.Public.Mode)
	fmt.Fprintf(w, "  devices       %s\n", s.Port.Addr())
	if s.HTTP != nil {
		fmt.Fprintf(w, "  by HTTP       %s\n", s.HTTP.URL())
	}
	fmt.Fprintf(w, "  portal, API   %s\n", s.Plane.URL)
	if url := s.Plane.RemoteURL(); url != "" {
		fmt.Fprintf(w, "  other PCs     %s\n", url)
	}
	if s.Plane.MetricsURL != "" {
		fmt.Fprintf(w, "  metrics       %s/metrics\n", s.Plane.MetricsURL)
	}
	if s.Fingerprint != "" {
		fmt.Fprintf(w, "  certificate   SHA-256 %s\n", s.Fingerprint)
	}
	fmt.Fprintf(w, "  data          %s\n", data)
	if suspended := s.Store.Core.Catalog().Unverified(); suspended > 0 {
		fmt.Fprintf(w, "  Suspended license files: %d. The vendor key that signed them is not trusted any more.\n    Start with --vendor-key as before, or trust it for good: muster vendor-key add FILE.pub\n", suspended)
	} else if len(s.Store.Core.Catalog().Trusted.List()) == 0 && !remote.Exists(s.Path(replica.File)) { // a cluster has its own
		fmt.Fprintf(w, "  no license yet: muster import FILE, or muster activate LINK\n")
	}
	if code := s.Path(adminserver.SetupFile); remote.Exists(code) {
		fmt.Fprintf(w, "  first login: the one-time setup code is in %s; or run \"muster reset-admin\"\n", code)
	}
	fmt.Fprintln(w, "ready")
}

func (c *serveConfig) logger(w io.Writer) *slog.Logger {
	if c.LogTo != nil {
		return slog.New(c.LogTo)
	}
	level, _ := c.level() // checked before
	o := &slog.HandlerOptions{Level: level}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(w, o))
	}
	return slog.New(slog.NewTextHandler(w, o))
}

// processors is GOMAXPROCS: one for each loop, one for the decider, whose sync holds its processor, and one for the rest.
// Go wakes a thread for each idle processor to look for work. On one CPU that only interrupts, so the last is left out.
func processors(loops int) int {
	if runtime.NumCPU() == 1 {
		return loops + 1
	}
	return loops + 2
}

// Most of a large heap is the index of devices, which would otherwise need its size twice. Ciphers,
// connections and a cluster's messages leave garbage: on a small heap, a quarter of it would be
// collected hundreds of times a second.
const (
	heapGrowth  = 25       // percent, after which a large heap is collected
	garbageMin  = 64 << 20 // bytes of garbage that are worth a collection
	heapLookFor = 10 * time.Second
)

// paceHeap adjusts the garbage collector to the live heap until ctx ends. Call it once the state is read.
func paceHeap(ctx context.Context) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	set := func() {
		metrics.Read(live)
		debug.SetGCPercent(heapPercent(live[0].Value.Uint64()))
	}
	set()
	go func() {
		tick := time.NewTicker(heapLookFor)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				set()
			case <-ctx.Done():
				return
			}
		}
	}()
}

// heapPercent is how much a heap may grow that has so many bytes in use.
func heapPercent(live uint64) int {
	return max(heapGrowth, int(garbageMin*100/max(live, 4<<20)))
}

// profile writes a CPU profile into a directory until the returned function is
// called, which also writes what was allocated since the start.
func profile(dir string) (end func() error, err error) {
	if dir == "" {
		return func() error { return nil }, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	cpu, err := os.Create(filepath.Join(dir, "cpu.pprof"))
	if err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	if err := pprof.StartCPUProfile(cpu); err != nil {
		return nil, errors.Join(fmt.Errorf("profile: %w", err), cpu.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		allocs, err := os.Create(filepath.Join(dir, "allocs.pprof"))
		if err != nil {
			return errors.Join(err, cpu.Close())
		}
		return errors.Join(pprof.Lookup("allocs").WriteTo(allocs, 0), allocs.Close(), cpu.Close())
	}, nil
}
