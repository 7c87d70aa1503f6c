package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/client/spool"
	"muster/internal/cli"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/sdkspec/timing"
	"muster/license"
	"muster/protocol"
)

// creditTime is how long a call competes with the others of its machine for their common credit.
const creditTime = time.Minute

// counter is one "muster use".
type counter struct {
	request
	module string
	count  uint32
}

// UseCommand makes the command "muster use".
func UseCommand() *cobra.Command {
	c := &counter{count: 1}
	cmd := &cobra.Command{
		Use:   "use [COUNT]",
		Short: "Count uses from a script",
		Long: `Count COUNT uses, by default 1. Call it before the work. Inside "muster run", it counts for that job.

With exit code 0, the uses count exactly once. If no server answers, a stored grant serves, and the uses wait on disk
for the next call. A COUNT above the rest of the quota, or above the license's Credit, is refused. A tolerance above
the quota serves only calls with a COUNT of 1.

With another exit code, nothing was counted:
  124  the quota is used up, COUNT is too large for the license, or all seats are taken
  125  no license, no server and no stored grant, or a wrong flag`,
		Example: "  export MUSTER_LICENSE_KEY=muster1...\n  muster use 12 --module ocr && ./read-pages letter.pdf",
		Args:    cobra.MaximumNArgs(1),
		RunE:    c.run,
	}
	c.addFlags(cmd)
	cmd.Flags().StringVar(&c.module, "module", "", "module that was used (default: none in particular)")
	return cmd
}

func (c *counter) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		count, err := input.WholeUpTo(args[0], protocol.MaxLineCount)
		if err != nil {
			return remote.Usage("COUNT: %w", err)
		}
		c.count = uint32(count)
	}
	if err := c.readKeys(cmd); err != nil {
		return err
	}
	if parent, _, found := c.surroundingJob(); found {
		if err := c.join(parent); err != nil {
			return err
		}
	}
	if err := c.inDirectories(cmd.Context(), func() error { return c.countModule(cmd.Context()) }); err != nil {
		return err
	}
	if cli.WantsJSON(cmd) {
		c.warn(cli.Print(cmd, cli.Fields{"counted": c.count}, "")) // the exit code must say that it counts
	}
	return nil
}

func (c *counter) countModule(ctx context.Context) error {
	err := c.countOnce(ctx)
	if errors.Is(err, client.ErrNoModule) && !slices.Contains(c.use.Modules, c.module) {
		// Another item may have the module. Asking for it from the start would need a stored grant for each module.
		c.use.Modules = []string{c.module}
		return c.countOnce(ctx)
	}
	return err
}

// countOnce counts for the surrounding job, or else for the machine.
// It returns nil if and only if the count is on disk.
func (c *counter) countOnce(ctx context.Context) error {
	count := func(d device) error { return c.countFor(ctx, d) }
	if c.parent != nil {
		err := c.countForJob(count)
		if !needsOtherItem(err) {
			return err
		}
	}
	return c.orFormer(c.machine(0), count)
}

func (c *counter) countForJob(count func(device) error) error {
	d := *c.parent
	d.use = c.use
	if seatPerJob(d.use.ChargeWay) {
		return count(d)
	}
	return c.orFormer(d, count)
}

func (c *counter) countFor(ctx context.Context, d device) error {
	s, err := c.open(ctx, d)
	if err != nil {
		return err
	}
	isNew := s.Grant() == nil && !license.IsDeviceLicense(c.key)
	err = c.askServer(ctx, s)
	if err == nil {
		if isNew {
			c.noteKeptSeat(d, s.Grant())
		}
		err = c.add(ctx, s)
		c.finish(s, d)
	}
	c.warn(s.Close())
	if errors.Is(err, license.ErrGrant) && d.kind == machineDevice {
		c.releaseUntrusted(d)
	}
	return err
}

func (c *counter) add(ctx context.Context, s *spool.Spool) error {
	if err := c.checkCount(ctx, s); err != nil {
		return failure{err, ExitNoRoom}
	}
	err := s.Add(c.module, c.count)
	if errors.Is(err, client.ErrCredit) && !license.IsDeviceLicense(c.key) {
		err = c.addWithNewCredit(ctx, s)
	}
	if err == nil {
		c.warnOfGrace(s.Grant())
	}
	return err
}

// checkCount refuses a count that does not fit the license [FILE-7].
func (c *counter) checkCount(ctx context.Context, s *spool.Spool) error {
	g := s.Grant()
	if g == nil || license.IsDeviceLicense(c.key) {
		return nil
	}
	if _, has := g.ModuleOrdinal(c.module); !has { // another item will count it
		return nil
	}
	if g.Credit > 0 && c.count > g.Credit {
		return fmt.Errorf("the license's Credit allows at most %d uses at once: count the %d in smaller parts",
			g.Credit, c.count)
	}
	if left, known := s.Remaining(); known && g.Credit == 0 && uint64(c.count) > left { // credit never exceeds the rest
		return c.checkRest(ctx, g, left)
	}
	return nil
}

// checkRest refuses a count above the rest of all items. left is the rest of the granted item. The others count too,
// because the server goes on with the next item only when this one is used up.
func (c *counter) checkRest(ctx context.Context, g *license.Grant, left uint64) error {
	items, err := c.listItems(ctx, true) // offline, only the granted item is known
	if err == nil && c.count == 1 {
		return nil // the server has just granted a use, within a tolerance that devices don't know
	}
	for _, it := range items {
		if it.ChargeWay == g.ChargeWay && it.Name != g.LicenseID+"/"+g.ItemID {
			left += it.Free
		}
	}
	if uint64(c.count) > left {
		return fmt.Errorf("COUNT is %d, but the rest of the quota is %d: count fewer uses, or ask the vendor for more",
			c.count, left)
	}
	return nil
}

// addWithNewCredit sends the waiting usage, which renews the credit. Parallel calls may take the new credit first.
func (c *counter) addWithNewCredit(ctx context.Context, s *spool.Spool) error {
	ctx, cancel := context.WithTimeout(ctx, creditTime)
	defer cancel()
	for {
		if err := s.Send(ctx); err != nil {
			return errors.Join(client.ErrCredit, err)
		}
		err := s.Add(c.module, c.count)
		if !errors.Is(err, client.ErrCredit) {
			return err
		}
		if left, _ := s.Remaining(); left < uint64(c.count) {
			return tooFewLeft(c.count)
		}
		if !sleep(ctx, look/10) {
			return err
		}
	}
}

// tooFewLeft is a [client.ErrCredit] that sending does not mend. Its value is the count.
type tooFewLeft uint32

func (n tooFewLeft) Error() string {
	return fmt.Sprintf("the rest of the quota is less than %d: count fewer uses, or ask the vendor for more", uint32(n))
}

func (tooFewLeft) Unwrap() error { return client.ErrCredit }

// askServer checks in also under a stored grant, which would hide for days that the quota is used up. The waiting
// usage goes first, since it may be what uses it up.
func (c *counter) askServer(ctx context.Context, s *spool.Spool) (err error) {
	ask := func(ctx context.Context) error {
		covered := !s.Valid() && s.WorksOffline() // only a check-in takes that grant
		if s.Grant() != nil {
			if err := s.Send(ctx); errors.Is(err, client.ErrNoAnswer) && !covered {
				return err
			}
		}
		_, err := s.CheckIn(ctx)
		return err
	}
	if s.WorksOffline() {
		s.Hurry()
		err = c.patience.Wait(ctx, briefly, ask)
	} else {
		err = ask(ctx)
	}
	switch reason := s.Reason(); {
	case ctx.Err() != nil || refused(err):
		return cmp.Or(err, ctx.Err())
	case s.Grant() != nil && errors.Is(reason, client.ErrCredit):
		return nil // add asks for new credit
	case reason != nil:
		return cmp.Or(markUnanswered(err), reason)
	}
	return nil
}

// finish sends the count. Outside of a job it gives back a floating seat, unless an application has borrowed it.
func (c *counter) finish(s *spool.Spool, d device) {
	ctx, cancel := context.WithTimeout(context.Background(), timing.LastSend)
	defer cancel()
	err := c.patience.Wait(ctx, timing.LastSend, s.Finish)
	if g := s.Grant(); err == nil && d.kind == machineDevice && g != nil && g.ChargeWay.BySlot() && !s.Borrowed() {
		err = s.Release(ctx)
	}
	if err != nil && s.Unsent() > 0 {
		c.warn(fmt.Errorf("%w: %w", spool.ErrUnsent, err))
	}
}
