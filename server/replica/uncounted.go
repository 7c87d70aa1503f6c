package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/storage/cluster"
)

// Uncounted implements [admin.Cluster].
func (r *Replica) Uncounted(ctx context.Context) (u admin.Uncounted, err error) {
	over := r.replacedBy.Load()
	if over == nil {
		return u, errors.New("what this node has counted, its cluster has too; only a node that the others went on without has uncounted reports")
	}
	members := r.members.Load()
	u.Cluster, u.Node, u.Written = members.Cluster, r.file.Name, r.server.Now().UTC().Truncate(time.Second)
	since := over.Since
	if members.Epoch == over.Epoch { // both went on alone, and have only the cluster before that in common
		u.Cluster, since = members.From, min(since, members.Since)
	}
	from, tail, err := r.tail()
	if err != nil {
		return u, err
	}
	err = r.server.Decider.Do(ctx, func(c *engine.Core) error {
		u.Uncounted = c.Uncounted(since)
		return u.AddTail(c, slices.Values(tail[min(c.Index()-from, uint64(len(tail))):]))
	})
	return u, err
}

// tail is the effects of the entries behind one that the state has.
func (r *Replica) tail() (from uint64, list [][]byte, err error) {
	from = r.server.Decider.Stats.Index.Load()
	r.with(func(m *cluster.Member) {
		m.Ask(func(*cluster.Raft) { // the log is its goroutine's
			for c, fault := range r.server.Store.Log.From(from + 1) {
				list, err = append(list, slices.Clone(c.Effects)), errors.Join(err, fault)
			}
		})
	})
	return from, list, err
}

// mergeMax is how many streams or counts one edit takes, so that devices wait for milliseconds only.
const mergeMax = 10_000

// Merge implements [admin.Cluster].
func (r *Replica) Merge(edit admin.Edit, u *admin.Uncounted) (b admin.Brought, err error) {
	switch m := r.members.Load(); {
	case u.Cluster == m.Cluster:
		return b, errors.New("these reports were counted in this very cluster: nothing is missing")
	case r.replacedBy.Load() != nil:
		return b, errors.New("nothing was counted: this node no longer serves devices; import the file on one that does")
	case u.Cluster != m.From || u.Cluster == "":
		return b, fmt.Errorf("node %s belongs to another cluster than the one that this node went on from: only reports of that one can be brought in", u.Node)
	}
	err = r.edit(func(c *engine.Core) error {
		unknown := c.Unknown(u.Counts)
		switch {
		case !c.CanMerge():
			return fmt.Errorf("nothing was counted: this node went on without node %s more than 60 days ago, and can't tell any more which of its reports were sent to both", u.Node)
		case len(unknown) > 0:
			return fmt.Errorf("nothing was counted: %s is not known here, and was new on node %s; import its license file, or make the project, and try again", strings.Join(unknown, ", "), u.Node)
		}
		return nil
	})
	for some := range slices.Chunk(u.Last, mergeMax) {
		if err == nil {
			err = r.edit(func(c *engine.Core) error { c.MergeLast(some); return nil })
		}
	}
	for len(u.Counts) > mergeMax && err == nil {
		uses := uint64(0)
		err = r.edit(func(c *engine.Core) error { uses = c.Merge(u.Counts[:mergeMax]); return nil })
		b.Uses, u.Counts = b.Uses+uses, u.Counts[mergeMax:]
	}
	if err != nil {
		return b, err
	}
	uses := uint64(0)
	err = edit(func(c *engine.Core) error { uses = c.Merge(u.Counts); return nil }) // the audit has the last one
	b.Uses += uses
	return b, err
}
