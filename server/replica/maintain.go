package replica

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"muster/engine"
	"muster/engine/decider"
	"muster/storage/cluster"
)

const (
	// maintainEvery is how often a node looks after its cluster.
	maintainEvery = 500 * time.Millisecond
	// askEvery is after how many looks a leader asks the others where they serve devices.
	askEvery = 10
)

// maintain does what needs no operator, until ctx ends.
func (r *Replica) maintain(ctx context.Context) {
	tick := time.NewTicker(maintainEvery)
	defer tick.Stop()
	renew := time.NewTicker(cluster.RenewEvery)
	defer renew.Stop()
	r.tellLeft(ctx) // before the first election: one of them may serve in place of this node
	for looks := 0; ; looks++ {
		select {
		case <-ctx.Done():
			return
		case <-renew.C:
			r.renewStart()
			continue
		case <-r.leftNodeSeen:
			if r.leads.Load() {
				r.tellLeft(ctx)
			}
			continue
		case <-tick.C:
		}
		ask := looks%askEvery == 0
		r.lookAtOthers()
		r.lookAtEpoch(ctx, ask)
		if !r.leads.Load() {
			r.maintainFollower(ctx, ask)
		} else if err := r.maintainLeader(ctx, ask); err != nil && ctx.Err() == nil {
			r.server.Notices.Tell(slog.LevelWarn, "maintain", 1, "the cluster's nodes could not be brought up to date; it is tried again", "error", err)
		}
	}
}

func (r *Replica) maintainFollower(ctx context.Context, ask bool) {
	leader, known := r.leader()
	r.led(leader.ID) // its address may have become known since
	if !known && ask {
		r.findOthers(ctx)
	}
	if !known && ask && r.replacedBy.Load() == nil {
		r.findStanding(ctx)
	}
	if known && ask {
		r.alignClock(ctx, leader)
	}
	r.lookAtMain(ctx)
}

// alignClock takes over the leader's time [SEAT-7]. A late answer would be too inexact.
func (r *Replica) alignClock(ctx context.Context, leader cluster.Peer) {
	ctx, cancel := context.WithTimeout(ctx, decider.ClockStepMax/2)
	defer cancel()
	if info, ok := r.ask(ctx, leader); ok && info.Leads && ctx.Err() == nil {
		r.server.Clock.Align(info.Time - int64(info.Correction))
	}
}

func (r *Replica) maintainLeader(ctx context.Context, ask bool) error {
	if ask && r.server.Disk.Low.Load() {
		r.GiveWay()
	}
	if ask {
		r.giveWayIfMisplaced()
	}
	if err := r.startBackups(ctx); err != nil {
		return err
	}
	err := r.promote()
	copied := len(r.copies.at(r.server.Now())) > 0 // a node that has replaced its copy needs help to vote again
	if err == nil && (ask || copied || len(r.withoutDevices()) > 0) {
		var infos map[uint64]nodeInfo
		if infos, err = r.findDevices(ctx); err == nil {
			err = errors.Join(r.tendOutdated(infos), r.advancePurges(infos))
		}
	}
	if err == nil && ask {
		r.tellLeft(ctx)
		err = errors.Join(r.recordEpoch(ctx), r.recordRestores(ctx))
	}
	return err
}

func (r *Replica) startBackups(ctx context.Context) error {
	if r.backupsStarted || r.Admin == nil {
		return nil
	}
	err := r.Admin.StartBackups(ctx, false)
	r.backupsStarted = err == nil
	return err
}

// advancePurges makes an entry for the nodes that have learned of an erasure later than this one.
func (r *Replica) advancePurges(infos map[uint64]nodeInfo) error {
	waits := func(i nodeInfo) bool { return i.Purging && !i.Diverged } // a diverged node gets no entries
	if !slices.ContainsFunc(slices.Collect(maps.Values(infos)), waits) {
		return nil
	}
	return r.edit(func(c *engine.Core) error {
		c.AdvancePurge()
		return nil
	})
}

// promote gives a vote to nodes that have caught up, and completes half-done changes.
func (r *Replica) promote() error {
	var ready []uint64
	r.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { ready = x.CaughtUp() }) })
	for { // a change of several voters ends at once: until then, a majority of the old ones is needed too
		members := *r.members.Load()
		if change, err := members.Tend(ready); err != nil || change == nil {
			return err // nothing is to be done
		}
		if err := r.change(r.edit, func(m *cluster.Members, _ time.Time) ([]byte, error) { return m.Tend(ready) }); err != nil {
			return err
		}
		ready = nil
	}
}

// findDevices asks the nodes how they are, and notes where they serve devices and what all of them read.
func (r *Replica) findDevices(ctx context.Context) (infos map[uint64]nodeInfo, err error) {
	members := r.members.Load()
	infos = map[uint64]nodeInfo{}
	apart, slowest := time.Duration(0), time.Duration(0)
	if info, ok := r.info(); ok {
		infos[r.file.ID] = info
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, peer := range members.Others(r.file.ID) {
		asking.Go(func() {
			began := r.server.Clock.Corrected()
			info, ok := r.ask(ctx, peer)
			if !ok {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			infos[peer.ID] = info
			ended := r.server.Clock.Corrected()
			apart, slowest = max(apart, time.Duration(info.Time-began-(ended-began)/2).Abs()), max(slowest, time.Duration(ended-began))
		})
	}
	asking.Wait()
	r.health.apart.Store(apart.Milliseconds())
	r.health.answer.Store(slowest.Milliseconds())
	if err := r.agree(members, infos); err != nil {
		return infos, err
	}
	serve := func(m *cluster.Members) (changed bool) {
		for id, info := range infos {
			changed = m.Serve(id, info.Devices, info.Posts, info.Handshake) || changed
		}
		return changed
	}
	known := *members
	if known.Nodes = slices.Clone(known.Nodes); !serve(&known) {
		return infos, nil
	}
	return infos, r.change(r.edit, func(m *cluster.Members, _ time.Time) ([]byte, error) { serve(m); return nil, nil })
}

// withoutDevices names the nodes that never said where they serve devices.
func (r *Replica) withoutDevices() (names []string) {
	for _, n := range r.members.Load().Nodes {
		if n.Devices == "" && n.Kind != cluster.Witness {
			names = append(names, n.Name)
		}
	}
	return names
}

// askedRecently is for how long the nodes are not asked again for a license key. A host shows a key for each buyer.
const askedRecently = time.Second

// FindDevices implements [admin.Cluster]. It leaves the asking to the leader's regular rounds while a node is away, since
// each key would wait for that node.
func (r *Replica) FindDevices(ctx context.Context) (missing []string) {
	last := r.askedForKey.Load()
	recent := last != nil && time.Since(*last) < askedRecently
	if len(r.withoutDevices()) == 0 && (recent || r.health.away.Load() > 0) {
		return nil
	}
	r.askedForKey.Store(new(time.Now()))
	if _, err := r.findDevices(ctx); err != nil {
		r.server.Log.Debug("the addresses of nodes could not be noted", "error", err)
	}
	return r.withoutDevices()
}

// health is how a cluster is, as the node that leads it sees the others. It is looked at
// twice a second.
type health struct {
	nodes, voters, away, votersAway, behind, standby, term atomic.Uint64
	apart                                                  atomic.Int64 // milliseconds that the clocks are apart at most
	answer                                                 atomic.Int64 // milliseconds that the slowest node took to answer
	alone, led                                             atomic.Bool
}

// lookAtOthers brings it up to date.
func (r *Replica) lookAtOthers() {
	members, h := r.members.Load(), &r.health
	h.nodes.Store(uint64(len(members.Nodes)))
	h.voters.Store(uint64(len(members.Group.Voters)))
	r.with(func(m *cluster.Member) {
		h.alone.Store(m.Alone())
		m.Ask(func(x *cluster.Raft) {
			away, votersAway, behind := x.Others()
			if r.replacedBy.Load() != nil { // the cluster goes on without this node
				away, votersAway, behind = 0, 0, 0
			}
			h.away.Store(uint64(away))
			h.votersAway.Store(uint64(votersAway))
			h.behind.Store(behind)
			h.term.Store(x.Term())
			h.led.Store(x.Leader() != 0)
			standby, _ := members.Of(cluster.Standby)
			h.standby.Store(x.Lacks(standby.ID))
		})
	})
}
