package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/bench/lab"
)

func (p *program) standardCommand() *cobra.Command {
	var l labFlags
	cmd := &cobra.Command{
		Use: "muster-bench", Args: cobra.NoArgs,
		Short: "Load-test a muster server",
		Long: `Start with "muster-bench load": it tests how many devices this machine can serve. It starts its own
server, so it needs no license. "muster help load testing" explains the result.

Without a command, it runs the standard measurement for contributors, which takes minutes. The flags below are for that.`,
		Example: `  muster-bench load --devices 100000
  muster-bench load --find-p99 10ms --html report.html`,
		PreRunE: func(*cobra.Command, []string) error { return l.check() },
		RunE:    p.inLab(&l, (*lab.Lab).Standard),
	}
	l.flags(cmd.Flags(), 10_000)
	cmd.Flags().StringVar(&l.profile, "profile", "", "directory for profiles of the server (default: no profiles)")
	return cmd
}

// labCommands are other measurements in a lab.
func (p *program) labCommands() (list []*cobra.Command) {
	for _, c := range []struct {
		use, short string
		devices    int
		measure    func(*lab.Lab, context.Context) (*lab.Report, error)
	}{
		{"ways", "Measure a report on each transport of the SDKs, beside bare echoes and Redis", 10_000, (*lab.Lab).Ways},
		{"morning", "Measure how new devices start beside known ones, and how all come back after a crash and a failover", 1_000_000, (*lab.Lab).Morning},
		{"peers", "Compare a server with bare echo servers, and with Redis and a script that does the same", 10_000, (*lab.Lab).Peers},
		{"growth", "Measure the cost of many devices, and of a checkpoint in progress", 10_000_000, (*lab.Lab).Growth},
		{"admin", "Measure what monitoring and open portals cost devices", 10_000, (*lab.Lab).Admin},
		{"http", "Compare reports by HTTP with a bare handler of net/http", 10_000, (*lab.Lab).HTTP},
		{"datagrams", "Compare reports by UDP from scattered devices with TCP and bare echoes", 16_000, (*lab.Lab).Datagrams},
		{"cluster", "Compare three nodes with a single server, and measure how long devices wait for another leader", 10_000, (*lab.Lab).Cluster},
		{"edits", "Measure how long edits block a server with 10,000 items and projects, and what devices notice", 10_000, (*lab.Lab).Edits},
		{"overload", "Measure what a server still serves under overload, and how it recovers", 200_000, (*lab.Lab).Overload},
		{"loops", "Compare two event loops with one", 10_000, (*lab.Lab).Loops},
	} {
		l := &labFlags{}
		cmd := &cobra.Command{
			Use: c.use, Short: c.short, Args: cobra.NoArgs,
			PreRunE: func(*cobra.Command, []string) error { return l.check() },
			RunE:    p.inLab(l, c.measure),
		}
		l.flags(cmd.Flags(), c.devices)
		list = append(list, cmd)
	}
	return append(list, p.releasesCommand(), p.goalsCommand())
}

func (p *program) releasesCommand() *cobra.Command {
	var l labFlags
	cmd := &cobra.Command{
		Use: "releases PROGRAM...", Args: cobra.MinimumNArgs(1),
		Short: "Compare what requests cost a server with what they cost servers of other releases",
		Long: `Compare what requests cost a server with what they cost servers of other releases. Each
PROGRAM is the muster program of a release. In a checkout of the sources, "make compare
WITH=COMMIT" builds one and runs this command.`,
		PreRunE: func(*cobra.Command, []string) error { return l.check() },
		RunE: func(cmd *cobra.Command, args []string) error {
			return p.inLab(&l, func(lab *lab.Lab, ctx context.Context) (*lab.Report, error) { return lab.Releases(ctx, args...) })(cmd, args)
		},
	}
	l.flags(cmd.Flags(), 10_000)
	return cmd
}

func (p *program) goalsCommand() *cobra.Command {
	var l labFlags
	var goals lab.Goals
	cmd := &cobra.Command{
		Use: "goals [ROW...]", ValidArgs: lab.GoalRows, Args: cobra.OnlyValidArgs,
		Short: "Compare what the SDKs' traffic costs with an older release, bare echoes and Redis",
		Long: "Compare what the SDKs' traffic costs with an older release, bare echoes and Redis.\n" +
			"The rows are " + strings.Join(lab.GoalRows, ", ") + ". The default is all of them.",
		PreRunE: func(_ *cobra.Command, rows []string) error {
			goals.Rows = rows
			if len(rows) == 0 {
				goals.Rows = lab.GoalRows
			}
			return errors.Join(l.check(), goals.Check())
		},
		RunE: p.inLab(&l, func(in *lab.Lab, ctx context.Context) (*lab.Report, error) { return in.Goals(ctx, goals) }),
	}
	l.flags(cmd.Flags(), 10_000)
	cmd.Flags().StringVar(&goals.Older, "older", "", "muster program of an older release")
	cmd.Flags().StringVar(&goals.PackageNet, "packagenet", "", "muster program that was built with -tags packagenet")
	return cmd
}

// labFlags are those of everything that is measured in a lab.
type labFlags struct {
	site
	rounds
	output
	devices int
	profile string
}

func (l *labFlags) flags(f *pflag.FlagSet, devices int) {
	l.site.flags(f)
	l.rounds.flags(f)
	l.output.flags(f)
	f.IntVar(&l.devices, "devices", devices, "number of devices")
}

// inLab makes a command's work of a measurement.
func (p *program) inLab(l *labFlags, measure func(*lab.Lab, context.Context) (*lab.Report, error)) func(*cobra.Command, []string) error {
	return p.does(func(ctx context.Context, _ []string) error {
		if err := l.checkFiles(); err != nil {
			return err
		}
		remove, err := l.prepare()
		if err != nil {
			return err
		}
		defer remove()
		l.Pin = true
		report, err := measure(&lab.Lab{
			Site: l.Site, Self: l.self, Devices: l.devices, Rounds: l.rounds.rounds, Time: l.time, Only: l.only, Profile: l.profile, Out: p.out,
		}, ctx)
		if err != nil {
			return err
		}
		if len(report.Measures) == 0 {
			return fmt.Errorf("nothing that is measured here has %q in its name: without --only you see all names", l.only)
		}
		return p.write(report, &l.output)
	})
}
