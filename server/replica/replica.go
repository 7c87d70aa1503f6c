package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"muster/admin"
	"muster/engine"
	"muster/engine/catalog"
	"muster/engine/decider"
	"muster/engine/session"
	"muster/license/ledger"
	"muster/server/parts"
	"muster/storage"
	"muster/storage/cluster"
	"muster/storage/raftlog"
)

// Where the state has what the nodes of a cluster have in common.
var (
	membersKey = catalog.ObjectKey{Kind: catalog.ObjectMembers, ID: 1}
	ticketsKey = catalog.ObjectKey{Kind: catalog.ObjectTicketKeys, ID: 1}
)

// Replica is what a node of a cluster has beside the parts of a single server. Several goroutines
// use it, so its fields are grouped by the one that writes them. Any goroutine may read the atomic ones.
type Replica struct {
	// Set before the node takes part, and constant from then on.
	Admin       *admin.Admin // nil without an admin port
	server      *parts.Parts
	config      Config
	connections *cluster.Connections
	joined      *cluster.Member
	asked       *nodeListener      // requests of other nodes
	askedByLeft *nodeListener      // requests of nodes that this one went on without
	quit        context.Context    // ends what the node does for the others
	stop        context.CancelFunc // of quit

	// Written by TakePart and Close.
	member   atomic.Pointer[cluster.Member] // joined, while the node takes part
	complete chan struct{}                  // closed by TakePart

	// Written by the decider, from the replicated state.
	file    clusterFile
	readAt  struct{ members, tickets, agreement uint64 } // entries that these objects were last read from
	address atomic.Pointer[string]                       // where the others reach this node; a copy of the one in file
	members atomic.Pointer[cluster.Members]
	others  atomic.Pointer[others]
	agreed  atomic.Pointer[agreement]
	term    atomic.Uint64 // in which this node has led last

	// Written by Raft.
	leads      atomic.Bool  // the decider sets it; both clear it
	leaderLost atomic.Int64 // until when this node has all changes, unix nanoseconds; 0: it sees a leader
	outdated   atomic.Bool  // this node does not vote

	// Written by maintain.
	restoresNoted  bool
	backupsStarted bool
	leftRunning    atomic.Pointer[[]string] // addresses of nodes that this one went on without, and that don't believe it

	// Written by the connections of other nodes.
	leftNodeSeen   chan struct{} // wakes maintain: a node has connected that this one went on without
	receivingState atomic.Bool   // a whole state is being received
	stateReceived  atomic.Bool

	// Written by whichever goroutine learns first that this node's part is over.
	replacedBy     atomic.Pointer[replacement] // the part of the cluster that goes on without this node
	replacedOnDisk atomic.Pointer[replacement] // the same, once the file has it
	isRemoved      atomic.Bool                 // it is no member any more

	// Parts that are synchronized by themselves.
	givesWay atomic.Bool // the lead is being handed over
	stopping atomic.Bool // see WillStop
	sending  transfers
	copies   refusedCopies
	health   health
	pair     pair

	askedForKey atomic.Pointer[time.Time] // when the nodes were last asked for a license key
}

// ErrReceived is the cause where a state was sent.
var ErrReceived = errors.New("another node has sent its whole state, for this one was far behind")

// Config is what a replica is made of, beside the parts of its server.
type Config struct {
	Listen string       // host:port for devices, as it was set
	HTTP   string       // host:port where devices post their records, as it was set; "": none
	Serve  func()       // begins to serve devices, if nothing else is in the way
	Again  chan<- error // why the server has to begin again
}

// Open makes the server of a data directory a node of its cluster, and opens the port for the
// other nodes.
func Open(server *parts.Parts, config Config) (*Replica, error) {
	f, err := readClusterFile(server.Data)
	if err == nil {
		err = f.begin(server.Data, server.Log)
	}
	if err != nil {
		return nil, err
	}
	r := &Replica{server: server, config: config, file: f, asked: newNodeListener(), leftNodeSeen: make(chan struct{}, 1), complete: make(chan struct{})}
	r.askedByLeft = newNodeListener()
	r.replacedBy.Store(f.Over)
	if f.Diverged {
		r.replacedBy.CompareAndSwap(nil, diverged)
	}
	r.replacedOnDisk.Store(f.Over)
	r.outdated.Store(f.Outdated)
	r.address.Store(&f.Address)
	r.members.Store(&cluster.Members{})
	r.agreed.Store(&agreement{})
	known, err := readMainRecord(server.Path(mainFile))
	if err != nil {
		server.Log.Warn("what was known of the main can't be read", "error", err)
	}
	r.pair.known.Store(&known)
	r.quit, r.stop = context.WithCancel(context.Background())
	r.connections, err = cluster.Listen(cluster.ConnectionsConfig{
		Listen: f.Listen, Seed: f.Seed, Starts: f.Starts, Log: server.Log, Level: uint8(catalog.OwnLevel), Admit: admitPeer,
		Met: readMet(server.Data, server.Log), Meet: func(met map[cluster.Key]int64) { writeMet(server.Data, met, server.Log) },
		Receive: r.receive,
		Lost:    func(id uint64) { r.with(func(m *cluster.Member) { m.Lost(id) }) },
		Ended:   r.takeOverFromEnded,
		State:   r.takeState, Admin: func(_ cluster.Peer, c net.Conn) { r.asked.serve(c) }, Join: r.serveJoin, Refused: r.noticeRefused,
		Outdated: r.hearOutdated, Copy: r.refuseCopy, FormerAdmin: r.serveLeft, Needs: r.needs,
	})
	if err != nil {
		return nil, fmt.Errorf("the port for other nodes (\"listen\" in %s): %w", server.Path(File), err)
	}
	r.others.Store(&f.others)
	r.connections.Know(f.Peers)
	r.asked.answer(r.routes())
	r.askedByLeft.answer(r.routesForLeft())
	return r, nil
}

// TakePart starts the node's part in the cluster, now that its server is complete.
func (r *Replica) TakePart() {
	r.member.Store(r.joined) // it knows its standby before it leads
	close(r.complete)
	if r.replacedBy.Load() == diverged {
		r.server.Log.Error(r.whyOver(diverged))
	}
	go r.joined.Run()
	go r.maintain(r.quit)
}

// receive takes a message of another node. One that has taken a whole state, and is to begin
// again with it, must not answer any more: it would seem to be as far behind as before.
func (r *Replica) receive(message []byte) {
	if !r.stateReceived.Load() {
		r.pair.heard.Store(r.server.Clock.Now())
		r.with(func(m *cluster.Member) { m.Receive(message) })
	}
}

// with calls f with the member, once there is one.
func (r *Replica) with(f func(*cluster.Member)) {
	if m := r.member.Load(); m != nil {
		f(m)
	}
}

// begin makes the node a cluster of one, which goes on with the state that it has.
func (r *Replica) begin(store *storage.Store) error {
	core, now := store.Core, r.server.Clock.Now()
	members := &cluster.Members{Next: 1}
	if data := core.Object(membersKey); data != nil {
		before, err := cluster.ParseMembers(data)
		if err != nil {
			return err
		}
		members = before
	}
	node := cluster.Node{Name: r.file.Name, Address: r.file.Address, Key: cluster.KeyOf(r.file.Seed)}
	if self, is := members.Only(node); is && members.Epoch > r.file.Above { // it ended before the file said so
		return r.begun(self, members.Epoch)
	}
	members.Rename(node.Key)
	members.Epoch, members.Since = max(members.Epoch, r.file.Above), core.Unix()
	members.Shared = store.Log.LastContent(store.Log.FinalAtOpen())
	restored := slices.ContainsFunc(r.server.Identity.Restores, func(b storage.Restored) bool { return b.Time >= core.Unix() }) // that is noted
	alone := ledger.Restore{Time: now / int64(time.Second), Backup: core.Unix(), Reason: "this node of a cluster went on without the others"}
	self, err := members.Begin(node, time.Unix(0, now))
	if err != nil {
		return err
	}
	tickets, err := r.server.Tickets.Data()
	if err != nil {
		return err
	}
	err = store.Begin(now, self, members.Epoch > 1, func(core *engine.Core) {
		core.PutObject(membersKey, members.Encode())
		core.PutObject(ticketsKey, tickets)
		putAgreement(core, catalog.OwnLevel)
		if members.Epoch > 1 && !restored { // what only the others had is missing
			core.NoteRestore(alone)
		}
	})
	if err != nil {
		return err
	}
	return r.begun(self, members.Epoch)
}

// begun notes that the state has this node as the only one of its cluster.
func (r *Replica) begun(self, epoch uint64) error {
	if by := cmp.Or(r.file.By, "local"); epoch > 1 {
		r.pair.begun.Store(&by)
	}
	r.file.ID, r.file.Alone, r.file.NewKey, r.file.By, r.file.Above = self, false, false, "", 0
	r.file.Outdated = false // it counts with what it has, and no other node votes
	return r.file.write(r.server.Data)
}

// Join prepares the node's part in the cluster, with its present state. What it returns is where the
// decider writes.
func (r *Replica) Join(store *storage.Store) (journal engine.Journal, err error) {
	if r.file.Alone {
		if err := r.begin(store); err != nil {
			return nil, err
		}
	}
	r.server.Tickets.Share(r.shareTickets)
	r.look(store.Core)
	r.leaderLost.Store(store.Core.UnixNano())
	r.joined, err = cluster.NewMember(cluster.RaftConfig{
		ID: r.file.ID, Log: store.Log, Applied: store.Core.Index(), Group: r.members.Load().Group,
		Await: r.members.Load().Await(r.file.ID),
		Send:  r.connections.Send, SendState: r.sendState, Led: r.led, Logger: r.server.Log,
		Outdated: r.noteOutdated, WasOutdated: r.file.Outdated, Peers: r.connections.Peers,
		Diverged: r.diverge, WasDiverged: r.file.Diverged, Misplaced: r.connections.Misplaced,
	}, r)
	return r.joined, err
}

// noticed is within which time a node notices that its leader is gone, or that it can't lead any more.
const noticed = time.Second

// led takes note of the node that leads. This one then answers devices with its address.
func (r *Replica) led(leader uint64) {
	if leader != 0 && r.replacedBy.Load() == nil {
		r.leaderLost.Store(0)
	} else {
		r.loseLeader()
	}
	if leader == r.file.ID || r.replacedBy.Load() != nil {
		leader = 0 // this one, if it serves; or one that does not serve either
	}
	r.server.Service.ServedAt(r.members.Load().DevicesOf(leader))
}

// loseLeader notes that the node no longer receives changes, unless it has noted that before.
func (r *Replica) loseLeader() { r.leaderLost.CompareAndSwap(0, r.server.Clock.Now()-int64(noticed)) }

// look takes note of what the cluster has in common, in the decider's goroutine.
func (r *Replica) look(core *engine.Core) {
	if index := core.ObjectIndex(membersKey); index != r.readAt.members {
		r.readAt.members = index
		members, err := cluster.ParseMembers(core.Object(membersKey))
		if err != nil {
			r.server.Log.Error("the cluster's nodes can't be read from the state", "error", err)
			return
		}
		r.members.Store(members)
		core.InEpoch(epochOf(members))
		if _, member := members.Peer(r.file.ID); !member && index > r.file.At { // an older list is from before it joined
			r.removed()
			return
		}
		r.file.takeAddress(members, r.server.Log) // noteOthers writes the file
		address := r.file.Address
		r.address.Store(&address)
		r.noteOthers(others{members.Others(r.file.ID), index})
		r.with(func(m *cluster.Member) { m.Await(members.Await(r.file.ID)) })
	}
	if index := core.ObjectIndex(ticketsKey); index != r.readAt.tickets {
		r.readAt.tickets = index
		if err := r.server.Tickets.Take(core.Object(ticketsKey)); err != nil {
			r.server.Log.Error("tickets of other nodes can't be read here", "error", err)
		}
	}
	r.lookAtAgreement(core)
}

// takeAddress notes that the others reach this node at another address. It listens there from its next start on.
func (f *clusterFile) takeAddress(members *cluster.Members, log *slog.Logger) {
	i := slices.IndexFunc(members.Nodes, func(n cluster.Node) bool { return n.ID == f.ID })
	if i < 0 || members.Nodes[i].Address == f.Address {
		return
	}
	next := members.Nodes[i].Address
	f.Listen = listenAt(f.Listen, f.Address, next)
	log.Info("the other nodes reach this one at another address now; it listens there from its next start on", "address", next, "before", f.Address, "listen", f.Listen)
	f.Address = next
}

// listenAt is where a node listens after its address has changed. A host or port that listen shared with the
// old address is taken from the new one.
func listenAt(listen, before, next string) string {
	host, port, _ := net.SplitHostPort(listen) // all were checked
	oldHost, oldPort, _ := net.SplitHostPort(before)
	newHost, newPort, _ := net.SplitHostPort(next)
	if host == oldHost {
		host = newHost
	}
	if port == oldPort {
		port = newPort
	}
	return net.JoinHostPort(host, port)
}

// noteOthers connects the node with the others that its cluster has, in the decider's goroutine.
func (r *Replica) noteOthers(o others) {
	if o.At < r.file.At {
		return
	}
	r.file.others = o
	r.others.Store(&o)
	r.connections.Know(o.Peers)
	if err := r.file.write(r.server.Data); err != nil {
		r.server.Log.Warn("the list of nodes could not be written", "error", err)
	}
}

// findOthers asks the known nodes for newer members: it was away while nodes came and
// went, and the one that leads may be unknown to it.
func (r *Replica) findOthers(ctx context.Context) {
	known := r.others.Load()
	for _, peer := range known.Peers {
		if info, ok := r.ask(ctx, peer); ok && info.At > known.At {
			r.server.Decider.Between(func(*decider.Cycle) error {
				r.noteOthers(info.others.without(r.file.ID))
				return nil
			})
			return
		}
	}
}

// shareTickets gives new ticket keys to all nodes.
func (r *Replica) shareTickets(data []byte) error {
	if !r.leads.Load() {
		return session.ErrNotLeader
	}
	ctx, cancel := context.WithTimeout(context.Background(), joinTime)
	defer cancel()
	return r.server.Decider.Do(ctx, func(core *engine.Core) error {
		core.PutObject(ticketsKey, data)
		return nil
	})
}

// Follow implements [cluster.State].
func (r *Replica) Follow(entries []raftlog.Entry, done func()) {
	r.server.Decider.Between(func(y *decider.Cycle) error {
		defer done()
		list := make([]decider.Final, len(entries))
		for i := range entries {
			c, err := entries[i].Content()
			if err != nil {
				return err
			}
			list[i] = decider.Final{Index: entries[i].Index, Time: c.Time, Effects: c.Effects}
		}
		err := y.Follow(list)
		if err == nil {
			r.look(y.Core())
			if api := r.Admin; api != nil {
				api.ForgetObjects()
			}
		}
		return err
	})
}

// Lead implements [cluster.State].
func (r *Replica) Lead(term uint64) {
	r.lead(term)
	r.server.Decider.Between(func(*decider.Cycle) error {
		if r.server.Disk.Low.Load() {
			r.GiveWay()
		}
		r.giveWayIfMisplaced()
		return nil
	})
}

// lead makes this node decide.
func (r *Replica) lead(term uint64) {
	r.server.Decider.Between(func(y *decider.Cycle) error {
		r.server.Clock.TakeOver(y.Core().UnixNano())
		y.Lead()
		r.term.Store(term)
		r.leads.Store(true)
		r.server.Log.Info("this node leads the cluster and serves devices", "term", term)
		r.config.Serve()
		return r.noteReign(y, term)
	})
}

// noteReign writes the first entry of a leader, unless it has lost the lead again.
func (r *Replica) noteReign(y *decider.Cycle, term uint64) error {
	err := y.Run([]decider.Work{decider.Func(func(core *engine.Core) {
		members, err := cluster.ParseMembers(core.Object(membersKey))
		if err != nil {
			return // look reports it
		}
		isNew := false
		r.with(func(m *cluster.Member) {
			m.Ask(func(x *cluster.Raft) {
				isNew = x.Leading() == term && members.NoteReign(x.Reign(core.UnixNano()))
			})
		})
		if isNew {
			core.PutObject(membersKey, members.Encode())
		}
	})})
	if err == nil {
		r.look(y.Core())
	}
	return err
}

// StopLeading implements [cluster.State].
func (r *Replica) StopLeading() {
	follow := func() {
		r.leads.Store(false)
		r.server.Service.Suspend()
	}
	follow()
	r.server.Decider.Between(func(y *decider.Cycle) error {
		y.StopLeading()
		follow() // the queued lead may have run in between
		r.server.Log.Info("this node does not lead the cluster any more")
		return nil
	})
}

// takeOverAfter is how long each voter leaves those before it in the list to take over.
const takeOverAfter = 100 * time.Millisecond

// takeOverFromEnded does not wait for the silence of a leader whose process has ended.
func (r *Replica) takeOverFromEnded(from uint64) {
	before := 0
	for _, id := range r.members.Load().Group.Voters {
		switch id {
		case r.file.ID:
			time.Sleep(time.Duration(before) * takeOverAfter)
			r.with(func(m *cluster.Member) { m.Ask(func(x *cluster.Raft) { x.TakeOver(from) }) })
			return
		case from:
		default:
			before++
		}
	}
}

// Alone says that the node begins as a cluster of one: it is new, or the operator has given the others up.
func (r *Replica) Alone() bool { return r.file.Alone }

// Ended is closed when the node can't take part any more, because of Err. Only for one that takes part.
func (r *Replica) Ended() <-chan struct{} { return r.joined.Done() }

// Err is why the node can't take part any more.
func (r *Replica) Err() error { return r.joined.Err() }

// WillStop says that the server is about to stop. The node does not wait for its standby much longer, and other nodes
// no longer choose it as their successor.
func (r *Replica) WillStop() {
	r.stopping.Store(true)
	r.with((*cluster.Member).Leave)
}

// Between runs f while nothing is written to the log.
func (r *Replica) Between(f func()) error {
	if m := r.member.Load(); m == nil || !m.Ask(func(*cluster.Raft) { f() }) {
		return admin.ErrUnavailable
	}
	return nil
}

// Recovers says whether the node can go on after its decider has ended: the log is in
// order, and what the state has more or less than it comes back from it.
func (r *Replica) Recovers() bool {
	select {
	case <-r.joined.Done():
		return false
	default:
		return true
	}
}

// Close ends what the node has to do with the others, for this run.
func (r *Replica) Close() {
	r.stop()
	r.writeMainRecord()
	r.asked.end()
	r.askedByLeft.end()
	if m := r.member.Swap(nil); m != nil {
		m.Close()
	}
	r.connections.Close()
}

// invite makes an invitation that this node answers.
func (r *Replica) invite(edit admin.Edit) (invitation cluster.Invitation, err error) {
	self := cluster.Peer{ID: r.file.ID, Address: *r.address.Load(), Key: cluster.KeyOf(r.file.Seed)}
	err = r.change(edit, func(m *cluster.Members, now time.Time) ([]byte, error) {
		invitation = m.Invite(self, now)
		return nil, nil
	})
	return invitation, err
}
