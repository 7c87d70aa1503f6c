package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/bench"
	"muster/bench/lab"
	"muster/bench/pace"
	"muster/client"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/outbound"
	"muster/internal/terminal"
)

// loadFlags are the flags of a workload. They override its file.
type loadFlags struct {
	file     string
	given    lab.Plan // as the flags say
	stage    pace.Stage
	find     lab.Find
	use      client.Use
	run      lab.Run
	tokens   string // file
	ca       string // file
	unpinned bool

	allowHTTP bool
}

func (p *program) loadCommand() *cobra.Command {
	l := &loadFlags{given: lab.DefaultPlan()}
	var s site
	var o output
	cmd := &cobra.Command{
		Use: "load", Args: cobra.NoArgs,
		Short: "Put a server under load: a fleet of devices, a fixed rate, or the highest rate it can serve",
		Long: `load starts its own server with an invented license, simulates devices, and checks that every use was counted.

With --key it loads a running server instead. Its devices then take real seats, under some licenses for a year, and
their uses count. It says beforehand what it will spend.`,
		Example: `  muster-bench load --devices 1000000
  muster-bench load --rate 50000 --ramp 10s --hold 60s --html report.html
  muster-bench load --find-p99 10ms
  muster-bench load --devices 100000 --way connection --one-address --first-contact
  muster-bench load --devices 50 --key @test.key --product Scanner --module QR`,
	}
	f := cmd.Flags()
	l.flags(f)
	s.flags(f)
	o.flags(f)
	cmd.PreRunE = func(*cobra.Command, []string) error { return errors.Join(l.plan(f), o.checkFiles()) }
	cmd.RunE = p.does(func(ctx context.Context, _ []string) error {
		if l.run.Key == "" {
			remove, err := s.prepare()
			if err != nil {
				return err
			}
			defer remove()
		} else if err := agreeToCost(cmd, &l.run); err != nil {
			return err
		}
		s.Pin = !l.unpinned
		l.run.Site, l.run.Command = s.Site, "load"
		l.run.Out, l.run.Live = p.live()
		report, err := l.run.Do(ctx)
		if report == nil {
			return err
		}
		return errors.Join(p.write(report, &o), err)
	})
	return cli.Asks(cmd, "before a load with --key")
}

// agreeToCost says what a load spends on a running server, and gets consent.
func agreeToCost(cmd *cobra.Command, run *lab.Run) error {
	cost, err := run.Cost(cmd.Context())
	if err != nil {
		return err
	}
	if cost.UsesUp {
		cost.Lines = append(cost.Lines, "That uses up a quota that real devices need, also in other projects.")
	}
	for _, line := range cost.Lines {
		fmt.Fprintln(terminal.Wrapping(cmd.ErrOrStderr()), line)
	}
	return cli.Confirm(cmd, "Start this load on a real license? Without --key, it needs none.")
}

func (l *loadFlags) flags(f *pflag.FlagSet) {
	g := &l.given
	f.IntVar(&g.Devices, "devices", g.Devices, "number of devices")
	f.DurationVar(&g.Hold, "hold", 30*time.Second, "duration of the load after the ramp; with --find-p99, 5s for each rate")
	f.Float64Var(&l.stage.Rate, "rate", 0, "requests a second, on schedule (default without --depth: one for each device and slot)")
	f.DurationVar(&l.stage.Ramp, "ramp", 0, "time until the rate is reached")
	f.DurationVar(&l.find.P99, "find-p99", 0, "find the highest rate whose p99 latency stays below this")
	f.Float64Var(&l.find.From, "find-from", 1000, "first rate to try with --find-p99")
	f.StringVar((*string)(&g.Way), "way", string(g.Way),
		"how devices reach the server: datagram, connection, http or shared (default: datagram, "+
			"but shared with --connections, --udp, --per-record, --depth, --file or --key)")
	f.BoolVar(&g.OneAddress, "one-address", g.OneAddress, "put all devices behind one address")
	f.BoolVar(&l.run.FirstContact, "first-contact", false, "let each device make its own handshake at the start")
	f.StringVar((*string)(&g.Floating), "floating", string(g.Floating),
		"renew floating seats in each slot: by datagram or by connection")
	f.DurationVar(&g.Stall, "stall", g.Stall, "stop the server for this time, and measure its recovery (Linux)")
	f.StringVar(&l.file, "file", "", "workload file (YAML, see docs/internals/BENCH.md); flags override it")
	f.IntVar(&g.FallbacksMax, "fallbacks-max", g.FallbacksMax,
		"maximum number of open connections for requests that fell back from datagrams")
	f.IntVar(&g.Conns, "connections", g.Conns, "number of TCP connections or UDP sockets that the devices share")
	f.BoolVar(&g.UDP, "udp", false, "report by UDP")
	f.IntVar(&g.PerRecord, "per-record", g.PerRecord, "maximum number of messages in one encrypted record")
	f.Float64Var(&g.Mix.Report, "mix-report", g.Mix.Report, "weight of reports")
	f.Float64Var(&g.Mix.CheckIn, "mix-check-in", g.Mix.CheckIn, "weight of check-ins")
	f.Float64Var(&g.Mix.Late, "mix-late", g.Mix.Late, "weight of late reports, after an offline period")
	f.Float64Var(&g.Mix.Release, "mix-release", g.Mix.Release, "weight of releases")
	f.Float64Var(&g.Mix.New, "mix-new", g.Mix.New, "weight of first contacts of new devices")
	f.IntVar(&g.LateSlots, "late-slots", g.LateSlots, "number of slots in a late report")
	f.BoolVar(&g.Random, "random", false, "choose devices at random instead of in order")
	f.IntVar(&g.Depth, "depth", 0, "open requests on each connection; each answer starts the next request")
	f.BoolVar(&l.unpinned, "unpinned", false, "let the system choose the CPUs of server and load")
	f.StringVar(&l.run.Key, "key", "", "@FILE with the license key of a project on a running server (default: start a server)")
	f.StringVar(&l.run.Admin, "admin", "", "with --key: the server's admin API, https://host:port, to compare counts")
	f.StringVar(&l.tokens, "token-file", "", "with --admin: file with an API token")
	f.BoolVar(&l.allowHTTP, "allow-http", false, "with --admin: send the token to another machine without TLS")
	f.StringVar(&l.ca, "ca", "", "with --admin: PEM file with the certificate to trust (default: the system's)")
	f.StringVar(&l.use.Product, "product", "", "with --key: product that the devices ask for")
	f.Uint32Var(&l.use.Version, "product-version", 1, "with --key: version of the product")
	f.StringVar(&l.use.Edition, "edition", "", "with --key: edition of the product")
	f.StringVar(&l.run.Module, "module", "", "with --key: module that the reports count")
}

// sharedFlags mean shared connections, unless a way is given.
var sharedFlags = []string{"connections", "udp", "per-record", "depth", "file", "key"}

// plan makes the plan of file and flags.
func (l *loadFlags) plan(f *pflag.FlagSet) error {
	plan := l.given
	if l.file != "" {
		var err error
		if plan, err = lab.ReadPlan(l.file); err != nil {
			return err
		}
		l.over(&plan, f)
	}
	if plan.Way == "" && !slices.ContainsFunc(sharedFlags, f.Changed) {
		plan.Way = bench.Datagram
	}
	if plan.Way.Separate() && !f.Changed("connections") {
		plan.Conns = min(lab.SeparateSenders, plan.Devices)
	}
	if !f.Changed("connections") && l.file == "" {
		plan.Conns = min(plan.Conns, max(plan.Devices, 1))
	}
	switch {
	case f.Changed("find-p99"):
		plan.Find, plan.Stages = &l.find, nil
		if f.Changed("hold") {
			plan.Find.Hold = plan.Hold
		}
	case f.Changed("rate"):
		l.stage.Hold = plan.Hold
		plan.Stages, plan.Find = []pace.Stage{l.stage}, nil
	}
	if err := plan.Check(); err != nil {
		return err
	}
	l.run.Plan, l.run.Use = plan, l.use
	return l.target()
}

// over lays the flags that were given over what a file says.
func (l *loadFlags) over(plan *lab.Plan, f *pflag.FlagSet) {
	to := &loadFlags{given: *plan}
	file := pflag.NewFlagSet("", pflag.ContinueOnError)
	to.flags(file) // each flag's default is what the file says
	f.Visit(func(given *pflag.Flag) {
		if there := file.Lookup(given.Name); there != nil && given.Name != "file" {
			_ = there.Value.Set(given.Value.String()) // it was read from the same text
		}
	})
	*plan = to.given
}

// target reads what belongs to a server that runs already.
func (l *loadFlags) target() error {
	r := &l.run
	if r.Key == "" {
		return nil
	}
	if r.Plan.Stall > 0 {
		return errors.New("--stall stops the tool's own server: leave out --key")
	}
	if r.Use.Product == "" || r.Module == "" {
		return errors.New("--key: say with --product and --module what the devices ask for and count")
	}
	name := strings.TrimPrefix(r.Key, "@")
	if err := input.CheckSecretFile("key", name, "leave the flag out"); err != nil {
		return err
	}
	key, err := input.SecretFile(name, smallFileMax)
	if err != nil {
		return fmt.Errorf("--key: %w", err)
	}
	if r.Key = strings.TrimSpace(key); r.Key == "" {
		return fmt.Errorf("--key: %s is empty; save a license key in it", name)
	}
	if r.Admin == "" {
		return nil
	}
	if u, err := url.Parse(r.Admin); err != nil || u.Host == "" {
		return fmt.Errorf("--admin: %q: expected https://host:port", r.Admin)
	}
	if outbound.IsClearText(r.Admin) && !l.allowHTTP {
		return fmt.Errorf("--admin: %s has no TLS, so others on the network could read the token: use https://, or give --allow-http", r.Admin)
	}
	if l.tokens == "" {
		return errors.New("--admin: give a token for it with --token-file (muster token create --name bench --scope read)")
	}
	token, err := input.SecretFile(l.tokens, smallFileMax)
	r.Token, r.CA = strings.TrimSpace(token), l.ca
	return err
}

// smallFileMax bounds the files with a license key or a token.
const smallFileMax = 64 << 10

// live shows the course of a load: on a terminal in one line, else in a line
// every ten seconds. What is written to out meanwhile goes over that line.
func (p *program) live() (out io.Writer, live func(lab.Interval)) {
	if input.IsTerminal(p.out) {
		over := overLine{terminal.Wrapping(p.out), p.out}
		return over, func(i lab.Interval) { fmt.Fprint(over, fitted(i.Line(), terminal.Width(p.out))) }
	}
	n := 0
	return p.out, func(i lab.Interval) {
		if n++; n%10 == 1 {
			fmt.Fprintln(p.out, i.Line())
		}
	}
}

// fitted shortens a line that is too wide: first its gaps, then its end. A wrapped line can't be overwritten.
func fitted(line string, columns int) string {
	if columns == 0 || len(line) < columns {
		return line
	}
	first, _, _ := strings.Cut(terminal.Wrap(strings.Join(strings.Fields(line), " "), columns-1), "\n")
	return first
}

// overLine overwrites the current line of a terminal.
type overLine struct{ text, screen io.Writer }

func (w overLine) Write(text []byte) (int, error) {
	fmt.Fprint(w.screen, "\r\033[K")
	return w.text.Write(text)
}

func (p *program) diffCommand() *cobra.Command {
	return &cobra.Command{
		Use: "diff A.json B.json", Args: cobra.ExactArgs(2),
		Short: "Compare two reports written by --json",
		RunE: p.does(func(_ context.Context, args []string) error {
			a, err := lab.ReadReport(args[0])
			if err != nil {
				return err
			}
			b, err := lab.ReadReport(args[1])
			if err != nil {
				return err
			}
			lab.Diff(p.out, a, b)
			return nil
		}),
	}
}
