package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/internal/web"
	"muster/storage/cluster"
)

// Uncounted implements [admin.Cluster].
func (r *Replica) Uncounted(ctx context.Context) (u admin.Uncounted, err error) {
	over := r.replacedBy.Load()
	if over == nil {
		return u, errors.New("nothing was exported: as far as this node knows, its cluster has all that it has " +
			`counted. If another node was promoted or recovered, wait until "muster cluster status" here says so`)
	}
	if over.Reigns == nil {
		a := r.askOthers(ctx)
		if a.Over != nil && a.Over.Epoch >= over.Epoch {
			over = a.Over
		}
	}
	err = r.server.Decider.Do(ctx, func(*engine.Core) error {
		member, err := r.member.Load(), admin.ErrUnavailable
		if member != nil {
			member.Ask(func(x *cluster.Raft) { u, err = r.uncounted(x, over) })
		}
		return err
	})
	return u, err
}

// uncounted is what this node has counted, for the part that serves. The caller holds the decider and the log.
func (r *Replica) uncounted(x *cluster.Raft, serving *replacement) (u admin.Uncounted, err error) {
	members, since := r.members.Load(), serving.Since
	u.Cluster, u.Node, u.Written = members.Cluster, r.file.Name, r.server.Now().UTC().Truncate(time.Second)
	history := x.History(members)
	fork := history.Fork(serving.Part)
	_, isPair := r.other()
	switch {
	case fork > 0:
		u.Cluster = serving.Cluster
	case serving.Cluster == members.Cluster && !history.Comparable(serving.Part):
		return u, noForkFound(fmt.Sprintf("the leader has changed more than %d times since this node took part",
			cluster.ReignsKept), "no node was restored meanwhile")
	case serving.Cluster == members.Cluster: // it may have met only the leader of another history
		return u, noForkFound("the cluster has had the same leaders as this node", "no machine was restored with its memory")
	case serving == diverged && !isPair: // a main does not serve beside a diverged standby, so the totals will do
		return u, errors.New("nothing was exported: no node of this version serves devices, so none could import " +
			"the uses; try again when one does, or run \"muster cluster promote\" here")
	case serving.Epoch == members.Epoch || members.From != "" && serving.From == members.From:
		u.Cluster, since = members.From, min(since, members.Since) // both went on alone from that cluster
	}
	history.ForkTime = x.TimeOf(fork)
	if u.History, err = json.Marshal(history); err != nil {
		return u, err
	}
	var whole bool
	u.Uncounted, whole, err = r.server.Store.Uncounted(since, fork)
	u.Partial = !whole
	return u, err
}

// noForkFound refuses an export, and says under which condition none is needed.
func noForkFound(cause, condition string) error {
	return fmt.Errorf("nothing was exported: %s, so this node can't tell which of its uses the cluster lacks. If %s, "+
		"the cluster lacks none: stop this node, remove it, and join it again. Otherwise, \"muster cluster promote\" "+
		"here keeps its uses", cause, condition)
}

// mergeMax is how many streams or counts one edit takes, so that devices wait for milliseconds only.
const mergeMax = 10_000

// Merge implements [admin.Cluster].
func (r *Replica) Merge(edit admin.Edit, u *admin.Uncounted, incomplete bool) (b admin.Brought, err error) {
	switch m := r.members.Load(); {
	case u.Fork == 0 && u.Cluster == m.Cluster:
		return b, errors.New("these reports were counted in this very cluster: nothing is missing")
	case r.replacedBy.Load() != nil:
		return b, errors.New("nothing was counted: this node no longer serves devices; import the file on one that does")
	case u.Fork > 0 && u.Cluster != m.Cluster:
		return b, fmt.Errorf("nothing was counted: the file is for another cluster, or for this one before a recovery; "+
			"if node %s is still diverged, run \"muster cluster export\" on it again", u.Node)
	case u.Fork == 0 && (u.Cluster != m.From || u.Cluster == ""):
		return b, fmt.Errorf("node %s belongs to another cluster than the one that this node went on from: only reports of that one can be brought in", u.Node)
	}
	err = r.edit(func(c *engine.Core) error {
		unknown := c.Unknown(u.Counts)
		switch {
		case u.Fork == 0 && !c.CanMerge():
			return fmt.Errorf("nothing was counted: this node went on without node %s more than 60 days ago, and can't tell any more which of its reports were sent to both", u.Node)
		case len(unknown) > 0:
			return fmt.Errorf("nothing was counted: %s is not known here, and was new on node %s; import its license file, or make the project, and try again", strings.Join(unknown, ", "), u.Node)
		}
		return nil
	})
	if err == nil {
		b.Incomplete, err = r.beginImport(u, incomplete)
	}
	for some := range slices.Chunk(u.Last, mergeMax) {
		if err == nil {
			err = r.edit(func(c *engine.Core) error { c.MergeLast(some, u.Fork); return nil })
		}
	}
	for len(u.Counts) > mergeMax && err == nil {
		uses := uint64(0)
		err = r.edit(func(c *engine.Core) error { uses = c.Merge(u.Counts[:mergeMax], u.Fork); return nil })
		b.Uses, u.Counts = b.Uses+uses, u.Counts[mergeMax:]
	}
	if err != nil {
		return b, err
	}
	uses := uint64(0)
	err = edit(func(c *engine.Core) error { uses = c.Merge(u.Counts, u.Fork); return nil }) // the audit has the last one
	b.Uses += uses
	return b, err
}

var errJournalTooShort = errors.New("its node's journal no longer reaches back to the restored snapshot. To keep " +
	`the older uses too, run "muster cluster promote" on that node instead, and import the other nodes' exports there`)

// beginImport notes the history of an export, and returns why the import may lack uses. It refuses such an import unless
// the operator accepts it as incomplete.
func (r *Replica) beginImport(u *admin.Uncounted, incomplete bool) (why string, err error) {
	var history cluster.History // a file of 1.3 names none
	if len(u.History) > 0 && json.Unmarshal(u.History, &history) != nil {
		return "", errors.New(`nothing was counted: the file is damaged; run "muster cluster export" again`)
	}
	err = r.change(r.edit, func(m *cluster.Members, _ time.Time) ([]byte, error) {
		var doubt error
		if u.Partial {
			doubt = errJournalTooShort
		} else if len(history.Reigns) > 0 {
			r.with(func(member *cluster.Member) {
				member.Ask(func(x *cluster.Raft) { doubt = x.CheckImport(m, history, u.Fork) })
			})
		}
		if doubt != nil {
			why = fmt.Sprintf("the import may lack uses of node %s: %v", u.Node, doubt)
		}
		if doubt != nil && !incomplete {
			return nil, web.Refuse(http.StatusConflict, admin.ProblemIncomplete, "nothing was counted, since %s", why)
		}
		m.NoteImport(history, u.Fork)
		return nil, nil
	})
	return why, err
}
