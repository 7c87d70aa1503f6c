package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/internal/notices"
	"muster/storage"
	"muster/storage/cluster"
)

// A data directory that was copied, with its machine or alone, has the key of its node. Only one of the two may take
// part, and the other one is outdated afterwards: see [cluster.Starts].

// metFile has the latest starts of other nodes that this one has met, in the data directory.
const metFile = "cluster-starts.json"

// begin notes a start of the data directory, and finds out whether another process takes part as this node, or
// did since the directory was copied. It also refuses to start beside a leader that is too old.
func (f *clusterFile) begin(data string, log *slog.Logger) error {
	next := *f
	next.Starts = f.Starts.Next(time.Now())
	if err := next.write(data); err != nil { // the others know the start before
		log.Warn("the start of this node could not be noted, so a copy of its data directory may not be found", "error", err)
	} else {
		*f = next
	}
	checked := make(chan error, 1)
	go func() { checked <- checkLeader(f.Seed, f.Peers) }()
	var lacks cluster.Starts
	asked := make(chan error, 1)
	go func() {
		var err error
		lacks, err = cluster.Introduce(context.Background(), f.Seed, f.Starts, f.Peers)
		asked <- err
	}()
	c, err := cluster.Dial(context.Background(), cluster.Peer{Address: f.Address, Key: cluster.KeyOf(f.Seed)}, cluster.ForAdmin, f.Seed)
	at := f.Address
	if err == nil { // else the address is free until this node listens
		_ = c.Close()
	}
	runs, refused := err == nil, err == nil
	if other := (cluster.RunsError{}); errors.As(<-asked, &other) {
		at, runs = other.At, true
		if !refused {
			refused = !cluster.Claim(context.Background(), f.Listen, f.Seed, f.Starts, f.Peers)
		}
	}
	err = nil
	if len(lacks) > 0 || runs && len(f.Peers) > 0 { // the process that runs gets further changes
		f.Outdated, f.Starts = true, f.Starts.With(lacks...)
		err = f.write(data)
	}
	if refused {
		err = errors.Join(f.runsAt(at, data), err)
	}
	return errors.Join(err, <-checked)
}

// renewStart notes a further start of the data directory while the node runs.
func (r *Replica) renewStart() {
	now, next := r.server.Now(), cluster.Starts(nil)
	err := r.note(func(f *clusterFile) {
		if next == nil {
			next = f.Starts.Next(now)
		}
		f.Starts = next
	})
	if err != nil {
		r.server.Log.Warn("a further start of this node could not be noted, so an older state of its machine may not be found", "error", err)
		return
	}
	r.connections.Renew(next)
}

// runsAt says that another process takes part as this node.
func (f *clusterFile) runsAt(at, data string) error {
	return fmt.Errorf("node %s runs already, at %s: %s is a copy of its data directory, or that one is. End the process that is not wanted; to use its machine as well, remove its data directory and join it as a node of its own", f.Name, at, data)
}

// readMet reads the starts of other nodes. Without them, fewer copies are found.
func readMet(data string, log *slog.Logger) (met map[cluster.Key]int64) {
	text, err := os.ReadFile(filepath.Join(data, metFile))
	if err == nil {
		err = json.Unmarshal(text, &met)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the starts of other nodes can't be read: they are recorded again", "error", err)
	}
	return met
}

func writeMet(data string, met map[cluster.Key]int64, log *slog.Logger) {
	text, err := json.Marshal(met)
	if err == nil {
		err = storage.WriteFile(filepath.Join(data, metFile), append(text, '\n'))
	}
	if err != nil {
		log.Warn("the start of another node could not be noted, so a copy of its data directory may not be found", "error", err)
	}
}

// hearOutdated implements [cluster.ConnectionsConfig].Outdated.
func (r *Replica) hearOutdated(lacks int64, runs string) error {
	if runs != "" {
		r.leave(r.file.runsAt(runs, r.server.Data), func(f *clusterFile) { f.Outdated = true })
		return cluster.RunsError{At: runs}
	}
	select {
	case <-r.complete: // it takes part, and the decider writes the file
	case <-r.quit.Done():
		return r.quit.Err()
	}
	is := true
	r.with(func(m *cluster.Member) { is = m.Outdate() })
	return r.note(func(f *clusterFile) { f.Outdated, f.Starts = is, f.Starts.With(lacks) })
}

// noteOutdated notes whether the node may vote.
func (r *Replica) noteOutdated(is bool) {
	if r.outdated.Store(is); is {
		r.server.Log.Warn("this node lacks changes that it had acknowledged, as after an older state of its machine was put back, or while a copy of it took part: it does not vote until it has them again")
	}
	go func() { // it may be the decider that waits
		if err := r.note(func(f *clusterFile) { f.Outdated = r.outdated.Load() }); err != nil {
			r.server.Log.Warn("whether this node may vote could not be noted", "error", err)
		}
	}()
}

// tendOutdated helps outdated nodes get what they lack: another entry shows them that they have everything, and the
// leader of another term sends again what was sent before. A main ends its term beside a standby that has diverged,
// and then waits for it.
func (r *Replica) tendOutdated(infos map[uint64]nodeInfo) error {
	_, isPair := r.other()
	for _, info := range infos {
		if info.Diverged && !isPair {
			continue
		}
		if info.Stuck || info.Diverged {
			r.endTerm()
			return nil
		}
		if info.Outdated {
			return r.change(r.edit, func(*cluster.Members, time.Time) ([]byte, error) { return nil, nil })
		}
	}
	return nil
}

// endTerm hands the lead over. If no other node can lead, as beside a witness or standby, this one is elected again.
func (r *Replica) endTerm() {
	_, found := r.findSuccessor(anyNode)
	if found {
		r.GiveWay()
		return
	}
	r.with(func(m *cluster.Member) { m.Ask((*cluster.Raft).Renew) })
}

// refusedCopy is a process that had the key of a node and was refused.
type refusedCopy struct {
	cluster.Copy
	Time time.Time `json:"time"`
}

// copiesShown is for how long the status shows a refused copy. A service that starts the copy again and again
// renews the warning. The log keeps it.
const copiesShown = 15 * time.Second

// refusedCopies has the newest one of each node.
type refusedCopies struct {
	mu   sync.Mutex
	list []refusedCopy
}

func (l *refusedCopies) add(c refusedCopy) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = append(slices.DeleteFunc(l.list, func(o refusedCopy) bool { return o.Node == c.Node }), c)
}

func (l *refusedCopies) at(now time.Time) []refusedCopy {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = slices.DeleteFunc(l.list, func(c refusedCopy) bool { return now.Sub(c.Time) > copiesShown })
	return slices.Clone(l.list)
}

// refuseCopy notes that this node has refused another process with the key of a node.
func (r *Replica) refuseCopy(c cluster.Copy) {
	r.copies.add(refusedCopy{c, r.server.Now().UTC().Truncate(time.Second)})
	tellCopy(r.server.Notices, r.members.Load().Name(c.Node), c)
}

// needs implements [cluster.ConnectionsConfig].Needs. A node that is starting changes nothing yet.
func (r *Replica) needs(id uint64, connected []uint64) bool {
	return r.member.Load() == nil || r.members.Load().Needs(id, append(connected, r.file.ID))
}

func tellCopy(n *notices.Log, node string, c cluster.Copy) {
	n.Tell(slog.LevelError, "copy", 1,
		"a second process with the key of a node was refused: the data directory of one of them is a copy",
		"node", node, "from", c.From, "runs", c.Runs)
}
