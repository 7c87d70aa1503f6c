package released

import (
	"os"
	"testing"
	"time"

	"muster/bench"
	"muster/internal/testing/proof"
)

// startClone stops a node, and starts a copy of its directory. The copy has other ports, so neither nodes nor devices
// find it at the addresses that they know.
func (o operated) startClone(of *bench.Server) *bench.Server {
	o.t.Helper()
	o.check(of.Stop(time.Minute))
	clone := &bench.Server{Dir: o.t.TempDir()}
	o.check(os.CopyFS(clone.Dir, os.DirFS(of.Dir)))
	listenElsewhere(o.t, clone)
	o.check(clone.Restart(of.Options()))
	o.t.Cleanup(clone.Kill)
	proof.Until(o.t, "both other nodes have accepted the clone", func() bool {
		return o.warns(clone, "node a and node c can't connect") && o.status(clone).Survives == 1
	})
	return clone
}

// A clone starts before its original. The original takes its place back, the clone ends, and so does the warning.
// [HA-1]
func TestCloneYieldsToOriginal(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	o := startOperated(t, todays(t), 3)
	original := o.Servers[1]
	clone := o.startClone(original)
	o.scan(1)
	if err := o.Restart(1); err != nil {
		t.Fatalf("the original does not start beside its clone: %v", err)
	}
	select {
	case <-clone.Ended():
	case <-time.After(time.Minute):
		t.Fatal("the clone runs on, want it to end")
	}
	proof.Until(t, "the cluster is whole, without a warning", func() bool {
		status := o.status(original)
		return status.Survives == 1 && len(status.Problems) == 0
	})
	o.mustCount(original, 1)
}

// A clone has changes that the third node lacks, so it is elected after the leader's end. It hands the lead over, and
// the third node serves with its vote. [HA-1]
func TestCloneDoesNotLead(t *testing.T) {
	proof.Long(t)
	t.Parallel()
	o := startOperated(t, todays(t), 3)
	first, third := o.Servers[0], o.Servers[2]
	o.startClone(o.Servers[1])
	third.Kill()
	o.scan(1)
	first.Kill()
	o.check(o.Restart(2))
	proof.Until(t, "the third node leads", func() bool { return o.status(third).Leader == "c" })
	o.scan(10)
	o.mustCount(third, 11)
}
