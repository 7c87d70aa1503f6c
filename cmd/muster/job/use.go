package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/client"
	"muster/client/spool"
	"muster/internal/input"
	"muster/internal/remote"
	"muster/internal/sdkspec/timing"
	"muster/protocol"
)

// counter is one "muster use".
type counter struct {
	request
	module string
	count  uint32

	dir   string
	inJob bool // dir is that of a running job
}

// UseCommand makes the command "muster use".
func UseCommand() *cobra.Command {
	c := &counter{count: 1}
	cmd := &cobra.Command{
		Use:   "use [COUNT]",
		Short: "Count uses from a script",
		Long: `Count COUNT uses, by default 1. Call it before the work. Inside "muster run", it counts for that job.

With exit code 0, the uses count exactly once. If no server answers, a stored grant serves, and the uses wait on disk
for the next call. Calls succeed while any quota is left, so the last ones can exceed it, unless the license has Credit.

With another exit code, nothing was counted:
  124  the quota is used up, or all seats are taken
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
	if err := c.findDevice(cmd.Context()); err != nil {
		return err
	}
	err := c.countOnce(cmd.Context())
	if errors.Is(err, client.ErrNoModule) && !slices.Contains(c.use.Modules, c.module) {
		// Another item may have the module. Asking for it from the start would need a stored grant for each module.
		c.use.Modules = []string{c.module}
		return c.countOnce(cmd.Context())
	}
	return err
}

// findDevice chooses the directory of the surrounding job, or else the one that SDKs use for the product.
func (c *counter) findDevice(ctx context.Context) (err error) {
	if c.inJob = c.joinJob(os.Getenv(jobVariable)); c.inJob {
		return c.inheritVendor()
	}
	if err := c.findProduct(ctx); err != nil {
		return err
	}
	c.dir, err = spool.DefaultDir(c.key, c.use.Product)
	return err
}

// inheritVendor trusts only the vendor keys of the job, unless the command has its own.
func (c *counter) inheritVendor() (err error) {
	words := strings.Fields(os.Getenv(vendorVariable))
	if len(c.vendorKeys) == 0 && len(words) > 0 {
		c.vendor, err = vendorRing(words)
	}
	return err
}

// joinJob takes over the directory of a job of the same project and product. The job's version, edition and
// modules fill in the flags that are left out.
func (c *counter) joinJob(dir string) bool {
	if dir == "" {
		return false
	}
	its, err := useOf(dir)
	if err != nil || cmp.Or(c.use.Product, its.Product) != its.Product {
		return false
	}
	p, err := openPool(c.key, its.Product)
	if err != nil || filepath.Base(string(p)) != filepath.Base(filepath.Dir(dir)) {
		return false
	}
	u := &c.use
	u.Product, u.Version, u.Edition = its.Product, cmp.Or(u.Version, its.Version), cmp.Or(u.Edition, its.Edition)
	u.Deployment, u.Validation = cmp.Or(u.Deployment, its.Deployment), cmp.Or(u.Validation, its.Validation)
	if u.Modules == nil {
		u.Modules = its.Modules
	}
	c.dir = dir
	return true
}

// countOnce returns nil if and only if the count is on disk.
func (c *counter) countOnce(ctx context.Context) error {
	s, err := c.open(c.dir, c.use)
	if err != nil {
		return err
	}
	defer func() { c.warn(s.Close()) }()
	if err := askServer(ctx, s); err != nil {
		return err
	}
	defer c.finish(s)
	if err := s.Add(c.module, c.count); err != nil {
		return err
	}
	c.warnOfGrace(s.Grant())
	return nil
}

// askServer checks in also under a stored grant, which would hide for days that the quota is used up. The waiting
// usage goes first, since it may be what uses it up.
func askServer(ctx context.Context, s *spool.Spool) error {
	bounded, cancel := ctx, func() {}
	if s.Valid() {
		s.Hurry()
		bounded, cancel = context.WithTimeout(ctx, briefly)
	}
	defer cancel()
	var err error
	if s.Grant() != nil {
		err = s.Send(bounded)
	}
	if !errors.Is(err, client.ErrNoAnswer) {
		_, err = s.CheckIn(bounded)
	}
	switch reason := s.Reason(); {
	case ctx.Err() != nil || refused(err):
		return cmp.Or(err, ctx.Err())
	case reason != nil && s.Grant() != nil && errors.Is(reason, client.ErrCredit):
		return errors.Join(reason, err)
	case reason != nil:
		return cmp.Or(err, reason)
	}
	return nil
}

// finish sends the count. Outside of a job it gives back a floating seat, unless an application has borrowed it.
func (c *counter) finish(s *spool.Spool) {
	ctx, cancel := context.WithTimeout(context.Background(), timing.LastSend)
	defer cancel()
	err := s.Finish(ctx)
	if g := s.Grant(); err == nil && !c.inJob && g != nil && g.ChargeWay.BySlot() && !s.Borrowed() {
		err = s.Release(ctx)
	}
	if err != nil && s.Unsent() > 0 {
		c.warn(fmt.Errorf("%w: %w", spool.ErrUnsent, err))
	}
}
