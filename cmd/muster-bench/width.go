package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"muster/bench"
	"muster/bench/width"
)

func (p *program) widthCommand() *cobra.Command {
	var s site
	r := width.Run{Out: p.out}
	cmd := &cobra.Command{
		Use: "width", Args: cobra.NoArgs,
		Short: "Measure memory, reports, pages and the engine's pauses with many customers",
		PreRunE: func(*cobra.Command, []string) error {
			slices.Sort(r.Customers)
			if r.Rounds < 1 || len(r.Customers) == 0 || r.Customers[0] < 4 {
				return errors.New("--rounds must be above 0, and --customers 4 or more")
			}
			return nil
		},
		RunE: p.does(func(ctx context.Context, _ []string) error {
			remove, err := s.prepare()
			if err != nil {
				return err
			}
			defer remove()
			args := append([]string{"--log-level=error"}, s.Args...) // each license near its end would log a warning
			r.Server = bench.ServerOptions{Binary: s.Muster, Dir: s.Dir, CPU: -1, Args: args, Stderr: p.err}
			return r.Measure(ctx)
		}),
	}
	f := cmd.Flags()
	s.flags(f)
	f.IntSliceVar(&r.Customers, "customers", []int{100, 1000, 10_000}, "numbers of customers")
	f.IntVar(&r.Rounds, "rounds", 3, "number of rounds; the results are medians")
	f.StringVar(&r.Only, "only", "", "of the slow measurements, run only those whose name contains this text")
	return cmd
}

func (p *program) sizesCommand() *cobra.Command {
	var days uint16
	cmd := &cobra.Command{
		Use: "sizes", Args: cobra.NoArgs,
		Short: "Measure the memory of a device and of a project for each charge way, over simulated years",
		RunE:  p.does(func(ctx context.Context, _ []string) error { return width.Sizes(ctx, p.out, int(days)) }),
	}
	cmd.Flags().Uint16Var(&days, "days", 765, "simulate at most so many days")
	return cmd
}
