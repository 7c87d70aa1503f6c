package replica

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"muster/engine"
	"muster/engine/catalog"
	"muster/internal/build"
	"muster/license"
	"muster/storage/cluster"
)

// agreementKey is where the state has what all nodes read. It has an object of its own, since older nodes that lead
// write the list of nodes again, with the fields that they know.
var agreementKey = catalog.ObjectKey{Kind: catalog.ObjectAgreement, ID: 1}

// agreement is the release that all nodes of the cluster run at least. What is newer is neither written to the log nor
// imported, see [engine.Core.Agree].
type agreement struct {
	Release license.Release `json:"release"`
	Since   int64           `json:"since"` // see [engine.Core.ExactSince]

	reads license.Release // at least that, as the state shows
}

// releaseOf is the release that a node runs, as it says itself. Release3 did not say so yet. But its full nodes name their
// server, and a witness its version.
func (i *nodeInfo) releaseOf() license.Release {
	if i.Release > 0 {
		return i.Release
	}
	if i.Server != "" {
		return license.Release3
	}
	named, _ := license.ParseRelease(i.Version) // 0 if it is none
	return max(named, license.Release2)
}

// agree notes which release all nodes run at least. One that does not answer may run the oldest one that there was.
func (r *Replica) agree(members *cluster.Members, infos map[uint64]nodeInfo) error {
	all, before := license.Today, r.agreed.Load().Release
	presumed := license.Release3
	for _, n := range members.Nodes {
		if info, ok := infos[n.ID]; ok {
			all, presumed = min(all, info.releaseOf()), min(presumed, info.releaseOf())
		} else {
			all = min(all, before)
		}
	}
	if all == 0 && r.leads.Load() {
		// Release3 stored no agreement. Its clusters keep their login links and passkeys while a node is down.
		return r.edit(func(core *engine.Core) error {
			core.Presume(presumed)
			return nil
		})
	}
	if all == before || !r.leads.Load() {
		return nil
	}
	err := r.edit(func(core *engine.Core) error { putAgreement(core, all); return nil })
	if err == nil {
		err = r.edit(func(core *engine.Core) error { r.look(core); return nil })
	}
	return err
}

func putAgreement(core *engine.Core, all license.Release) {
	data, err := json.Marshal(agreement{Release: all, Since: core.ExactSince()})
	if err != nil {
		panic(err) // two numbers
	}
	core.PutObject(agreementKey, data)
}

// lookAtAgreement takes note of what all nodes read, in the decider's goroutine.
func (r *Replica) lookAtAgreement(core *engine.Core) {
	a := *r.agreed.Load()
	if index := core.ObjectIndex(agreementKey); index != r.readAt.agreement || a.reads == 0 {
		r.readAt.agreement, a = index, agreement{}
		if data := core.Object(agreementKey); data != nil { // else its nodes never said so
			if err := json.Unmarshal(data, &a); err != nil {
				r.server.Log.Error("what all nodes read can't be told from the state", "error", err)
			}
		}
		core.Agree(a.Release, a.Since)
	}
	if reads := core.Agreed(); reads != a.reads || a != *r.agreed.Load() {
		a.reads = reads
		r.agreed.Store(&a)
	}
}

// Older implements [admin.Cluster].
func (r *Replica) Older(ctx context.Context, than license.Release) (names []string) {
	if r.agreed.Load().reads >= than {
		return nil
	}
	infos, err := r.findDevices(ctx) // the last node may have been upgraded a moment ago
	if err != nil {
		r.server.Log.Debug("what all nodes read could not be noted", "error", err)
	}
	if r.agreed.Load().reads >= than {
		return nil
	}
	for _, n := range r.members.Load().Nodes {
		if info, ok := infos[n.ID]; !ok || info.releaseOf() < than {
			names = append(names, n.Name)
		}
	}
	return names
}

// mayJoin refuses a new node that would end at what the others write, or not keep the terms of a license. Releases up to Release3 do not say what they are, so
// that is for later ones.
func (r *Replica) mayJoin(ask joinAsk) error {
	needed := min(r.agreed.Load().reads, engine.ReadBy)
	if err := r.edit(func(core *engine.Core) error { needed = max(needed, core.Needs()); return nil }); err != nil {
		return err
	}
	if cmp.Or(ask.Release, license.Release3) < needed {
		return fmt.Errorf("node %s runs an older muster, which can't read what this cluster writes: install version %s on it first", ask.Name, build.Version())
	}
	return nil
}
