package main

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"muster/bench/hosted"
)

func (p *program) hostedCommand() *cobra.Command {
	r := hosted.Run{Out: p.out}
	cmd := &cobra.Command{
		Use: "hosted", Args: cobra.NoArgs,
		Short: "Sell hosted licenses, use them over simulated days and a failover, and compare the buyers' pages",
		PreRunE: func(*cobra.Command, []string) error {
			if r.Sales < 4 || r.Days < 8 || r.Pause < 1 || r.Starts < 1 {
				return errors.New("--sales must be 4 or more, --days 8 or more, and --pause and --starts above 0")
			}
			return nil
		},
		RunE: p.does(func(ctx context.Context, _ []string) (err error) {
			if r.Dir, err = os.MkdirTemp(r.Dir, "muster-bench-"); err != nil {
				return err
			}
			defer os.RemoveAll(r.Dir)
			return r.Measure(ctx)
		}),
	}
	f := cmd.Flags()
	f.StringVar(&r.Dir, "dir", "", "directory for the servers' data, on the disk to measure (default: a temporary directory)")
	f.IntVar(&r.Sales, "sales", 10_000, "number of sales")
	f.IntVar(&r.Days, "days", 400, "number of simulated days")
	f.IntVar(&r.Pause, "pause", 40, "average number of days between two uses by a buyer")
	f.IntVar(&r.Starts, "starts", 50, "how often the time from a sale to a licensed program is taken")
	f.Uint64Var(&r.Seed, "seed", 1, "of what the buyers do")
	return cmd
}
