package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/decider"
	"muster/storage/cluster"
)

// A part of a cluster that goes on without a majority of the rest begins a new epoch: after
// "muster cluster recover", and after "muster cluster promote". The nodes that were left may get
// power again, and have a majority of their own. They hear of the later epoch from the nodes that
// went on, and from the first device that was served there. Then they no longer serve devices, run
// on so that people can see why and read what only they have, and tell the nodes they know. [HA-10]
//
// Two parts may each have gone on without the other. One request settles that, in either direction: the
// receiver yields, or it answers with its own epoch and the sender yields.

// replacement is a part of the cluster that goes on in a later epoch.
type replacement struct {
	Name    string `json:"name"`    // of its node; "": a device has told
	Address string `json:"address"` // of that node
	Epoch   uint64 `json:"epoch"`
	Since   int64  `json:"since,omitempty"` // time of the last change that both have, unix seconds; 0: not known
	cluster.Part
}

// epochOf is the epoch of a cluster as its devices carry it.
func epochOf(m *cluster.Members) (e engine.Epoch) {
	if m.Epoch > 1 {
		binary.BigEndian.PutUint32(e[:], uint32(m.Epoch))
		copy(e[4:], m.Cluster)
	}
	return e
}

// toldOf is the replacement whose epoch a device has shown.
func toldOf(e engine.Epoch) replacement {
	name := strings.TrimRight(string(e[4:]), "\x00")
	return replacement{Epoch: uint64(binary.BigEndian.Uint32(e[:])), Part: cluster.Part{Cluster: name}}
}

// follows says whether the replacement counts, and the cluster with these members does not.
func (s replacement) follows(m *cluster.Members) bool {
	return m.YieldsTo(s.Epoch, s.Cluster)
}

// String says what has happened, to whom, and what can be done.
func (s replacement) String() string {
	who := fmt.Sprintf("node %s at %s goes on", s.Name, s.Address)
	if s.Name == "" {
		who = "devices were served by nodes that go on"
	}
	return fmt.Sprintf("%s without this one, in epoch %d: this node no longer serves devices. What only it has counted stays here, and \"muster cluster export\" carries it over. To use the machine again, stop it, remove its data directory and join it again. If this node is the one that should count, run \"muster cluster recover --force\" on it", who, s.Epoch)
}

// self is this node, as it is reported to the nodes that it left behind.
func (r *Replica) self() replacement {
	m := r.members.Load()
	return replacement{Name: r.file.Name, Address: *r.address.Load(), Epoch: m.Epoch, Since: m.Since, Part: m.Part()}
}

// yield ends this node's service, since a part of the cluster goes on in a later epoch. After an
// error it does not serve either, and is to be called again: its next start has to know of it.
func (r *Replica) yield(to replacement) error {
	known := r.replacedBy.Load()
	if known == nil || known.Epoch < to.Epoch || known.Epoch == to.Epoch && known.Name == "" && to.Name != "" { // a node tells more than a device
		known = &to
		r.replacedBy.Store(known)
		r.loseLeader()
		r.server.Service.Suspend()
		r.with((*cluster.Member).Leave) // a main may wait without end for a standby that was promoted
		r.server.Log.Error(known.String())
	}
	if r.replacedOnDisk.Load() == known {
		return nil
	}
	err := r.note(func(f *clusterFile) { f.Over = known })
	if err == nil {
		r.replacedOnDisk.Store(known)
	}
	return err
}

// note changes the file that says who this node is. change sets fields, and is called once more for r.file
// when they are on the disk: other goroutines read the fields that never change.
func (r *Replica) note(change func(*clusterFile)) error {
	written := make(chan error, 1)
	r.server.Decider.Between(func(*decider.Cycle) error {
		next := r.file
		change(&next)
		err := next.write(r.server.Data)
		if err == nil {
			change(&r.file)
		}
		written <- err
		return nil
	})
	select {
	case err := <-written:
		return err
	case <-r.server.Decider.Done():
		return admin.ErrUnavailable
	}
}

// lookAtEpoch takes note of a later epoch that a device has shown, and passes on what is known of one.
func (r *Replica) lookAtEpoch(ctx context.Context, tell bool) {
	if e, met := r.server.Store.Core.NewerEpoch(); met {
		tell = r.laterEpoch() == nil || tell
		if err := r.yield(toldOf(e)); err != nil {
			r.server.Notices.Tell(slog.LevelWarn, "epoch", 1, "the later epoch could not be noted; it is tried again", "error", err)
		}
	}
	if over := r.laterEpoch(); over != nil && tell {
		r.tellReplaced(ctx, *over, r.others.Load().Peers)
	}
}

const overPath = "/over"

// outcome is what has come of telling a node that it was replaced.
type outcome int

const (
	unheard outcome = iota // no answer, or one that needs another try
	noted
	refused // it runs, and does not give way
)

// tellReplaced tells nodes of a part of the cluster that goes on without them.
func (r *Replica) tellReplaced(ctx context.Context, of replacement, nodes []cluster.Peer) []outcome {
	body, err := json.Marshal(of)
	if err != nil {
		panic("node: a replacement does not marshal: " + err.Error())
	}
	var telling sync.WaitGroup
	outcomes := make([]outcome, len(nodes))
	for i, peer := range nodes {
		telling.Go(func() { outcomes[i] = r.tellOne(ctx, peer, body) })
	}
	telling.Wait()
	return outcomes
}

func (r *Replica) tellOne(ctx context.Context, peer cluster.Peer, body []byte) outcome {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://node"+overPath, bytes.NewReader(body))
	if err != nil {
		return unheard
	}
	c, err := r.connections.Dial(ctx, peer, cluster.ForAdmin)
	if err != nil {
		return unheard
	}
	defer c.Close()
	answer, err := transport(func(context.Context) (net.Conn, error) { return c, nil }).RoundTrip(q)
	switch {
	case err != nil && ctx.Err() != nil:
		return unheard
	case err != nil: // it has shown its key, and does not know this node's
		return refused
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNoContent {
		return noted
	}
	if answer.StatusCode != http.StatusConflict {
		return unheard
	}
	var by replacement
	if err := json.NewDecoder(io.LimitReader(answer.Body, joinBytesMax)).Decode(&by); err == nil && by.follows(r.members.Load()) {
		_ = r.yield(by) // it is tried again
		return unheard
	}
	return refused
}

// tellLeft tells the nodes that this one went on without.
func (r *Replica) tellLeft(ctx context.Context) {
	members := r.members.Load()
	left := members.Left
	// A state from before this node joined may not say yet that it is a restored copy.
	if _, joined := members.Peer(r.file.ID); !joined || r.replacedBy.Load() != nil {
		left = nil
	}
	if len(left) > 0 && r.Admin != nil && r.Admin.Hold(ctx) != nil { // they are the real nodes of a restored copy
		left = nil
	}
	told, running := map[cluster.Key]bool{}, []string{}
	for i, o := range r.tellReplaced(ctx, r.self(), left) {
		switch o {
		case noted:
			told[left[i].Key] = true
		case refused:
			running = append(running, left[i].Address)
			r.server.Notices.Tell(slog.LevelError, "left", 1, "a node that this one goes on without still runs, and does "+
				"not give way: two clusters may count apart; see \"muster cluster status\"", "address", left[i].Address)
		}
	}
	r.leftRunning.Store(&running)
	if len(told) == 0 {
		return
	}
	err := r.change(r.edit, func(m *cluster.Members, _ time.Time) ([]byte, error) {
		m.Left = slices.DeleteFunc(m.Left, func(p cluster.Peer) bool { return told[p.Key] })
		return nil, nil
	})
	if err != nil {
		r.server.Log.Debug("the nodes that were told could not be noted", "error", err)
	}
}

// serveOver hears that a part of the cluster goes on without this node.
func (r *Replica) serveOver(w http.ResponseWriter, q *http.Request) {
	var by replacement
	if err := json.NewDecoder(io.LimitReader(q.Body, joinBytesMax)).Decode(&by); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if !by.follows(r.members.Load()) && r.laterEpoch() == nil { // a node that has yielded stops no other one
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(r.self()) // a peer that misses it asks again
		return
	}
	if err := r.yield(by); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// serveLeft implements [cluster.ConnectionsConfig].FormerAdmin.
func (r *Replica) serveLeft(key cluster.Key, c net.Conn) bool {
	if !r.members.Load().HasLeft(key) {
		return false
	}
	r.askedByLeft.serve(c)
	return true
}

// noticeRefused looks whether a node that was refused is one that this one went on without: it has power
// again, and should learn that before it serves devices.
func (r *Replica) noticeRefused(key cluster.Key) {
	if r.members.Load().HasLeft(key) {
		select {
		case r.leftNodeSeen <- struct{}{}:
		default: // it will be told
		}
	}
}
